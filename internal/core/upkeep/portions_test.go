package upkeep_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// large is a group that is too large to be changed in one function.
type large struct {
	*story.Story
	group autoscaling.UID
}

func newLarge(size int32) *large {
	l := &large{Story: story.Run("configuration web", "group web min=0 max=9000 desired=0 configuration=web zones=a,b,c")}
	l.group = l.Group("web").UID
	l.Exec(fmt.Sprintf("set-desired web %d", size))
	l.settle()
	return l
}

func (l *large) resize(to int32) autoscaling.ActivityID {
	l.Exec(fmt.Sprintf("set-desired web %d", to))
	for a := range l.View().Activities(l.group) {
		return a.ID
	}
	panic("there is no activity")
}

// portion writes the next portion, and reports whether there was one.
func (l *large) portion() bool {
	portions := upkeep.Portions(l.View().Reader, l.Platform, l.group, l.Now, nil)
	if len(portions) > 0 {
		l.Write(func(tx *fsm.Tx) { portions[0](tx) })
	}
	return len(portions) > 0
}

// settle writes all portions and lets all instances finish their steps.
func (l *large) settle() {
	for l.portion() {
	}
	for _, sequence := l.View().LogPosition(); ; {
		l.StepTogether(l.group)
		_, next := l.View().LogPosition()
		if next == sequence {
			return
		}
		sequence = next
	}
}

// leaving returns the instances that the activity removes.
func (l *large) leaving(by autoscaling.ActivityID) (ids []autoscaling.InstanceID) {
	v := l.View()
	for i := range v.Instances(l.group) {
		if i.Leaving == by {
			ids = append(ids, i.ID)
		}
	}
	for i := range v.FinalInstances(l.group) {
		if i.Leaving == by {
			ids = append(ids, i.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// zones returns the capacity of each zone.
func (l *large) zones() placement.Crowd {
	crowd := placement.Crowd{}
	for zone, capacity := range l.View().ZoneCapacities(l.group) {
		crowd[zone] = capacity
	}
	return crowd
}

// TestPortionsLeadToTheStateOfOneStep compares a large change with the same change as the
// placement rules make it at once.
func TestPortionsLeadToTheStateOfOneStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int32{0, 3, assess.Portion, assess.Portion + 1, 2100}) // victims of the last one are picked beside the writer
		from, to := size.Draw(t, "from"), size.Draw(t, "to")
		if from == to {
			return
		}
		l := newLarge(from)
		before := l.View()
		wantZones := l.zones()
		var wantVictims []autoscaling.InstanceID
		if to > from {
			for range to - from {
				wantZones[placement.PickZone(autoscaling.ZoneBalanced, []string{"a", "b", "c"}, wantZones)]++
			}
		} else {
			g := before.Group(l.group)
			for _, v := range placement.PickVictims(placement.VictimRules{Group: g}, slices.Collect(before.Instances(l.group)), from-to) {
				wantVictims = append(wantVictims, v.ID)
				wantZones[v.Zone]--
			}
			slices.Sort(wantVictims)
		}
		activity := l.resize(to)
		for l.portion() {
			if a := l.View().Activity(activity); a.Status != autoscaling.ActivityInProgress {
				t.Fatalf("the activity is %s before its last portion", a.Status)
			}
		}
		for zone, want := range wantZones {
			if is := l.zones()[zone]; is != want {
				t.Errorf("zone %s has %d, want %d", zone, is, want)
			}
		}
		if victims := l.leaving(activity); !slices.Equal(victims, wantVictims) {
			t.Errorf("%d victims are not the %d of one step", len(victims), len(wantVictims))
		}
		l.settle()
		a := l.View().Activity(activity)
		if a.Status != autoscaling.ActivitySuccessful || a.LaunchesDone != max(0, to-from) || a.RemovalsDone != max(0, from-to) {
			t.Errorf("%d to %d ended %s with %d launched and %d removed", from, to, a.Status, a.LaunchesDone, a.RemovalsDone)
		}
	})
}

// TestRequestsBetweenPortions changes desired again while portions are left. Whatever the
// order, the group ends with the last desired capacity, and nothing moves twice: an instance
// is launched only for capacity that is missing, and removed only for surplus.
func TestRequestsBetweenPortions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int32{0, 3, 501, 1100})
		at := size.Draw(t, "from")
		l := newLarge(at)
		for range rapid.IntRange(2, 3).Draw(t, "requests") {
			to := size.Draw(t, "to")
			l.Exec(fmt.Sprintf("set-desired web %d", to))
			if planned := assess.PlannedCapacity(l.View().Reader, l.group); planned != to {
				t.Fatalf("capacity will be %d after a request for %d", planned, to)
			}
			at = to
			for range rapid.IntRange(0, 4).Draw(t, "portions") {
				l.portion()
			}
			if rapid.Bool().Draw(t, "step") {
				l.StepTogether(l.group)
			}
		}
		l.settle()
		if c := l.View().Counts(l.group); c.Capacity != at || c.Live != at || c.ByState[autoscaling.InService] != at {
			t.Errorf("%d instances serve of %d, want %d", c.ByState[autoscaling.InService], c.Live, at)
		}
		for a := range l.View().RunningActivities(l.group) {
			t.Errorf("activity %d does not end", a.ID)
		}
		survey := upkeep.SurveyOf(l.View().Reader, l.Group("web"), l.Now)
		if due, _ := upkeep.ConvergeDue(l.View().Reader, l.Group("web"), l.Now, survey); due {
			t.Error("something is left to convergence")
		}
	})
}

// The launches of a portion begin at once, but not while others fail soon after they enter service.
func TestPortionsBeginTheirLaunchesUnlessTheyHaveToWait(t *testing.T) {
	for _, failing := range []bool{false, true} {
		l := newLarge(0)
		l.resize(4 * assess.Portion)
		l.portion() // a single one would have fewer instances than may fail early
		for l.View().Counts(l.group).ByState[autoscaling.InService] < 2*assess.Portion {
			l.StepTogether(l.group)
		}
		if failing {
			l.Write(func(tx *fsm.Tx) {
				for _, i := range slices.Collect(tx.Instances(l.group)) {
					lifecycle.EndMachine(tx, l.group, i.ID, false, "exit status 1")
					upkeep.MarkHealth(tx, l.group, i.ID)
				}
			})
		}
		l.portion()
		if by := l.View().Counts(l.group).ByState; (by[autoscaling.Initial] == assess.Portion) != failing ||
			by[autoscaling.Initial]+by[autoscaling.Pending] != assess.Portion {
			t.Errorf("failing: %t, and %d launches wait, %d have begun", failing, by[autoscaling.Initial], by[autoscaling.Pending])
		}
	}
}
