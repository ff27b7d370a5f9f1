package server

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAPoolAnswersQuietPathsOnlyForAGroupThatCanWake(t *testing.T) {
	for suspended, want := range map[autoscaling.Process]bool{
		autoscaling.ProcessAlarm: true, autoscaling.ProcessLaunch: false, autoscaling.ProcessLoadBalancer: false,
	} {
		g := &autoscaling.Group{}
		g.State, g.Max, g.Suspended = autoscaling.GroupActive, 1, []autoscaling.Process{suspended}
		g.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: time.Minute}
		if got := newPoolGroups().settings(g, nil).Asleep; got != want {
			t.Errorf("with %s suspended: %t, want %t", suspended, got, want)
		}
	}
}
