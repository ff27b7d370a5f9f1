package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// How long records are kept. The state itself bounds their number and size.
const (
	RetainRequests   = 24 * time.Hour
	RetainActivities = 42 * 24 * time.Hour
	RetainInstances  = 7 * 24 * time.Hour
)

// SweepRequests deletes requests that are too old, at most limit, and returns how many.
// The state itself bounds their number.
func SweepRequests(tx *fsm.Tx, limit int) int {
	var gone []*autoscaling.Request
	for r := range tx.Requests() {
		if len(gone) >= limit || r.Time.Add(RetainRequests) > tx.Now() {
			break // requests are in the order of their times
		}
		gone = append(gone, r)
	}
	for _, r := range gone {
		tx.DeleteRequest(r.Namespace, r.ID)
	}
	return len(gone)
}

// SweepGroup deletes ended activities and final instances of a group that are too old or
// exceed the group's limits, and a DELETED group when nothing is left of it. It deletes at
// most limit records and returns how many. Call it once an hour for every group, deleted
// ones included.
func SweepGroup(tx *fsm.Tx, group autoscaling.UID, limit int) int {
	g := tx.Group(group)
	if g == nil {
		return 0
	}
	swept := sweepInstances(tx, group, limit)
	swept += sweepActivities(tx, group, limit-swept)
	swept += tx.ForgetHistory(group, limit-swept)
	if g.State == autoscaling.GroupDeleted && tx.Now() >= g.DeleteTime.Add(RetainActivities) && isEmpty(tx, group) {
		tx.DeleteGroup(group)
		swept++
	}
	return swept
}

func sweepInstances(tx *fsm.Tx, group autoscaling.UID, limit int) (swept int) {
	for i := range tx.OldestInstances(group) {
		if swept == limit || tx.Now() < i.EndTime.Add(RetainInstances) {
			break
		}
		tx.DeleteInstance(group, i.ID)
		swept++
	}
	return swept
}

// sweepActivities leaves an activity that is too old while an earlier one that took longer
// is not.
func sweepActivities(tx *fsm.Tx, group autoscaling.UID, limit int) (swept int) {
	for a := range tx.EndedActivities(group) {
		if swept == limit || tx.Now() < max(a.EndTime, a.LastTime).Add(RetainActivities) {
			break
		}
		tx.DeleteActivity(a.ID)
		swept++
	}
	return swept
}

// isEmpty reports whether a group has neither instances nor activities.
func isEmpty(tx *fsm.Tx, group autoscaling.UID) bool {
	for range tx.Activities(group) {
		return false
	}
	for range tx.FinalInstances(group) {
		return false
	}
	return tx.Counts(group).Live == 0
}

// DueConfigurations returns the Deleted configurations that nothing needs any more, at most limit.
func DueConfigurations(r fsm.Reader, limit int) (due []autoscaling.UID) {
	for _, c := range r.DeletedConfigurations() {
		if len(due) < limit && !versions.NeedsVersions(r, c) {
			due = append(due, c.UID)
		}
	}
	return due
}

// SweepConfigurations deletes what DueConfigurations returns, and returns how many.
func SweepConfigurations(tx *fsm.Tx, limit int) int {
	due := DueConfigurations(tx.Reader, limit)
	for _, uid := range due {
		tx.DeleteConfiguration(uid)
	}
	return len(due)
}

// SweepTarget deletes dead letters of a notification target that are too old, at most
// limit, and returns how many. It also deletes secrets that have expired. The state
// itself bounds the number of dead letters.
func SweepTarget(tx *fsm.Tx, target autoscaling.UID, limit int) int {
	t := tx.NotificationTarget(target)
	if t == nil {
		return 0
	}
	forgetSecrets(tx, t)
	var gone []uint64
	for d := range tx.DeadLetters(target) {
		if len(gone) >= limit {
			break
		}
		if tx.Now() >= d.EndTime.Add(autoscaling.DeadLetterRetention) {
			gone = append(gone, d.ID)
		}
	}
	for _, id := range gone {
		tx.DeleteDelivery(target, id)
	}
	return len(gone)
}

// forgetSecrets deletes the signing secrets of a notification target that have expired.
func forgetSecrets(tx *fsm.Tx, t *autoscaling.NotificationTarget) {
	expired := func(s autoscaling.WebhookSecret) bool { return s.ExpireTime != 0 && tx.Now() >= s.ExpireTime }
	if t.Webhook == nil || !slices.ContainsFunc(t.Webhook.Secrets, expired) {
		return
	}
	c, w := *t, *t.Webhook
	w.Secrets = slices.DeleteFunc(slices.Clone(w.Secrets), expired)
	c.Webhook = &w
	tx.PutNotificationTarget(&c)
}
