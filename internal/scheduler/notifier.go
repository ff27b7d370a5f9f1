package scheduler

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// notifier sends the deliveries in the outboxes. It shares only the writer with the
// loop over groups, and neither waits for the other.
//
// The deliveries and their order are in the state. The outcome of a delivery is
// written before the next one of the same line is sent. The goroutine of run owns
// the fields.
type notifier struct {
	t       *term
	cluster *autoscaling.Cluster
	inbox   *inbox // bounded by the calls under way
	results *batcher[delivered]

	targets map[autoscaling.UID]*targetState
	dirty   []*targetState
	calls   int // under way, to all targets
	open    int // deliveries without a written outcome, calls included
	// Nothing is sent before rest, because outcomes could not be written.
	rest autoscaling.Time
}

func newNotifier(t *term, cluster *autoscaling.Cluster) *notifier {
	n := &notifier{t: t, cluster: cluster, inbox: newInbox(), targets: map[autoscaling.UID]*targetState{}}
	n.results = newDeliveryResults(n)
	return n
}

// maxOpen bounds the deliveries whose outcomes are not written yet.
const maxOpen = 1024

func (n *notifier) run(ctx context.Context) {
	changes := n.t.State.Subscribe().OnlyTargets()
	defer changes.Close()
	n.all()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		timer.Reset(n.turn(ctx))
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-changes.Ready:
			change := changes.Take()
			if change.All {
				n.all()
			}
			for _, uid := range change.Targets {
				n.mark(n.target(uid))
			}
		case <-n.inbox.ready:
			for _, fn := range n.inbox.take() {
				fn(ctx)
			}
		}
	}
}

// all queues every target.
func (n *notifier) all() {
	for t := range n.t.State.View().NotificationTargets("") {
		n.mark(n.target(t.UID))
	}
}

func (n *notifier) target(uid autoscaling.UID) *targetState {
	s := n.targets[uid]
	if s == nil {
		s = newTargetState(uid)
		n.targets[uid] = s
	}
	return s
}

func (n *notifier) mark(s *targetState) {
	if !s.queued {
		s.queued = true
		n.dirty = append(n.dirty, s)
	}
}

// turn looks at the targets that changed or are due. It returns how long the
// notifier may sleep.
func (n *notifier) turn(ctx context.Context) time.Duration {
	now, next := n.t.Now(), autoscaling.Time(0)
	for _, s := range n.targets { // only targets with deliveries or failures are in it
		if s.wake != 0 && s.wake <= now {
			n.mark(s)
		}
	}
	dirty := n.dirty
	n.dirty = nil
	view := n.t.State.View()
	for _, s := range dirty {
		s.queued, s.wake = false, 0
		n.look(ctx, view, s, now)
	}
	for _, s := range n.targets {
		next = autoscaling.Earliest(next, s.wake)
	}
	if next == 0 {
		return time.Hour
	}
	// The clock may be set forward meanwhile.
	return min(max(next.Sub(n.t.Now()), time.Millisecond), time.Minute)
}

// look sends the deliveries that can be sent to a target now, and sets the time of
// the next look. Other events that allow a delivery mark the target.
func (n *notifier) look(ctx context.Context, view fsm.View, s *targetState, now autoscaling.Time) {
	target := view.NotificationTarget(s.uid)
	if target == nil || s.forgettable(view) && s.failures == 0 {
		if s.calls == 0 && len(s.busy) == 0 {
			delete(n.targets, s.uid)
		}
		return
	}
	s.changed(target, now)
	if now < n.rest {
		s.wake = n.rest
		return
	}
	// A test is sent even if the target is down or disabled: a user waits for its result.
	for d := range view.LaneDeliveries(s.uid, "", "") {
		if d.NextTime <= now {
			n.send(ctx, view, s, d, now)
		} else {
			s.wake = d.NextTime
		}
		break
	}
	if target.Disabled || now < s.until {
		n.giveUp(view, s, now)
		if s.expiry > now {
			s.wake = autoscaling.Earliest(s.wake, s.expiry)
		}
		if !target.Disabled {
			s.wake = autoscaling.Earliest(s.wake, s.until)
		}
		return
	}
	until := now
	if s.reviving {
		until = endOfTime
	}
	for d := range view.DueDeliveries(s.uid, until) {
		if !s.ready(d, now) {
			continue
		}
		if s.calls >= s.allowed || n.crowded(s) {
			return // the end of a call marks the target
		}
		n.send(ctx, view, s, d, now)
	}
	s.reviving = false
	// Deliveries that are due and not sent have a busy line. Its end marks the target.
	s.wake = autoscaling.Earliest(s.wake, nextAfter(view, s.uid, now))
}

// nextAfter returns the time of the first delivery that is not due yet, or 0 if there
// is none.
func nextAfter(view fsm.View, target autoscaling.UID, now autoscaling.Time) autoscaling.Time {
	for d := range view.DueDeliveries(target, endOfTime) {
		if d.NextTime > now {
			return d.NextTime
		}
	}
	return 0
}

// full reports whether the limit of calls or open deliveries for all targets is reached.
func (n *notifier) full() bool { return n.calls >= n.t.Limits.Notices || n.open >= maxOpen }

// crowded reports whether the target must wait for a free slot. Targets that failed
// leave a quarter of the slots to the others, so that many hanging targets do not
// delay a working one.
func (n *notifier) crowded(s *targetState) bool {
	return n.full() || s.failures > 0 && n.calls >= n.t.Limits.Notices-n.t.Limits.Notices/4
}

// giveUp ends the expired deliveries of a target that is down or disabled.
func (n *notifier) giveUp(view fsm.View, s *targetState, now autoscaling.Time) {
	if s.expiry != 0 && now < s.expiry || n.open >= maxOpen {
		return
	}
	over, next := expired(view, s, now)
	s.expiry = next
	for _, d := range over {
		s.busy[lineOf(d)] = struct{}{}
		n.open++
		n.results.put(delivered{target: s, delivery: d, expired: true})
	}
}

// send starts an attempt unless the line is busy or the notifier is full.
func (n *notifier) send(ctx context.Context, view fsm.View, s *targetState, d *autoscaling.Delivery, now autoscaling.Time) {
	line := lineOf(d)
	if _, busy := s.busy[line]; busy || n.full() {
		return
	}
	s.busy[line] = struct{}{}
	s.calls++
	n.calls++
	n.open++
	to, unusable := plan.OpenEndpoint(view.Reader, view.NotificationTarget(s.uid), now, n.t.OpenSecret)
	n.t.calls.Go(func() {
		err := unusable
		if err == nil {
			err = n.attempt(ctx, to, redact.New(view.Reader, n.t.OpenSecret).Delivery(d))
		}
		if ctx.Err() != nil {
			return // the next leader sends it again
		}
		n.inbox.put(func(context.Context) { n.sent(s, d, err) })
	})
}

func (n *notifier) attempt(ctx context.Context, to providers.Endpoint, d *autoscaling.Delivery) (err error) {
	defer recovered(&err)
	notice, err := plan.Notice(n.cluster, d)
	if err != nil {
		return err
	}
	return n.t.Notifier.Notify(ctx, to, notice)
}

// sent continues after an attempt.
func (n *notifier) sent(s *targetState, d *autoscaling.Delivery, err error) {
	s.calls--
	n.calls--
	n.roomMade()
	now := n.t.Now()
	r := delivered{target: s, delivery: d}
	if err == nil {
		n.t.meter.delivered.Inc()
		if s.answered(now, n.t.Limits.NoticesPerTarget) {
			n.t.log.Info("notification target takes notices again", "target", n.nameOf(s))
		}
	} else {
		n.t.meter.undelivered.Inc()
		r.failure = failureOf(err, now)
		r.failure.DeliveryKey = reports.DeliveryKey{Target: s.uid, ID: d.ID}
		// A failed test does not count: the target may still be under configuration.
		if !d.IsTest() && !r.failure.Final && s.failed(now, r.failure.NotBefore) {
			n.t.log.Warn("notification target takes no notices", "target", n.nameOf(s), "error", err)
		}
	}
	n.results.put(r)
	n.mark(s)
}

// roomMade marks all targets if the end of a call made room under one of the two limits
// that crowded applies.
func (n *notifier) roomMade() {
	if most := n.t.Limits.Notices; n.calls == most-1 || n.calls == most-most/4-1 {
		n.everyone()
	}
}

func (n *notifier) everyone() {
	for _, s := range n.targets {
		n.mark(s)
	}
}

// written continues after the outcomes of deliveries were written. If err is not nil,
// they were not, and the deliveries are sent again.
func (n *notifier) written(results []delivered, err error) {
	wasFull := n.open >= maxOpen
	for _, r := range results {
		delete(r.target.busy, lineOf(r.delivery))
		n.open--
		r.target.expiry = 0
		n.mark(r.target)
	}
	if err != nil {
		n.rest = n.t.Now().Add(unchangedPause)
	}
	if wasFull {
		n.everyone()
	}
}

// nameOf returns the target's namespace and id, or its uid if it no longer exists.
func (n *notifier) nameOf(s *targetState) string {
	if t := n.t.State.View().NotificationTarget(s.uid); t != nil {
		return t.Namespace + "/" + t.ID
	}
	return string(s.uid)
}

func failureOf(err error, now autoscaling.Time) reports.DeliveryFailure {
	f := reports.DeliveryFailure{Message: note.Text(err.Error())}
	if e, ok := errors.AsType[*providers.Error](err); ok {
		f.Final = e.Class == providers.Gone
		if e.RetryAfter > 0 {
			f.NotBefore = now.Add(e.RetryAfter)
		}
	}
	return f
}
