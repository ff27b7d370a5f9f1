package fsm

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var groups = records[autoscaling.Group]{
	key: func(g *autoscaling.Group) key { return key{a: string(g.UID)} },
	check: func(st *state, g *autoscaling.Group) error {
		if g.State == autoscaling.GroupDeleted {
			return nil
		}
		return checkName(&st.groupNames, g.Meta)
	},
	put: func(st *state, g *autoscaling.Group) (*autoscaling.Group, error) { return st.putGroup(g), nil },
	remove: func(st *state, id key) *autoscaling.Group {
		s := st.shard(autoscaling.UID(id.a))
		if s == nil {
			return nil
		}
		st.removeShard(s)
		return s.record
	},
	all: func(st *state) iter.Seq[*autoscaling.Group] {
		return under(st.groups.all(st.mutable), func(s *shard) iter.Seq[*autoscaling.Group] { return one(s.record) })
	},
}

// putGroup changes the group's own record and leaves its children.
func (st *state) putGroup(next *autoscaling.Group) (replaced *autoscaling.Group) {
	s := st.shard(next.UID)
	if s == nil {
		edit(&st.groups, st.mutable).set(next.UID, &shard{owner: st.mutable, record: next})
		st.indexGroup(next)
		return nil
	}
	replaced = s.record
	st.own(s).record = next
	if !sameGroupIndex(replaced, next) {
		st.unindexGroup(replaced)
		st.indexGroup(next)
	}
	return replaced
}

func (st *state) indexGroup(g *autoscaling.Group) {
	if g.State == autoscaling.GroupDeleted {
		edit(&st.deletedGroups, st.mutable).set(name(g.Namespace, g.ID, string(g.UID)), g.UID)
		return
	}
	edit(&st.groupNames, st.mutable).set(name(g.Namespace, g.ID), g.UID)
	if len(g.ServiceNames) > 0 {
		edit(&st.namedGroups, st.mutable).set(name(g.Namespace, g.ID), g.UID)
	}
	if g.Configuration.ID != "" {
		edit(&st.users, st.mutable).set(name(g.Namespace, g.Configuration.ID, g.ID), g.UID)
	}
}

func (st *state) unindexGroup(g *autoscaling.Group) {
	if g.State == autoscaling.GroupDeleted {
		st.deletedGroups.delete(st.mutable, name(g.Namespace, g.ID, string(g.UID)))
		return
	}
	st.groupNames.delete(st.mutable, name(g.Namespace, g.ID))
	if len(g.ServiceNames) > 0 {
		st.namedGroups.delete(st.mutable, name(g.Namespace, g.ID))
	}
	if g.Configuration.ID != "" {
		st.users.delete(st.mutable, name(g.Namespace, g.Configuration.ID, g.ID))
	}
}

// sameGroupIndex reports whether both records have the same entries in the indexes.
func sameGroupIndex(a, b *autoscaling.Group) bool {
	return a.Namespace == b.Namespace && a.ID == b.ID && a.Configuration.ID == b.Configuration.ID &&
		(len(a.ServiceNames) > 0) == (len(b.ServiceNames) > 0) &&
		(a.State == autoscaling.GroupDeleted) == (b.State == autoscaling.GroupDeleted)
}

// removeShard removes a group with everything that belongs to it. addShard brings it
// back.
func (st *state) removeShard(s *shard) {
	st.hot = nil
	st.unindexGroup(s.record)
	for id := range s.allInstances(st.mutable) {
		st.instances.remove(st.mutable, id)
	}
	for id := range s.activities.all(st.mutable) {
		st.activities.delete(st.mutable, id)
	}
	for _, h := range s.hosts {
		st.useHost(h, -1)
	}
	st.recount(s.record, &s.counts, &Counts{})
	st.historyBytes -= s.endedBytes + s.finalBytes
	st.groups.delete(st.mutable, s.record.UID)
}

func (st *state) addShard(s *shard) {
	st.indexGroup(s.record)
	for id := range s.allInstances(st.mutable) {
		st.instances.add(st.mutable, id, s.record.UID)
	}
	for id := range s.activities.all(st.mutable) {
		edit(&st.activities, st.mutable).set(id, s.record.UID)
	}
	for _, h := range s.hosts {
		st.useHost(h, 1)
	}
	st.recount(s.record, &Counts{}, &s.counts)
	st.historyBytes += s.endedBytes + s.finalBytes
	edit(&st.groups, st.mutable).set(s.record.UID, s)
}

// recount keeps what follows from the counts of a group's instances when they change.
func (st *state) recount(g *autoscaling.Group, before, after *Counts) {
	st.countExisting(g.Namespace, after.Existing-before.Existing)
	st.indexWarm(g.UID, before, after)
	switch {
	case before.InstancesAndJobs() == 0 && after.InstancesAndJobs() > 0:
		edit(&st.liveGroups, st.mutable).set(g.UID, struct{}{})
	case before.InstancesAndJobs() > 0 && after.InstancesAndJobs() == 0:
		st.liveGroups.delete(st.mutable, g.UID)
	}
}

// Group returns the group, DELETED or not.
func (r Reader) Group(uid autoscaling.UID) *autoscaling.Group {
	return r.shard(uid).record
}

// GroupByID returns the group that has the name and is not DELETED.
func (r Reader) GroupByID(namespace, id string) *autoscaling.Group {
	uid, _ := r.st.groupNames.get(name(namespace, id))
	return r.Group(uid)
}

// Groups returns the groups of a namespace by id, or all of them by namespace and id if
// the namespace is empty. DELETED groups are left out.
func (r Reader) Groups(namespace string) iter.Seq[*autoscaling.Group] {
	return named(r, &r.st.groupNames, prefix(namespace), r.Group)
}

// GroupCount returns the number of groups that are not DELETED.
func (r Reader) GroupCount() int { return r.st.groupNames.len() }

// LiveGroups returns the groups with instances or jobs that are not final, by uid. It takes time in
// proportion to their number.
func (r Reader) LiveGroups() iter.Seq[*autoscaling.Group] {
	const stepsPerLookup = 8
	return func(yield func(*autoscaling.Group) bool) {
		if r.st.liveGroups.len()*stepsPerLookup < r.st.groups.len() {
			for uid := range r.st.liveGroups.all(r.st.mutable) {
				if s := r.shard(uid); s.counts.InstancesAndJobs() > 0 && !yield(s.record) {
					return
				}
			}
			return
		}
		for _, s := range r.st.groups.all(r.st.mutable) {
			if s.counts.InstancesAndJobs() > 0 && !yield(s.record) {
				return
			}
		}
	}
}

// DeletedGroups returns the DELETED groups that had the name. An empty id stands for
// all of the namespace, an empty namespace for all.
func (r Reader) DeletedGroups(namespace, id string) iter.Seq[*autoscaling.Group] {
	return named(r, &r.st.deletedGroups, prefix(namespace, id), r.Group)
}

// GroupsUsing returns the groups whose spec names the configuration.
func (r Reader) GroupsUsing(configuration autoscaling.UID) iter.Seq[*autoscaling.Group] {
	c := r.Configuration(configuration)
	if c == nil || c.Deleted {
		return none
	}
	return named(r, &r.st.users, prefix(c.Namespace, c.ID), r.Group)
}

// PutGroup panics if another group that is not DELETED has the name.
func (tx *Tx) PutGroup(g *autoscaling.Group) { tx.put(kindGroup, g) }

// DeleteGroup deletes the group with everything that belongs to it.
func (tx *Tx) DeleteGroup(uid autoscaling.UID) {
	if s := tx.st.shard(uid); s != nil {
		st := tx.st
		tx.DeleteHistory(uid)
		tx.deleteGroupEvents(s.record)
		for _, r := range s.rules {
			tx.deleteSlots(uid, r.ID)
		}
		tx.deleteTree(kindGroup, key{a: string(uid)}, func() { st.addShard(s) })
	}
}

// checkName returns an error if the name belongs to another record of the kind.
func checkName(names *table[string, autoscaling.UID], m autoscaling.Meta) error {
	if other, taken := names.get(name(m.Namespace, m.ID)); taken && other != m.UID {
		return fmt.Errorf("%s/%s already exists with uid %q", m.Namespace, m.ID, other)
	}
	return nil
}

// named returns the records whose names begin with the prefix, by name.
func named[T any](
	r Reader, names *table[string, autoscaling.UID], prefix string, get func(autoscaling.UID) *T,
) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, uid := range withPrefix(names, r.st.mutable, prefix) {
			if record := get(uid); record != nil && !yield(record) {
				return
			}
		}
	}
}
