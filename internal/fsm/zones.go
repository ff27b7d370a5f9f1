package fsm

import (
	"iter"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// zoneCapacity is the capacity of a group's counted instances in one zone, never 0.
type zoneCapacity struct {
	zone     string
	capacity int32
}

// count adds an instance to the shard's counts (by = 1) or subtracts it (by = -1).
func (s *shard) count(i *autoscaling.Instance, by int32) {
	s.countMachine(i, by)
	if i.ID.IsJob() {
		s.counts.addJob(i, by)
		return
	}
	s.counts.add(i, by)
	s.countVersion(i, by)
	if !i.Counted() {
		return
	}
	at, found := slices.BinarySearchFunc(s.zones, i.Zone, func(z zoneCapacity, zone string) int {
		return strings.Compare(z.zone, zone)
	})
	if !found {
		s.zones = slices.Insert(s.zones, at, zoneCapacity{zone: i.Zone})
	}
	if s.zones[at].capacity += by * i.Capacity(); s.zones[at].capacity == 0 {
		s.zones = slices.Delete(s.zones, at, at+1)
	}
}

// ZoneCapacities returns the capacity of the group's counted instances in each zone
// that has some.
func (r Reader) ZoneCapacities(group autoscaling.UID) iter.Seq2[string, int32] {
	return func(yield func(string, int32) bool) {
		for _, z := range r.shard(group).zones {
			if !yield(z.zone, z.capacity) {
				return
			}
		}
	}
}
