package server

import (
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// When the store of samples is full it drops old ones, but never those that an alarm still compares. So it asks which alarms
// read a group's samples. The state lists only the group's own alarms, while the formula of another group's alarm may read them
// too.

// alarmIndexAge is how long an alarmIndex is used before it is rebuilt. A metric store that is full consults the index for
// every sample, and a rebuild reads all groups.
const alarmIndexAge = time.Second

// alarmIndex has the alarms whose formulas read another group, by the group that they read.
type alarmIndex struct {
	mu      sync.Mutex
	built   time.Time
	byGroup map[autoscaling.UID][]*autoscaling.AlarmTask
}

// reading returns the group's own alarms, and those of other groups that read its samples.
func (x *alarmIndex) reading(r fsm.Reader, group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
	x.mu.Lock()
	defer x.mu.Unlock()
	if time.Since(x.built) > alarmIndexAge {
		x.build(r)
	}
	return slices.Values(slices.AppendSeq(slices.Clone(x.byGroup[group]), r.AlarmTasks(group)))
}

func (x *alarmIndex) build(r fsm.Reader) {
	x.built = time.Now()
	x.byGroup = map[autoscaling.UID][]*autoscaling.AlarmTask{}
	for g := range r.Groups("") {
		for reading := range assess.Readings(r, g.UID) {
			owner := assess.InputGroup(r, g, reading.MetricInput)
			if reading.Alarm != nil && owner != nil && owner != g {
				x.byGroup[owner.UID] = append(x.byGroup[owner.UID], reading.Alarm)
			}
		}
	}
}
