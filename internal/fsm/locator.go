package fsm

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// locator finds the group of an instance. Instances are many and are looked up without
// their group rarely, so it is small and quick to fill: its keys are numbers made of
// the ids. Of several ids with the same number, all but one are in others.
type locator struct {
	groups table[uint64, autoscaling.UID]
	others table[autoscaling.InstanceID, autoscaling.UID]

	loading bool // the ids are added at the end of the load
}

// number returns the id's hexadecimal digits, which are random, as a number. Of more
// than 64 bits the last ones count. Other letters count as digits, too: tests have
// readable ids.
func number(id autoscaling.InstanceID) uint64 {
	n := uint64(0)
	for i := 0; i < len(id); i++ {
		digit := id[i] - '0'
		if digit > 9 {
			digit = id[i] - 'a' + 10
		}
		n = n<<4 ^ uint64(digit)
	}
	return n
}

// add adds an id that the locator does not have.
func (l *locator) add(e *epoch, id autoscaling.InstanceID, group autoscaling.UID) {
	if l.loading {
		return
	}
	key := number(id)
	if other, taken := edit(&l.groups, e).set(key, group); taken {
		edit(&l.groups, e).set(key, other)
		edit(&l.others, e).set(id, group)
	}
}

func (l *locator) remove(e *epoch, id autoscaling.InstanceID) {
	if l.others.len() > 0 {
		if _, ok := l.others.get(id); ok {
			l.others.delete(e, id)
			return
		}
	}
	l.groups.delete(e, number(id))
}

func (st *state) findInstance(id autoscaling.InstanceID) *autoscaling.Instance {
	if group, ok := st.instances.groups.get(number(id)); ok {
		if i := st.shard(group).instance(id); i != nil {
			return i
		}
	}
	if group, ok := st.instances.others.get(id); ok {
		return st.shard(group).instance(id)
	}
	return nil
}

// located is an instance with its place in the locator.
type located struct {
	number uint64
	id     autoscaling.InstanceID
	group  autoscaling.UID
}

// A load sorts the numbers with equal highest partBits on their own.
const partBits = 6

// locateInstances fills the locator after a load, and makes the groups' tables compact. Ids are
// random, and adding them in order is several times as fast. The work is done on all processors.
func (st *state) locateInstances() {
	var parts [1 << partBits][][]located
	shards := slices.Collect(values(st.groups.all(st.mutable)))
	for found := range codec.Ahead(slices.Chunk(shards, 64), compactShards) {
		for n := range parts {
			parts[n] = append(parts[n], found[n])
		}
	}
	st.instances.loading = false
	last := located{}
	for part := range codec.Ahead(slices.Values(parts[:]), sortLocated) {
		for _, i := range part {
			if last.id != "" && last.number == i.number {
				st.instances.add(st.mutable, i.id, i.group)
			} else {
				edit(&st.instances.groups, st.mutable).load(i.number, i.group)
			}
			last = i
		}
	}
	edit(&st.instances.groups, st.mutable).compact()
}

// compactShards makes the tables of live instances compact, and returns all instances by part.
func compactShards(_ *codec.Decoder, shards []*shard) (found [1 << partBits][]located) {
	all := 0
	for _, s := range shards {
		all += s.live.len() + s.final.len()
	}
	for n := range found {
		found[n] = make([]located, 0, all/len(found)*5/4) // ids are random
	}
	for _, s := range shards {
		for id := range s.allInstances(s.owner) {
			n := number(id)
			part := &found[n>>(64-partBits)]
			*part = append(*part, located{n, id, s.record.UID})
		}
		edit(&s.live, s.owner).compact()
		edit(&s.byCreation, s.owner).compact()
	}
	return found
}

func sortLocated(_ *codec.Decoder, found [][]located) []located {
	part := slices.Concat(found...)
	slices.SortFunc(part, func(a, b located) int { return cmp.Compare(a.number, b.number) })
	return part
}
