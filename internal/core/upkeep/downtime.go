package upkeep

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// PostponeWaits returns a change for each record that waits for something that cannot happen without a leader: the
// completion of a hook or a step, the renewal of a protection, a refresh, a delivery. The change moves the record's
// deadlines by the given time. The caller applies the changes to r's state before any other. A held state has none:
// ConfirmRestore moves its deadlines.
func PostponeWaits(r fsm.Reader, by time.Duration) iter.Seq[func(*fsm.Tx)] {
	return func(yield func(func(*fsm.Tx)) bool) {
		if r.Hold() != nil {
			return
		}
		for g := range r.Groups("") {
			if postponed := postponeGroup(g, by); postponed != g && !yield(func(tx *fsm.Tx) { tx.PutGroup(postponed) }) {
				return
			}
			for i := range r.LiveRecords(g.UID) {
				waits := i.Deadline != 0 || i.NextProtectionExpiry() != 0 || runsCommand(i)
				if waits && !yield(func(tx *fsm.Tx) { tx.PutInstance(postponeInstance(i, by, tx.Now())) }) {
					return
				}
			}
		}
		for t := range r.NotificationTargets("") {
			for d := range r.Deliveries(t.UID) {
				if d.State == autoscaling.DeliveryPending && !yield(func(tx *fsm.Tx) { tx.PutDelivery(postponeDelivery(d, by)) }) {
					return
				}
			}
		}
	}
}

// postponeInstance leaves the times that pass for the machine whether or not AS runs.
func postponeInstance(was *autoscaling.Instance, by time.Duration, now autoscaling.Time) *autoscaling.Instance {
	i := *autoscaling.Postpone(was, by)
	i.RetryTime, i.GraceUntil, i.WarmUntil, i.LifetimeUntil = was.RetryTime, was.GraceUntil, was.WarmUntil, was.LifetimeUntil
	if i.Step != autoscaling.StepHooks {
		i.Waits = was.Waits // they have ended
	}
	if runsCommand(was) {
		i.RetryTime = now.Add(jobLookTime)
	}
	return &i
}

// jobLookTime is what a new leader gets before it times a job out. The command may have ended in time while none led.
const jobLookTime = 30 * time.Second

func runsCommand(i *autoscaling.Instance) bool {
	return i.ID.IsJob() && i.State == autoscaling.InService && !i.IsBackup()
}

// postponeGroup returns g itself if nothing in it waits.
func postponeGroup(g *autoscaling.Group, by time.Duration) *autoscaling.Group {
	if g.Refresh.Runs() && g.Refresh.FrozenTime == 0 { // a frozen one makes up for the whole time when it continues
		g = postponeRefresh(g, by)
	}
	if g.ResumeTime == autoscaling.Never && g.CheckChangeTime == autoscaling.Never {
		return g
	}
	c := *g
	for _, t := range []*autoscaling.Time{&c.ResumeTime, &c.CheckChangeTime} {
		if *t != autoscaling.Never {
			*t = t.Add(by)
		}
	}
	return &c
}

// postponeRefresh keeps an outage from counting as bake time, as a missing approval or as a stall.
func postponeRefresh(was *autoscaling.Group, by time.Duration) *autoscaling.Group {
	g, f := *was, *was.Refresh
	if f.WaitTime != 0 {
		f.WaitTime = f.WaitTime.Add(by)
	}
	f.ProgressTime, g.Refresh = f.ProgressTime.Add(by), &f
	return &g
}

func postponeDelivery(was *autoscaling.Delivery, by time.Duration) *autoscaling.Delivery {
	d := *was
	d.GiveUp = d.GiveUp.Add(by)
	return &d
}
