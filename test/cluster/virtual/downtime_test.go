package virtual

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/test/tier"
)

// The cluster is idle for most of the wait, so the time of its last change is not that of the outage.
func TestAHookKeepsItsRemainingTimeOverAnOutage(t *testing.T) {
	tier.Long(t)
	const (
		pace          = 4
		timeout, idle = 10 * time.Minute, 8 * time.Minute
		slack         = 20 * time.Second * pace // the age of the last stamp, and the election
	)
	for name, c := range map[string]struct {
		victims func(w *World) []*clustertest.Member
		down    time.Duration // without a leader
	}{
		"all nodes are down": {func(w *World) []*clustertest.Member { return w.Members }, time.Hour},
		"all nodes restart":  {func(w *World) []*clustertest.Member { return w.Members }, 0},
		"a majority is down": {func(w *World) []*clustertest.Member { return w.Followers() }, 5 * time.Minute},
		"the leader is lost": {func(w *World) []*clustertest.Member { return []*clustertest.Member{w.Leader()} }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, Options{Pace: pace}, func(t *testing.T, w *World) {
				w.Group("web", 1, nil)
				w.Settle(time.Minute)
				w.Hook("web", "config", autoscaling.TransitionLaunching, func(h *autoscaling.LifecycleHook) { h.HeartbeatTimeout = timeout })
				before := w.held()[0]
				w.Advance(idle)
				victims := c.victims(w)
				for _, m := range victims {
					w.Kill(m)
				}
				w.Advance(c.down)
				w.RestartAll()
				after := w.Actions("web")
				if len(after) != 1 || after[0].Token != before.Token {
					t.Fatalf("the waits are %+v", after)
				}
				moved := after[0].Deadline.Sub(before.Deadline)
				if moved < c.down-pace*time.Second || moved > c.down+slack || len(victims) == 1 && moved != 0 {
					t.Errorf("the deadline has moved by %s", moved)
				}
				if err := w.Complete("web", before.Token, autoscaling.ResultContinue); err != nil {
					t.Error(err)
				}
				w.Settle(2 * time.Minute)

				stamp := w.Leader().View().Stamp()
				w.Advance(slack)
				if w.Leader().View().Stamp() != stamp {
					t.Error("a cluster without waits writes entries")
				}
			})
		})
	}
}
