package fsm

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// shard is a group with everything that belongs to it. A batch copies the struct of
// each group that it changes; each table is copied on its first write.
type shard struct {
	owner  *epoch
	record *autoscaling.Group
	counts Counts
	// The shard's own, like the struct.
	zones    []zoneCapacity
	hosts    []hostShare
	versions []versionCount
	machines []machineCount

	childLists
	live       table[autoscaling.InstanceID, *autoscaling.Instance]
	jobs       table[autoscaling.InstanceID, *autoscaling.Instance] // not final, and not in live
	byCreation table[string, struct{}]                              // the live ones, oldest first; the key ends with the id
	replacing  table[autoscaling.InstanceID, struct{}]
	deadlines  table[autoscaling.InstanceID, struct{}] // the live ones with a removal deadline
	final      table[autoscaling.InstanceID, codec.Encoded]
	finalOrder table[string, codec.Encoded] // newest end first
	activities table[autoscaling.ActivityID, kept[autoscaling.Activity]]
	running    table[autoscaling.ActivityID, *autoscaling.Activity]

	endedBytes, finalBytes int // of the encoded activities and instances

	// Those of the live instance that was put last, for others to share.
	balancers   []autoscaling.BalancerAttachment
	accessLists []autoscaling.AccessListAttachment
	specs       []*autoscaling.InstanceSpec // the newest first; states share the slice

	grown *epoch // the last state in which there were new live instances
}

// shard returns the group's shard for reading, or nil.
func (st *state) shard(group autoscaling.UID) *shard {
	if st.hot != nil && st.hot.record.UID == group {
		return st.hot
	}
	s, _ := st.groups.get(group)
	if st.mutable != nil {
		st.hot = s
	}
	return s
}

// noShard is the empty shard of groups that do not exist. It is never written.
var noShard = &shard{}

func (r Reader) shard(group autoscaling.UID) *shard {
	if s := r.st.shard(group); s != nil {
		return s
	}
	return noShard
}

// shardOf returns the shard of the group that a record to be written belongs to.
func (st *state) shardOf(group autoscaling.UID) (*shard, error) {
	if s := st.shard(group); s != nil {
		return s, nil
	}
	return nil, fmt.Errorf("group %q does not exist", group)
}

// own returns the shard for writing.
func (st *state) own(s *shard) *shard {
	if s.owner != st.mutable {
		own := *s
		own.owner = st.mutable
		own.zones, own.hosts, own.versions = slices.Clone(s.zones), slices.Clone(s.hosts), slices.Clone(s.versions)
		own.machines = slices.Clone(s.machines)
		s = &own
		edit(&st.groups, st.mutable).set(s.record.UID, s)
	}
	st.hot = s
	return s
}
