package upkeep_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// Instances that each check finds unhealthy soon after they enter service are replaced
// ever more slowly, and a condition says why.
func TestReplacementLoopsSlowDownWhateverCheckFails(t *testing.T) {
	why := note.Text("3 probes in a row failed: GET / answered 503")
	for source, fail := range map[autoscaling.HealthSource]func(s *story.Story, tx *fsm.Tx, i *autoscaling.Instance) error{
		autoscaling.SourceProvider: func(_ *story.Story, tx *fsm.Tx, i *autoscaling.Instance) error {
			reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Message: why})
			return nil
		},
		autoscaling.SourceProbe: func(_ *story.Story, tx *fsm.Tx, i *autoscaling.Instance) error {
			reports.RecordProbe(tx, reports.Health{Group: i.Group, Instance: i.ID, Message: why})
			return nil
		},
		autoscaling.SourceBalancer: func(_ *story.Story, tx *fsm.Tx, i *autoscaling.Instance) error {
			reports.RecordTargetHealth(tx, reports.Health{Group: i.Group, Instance: i.ID, Provider: "edge", Pool: "web", Message: why})
			return nil
		},
		autoscaling.SourceReport: func(s *story.Story, tx *fsm.Tx, i *autoscaling.Instance) error {
			_, err := s.Ops.SetInstanceHealth(tx, control.SetInstanceHealthRequest{
				Caller: control.Caller{Principal: why.String()}, Group: control.GroupName{Namespace: "default", ID: "web"},
				Instance: string(i.ID), Health: autoscaling.HealthUnhealthy,
			})
			return err
		},
	} {
		for _, high := range []string{"100", "150"} { // remove first, launch first
			s := story.Run("configuration web ports=80", "group web min=0 max=9 desired=2 configuration=web pools=edge/web"+
				" health=PROVIDER,BALANCER,PROBE grace=0s cooldown=0s min-healthy=100 max-healthy="+high, "drive")
			launched, shown := map[autoscaling.InstanceID]bool{}, false
			for range 600 { // seconds
				s.Step()
				for i := range s.View().Instances(s.Group("web").UID) {
					launched[i.ID] = true
					if i.State == autoscaling.InService && i.Health == autoscaling.HealthHealthy && s.Now >= i.StateTime.Add(5*time.Second) {
						s.MustDo(func(tx *fsm.Tx) error { return fail(s, tx, i) })
					}
				}
				for _, c := range s.Group("web").Conditions {
					shown = shown || c.Type == autoscaling.ConditionBelowDesired && strings.Contains(c.Message.String(), why.String())
				}
				s.Advance(time.Second)
			}
			if len(launched) > 30 || !shown {
				t.Errorf("%s, up to %s%%: %d launches within ten minutes, the condition was shown: %t", source, high, len(launched), shown)
			}
		}
	}
}

// While launches wait after early failures, a short launch_timeout does not make them
// fail again and again.
func TestWaitingLaunchesDoNotTimeOutAgainAndAgain(t *testing.T) {
	s := story.Run("configuration web", "group web min=0 max=9 desired=2 configuration=web cooldown=0s", "drive")
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
			func(g *autoscaling.GroupSpec) { g.LaunchTimeout = 10 * time.Second }))
		return err
	})
	for range 1800 { // seconds
		s.Step()
		for i := range s.View().Instances(s.Group("web").UID) {
			if i.State == autoscaling.InService && s.Now >= i.StateTime.Add(5*time.Second) {
				s.Write(func(tx *fsm.Tx) {
					reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Message: "exit status 1"})
				})
			}
		}
		s.Advance(time.Second)
	}
	begun, expired := 0, 0
	for i := range s.View().FinalInstances(s.Group("web").UID) {
		if i.MachineID != "" {
			begun++
		} else {
			expired++
		}
	}
	if expired > begun || begun < 8 {
		t.Errorf("%d launches were tried, and %d timed out while they waited", begun, expired)
	}
}
