package scaling

import (
	"cmp"
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

const (
	// A new instance may fail for canaryWarmup, and is then judged for canaryWindow.
	canaryWarmup = time.Minute
	canaryWindow = time.Minute
	// A removal is judged after removalWindow with removalResponses of the new instances, or else after canaryWindow.
	removalWindow    = 10 * time.Second
	removalResponses = 50
)

// canary undoes a scale-out whose instances fail more than the old ones, as they do at a database's limit of
// connections. Neither a metric nor the queue shows that: quick errors lower both. It removes one instance at a time,
// since the best size is somewhere between the old one and the new one. autoscaling.GrowthPhase has the steps.
type canary struct {
	record  autoscaling.Growth
	last    Traffic
	isFresh bool // nothing has been decided from last

	sinceStart comparison // includes the warm-up, so it gives only a suspicion
	window     comparison
	wasSteady  bool // the sample before last, so that all of last is from after a removal
	// moved is by how much the last step has asked the group to grow or shrink.
	moved int32
}

func (c *canary) see(t Traffic) {
	c.last = t
	c.isFresh = true
}

// isOn reports whether there is anything to judge or to hold.
func (c *canary) isOn() bool { return c.record != autoscaling.Growth{} }

// watch begins to judge what a rule adds to the desired capacity.
func (c *canary) watch(f *Fleet) {
	if c.last.CountsInstances && c.record.Proven == 0 && f.Desired > 0 {
		c.prove(f.Desired)
		c.record.Version = f.Version
	}
}

// prove sets the capacity that needs no judgement, and starts the counts again.
func (c *canary) prove(capacity int32) {
	c.record.Proven = capacity
	c.sinceStart = comparison{}
	c.window = comparison{}
}

func (c *canary) reset() { *c = canary{last: c.last} }

// step decides from the newest sample, if there is one, and lets time pass.
func (c *canary) step(now autoscaling.Time, f *Fleet) {
	c.moved = 0
	if !c.isOn() {
		return
	}
	r := &c.record
	c.expire(now)
	if f.Refreshing { // it replaces the instances that were counted
		c.prove(r.Proven)
	}
	if c.isFresh && r.Proven > 0 && f.Version == r.Version {
		c.judge(now, f)
	}
	c.isFresh = false
	if f.Desired <= r.Proven && !c.isRemoving() {
		c.prove(0)
	}
	isOver := r.Proven == 0 && r.Limit.Size == 0
	if isOver || f.Version != r.Version {
		c.reset()
	}
}

func (c *canary) isRemoving() bool { return c.record.Limit.Phase == autoscaling.GrowthRemoving }

// expire allows a retry after the hold, and drops a limit that no retry has needed for as long again.
func (c *canary) expire(now autoscaling.Time) {
	limit := &c.record.Limit
	switch age := now.Sub(limit.Time); {
	case limit.Size == 0:
	case age >= limit.Hold && c.record.IsHeld():
		limit.Phase = autoscaling.GrowthRetrying
	case age >= 2*limit.Hold:
		*limit = autoscaling.GrowthLimit{}
	}
}

func (c *canary) judge(now autoscaling.Time, f *Fleet) {
	t := &c.last
	// An instance keeps its connections until it has stopped.
	isShrinking := t.IsStopping || t.Serving > float64(c.record.Limit.Size)
	awaitsRemoval := c.isRemoving() && isShrinking
	isSteady := len(t.Instances) > 0 && !t.Partial && !f.Refreshing && !awaitsRemoval
	counts := isSteady && c.wasSteady
	c.wasSteady = isSteady
	switch {
	case !counts:
	case c.isRemoving():
		c.judgeRemoval(now, f)
	default:
		c.judgeScaleOut(now, f)
	}
}

func (c *canary) judgeScaleOut(now autoscaling.Time, f *Fleet) {
	r := &c.record
	c.sinceStart.add(&c.last, r.Proven, 0)
	c.window.add(&c.last, r.Proven, canaryWarmup)
	if c.window.Span < canaryWindow {
		return
	}
	if c.window.newOnesFail(f) {
		hold := min(cmp.Or(2*r.Limit.Hold, shortestHold), longestHold)
		r.Limit = autoscaling.GrowthLimit{Hold: hold, Why: c.describeFailure(f), Best: c.window.Goodput}
		c.removeNewest(now, f)
		return
	}
	var passed int32
	for _, i := range c.last.Instances {
		if i.Age >= canaryWarmup+canaryWindow/2 {
			passed += i.Capacity
		}
	}
	c.prove(max(passed, r.Proven))
	if passed > r.Limit.Size {
		r.Limit = autoscaling.GrowthLimit{}
	}
}

func (c *canary) describeFailure(f *Fleet) note.Note {
	percent := func(counts responseCounts) float64 { return math.Round(100 * counts.share()) }
	why := note.NewInstancesFail(c.record.Proven, c.last.Serving, percent(c.window.newer), percent(c.window.older))
	return WithShortage(why, f.Shortage)
}

func (c *canary) judgeRemoval(now autoscaling.Time, f *Fleet) {
	limit := &c.record.Limit
	w := &c.window
	w.add(&c.last, c.record.Proven, 0)
	hasResponses := w.newer.all >= removalResponses || limit.Size <= c.record.Proven
	isEnough := hasResponses && w.Span >= removalWindow
	if !isEnough && w.Span < canaryWindow {
		return
	}
	removedShare := float64(limit.Before-limit.Size) / float64(limit.Before)
	switch {
	case w.hasFallenFrom(limit.Best, paidShare*removedShare):
		c.moved = limit.Before - limit.Size
		c.hold(now, limit.Before)
	case w.errorsHaveEnded():
		c.hold(now, limit.Size)
	default:
		if w.Good > w.expectedGood(limit.Best) {
			limit.Best = w.Goodput
		}
		c.removeNewest(now, f)
	}
}

// removeNewest lowers the limit by one instance, or holds the size if no new one may leave.
func (c *canary) removeNewest(now autoscaling.Time, f *Fleet) {
	serving := int32(c.last.Serving)
	var older, newest int32
	for _, i := range c.last.Instances {
		if older >= c.record.Proven && !i.IsProtected {
			newest = i.Capacity
		}
		older += i.Capacity
	}
	if newest == 0 || serving-newest < max(c.record.Proven, f.Min) {
		c.hold(now, serving)
		return
	}
	limit := &c.record.Limit
	limit.Phase = autoscaling.GrowthRemoving
	limit.Time = now
	limit.Before = serving
	limit.Size = serving - newest
	c.moved = -newest
	c.window = comparison{}
	c.wasSteady = false
}

func (c *canary) hold(now autoscaling.Time, size int32) {
	limit := &c.record.Limit
	*limit = autoscaling.GrowthLimit{Size: size, Phase: autoscaling.GrowthHolding, Time: now, Hold: limit.Hold, Why: limit.Why}
	c.prove(0)
}

// ceiling returns the most that a rule which the canary binds may ask for.
func (c *canary) ceiling() int32 {
	switch limit := &c.record.Limit; {
	case limit.Size == 0:
		return math.MaxInt32
	case limit.Phase == autoscaling.GrowthRetrying:
		return limit.Size + 1
	default:
		return limit.Size
	}
}

// suspectsNewest reports whether the newest instances fail, or may turn out to. The old ones must stay then. During a
// refresh the newest are its own.
func (c *canary) suspectsNewest(f *Fleet) bool {
	isSuspect := c.isRemoving() || c.sinceStart.newOnesFail(f)
	return isSuspect && !f.Refreshing
}
