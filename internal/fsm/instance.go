package fsm

import (
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

var instanceCodec = codec.TypeFor[autoscaling.Instance]()

var instances = records[autoscaling.Instance]{
	key:   func(i *autoscaling.Instance) key { return groupChild(i.Group, string(i.ID)) },
	check: (*state).checkInstance,
	share: (*state).shareParts,
	put: func(st *state, i *autoscaling.Instance) (*autoscaling.Instance, error) {
		s, err := st.shardOf(i.Group)
		if err != nil {
			return nil, err
		}
		replaced := st.putInstance(st.own(s), i)
		if replaced == nil {
			st.instances.add(st.mutable, i.ID, i.Group)
		}
		return replaced, nil
	},
	remove: func(st *state, id key) *autoscaling.Instance {
		s := st.shard(autoscaling.UID(id.a))
		if s == nil {
			return nil
		}
		i := s.instance(autoscaling.InstanceID(id.b))
		if i != nil {
			st.removeInstance(st.own(s), i)
			st.instances.remove(st.mutable, i.ID)
		}
		return i
	},
	stored: func(st *state) iter.Seq[kept[autoscaling.Instance]] {
		return under(st.groups.all(st.mutable), func(s *shard) iter.Seq[kept[autoscaling.Instance]] {
			return values(s.allInstances(st.mutable))
		})
	},
}

// checkInstance refuses a change of state that the lifecycle does not allow. A new
// record may begin in any state.
func (st *state) checkInstance(i *autoscaling.Instance) error {
	if i.State == 0 || int(i.State) >= autoscaling.StateCount {
		return fmt.Errorf("%s has the unknown state %d", i.ID, i.State)
	}
	s, err := st.shardOf(i.Group)
	if err != nil {
		return err
	}
	prev := s.instance(i.ID)
	if prev == nil {
		if prev = st.findInstance(i.ID); prev != nil {
			return fmt.Errorf("%s cannot move from group %q to group %q", i.ID, prev.Group, i.Group)
		}
		return nil
	}
	if prev.State != i.State && !prev.State.CanPassTo(i.State) {
		return fmt.Errorf("%s cannot go from %s to %s", i.ID, prev.State, i.State)
	}
	return nil
}

// shareParts makes the id a part of the machine's, which most providers derive from it. It gives the
// instance the attachments of the group's instance that was put last, if they are equal. Most
// instances of a group are attached alike, and have one of a few specs.
func (st *state) shareParts(i *autoscaling.Instance) {
	if derived, ok := strings.CutSuffix(i.MachineID, string(i.ID)); ok {
		i.ID = autoscaling.InstanceID(i.MachineID[len(derived):])
	}
	s := st.shard(i.Group)
	if s == nil || i.State.Final() || i.ID.IsJob() {
		return
	}
	s = st.own(s)
	i.InstanceSpec = s.equalSpec(i.InstanceSpec)
	i.Balancers = equalSlice(&s.balancers, i.Balancers)
	i.AccessLists = equalSlice(&s.accessLists, i.AccessLists)
}

// mostSpecs bounds the specs that a group keeps for sharing.
const mostSpecs = 16

// equalSpec returns a recent spec of the group that equals the given one, which otherwise becomes a
// recent one.
func (s *shard) equalSpec(spec *autoscaling.InstanceSpec) *autoscaling.InstanceSpec {
	for _, recent := range s.specs {
		if recent == spec || *recent == *spec {
			return recent
		}
	}
	s.specs = append([]*autoscaling.InstanceSpec{spec}, s.specs[:min(len(s.specs), mostSpecs-1)]...)
	return spec
}

// equalSlice returns *last if it equals the list, which otherwise becomes *last. An append to
// the result copies it.
func equalSlice[T comparable](last *[]T, list []T) []T {
	if len(list) == 0 {
		return list
	}
	if !slices.Equal(*last, list) {
		*last = slices.Clip(list)
	}
	return *last
}

// finalKey sorts final instances by their end, newest first, then by id.
func finalKey(i *autoscaling.Instance) string {
	key := make([]byte, 8, 8+len(i.ID))
	binary.BigEndian.PutUint64(key, math.MaxInt64-uint64(i.EndTime))
	return string(append(key, i.ID...))
}

// endOf returns the end and the id of the instance with the key.
func endOf(finalKey string) (autoscaling.Time, autoscaling.InstanceID) {
	end := math.MaxInt64 - binary.BigEndian.Uint64([]byte(finalKey[:8]))
	return autoscaling.Time(end), autoscaling.InstanceID(finalKey[8:])
}

func (s *shard) instance(id autoscaling.InstanceID) *autoscaling.Instance {
	if i, ok := s.live.get(id); ok {
		return i
	}
	if j, ok := s.jobs.get(id); ok {
		return j
	}
	return s.finalInstance(id)
}

func (s *shard) finalInstance(id autoscaling.InstanceID) *autoscaling.Instance {
	if past, ok := s.final.get(id); ok {
		return decodeInstance(past)
	}
	return nil
}

func decodeInstance(past codec.Encoded) *autoscaling.Instance {
	return instanceCodec.Decode(past).(*autoscaling.Instance)
}

// allInstances returns the instances and jobs that are not final, then the final ones.
func (s *shard) allInstances(mutable *epoch) iter.Seq2[autoscaling.InstanceID, kept[autoscaling.Instance]] {
	return func(yield func(autoscaling.InstanceID, kept[autoscaling.Instance]) bool) {
		for id, i := range s.live.all(mutable) {
			if !yield(id, kept[autoscaling.Instance]{record: i}) {
				return
			}
		}
		for id, j := range s.jobs.all(mutable) {
			if !yield(id, kept[autoscaling.Instance]{record: j}) {
				return
			}
		}
		for id, past := range s.final.all(mutable) {
			if !yield(id, kept[autoscaling.Instance]{past: past}) {
				return
			}
		}
	}
}

// putInstance encodes the instance if it is final.
func (st *state) putInstance(s *shard, next *autoscaling.Instance) (replaced *autoscaling.Instance) {
	if next.State.Final() {
		if replaced = s.instance(next.ID); replaced != nil {
			st.unlinkInstance(s, replaced)
		}
		past := instanceCodec.Encode(next)
		edit(&s.final, s.owner).set(next.ID, past)
		edit(&s.finalOrder, s.owner).set(finalKey(next), past)
		st.countHistory(&s.finalBytes, past, 1)
	} else if next.ID.IsJob() {
		if replaced = s.instance(next.ID); replaced != nil {
			st.unlinkInstance(s, replaced)
		}
		edit(&s.jobs, s.owner).set(next.ID, next)
	} else {
		if st.instances.loading { // a snapshot has them in order
			replaced, _ = edit(&s.live, s.owner).load(next.ID, next)
		} else {
			replaced, _ = edit(&s.live, s.owner).set(next.ID, next)
		}
		if replaced == nil && s.final.len() > 0 {
			if replaced = s.finalInstance(next.ID); replaced != nil {
				st.unlinkInstance(s, replaced)
			}
		}
		if replaced == nil {
			s.separateNew()
		}
		s.indexCreation(replaced, next)
		s.indexDeadline(replaced, next)
		if next.Replacing() {
			edit(&s.replacing, s.owner).set(next.ID, struct{}{})
		} else if replaced != nil && replaced.Replacing() {
			s.replacing.delete(s.owner, next.ID)
		}
	}
	before := s.counts
	if replaced != nil {
		s.count(replaced, -1)
	}
	s.count(next, 1)
	st.recount(s.record, &before, &s.counts)
	st.countOnHosts(s, replaced, next)
	st.indexAddresses(replaced, next)
	return replaced
}

// separateNew frees memory when there are new live instances. The tree splits a full node into two that share an array. If
// all new instances come after the others, the first node is not written again, and its array keeps old versions of them. So
// the next state with new instances copies the node that separated is in.
func (s *shard) separateNew() {
	if s.grown != s.owner {
		s.grown = s.owner
		edit(&s.live, s.owner).entries.GetAtMut(max(0, s.live.len()-separated))
	}
}

// separated is the distance from the end of the table to an instance below the first node of the last split. After it, both
// nodes have degree leaves with about as many instances each.
const separated = 2 * degree * degree

// indexCreation keeps the index by creation for a live instance that replaced another
// record, if any. Nearly every change of an instance leaves the index as it is.
func (s *shard) indexCreation(replaced, next *autoscaling.Instance) {
	if replaced != nil && !replaced.State.Final() {
		if replaced.CreateTime == next.CreateTime {
			return
		}
		s.byCreation.delete(s.owner, creationKey(replaced))
	}
	edit(&s.byCreation, s.owner).load(creationKey(next), struct{}{})
}

func (st *state) removeInstance(s *shard, i *autoscaling.Instance) {
	st.unlinkInstance(s, i)
	before := s.counts
	s.count(i, -1)
	st.recount(s.record, &before, &s.counts)
	st.countOnHosts(s, i, nil)
	st.indexAddresses(i, nil)
}

// unlinkInstance removes an instance from the tables, but not from the counts.
func (st *state) unlinkInstance(s *shard, i *autoscaling.Instance) {
	if i.State.Final() {
		past, _ := s.final.get(i.ID)
		st.countHistory(&s.finalBytes, past, -1)
		s.final.delete(s.owner, i.ID)
		s.finalOrder.delete(s.owner, finalKey(i))
	} else if i.ID.IsJob() {
		s.jobs.delete(s.owner, i.ID)
	} else {
		s.live.delete(s.owner, i.ID)
		s.byCreation.delete(s.owner, creationKey(i))
		s.replacing.delete(s.owner, i.ID)
		s.deadlines.delete(s.owner, i.ID)
	}
}

// Instance returns an instance or a job of the group, final or not.
func (r Reader) Instance(group autoscaling.UID, id autoscaling.InstanceID) *autoscaling.Instance {
	return r.shard(group).instance(id)
}

// FindInstance returns the instance of any group. Instance is faster.
func (r Reader) FindInstance(id autoscaling.InstanceID) *autoscaling.Instance {
	return r.st.findInstance(id)
}

// Instances returns the instances of the group that are not final, by id.
func (r Reader) Instances(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	return values(r.shard(group).live.all(r.st.mutable))
}

// InstancesSince returns the instances of the group that are not final and were created at
// the time or later, the oldest first.
func (r Reader) InstancesSince(group autoscaling.UID, t autoscaling.Time) iter.Seq[*autoscaling.Instance] {
	s, first := r.shard(group), creationKey(&autoscaling.Instance{CreateTime: t})
	return func(yield func(*autoscaling.Instance) bool) {
		live := capture(&s.live, r.st.mutable)
		capture(&s.byCreation, r.st.mutable).Ascend(first, func(key string, _ held[struct{}]) bool {
			i, _ := live.Get(autoscaling.InstanceID(key[8:]))
			return yield(i.v)
		})
	}
}

// NewestInstances returns the instances of the group that are not final, the newest first.
func (r Reader) NewestInstances(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	s := r.shard(group)
	return func(yield func(*autoscaling.Instance) bool) {
		live := capture(&s.live, r.st.mutable)
		for key := range s.byCreation.backward(r.st.mutable) {
			if i, _ := live.Get(autoscaling.InstanceID(key[8:])); !yield(i.v) {
				return
			}
		}
	}
}

// ReplacingInstances returns the instances of the group that are being launched to replace
// others, by id.
func (r Reader) ReplacingInstances(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	s := r.shard(group)
	return func(yield func(*autoscaling.Instance) bool) {
		live := capture(&s.live, r.st.mutable)
		for id := range s.replacing.all(r.st.mutable) {
			if i, _ := live.Get(id); !yield(i.v) {
				return
			}
		}
	}
}

// SameInstances reports whether the group has the same instances and jobs that are not final, all
// unchanged, in both states. It takes constant time and may miss that they are the same.
func (r Reader) SameInstances(other Reader, group autoscaling.UID) bool {
	if r.st == other.st {
		return true
	}
	a, b := r.shard(group), other.shard(group)
	return a.live.owner == b.live.owner && a.jobs.owner == b.jobs.owner
}

// FinalInstances returns the final instances of the group, newest end first.
func (r Reader) FinalInstances(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	return r.finalRecords(group, false)
}

func (r Reader) Counts(group autoscaling.UID) Counts {
	return r.shard(group).counts
}

// PutInstance panics if the lifecycle does not allow the change of state. If the instance
// is final, the group may forget older ones for it.
func (tx *Tx) PutInstance(i *autoscaling.Instance) {
	tx.put(kindInstance, i)
	if i.State.Final() {
		tx.forgetInstances(i.Group, forgetAtOnce)
	}
}

func (tx *Tx) DeleteInstance(group autoscaling.UID, id autoscaling.InstanceID) {
	tx.delete(kindInstance, groupChild(group, string(id)))
}
