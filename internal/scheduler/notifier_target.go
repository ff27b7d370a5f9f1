package scheduler

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// targetLimit is the number of failures in a row after which a target counts as
	// down. It then gets one attempt at a time, with growing pauses.
	targetLimit = 3
	targetFirst = time.Second
	targetMost  = 30 * time.Second
	// reviveEvery is the least time between two immediate repeats of the deliveries that
	// failed before the target worked again.
	reviveEvery = time.Minute
	// expireBatch bounds the deliveries that are given up at once.
	expireBatch = 500
)

// delivering identifies a line: the deliveries about one instance, or about one group,
// or the alerts, to one target. They are sent one after another.
type delivering struct {
	group    autoscaling.UID
	instance autoscaling.InstanceID
	alerts   bool
}

func lineOf(d *autoscaling.Delivery) delivering {
	if d.Instance != "" {
		return delivering{instance: d.Instance}
	}
	return delivering{group: d.Group, alerts: d.IsAlert()}
}

// targetState is what a term remembers about a target that has deliveries or failures.
type targetState struct {
	uid autoscaling.UID
	// busy has the lines with a delivery whose outcome is not written yet.
	busy  map[delivering]struct{}
	calls int
	// allowed is how many calls may be under way: one for a new target or after a
	// failure, and twice as many after each success. So a hanging target uses few of
	// the shared slots.
	allowed  int
	failures int
	until    autoscaling.Time // only tests are sent before
	expiry   autoscaling.Time // while nothing is sent: when the next delivery expires; 0: not known
	// revived is when the target began to work again or was changed. Deliveries that
	// failed before need not wait for their next time. reviving means that there may be
	// such deliveries.
	revived  autoscaling.Time
	reviving bool
	revision uint64 // of the target's record; 0: not seen
	wake     autoscaling.Time
	queued   bool // in notifier.dirty
}

func newTargetState(uid autoscaling.UID) *targetState {
	return &targetState{uid: uid, busy: map[delivering]struct{}{}, allowed: 1}
}

// answered records a successful attempt. It reports whether the target was down.
func (s *targetState) answered(now autoscaling.Time, most int) (wasDown bool) {
	wasDown = s.failures >= targetLimit
	if wasDown && now >= s.revived.Add(reviveEvery) { // a target may accept some events and never others
		s.revive(now)
	}
	s.failures, s.until, s.expiry = 0, 0, 0
	s.allowed = min(2*s.allowed, most)
	return wasDown
}

// revive has the deliveries that failed before tried again at once.
func (s *targetState) revive(now autoscaling.Time) { s.revived, s.reviving = now, true }

// changed clears the failures if the target's record was changed: its address may be right now.
func (s *targetState) changed(t *autoscaling.NotificationTarget, now autoscaling.Time) {
	if s.revision != 0 && s.revision != t.Revision {
		s.failures, s.until, s.expiry, s.allowed = 0, 0, 0, 1
		s.revive(now)
	}
	s.revision = t.Revision
}

// ready reports whether the delivery may be tried: it is due, or its last attempt was
// made before the target worked again. The time of that attempt is computed from the
// delivery's next time.
func (s *targetState) ready(d *autoscaling.Delivery, now autoscaling.Time) bool {
	return d.NextTime <= now || d.Attempts > 0 && s.reviving &&
		d.NextTime.Add(-autoscaling.RedeliveryDelay(d.Target, d.ID, d.Attempts)) < s.revived
}

// failed records a failed attempt. notBefore is when the target asked to be called again, if
// it did; at most autoscaling.MaxRetryAfter is granted. It reports whether the target goes
// down with this failure.
func (s *targetState) failed(now, notBefore autoscaling.Time) (goesDown bool) {
	s.failures++
	s.allowed, s.expiry = 1, 0
	if over := s.failures - targetLimit; over >= 0 {
		s.until = now.Add(min(targetFirst<<min(over, 5), targetMost))
	}
	s.until = max(s.until, min(notBefore, now.Add(autoscaling.MaxRetryAfter)))
	return s.failures == targetLimit
}

// forgettable reports whether the target has no delivery that is pending or under way.
func (s *targetState) forgettable(v fsm.View) bool {
	_, pending := v.NextDelivery(s.uid)
	return !pending && s.calls == 0 && len(s.busy) == 0
}

// expired returns up to expireBatch expired deliveries, and when the next one expires.
func expired(v fsm.View, s *targetState, now autoscaling.Time) (over []*autoscaling.Delivery, next autoscaling.Time) {
	for d := range v.DueDeliveries(s.uid, endOfTime) {
		if _, busy := s.busy[lineOf(d)]; busy {
			continue
		}
		if d.GiveUp > now {
			next = autoscaling.Earliest(next, d.GiveUp)
		} else if over = append(over, d); len(over) == expireBatch {
			return over, 0 // the others follow when these are written
		}
	}
	return over, next
}

const endOfTime = autoscaling.Time(1<<63 - 1)
