package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// withOutage runs a test ten minutes after the load has fallen from 700, as it was the day before, to 70.
func withOutage(t *testing.T, test func(*testing.T, ruled)) {
	t.Helper()
	withRules(t, options{limits: hoursOfRules, quick: true}, 0, 10, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "cpu", tracks(80, true))
		f.must(func(tx *fsm.Tx) error {
			for since := time.Duration(0); since < 2*time.Hour; since += autoscaling.Slot {
				tx.PutLearnedSlot(f.web, "cpu", f.Now().Add(since-24*time.Hour), autoscaling.LearnedSlot{Load: 700})
			}
			return nil
		})
		f.serve(700, 6*time.Minute)
		f.otherNodeLeads() // reads the slots
		f.serve(700, 20*time.Minute)
		if f.serve(70, time.Minute); f.View().Learned(f.web, "cpu").Outage.Since == autoscaling.Never {
			t.Error("the outage is not stored before its slot ends")
		}
		f.serve(70, 9*time.Minute)
		test(t, f)
	})
}

func TestTheHoldForAnOutageOutlastsALeaderAndAScheduleAndEndsAfterAnHour(t *testing.T) {
	withOutage(t, func(t *testing.T, f ruled) {
		f.otherNodeLeads()
		f.scheduleSizes(time.Minute, autoscaling.Capacity{Desired: new(f.desired() + 1)})
		f.serve(70, 49*time.Minute)
		if reason := f.status("cpu").Reason.String(); f.desired() < 9 || !strings.Contains(reason, "looks like an outage") {
			t.Fatalf("desired is %d after 59 minutes: %s", f.desired(), reason)
		}
		if f.serve(70, 2*time.Minute); f.desired() > 3 {
			t.Errorf("desired is %d after 61 minutes: %s", f.desired(), f.status("cpu").Reason)
		}
	})
}

func TestASizeThatAPersonSetsEndsTheHoldForAnOutage(t *testing.T) {
	for name, then := range map[string]func(ruled){"one leader": func(ruled) {}, "a new leader": func(f ruled) { f.otherNodeLeads() }} {
		t.Run(name, func(t *testing.T) {
			withOutage(t, func(t *testing.T, f ruled) {
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: webGroup, Desired: 7})
					return err
				})
				f.wantDesired(f.web, 7, "as it was set")
				then(f)
				if f.serve(70, 6*time.Minute); f.desired() > 3 {
					t.Errorf("desired is %d: %s", f.desired(), f.status("cpu").Reason)
				}
			})
		})
	}
}
