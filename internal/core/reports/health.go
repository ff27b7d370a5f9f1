package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Health is a change of what a balancer or the service's own probe finds about an
// instance. Only changes are reported: samples stay out of the log.
type Health struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	Provider string // of the balancer; "": the service's own probe
	Pool     string
	Healthy  bool
	Message  note.Note
	// Redirected is set if the check passed with a redirect.
	Redirected bool
}

// IsNews reports whether there is something to record: the result differs from that of
// the same check before, or an instance that waits for its checks fails for another
// reason. Of several failing checks only the first gives the reason, or they would
// overwrite each other's.
func (r Health) IsNews(i *autoscaling.Instance, checked, healthy, redirected bool) bool {
	if !checked || healthy != r.Healthy || redirected != r.Redirected {
		return true
	}
	provider, pool := firstFailingPool(i)
	return !r.Healthy && i.Step == autoscaling.StepCheck && r.Provider == provider && r.Pool == pool &&
		i.HealthMessage() != r.Message
}

// Confirms reports whether this is a failure that the instance's replacement waits for, although it is no change.
func (r Health) Confirms(state fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) bool {
	if r.Healthy || i.State != autoscaling.InService {
		return false
	}
	return assess.NeedsNewFailure(state.Group(i.Group), i, now)
}

// firstFailingPool returns the first pool that finds the instance unhealthy, or "".
func firstFailingPool(i *autoscaling.Instance) (provider, pool string) {
	if b := i.FailingPool(); b != nil {
		return b.Provider, b.Pool
	}
	return "", ""
}

// RecordTargetHealth records what a balancer finds. The next pass over the group
// decides whether it counts, by the grace period and the group's health types.
func RecordTargetHealth(tx *fsm.Tx, r Health) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil {
		return
	}
	c := *i
	confirms := r.Confirms(tx.Reader, i, tx.Now())
	changed := lifecycle.ChangeBalancer(&c, r.Provider, r.Pool, func(b *autoscaling.BalancerAttachment) bool {
		isNews := confirms || r.IsNews(i, b.Checked, b.Healthy, b.Redirected)
		if b.State != autoscaling.AttachmentActive || !isNews {
			return false
		}
		b.Checked, b.Healthy, b.Redirected = true, r.Healthy, r.Redirected
		return true
	})
	if changed {
		trackFailure(tx, &c, i.FailsCheck() && !confirms)
		recordHealth(tx, &c, r)
	}
}

// RecordProbe records what the service's own probe finds.
func RecordProbe(tx *fsm.Tx, r Health) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil {
		return
	}
	confirms := r.Confirms(tx.Reader, i, tx.Now())
	if !confirms && !r.IsNews(i, i.ProbeChecked, i.ProbeHealthy, i.ProbeRedirected) {
		return
	}
	c := *i
	c.ProbeChecked, c.ProbeHealthy, c.ProbeRedirected = true, r.Healthy, r.Redirected
	trackFailure(tx, &c, i.FailsCheck() && !confirms)
	recordHealth(tx, &c, r)
}

func recordHealth(tx *fsm.Tx, c *autoscaling.Instance, r Health) {
	if !r.Healthy && !c.Stopped { // the end of a machine has a message already
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = r.Message })
	}
	endUnchecked(tx, c)
	putChecked(tx, c)
}

// trackFailure keeps since when the instance fails a check. failed is whether a failure from before the change goes on counting.
func trackFailure(tx *fsm.Tx, c *autoscaling.Instance, failed bool) {
	if c.FailsCheck() == failed {
		return
	}
	since := tx.Now()
	if failed {
		since = 0
	}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.FailingSince = since })
}

// putChecked puts an instance with a new result, which may be the last one that its launch waits for.
func putChecked(tx *fsm.Tx, c *autoscaling.Instance) {
	awaitsChecks := isAt(c, autoscaling.PendingProceed, autoscaling.StepCheck) && c.Naming == nil // else the names follow
	if awaitsChecks && assess.PassedHealthChecks(tx.Group(c.Group), c) {
		lifecycle.FinishStep(tx, c, "")
		return
	}
	lifecycle.PutInstance(tx, c)
}
