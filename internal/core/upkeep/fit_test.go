package upkeep_test

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
)

// Fitting would write a second version of the group for each change of desired, which
// is half of what such a change costs.
func TestChangeOfDesiredLeavesNothingToFit(t *testing.T) {
	s := story.Begin()
	s.Drive()
	group := func() *autoscaling.Group { return s.View().GroupByID("default", "web") }
	if upkeep.FitDue(group()) {
		t.Fatal("the group did not come to rest")
	}
	generation := group().Generation
	s.Exec("set-desired web 2")
	if g := group(); g.Generation != generation+1 || upkeep.FitDue(g) {
		t.Errorf("generation %d after %d, fitted %d\n%s", g.Generation, generation, g.Fitted, s.Out.String())
	}
	s.Exec("update web desired=3 cooldown=90s")
	if g := group(); g.Generation == generation+1 || !upkeep.FitDue(g) {
		t.Errorf("what was changed with desired is not due to be fitted: generation %d, fitted %d\n%s", g.Generation, g.Fitted, s.Out.String())
	}
}

// While hooks hold an instance, which may take days, its address follows the access lists of its
// group. An instance that is leaving joins no further lists.
func TestAccessListsAreFollowedWhileHooksWait(t *testing.T) {
	const group = "list files/old; list files/new; configuration web; group web max=4 desired=1 configuration=web lists=files/db,files/old; "
	const changed = "; update web no-lists lists=files/db,files/new; drive"
	for _, c := range []struct {
		name, script string
		state        autoscaling.InstanceState
		lists        []string
	}{
		{"launching", "hook web/in LAUNCHING; drive" + changed, autoscaling.PendingWait, []string{"db", "new"}},
		{"changed before the wait", "hook web/in LAUNCHING; step; step" + changed, autoscaling.PendingWait, []string{"db", "new"}},
		{"terminating", "drive; hook web/out TERMINATING; set-desired web 0; drive" + changed, autoscaling.TerminatingWait, []string{"db"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := story.After(group + c.script)
			i := s.InstanceNamed("i1")
			var lists []string
			for _, l := range i.AccessLists {
				if l.State == autoscaling.AttachmentActive {
					lists = append(lists, l.List)
				} else if l.State != autoscaling.AttachmentRemoved {
					t.Errorf("%s is in state %d", l.List, l.State)
				}
			}
			if slices.Sort(lists); i.State != c.state || !slices.Equal(lists, c.lists) {
				t.Errorf("%s in %v, want %s in %v", i.State, lists, c.state, c.lists)
			}
			if i.Deadline == 0 {
				t.Error("the wait has no deadline any more")
			}
		})
	}
}
