package scheduler

import (
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Usage is what a compute provider measures of machines, such as CPU. Measuring takes calls to the provider, so the leader needs
// to know of which groups an enabled rule or alarm reads it. That rule or alarm may belong to another group, since a formula can
// name the group of each input.

// usageRead has the names of the usage metrics that are read of one group: by rules and alarms, and by rules alone.
type usageRead struct {
	all     []string
	byRules []string
}

// usageReaders finds what is read of each group. It scans the groups that have instances. A group without any can still read
// another group's usage, but scanning all idle groups would be too slow, so naming has the groups whose formulas name a group.
type usageReaders struct {
	naming sync.Map // by autoscaling.UID
}

func readsUsage(r assess.Reading) bool {
	return r.Source == autoscaling.MetricSourceProvider && r.IsEnabled()
}

// note updates the group's entry in naming. It must be called whenever the group has changed.
func (u *usageReaders) note(v fsm.View, group autoscaling.UID) {
	for reading := range assess.Readings(v.Reader, group) {
		if readsUsage(reading) && reading.Group != "" {
			u.naming.Store(group, true)
			return
		}
	}
	u.naming.Delete(group)
}

// read returns what is read of each group that has instances.
func (u *usageReaders) read(v fsm.View) map[autoscaling.UID]usageRead {
	read := map[autoscaling.UID]usageRead{}
	add := func(uid autoscaling.UID) {
		for reading := range assess.Readings(v.Reader, uid) {
			owner := assess.InputGroup(v.Reader, v.Group(uid), reading.MetricInput)
			if owner == nil || !readsUsage(reading) {
				continue
			}
			names := read[owner.UID]
			names.all = append(names.all, reading.Name)
			if reading.Rule != nil {
				names.byRules = append(names.byRules, reading.Name)
			}
			read[owner.UID] = names
		}
	}
	for g := range v.LiveGroups() {
		add(g.UID)
	}
	for uid := range u.naming.Range {
		add(uid.(autoscaling.UID))
	}
	return read
}
