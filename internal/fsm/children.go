package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// A group has few rules, tasks, hooks and notifications. They are kept in slices that
// are sorted by id and replaced as a whole.

// childLists has the part of a shard with these records.
type childLists struct {
	rules         []*autoscaling.Rule
	alarms        []*autoscaling.AlarmTask
	tasks         []*autoscaling.ScheduledTask
	hooks         []*autoscaling.LifecycleHook
	notifications []*autoscaling.Notification
}

// children is how a group keeps the records T of one kind.
type children[T any] struct {
	list func(*shard) *[]*T
	key  func(*T) key // the group and the record's id
}

func (c children[T]) id(r *T) string { return c.key(r).b }

// get returns a group's record, or nil.
func (c children[T]) get(r Reader, group autoscaling.UID, id string) *T {
	return find(*c.list(r.shard(group)), id, c.id)
}

// of returns a group's records by id.
func (c children[T]) of(r Reader, group autoscaling.UID) iter.Seq[*T] {
	return each(*c.list(r.shard(group)))
}

func (c children[T]) records() records[T] {
	return records[T]{
		key: c.key,
		put: func(st *state, r *T) (*T, error) {
			id := c.key(r)
			s, err := st.shardOf(autoscaling.UID(id.a))
			if err != nil {
				return nil, err
			}
			list := c.list(st.own(s))
			replaced := find(*list, id.b, c.id)
			*list = replace(*list, id.b, r, c.id)
			return replaced, nil
		},
		remove: func(st *state, id key) *T {
			removed := c.get(Reader{st}, autoscaling.UID(id.a), id.b)
			if removed != nil {
				list := c.list(st.own(st.shard(autoscaling.UID(id.a))))
				*list = replace(*list, id.b, nil, c.id)
			}
			return removed
		},
		all: func(st *state) iter.Seq[*T] {
			return under(st.groups.all(st.mutable), func(s *shard) iter.Seq[*T] { return each(*c.list(s)) })
		},
		inGroup: func(s *shard) []*T { return *c.list(s) },
	}
}

// search looks for an id in a list that is sorted by it.
func search[T any, K cmp.Ordered](list []*T, id K, idOf func(*T) K) (at int, found bool) {
	return slices.BinarySearchFunc(list, id, func(r *T, id K) int { return cmp.Compare(idOf(r), id) })
}

func find[T any, K cmp.Ordered](list []*T, id K, idOf func(*T) K) *T {
	if at, found := search(list, id, idOf); found {
		return list[at]
	}
	return nil
}

// replace returns a copy of the list with next in the place of the record with the id.
// If next is nil, the copy has no record with the id.
func replace[T any, K cmp.Ordered](list []*T, id K, next *T, idOf func(*T) K) []*T {
	at, found := search(list, id, idOf)
	changed := make([]*T, 0, len(list)+1)
	changed = append(changed, list[:at]...)
	if next != nil {
		changed = append(changed, next)
	}
	if found {
		at++
	}
	return append(changed, list[at:]...)
}

func each[T any](list []*T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, r := range list {
			if !yield(r) {
				return
			}
		}
	}
}

var rules = children[autoscaling.Rule]{
	list: func(s *shard) *[]*autoscaling.Rule { return &s.rules },
	key:  func(r *autoscaling.Rule) key { return groupChild(r.Group, r.ID) },
}

func (r Reader) Rule(group autoscaling.UID, id string) *autoscaling.Rule {
	return rules.get(r, group, id)
}

// Rules returns the group's rules by id.
func (r Reader) Rules(group autoscaling.UID) iter.Seq[*autoscaling.Rule] { return rules.of(r, group) }

// PutRule deletes what the rule has learned if that no longer applies.
func (tx *Tx) PutRule(r *autoscaling.Rule) {
	if was := tx.Rule(r.Group, r.ID); was != nil && was.TargetTracking != nil && !r.TracksSameMetric(was) {
		tx.deleteSlots(r.Group, r.ID)
	}
	tx.put(kindRule, r)
}

// DeleteRule deletes the rule with what it has learned.
func (tx *Tx) DeleteRule(group autoscaling.UID, id string) {
	tx.deleteSlots(group, id)
	tx.delete(kindRule, groupChild(group, id))
}

var alarmTasks = children[autoscaling.AlarmTask]{
	list: func(s *shard) *[]*autoscaling.AlarmTask { return &s.alarms },
	key:  func(t *autoscaling.AlarmTask) key { return groupChild(t.Group, t.ID) },
}

func (r Reader) AlarmTask(group autoscaling.UID, id string) *autoscaling.AlarmTask {
	return alarmTasks.get(r, group, id)
}

// AlarmTasks returns the group's alarm tasks by id.
func (r Reader) AlarmTasks(group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
	return alarmTasks.of(r, group)
}

func (tx *Tx) PutAlarmTask(t *autoscaling.AlarmTask) { tx.put(kindAlarm, t) }

func (tx *Tx) DeleteAlarmTask(group autoscaling.UID, id string) {
	tx.delete(kindAlarm, groupChild(group, id))
}

var scheduledTasks = children[autoscaling.ScheduledTask]{
	list: func(s *shard) *[]*autoscaling.ScheduledTask { return &s.tasks },
	key:  func(t *autoscaling.ScheduledTask) key { return groupChild(t.Group, t.ID) },
}

func (r Reader) ScheduledTask(group autoscaling.UID, id string) *autoscaling.ScheduledTask {
	return scheduledTasks.get(r, group, id)
}

// ScheduledTasks returns the group's scheduled tasks by id.
func (r Reader) ScheduledTasks(group autoscaling.UID) iter.Seq[*autoscaling.ScheduledTask] {
	return scheduledTasks.of(r, group)
}

func (tx *Tx) PutScheduledTask(t *autoscaling.ScheduledTask) { tx.put(kindTask, t) }

func (tx *Tx) DeleteScheduledTask(group autoscaling.UID, id string) {
	tx.delete(kindTask, groupChild(group, id))
}

var lifecycleHooks = children[autoscaling.LifecycleHook]{
	list: func(s *shard) *[]*autoscaling.LifecycleHook { return &s.hooks },
	key:  func(h *autoscaling.LifecycleHook) key { return groupChild(h.Group, h.ID) },
}

func (r Reader) LifecycleHook(group autoscaling.UID, id string) *autoscaling.LifecycleHook {
	if h := lifecycleHooks.get(r, group, id); h != nil && !h.Retired {
		return h
	}
	return nil
}

// LifecycleHooks returns the group's lifecycle hooks by id.
func (r Reader) LifecycleHooks(group autoscaling.UID) iter.Seq[*autoscaling.LifecycleHook] {
	return func(yield func(*autoscaling.LifecycleHook) bool) {
		for h := range lifecycleHooks.of(r, group) {
			if !h.Retired && !yield(h) {
				return
			}
		}
	}
}

// HooksWithRetired is LifecycleHooks with the deleted hooks whose former jobs are kept.
func (r Reader) HooksWithRetired(group autoscaling.UID) iter.Seq[*autoscaling.LifecycleHook] {
	return lifecycleHooks.of(r, group)
}

func (tx *Tx) PutLifecycleHook(h *autoscaling.LifecycleHook) { tx.put(kindHook, h) }

func (tx *Tx) DeleteLifecycleHook(group autoscaling.UID, id string) {
	tx.delete(kindHook, groupChild(group, id))
}

var notifications = children[autoscaling.Notification]{
	list: func(s *shard) *[]*autoscaling.Notification { return &s.notifications },
	key:  func(n *autoscaling.Notification) key { return groupChild(n.Group, n.ID) },
}

func (r Reader) Notification(group autoscaling.UID, id string) *autoscaling.Notification {
	return notifications.get(r, group, id)
}

// Notifications returns the group's notifications by id.
func (r Reader) Notifications(group autoscaling.UID) iter.Seq[*autoscaling.Notification] {
	return notifications.of(r, group)
}

func (tx *Tx) PutNotification(n *autoscaling.Notification) { tx.put(kindNotification, n) }

func (tx *Tx) DeleteNotification(group autoscaling.UID, id string) {
	tx.delete(kindNotification, groupChild(group, id))
}
