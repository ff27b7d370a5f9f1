package upkeep

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// SetTime sets replicated time to t and records that. Secrets and tokens that have expired by the
// time before are deleted first, so that they do not become valid again. AdaptTimes
// adapts the times in other records afterwards, in batches.
func SetTime(tx *fsm.Tx, t autoscaling.Time) {
	for target := range tx.NotificationTargets("") {
		forgetSecrets(tx, target)
	}
	for token := range tx.Tokens() {
		switch {
		case token.HasExpired(tx.Now()):
			tx.DeleteToken(token.ID)
		case token.ExpireTime != 0 && token.CreateTime > t: // callers give a duration, which it keeps
			next := *token
			next.CreateTime, next.ExpireTime = t, t.Add(token.ExpireTime.Sub(token.CreateTime))
			tx.PutToken(&next)
		}
	}
	before := tx.Now()
	tx.SetTime(t)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventTimeSet, Subject: tx.Cluster().Name,
		Message: note.TimeSet(before, t),
		Details: autoscaling.NewDetails("before", before.String(), "time", t.String()),
	})
}

// Adaptation adapts the times of one record after replicated time was set back,
// according to their classes (autoscaling.TimeClass). It reads the record again, and
// does nothing if there is nothing left to adapt.
type Adaptation func(tx *fsm.Tx)

// AdaptTimes returns the adaptations that a state needs after replicated time was set.
// Records that are written later have the right times. The caller runs all adaptations
// in order, in any batches, and then calls FinishAdapting.
func AdaptTimes(r fsm.Reader) []Adaptation {
	set := r.Cluster().TimeSet
	if set == nil || set.Adapted {
		return nil
	}
	return adaptations(r, r.Stamp(), 0)
}

// adaptations returns the adaptations of all records to the time now, after deadlines were
// postponed by late.
func adaptations(r fsm.Reader, now autoscaling.Time, late time.Duration) []Adaptation {
	a := adapting{r: r, now: now, late: late}
	for g := range r.Groups("") {
		a.group(g)
	}
	for g := range r.DeletedGroups("", "") {
		a.group(g)
	}
	for t := range r.NotificationTargets("") {
		a.target(t)
	}
	collect(&a, r.Requests(), clampHistory, func(tx *fsm.Tx,
		q *autoscaling.Request) *autoscaling.Request {
		return tx.Request(q.Namespace, q.ID)
	}, (*fsm.Tx).PutRequest)
	collect(&a, r.Orphans(), adaptOrphan, currentOrphan, (*fsm.Tx).PutOrphan)
	collect(&a, r.Hosts(""), adaptHost, func(tx *fsm.Tx, h *autoscaling.Host) *autoscaling.Host {
		return tx.Host(h.Provider, h.ID)
	}, (*fsm.Tx).PutHost)
	collect(&a, r.AllReleased(), clampHistory, func(tx *fsm.Tx, m *autoscaling.Released) *autoscaling.Released {
		return tx.Released(m.Provider, m.MachineID)
	}, (*fsm.Tx).PutReleased)
	collect(&a, r.PushedImages(""), clampHistory, func(tx *fsm.Tx, i *autoscaling.PushedImage) *autoscaling.PushedImage {
		return tx.PushedImage(i.Namespace, i.Name().ID())
	}, (*fsm.Tx).PutPushedImage)
	a.backups()
	return a.found
}

// FinishAdapting records that all adaptations for the count-th setting of time are
// done.
func FinishAdapting(tx *fsm.Tx, count uint64) {
	c := tx.Cluster()
	if c.TimeSet == nil || c.TimeSet.Count != count || c.TimeSet.Adapted {
		return
	}
	next, set := *c, *c.TimeSet
	set.Adapted = true
	next.TimeSet = &set
	tx.PutCluster(&next)
}

// adapting gathers the adaptations that a state needs.
type adapting struct {
	r     fsm.Reader
	now   autoscaling.Time
	late  time.Duration
	found []Adaptation
}

// adaptClock is what an adaptation needs besides the record.
type adaptClock struct {
	fsm.Reader
	now  autoscaling.Time
	late time.Duration // since the time of the record; 0: replicated time was set
}

// collect gathers the records that adapt would change. again reads a record again, in
// the transaction that adapts it.
func collect[T any](a *adapting, records iter.Seq[*T], adapt func(adaptClock, *T) *T, again func(*fsm.Tx, *T) *T,
	put func(*fsm.Tx, *T)) {
	for record := range records {
		if adapt(adaptClock{a.r, a.now, a.late}, autoscaling.Postpone(record, a.late)) == record {
			continue
		}
		a.found = append(a.found, func(tx *fsm.Tx) {
			current := again(tx, record)
			if current == nil {
				return
			}
			if next := adapt(adaptClock{tx.Reader, tx.Now(), a.late}, autoscaling.Postpone(current, a.late)); next != current {
				put(tx, next)
			}
		})
	}
}

func (a *adapting) group(g *autoscaling.Group) {
	collect(a, single(g), adaptGroup, func(tx *fsm.Tx,
		g *autoscaling.Group) *autoscaling.Group {
		return tx.Group(g.UID)
	}, (*fsm.Tx).PutGroup)
	collect(a, a.r.AlarmTasks(g.UID), clampHistory,
		func(tx *fsm.Tx, t *autoscaling.AlarmTask) *autoscaling.AlarmTask { return tx.AlarmTask(t.Group, t.ID) },
		(*fsm.Tx).PutAlarmTask)
	collect(a, a.r.ScheduledTasks(g.UID), adaptScheduledTask,
		func(tx *fsm.Tx, t *autoscaling.ScheduledTask) *autoscaling.ScheduledTask {
			return tx.ScheduledTask(t.Group, t.ID)
		}, (*fsm.Tx).PutScheduledTask)
	// Activities come before instances, so that none starts after the creation of its instances.
	collect(a, a.r.Activities(g.UID), clampHistory,
		func(tx *fsm.Tx, x *autoscaling.Activity) *autoscaling.Activity { return tx.Activity(x.ID) }, (*fsm.Tx).PutActivity)
	instance := func(tx *fsm.Tx, i *autoscaling.Instance) *autoscaling.Instance { return tx.Instance(i.Group, i.ID) }
	collect(a, a.r.LiveRecords(g.UID), adaptInstance, instance, (*fsm.Tx).PutInstance)
	collect(a, a.r.OldestInstances(g.UID), adaptInstance, instance, (*fsm.Tx).PutInstance)
}

// backups keeps the schedules from waiting for a time that was wrong.
func (a *adapting) backups() {
	read := func(tx *fsm.Tx, b *autoscaling.BackupRecord) *autoscaling.BackupRecord {
		return new(tx.BackupRecord(b.Key))
	}
	collect(a, a.r.BackupRecords(), clampHistory, read, func(tx *fsm.Tx, next *autoscaling.BackupRecord) {
		tx.ChangeBackupRecord(next.Key, func(b *autoscaling.BackupRecord) { *b = *next })
	})
	if repository := a.r.BackupRepository(); repository != nil {
		read := func(tx *fsm.Tx, _ *autoscaling.BackupRepository) *autoscaling.BackupRepository {
			return tx.BackupRepository()
		}
		collect(a, single(repository), clampHistory, read, (*fsm.Tx).PutBackupRepository)
	}
}

func (a *adapting) target(t *autoscaling.NotificationTarget) {
	collect(a, single(t), adaptTarget, func(tx *fsm.Tx, t *autoscaling.NotificationTarget) *autoscaling.NotificationTarget {
		return tx.NotificationTarget(t.UID)
	}, (*fsm.Tx).PutNotificationTarget)
	collect(a, a.r.Deliveries(t.UID), adaptDelivery,
		func(tx *fsm.Tx, d *autoscaling.Delivery) *autoscaling.Delivery { return tx.Delivery(d.Target, d.ID) },
		(*fsm.Tx).PutDelivery)
}

func single[T any](record *T) iter.Seq[*T] { return func(yield func(*T) bool) { yield(record) } }

func currentOrphan(tx *fsm.Tx, o *autoscaling.Orphan) *autoscaling.Orphan {
	for x := range tx.Orphans() {
		if x.Provider == o.Provider && x.Instance == o.Instance {
			return x
		}
	}
	return nil
}
