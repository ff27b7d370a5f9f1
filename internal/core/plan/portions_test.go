package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	controlstory "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// largest is how many instances one function of the writer may change.
const largest = 500

// watched is a story that fails if one function changes too many instances of its group.
type watched struct {
	*controlstory.Story
	t     *testing.T
	group autoscaling.UID
}

func (w *watched) write(what string, fn func(tx *fsm.Tx) error) {
	w.t.Helper()
	before := w.View()
	w.MustDo(fn)
	w.check(what, before)
}

func (w *watched) exec(line string) {
	w.t.Helper()
	before := w.View()
	w.Exec(line)
	w.check(line, before)
}

func (w *watched) check(what string, before fsm.View) {
	w.t.Helper()
	changed, after := 0, w.View()
	for i := range before.Instances(w.group) {
		if after.Instance(w.group, i.ID) != i {
			changed++
		}
	}
	for i := range after.Instances(w.group) {
		if before.Instance(w.group, i.ID) == nil {
			changed++
		}
	}
	if changed > largest {
		w.t.Errorf("%s changed %d instances in one function", what, changed)
	}
}

// pass writes what one look at the group finds, and reports whether that was anything.
func (w *watched) pass() bool {
	p := plan.Look(w.View().Reader, w.group, w.Now, plan.Outside{})
	for _, d := range p.Decisions {
		w.write(d.Name, func(tx *fsm.Tx) error { return d.Apply(tx, w.Ops) })
	}
	for _, portion := range upkeep.Portions(w.View().Reader, w.Platform, w.group, w.Now, nil) {
		w.write("portion", func(tx *fsm.Tx) error { portion(tx); return nil })
	}
	return len(p.Decisions) > 0 || p.Portions
}

// settle makes passes and finishes steps until nothing changes.
func (w *watched) settle() {
	for range 100 {
		before, sequence := w.View().LogPosition()
		for w.pass() {
		}
		w.StepTogether(w.group)
		if after, next := w.View().LogPosition(); after == before && next == sequence {
			return
		}
	}
	w.t.Fatal("the group does not come to rest")
}

// TestNoFunctionChangesALargeGroupAtOnce takes a large group through all changes that
// concern each of its instances.
func TestNoFunctionChangesALargeGroupAtOnce(t *testing.T) {
	tier.Long(t)
	const size = 2600
	s := controlstory.Run("configuration web", "group web min=0 max=3000 desired=0 configuration=web",
		"hook web/slow TERMINATING timeout=600s default=CONTINUE")
	w := &watched{Story: s, t: t, group: s.Group("web").UID}
	w.exec("set-desired web 2600")
	w.settle()
	if serving := w.View().Counts(w.group).ByState[autoscaling.InService]; serving != size {
		t.Fatalf("%d instances serve", serving)
	}
	w.exec("update web lists=files/db")
	w.settle()
	for i := range w.View().Instances(w.group) {
		if len(i.AccessLists) != 1 || i.AccessLists[0].State != autoscaling.AttachmentActive {
			t.Fatalf("instance %s is not in the group's new access list: %+v", i.ID, i.AccessLists)
		}
	}
	if upkeep.FitDue(s.Group("web")) {
		t.Error("the instances are fitted, but that is not recorded")
	}
	w.exec("set-desired web 100")
	w.settle()
	if waiting := w.View().Counts(w.group).ByState[autoscaling.TerminatingWait]; waiting != size-100 {
		t.Fatalf("%d instances wait in a hook", waiting)
	}
	w.exec("delete web force skip-hooks")
	w.settle()
	if g := s.Group("web"); g.State != autoscaling.GroupDeleted {
		t.Errorf("the group is %s", g.State)
	}
}
