package scheduler

import (
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// usageRead has the names of the provider's metrics that enabled rules and alarms read of one group.
type usageRead struct {
	all     []string
	byRules []string
}

// usageReaders finds the provider metrics, such as CPU, that rules and alarms read of each group. A formula in a group without
// instances can read another group's metrics. Scanning all such idle groups would be too slow, so naming remembers the groups
// whose formulas name a group.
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
