package scaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// missedEnd is how long after the end of a window a new leader still lowers desired for it.
const missedEnd = 15 * time.Minute

// window is the state of a window rule.
type window struct {
	isOpen bool
	// until is when the open window ends or the next one starts; Never if none will.
	until autoscaling.Time
}

// stepWindow evaluates a window rule, and reports whether it has stopped to hold capacity.
func (r *ruleState) stepWindow(now autoscaling.Time, f *Fleet) (released bool) {
	first, known := r.time == autoscaling.Never, r.next != autoscaling.Never
	// The rule is due once a period even between start and end, since the Fleet may change.
	r.time, r.sight, r.next = now, sightWhole, now.Add(autoscaling.DefaultRulePeriod)
	if !known || r.window.until != autoscaling.Never && now >= r.window.until {
		released = r.moveWindow(now, f, first) && !r.rule.Observes
	}
	r.next = autoscaling.Earliest(r.next, r.window.until)
	return released
}

// moveWindow finds the window that is open now, or else the next one.
func (r *ruleState) moveWindow(now autoscaling.Time, f *Fleet, first bool) (released bool) {
	w, before := r.rule.Window, r.out
	r.out, r.window = 0, window{}
	cron, err := autoscaling.ParseCron(w.Cron, w.TimeZone)
	if err != nil {
		return false // ValidateRule has refused it
	}
	capacity := r.withSpare(float64(w.Capacity))
	if r.window = windowAt(cron, w.Duration, now); r.window.isOpen {
		r.out = capacity
	}
	if first && !r.window.isOpen && f.Desired == min(capacity, f.Max) {
		// The previous leader may have stopped just before the end.
		start := cron.Next(max(now.Add(-missedEnd), r.rule.UpdateTime).Add(-w.Duration))
		return start != autoscaling.Never && start <= now
	}
	return r.out < before
}

// afterWindow returns the recommendation once the open window has ended. The next one may be open already.
func (r *ruleState) afterWindow(now autoscaling.Time) int32 {
	if WindowIsOpen(r.rule.Window, now) {
		return r.capacity
	}
	return min(r.capacity, r.leastAllowed())
}

// WindowIsOpen reports whether a window of the rule has started and not ended.
func WindowIsOpen(w *autoscaling.WindowRule, now autoscaling.Time) bool {
	cron, err := autoscaling.ParseCron(w.Cron, w.TimeZone)
	return err == nil && windowAt(cron, w.Duration, now).isOpen
}

func windowAt(cron autoscaling.Cron, duration time.Duration, now autoscaling.Time) window {
	// Of windows that overlap this finds the oldest. At its end the next one is found.
	start := cron.Next(now.Add(-duration))
	if start == autoscaling.Never || start > now {
		return window{until: start}
	}
	return window{isOpen: true, until: start.Add(duration)}
}
