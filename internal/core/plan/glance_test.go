package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	controlstory "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/test/tier"
)

// Whether launches wait after early failures may depend on all instances of the group. A glance
// must not read them.
func TestGlanceLeavesLaunchesThatMayHaveToWaitToPasses(t *testing.T) {
	tier.Long(t)
	for leaving, want := range map[string]int{"3": 1, "4": 0} {
		s := controlstory.Run("configuration web", "group web min=0 max=9 desired="+leaving+" configuration=web cooldown=0s", "drive",
			"set-desired web 0", "set-desired web 1")
		group := s.Group("web").UID
		var launching []autoscaling.InstanceID
		for i := range s.View().Instances(group) {
			if i.State == autoscaling.Initial {
				launching = append(launching, i.ID)
			}
		}
		if len(launching) != 1 {
			t.Fatalf("%d instances are INITIAL", len(launching))
		}
		if p := plan.Glance(s.View().Reader, group, s.Now, launching); len(p.Decisions) != want {
			t.Errorf("%s instances are leaving: a glance returns %d decisions, want %d", leaving, len(p.Decisions), want)
		}
		if p := plan.Look(s.View().Reader, group, s.Now, plan.Outside{}); len(p.Decisions) != 1 {
			t.Errorf("%s instances are leaving: a pass returns %d decisions, want 1", leaving, len(p.Decisions))
		}
	}
}
