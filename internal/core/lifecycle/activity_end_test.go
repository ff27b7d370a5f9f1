package lifecycle

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

// Other activities may launch any number of instances meanwhile.
func TestTheEndOfAnActivityReadsFewInstances(t *testing.T) {
	read := 0
	instances := func(yield func(*autoscaling.Instance) bool) {
		for read < 100*maxReads {
			read++
			if !yield(&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{}, State: autoscaling.InService, Activity: autoscaling.ActivityID(read)}) {
				return
			}
		}
	}
	none := func(func(*autoscaling.Instance) bool) {}
	outcomes := outcomesOf(&autoscaling.Activity{ID: 7, Launches: 2}, instances, none)
	if len(outcomes) != 1 || read > 2*maxReads {
		t.Errorf("%d outcomes of %d instances", len(outcomes), read)
	}
}
