package upkeep_test

import (
	"runtime"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// work is how many events one function of the writer emits, and how many bytes it allocates.
type work struct{ events, allocated uint64 }

// resize returns the work of the functions that change the group's size.
func (f *fleet) resize(t *testing.T, desired int32) map[string]work {
	done := map[string]work{}
	run := func(name string, fn func(*fsm.Tx) error) {
		f.commit(t, func(tx *fsm.Tx) error {
			var before, after runtime.MemStats
			last := tx.LastEvent()
			runtime.ReadMemStats(&before)
			err := fn(tx)
			runtime.ReadMemStats(&after)
			done[name] = work{tx.LastEvent() - last, after.TotalAlloc - before.TotalAlloc}
			return err
		})
	}
	run("request", func(tx *fsm.Tx) error {
		_, err := f.Ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{
			Name: control.GroupName{Namespace: "default", ID: "web"}, Desired: desired,
		})
		return err
	})
	portion := upkeep.Portions(f.View().Reader, f.Platform, f.group, f.Now, nil)[0]
	run("portion", func(tx *fsm.Tx) error { portion(tx); return nil })
	for i := range f.View().Instances(f.group) {
		if i.Step != autoscaling.StepNone {
			run("fact", func(tx *fsm.Tx) error { controltest.Answer(tx, f.Ops, i); return nil })
			break
		}
	}
	return done
}

// Otherwise, changes of all groups would wait longer for the writer, the larger one group is.
func TestFunctionsDoNoMoreWorkInALargerGroup(t *testing.T) {
	const size = 3000 // victims are picked beside the writer
	small, large := newFleet(t, size, "", nil), newFleet(t, 5*size, "", nil)
	for _, by := range []int32{1000, -1000} {
		want := small.resize(t, size+by)
		for name, did := range large.resize(t, 5*size+by) {
			if most := want[name]; did.events > most.events || did.allocated > 2*most.allocated+64<<10 {
				t.Errorf("%s for %d: %+v in the larger group, %+v in the smaller one", name, by, did, most)
			}
		}
		if len(want) != 3 {
			t.Errorf("the functions for %d were %v", by, want)
		}
	}
}
