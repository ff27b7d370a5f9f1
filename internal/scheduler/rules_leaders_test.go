package scheduler

import (
	"reflect"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// The leader is killed at every phase of a period and of a slot, with and without samples for its successor.
func TestAKilledLeaderLosesNothingLearnedAndCausesNoScaleIn(t *testing.T) {
	tier.Long(t)
	withRules(t, options{limits: hoursOfRules, quick: true}, 0, 4, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "cpu", tracks(80, true))
		f.serve(400, 80*time.Minute)
		scaleIns, reserve := f.countActivities(isScaleIn), f.status("cpu").Reserve
		for n := range 24 {
			learned, desired := *f.View().Learned(f.web, "cpu"), f.desired()
			time.Sleep(1300 * time.Millisecond)
			if n%2 == 0 {
				f.otherNodeLeads()
			} else {
				f.resign()
				f.succeed()
			}
			f.serve(400, 30*time.Second)
			// A rule that starts again guesses a reserve of 30 % for ten minutes.
			if s := f.status("cpu"); s.State == autoscaling.RuleBlind || s.Reserve > reserve+1 {
				t.Fatalf("after takeover %d the status is %+v; the reserve was %v", n, s, reserve)
			}
			f.serve(400, time.Duration(n)*15*time.Second)
			if now := *f.View().Learned(f.web, "cpu"); now.Start < learned.Start || now.Observed < learned.Observed ||
				now.Start == learned.Start && !reflect.DeepEqual(now, learned) {
				t.Fatalf("after takeover %d the rule has learned %+v, and before %+v", n, now, learned)
			}
			f.wantDesired(f.web, desired, "after a takeover")
		}
		if f.countActivities(isScaleIn) != scaleIns {
			t.Errorf("the group was scaled in\n%s", f.story(0))
		}
		slots := 0
		for range f.View().LearnedSlots(f.web, "cpu") {
			slots++
		}
		if want := int(time.Since(f.View().Group(f.web).CreateTime.Std()) / autoscaling.Slot); slots < want-2 {
			t.Errorf("the rule has %d of %d slots", slots, want)
		}
	})
}

func TestANewLeaderScalesInAfterFiveMinutesOfSamples(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		takeOver func(ruled)
		wait     time.Duration
	}{
		"without samples":        {func(f ruled) { f.otherNodeLeads() }, 5 * time.Minute},
		"with its predecessor's": {func(f ruled) { f.resign(); f.succeed() }, 2 * time.Minute}, // it may be a dip
	} {
		t.Run(name, func(t *testing.T) {
			withRules(t, options{limits: hoursOfRules, quick: true}, 0, 10, nil, func(t *testing.T, f ruled) {
				f.createRule("web", "cpu", tracks(80, true))
				f.serve(700, 30*time.Minute)
				desired := f.desired()
				c.takeOver(f)
				f.serve(80, c.wait-5*time.Second)
				f.wantDesired(f.web, desired, "before the wait is over")
				f.serve(80, 2*time.Minute)
				if f.desired() >= desired {
					t.Errorf("desired is still %d: %s", desired, f.status("cpu").Reason)
				}
			})
		})
	}
}

func TestMaxScaleInHoldsOverAChangeOfLeader(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 10, nil, func(t *testing.T, f ruled) {
		rule := followsLoad(10)
		rule.MaxScaleIn = &autoscaling.ScaleInLimit{Count: 2, Window: 10 * time.Minute}
		f.createRule("web", "jobs", rule)
		f.push(f.web, 10, 5*time.Second, 3*time.Minute)
		f.wantDesired(f.web, 8, "under the first leader")
		f.otherNodeLeads()
		f.push(f.web, 10, 5*time.Second, 7*time.Minute)
		f.wantDesired(f.web, 8, "within the window")
		f.push(f.web, 10, 5*time.Second, 3*time.Minute)
		f.wantDesired(f.web, 6, "after the window")
	})
}
