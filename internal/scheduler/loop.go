package scheduler

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
)

const (
	// maxWrites bounds the decisions that are being written.
	maxWrites = 256
	// groupWrites bounds those about one group: a large group has hundreds, and other
	// changes would wait behind them.
	groupWrites = 2
	// turnBudget is how long the loop makes passes before it reads its channels again.
	turnBudget = 5 * time.Millisecond
	// passShare limits the passes over one group to a twentieth of the time.
	passShare = 20
	// unchangedPause is the pause before a decision that changed nothing is tried again.
	unchangedPause = time.Second
	// maxPause is the longest time that the loop sleeps.
	maxPause = time.Hour
)

// groupState is what a term remembers of a group.
type groupState struct {
	uid   autoscaling.UID
	queue bool             // in term.dirty
	wake  autoscaling.Time // in term.wakes
	place int              // in term.wakes; -1: not in it

	shares     []plan.Share
	rests      bool          // the last pass found nothing to do
	deciding   int           // decisions being written
	continuing bool          // portions of its activities are being written
	beginning  bool          // launches that a glance found are being written
	again      bool          // another pass is needed after them
	took       time.Duration // the last pass
	notBefore  time.Time     // the earliest next pass, see passShare
	hold       time.Time     // no decisions are written before, after a failure
	failures   int
	degraded   bool // DEGRADED was reported
	overdue    [autoscaling.StateCount]int32
	listings   map[laneKey]askedListing // for its refresh, by provider and host
	probes     *versionProbes           // nil until the group may be probed
}

func (t *term) group(uid autoscaling.UID) *groupState {
	g := t.groups[uid]
	if g == nil {
		g = &groupState{uid: uid, place: -1, listings: map[laneKey]askedListing{}}
		t.groups[uid] = g
	}
	return g
}

// mark queues a group for a pass.
func (t *term) mark(g *groupState) {
	if !g.queue {
		g.queue = true
		t.dirty = append(t.dirty, g)
	}
}

// markChanged queues changed groups for a pass. Groups that rest as before need none, and
// large ones get a glance first.
func (t *term) markChanged(ctx context.Context, groups []autoscaling.UID) {
	view := t.State.View()
	large := false
	for _, uid := range groups {
		g := t.group(uid)
		switch {
		case g.rests && plan.Rests(view.Reader, uid):
			t.alarms.note(view, uid)
			t.usageReaders.note(view, uid)
			t.rules.note(view, uid)
			t.answers.note(view, uid)
			t.demand.note(view, uid)
			t.names.note(view, uid)
		case isLarge(view.Reader, uid):
			large = true
			t.passLater(g)
		default:
			t.mark(g)
		}
	}
	if large {
		t.glance(ctx)
	}
}

// wakeAt schedules a pass over the group at that time, unless an earlier one is scheduled.
func (t *term) wakeAt(g *groupState, at autoscaling.Time) {
	t.wakes.set(g, autoscaling.Earliest(g.wake, at))
}

func (t *term) wakeIn(g *groupState, d time.Duration) { t.wakeAt(g, t.Now().Add(d)) }

// loop makes passes over groups until ctx ends. Its goroutine owns the fields of the term.
func (t *term) loop(ctx context.Context) {
	changes := t.State.Subscribe()
	defer changes.Close()
	defer t.stopTimers()
	t.watchdog.show()
	defer t.watchdog.end()
	t.survey()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		t.turn(ctx)
		timer.Reset(t.pause())
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-changes.Ready:
			change := changes.Take()
			if change.All || change.Stores {
				t.survey()
			}
			for _, uid := range change.Configurations { // a new version need not change the records of its groups
				for g := range t.State.View().GroupsUsing(uid) {
					t.mark(t.group(g.UID))
				}
			}
			t.markChanged(ctx, change.Groups)
		case <-t.inbox.ready:
			for _, fn := range t.inbox.take() {
				fn(ctx)
			}
		}
	}
}

// survey collects all groups' parts of lists and pools before any list or pool is
// written, and queues all groups for a pass.
func (t *term) survey() {
	view := t.State.View()
	for record := range view.Groups("") {
		g := t.group(record.UID)
		t.gather(g, plan.Shares(view.Reader, g.uid))
		if !g.degraded && assess.HasCondition(record, autoscaling.ConditionDegraded) {
			t.degrade(g, nil) // set in an earlier term; a failure sets it again
		}
		t.mark(g)
	}
}

// pause returns how long the loop may sleep. If the wall clock runs ahead of
// replicated time, the loop wakes too early and sleeps again.
func (t *term) pause() time.Duration {
	if len(t.dirty) > 0 {
		return 0
	}
	next := t.wakes.next()
	if next == nil {
		return maxPause
	}
	return min(max(next.wake.Sub(t.Now()), 100*time.Microsecond), maxPause)
}

// turn makes passes over the groups that are due, for turnBudget at most.
func (t *term) turn(ctx context.Context) {
	now := t.Now()
	for next := t.wakes.next(); next != nil && next.wake <= now; next = t.wakes.next() {
		t.wakes.remove(next)
		t.mark(next)
	}
	began := time.Now()
	for len(t.dirty) > 0 && time.Since(began) < turnBudget {
		g := t.dirty[0]
		t.dirty[0] = nil
		t.dirty = t.dirty[1:]
		g.queue = false
		if early := time.Until(g.notBefore); early > 0 {
			t.wakeIn(g, early)
			continue
		}
		t.pass(ctx, g)
	}
}

// pass looks at a group once and starts the work that plan.Look returns.
func (t *term) pass(ctx context.Context, g *groupState) {
	began := time.Now()
	now := t.Now()
	p, err := t.look(g, now)
	if err != nil {
		t.complain("pass over group failed", err)
		t.degrade(g, err)
		return
	}
	t.meter.passes.Inc()
	g.rests = p.IsEmpty()
	t.wakes.set(g, 0)
	t.wakeAt(g, p.Wake)
	t.share(ctx, g, p.Shares)
	t.prober.set(g.uid, p.Probes)
	t.watchdog.see(g, p.Overdue)
	t.decide(ctx, g, p.Decisions)
	t.startWork(ctx, g, p)
	// A large group may change with every log entry, but is not read with every one.
	g.took = time.Since(began)
	g.notBefore = began.Add(passShare * g.took)
}

func (t *term) look(g *groupState, now autoscaling.Time) (p *plan.Pass, err error) {
	defer recovered(&err)
	view := t.State.View()
	p = plan.Look(view.Reader, g.uid, now, plan.Outside{
		HoldReplacements: t.grace(), Load: t.Operations.Platform.Load,
		Seen:      t.gatherEvidence(view.Reader, g, now),
		Outlier:   t.outcomes.report(g.uid).Outlier,
		ParkModes: t.Operations.Platform.ParkModes,
		Forecast:  t.rules.forecast,
		Images:    t.images.status,
		Answers:   t.answers.read,
		Workers:   upkeep.Workers{LastAnswer: t.BusyAnswer, Progress: t.Progress},

		NeedsReadiness: t.Operations.NeedsReadiness,
	})
	t.askForEvidence(view.Reader, g, p.Ask, now)
	if p.Held {
		p.Wake = autoscaling.Earliest(p.Wake, now.Add(t.Limits.TakeoverGrace-time.Since(t.began)))
	}
	if view.Group(g.uid) == nil {
		t.forget(g)
	}
	t.alarms.note(view, g.uid)
	t.usageReaders.note(view, g.uid)
	t.rules.note(view, g.uid)
	t.answers.note(view, g.uid)
	t.demand.note(view, g.uid)
	t.names.note(view, g.uid)
	return p, nil
}

// forget drops the state of a group that no longer exists, unless decisions about it
// are being written.
func (t *term) forget(g *groupState) {
	if g.deciding == 0 {
		delete(t.groups, g.uid)
	}
}

// decide starts to write decisions, each in a function of its own.
func (t *term) decide(ctx context.Context, g *groupState, decisions []plan.Decision) {
	switch held := time.Until(g.hold); {
	case g.deciding > 0:
		g.again = true
		return
	case len(decisions) == 0:
		return
	case held > 0:
		t.wakeIn(g, held)
		return
	}
	left := make(chan plan.Decision, len(decisions))
	for _, d := range decisions {
		left <- d
	}
	close(left)
	for range min(len(decisions), groupWrites) {
		select {
		case t.writes <- struct{}{}:
		default:
			if g.deciding == 0 {
				t.wakeIn(g, unchangedPause/100)
			}
			return
		}
		g.deciding = len(decisions)
		t.calls.Go(func() {
			defer func() { <-t.writes }()
			for d := range left {
				err := t.do(ctx, d.Apply)
				t.post(func(context.Context) { t.decided(g, d, err) })
			}
		})
	}
}

// decided continues after a decision was written or refused.
func (t *term) decided(g *groupState, d plan.Decision, err error) {
	g.deciding--
	t.noteOutcome(g, d.Name, err)
	if g.deciding > 0 {
		return
	}
	if g.again {
		g.again = false
		t.mark(g)
		return
	}
	t.wakeIn(g, unchangedPause)
}

// noteOutcome notes whether a decision was written. After a failure the group rests.
func (t *term) noteOutcome(g *groupState, decision string, err error) {
	switch {
	case err == nil:
		g.failures = 0
		if g.degraded {
			t.degrade(g, nil)
		}
	case lost(err):
		t.wakeIn(g, unchangedPause)
	default:
		t.log.Debug("decision not taken", "group", g.uid, "decision", decision, "error", err)
		g.failures++
		g.hold = time.Now().Add(retryAfter(g.failures))
		t.wakeIn(g, time.Until(g.hold))
		if !errors.Is(err, upkeep.ErrNothingChanged) {
			t.degrade(g, err)
		}
	}
}

// degrade reports on the group why the service cannot manage it. A nil err clears
// the report.
func (t *term) degrade(g *groupState, err error) {
	message := note.Note("")
	if err != nil {
		message = note.Text(err.Error())
		var p *panicError
		if errors.As(err, &p) {
			t.complain("internal error, the group is quarantined", err)
			g.hold = time.Now().Add(quarantine)
			t.wakeIn(g, quarantine)
		}
	}
	g.degraded = err != nil
	t.reporter.report(fact{apply: reportDegraded(g.uid, message)})
}

// quarantine is the pause for an object after an internal error.
const quarantine = 30 * time.Second

// retryAfter returns the pause after a number of failures in a row: 1 s to 30 s.
func retryAfter(failures int) time.Duration {
	return min(time.Second<<min(max(failures-1, 0), 5), 30*time.Second)
}

// lost reports whether a write failed because leadership was lost, not because the
// function refused it.
func lost(err error) bool {
	e, ok := errors.AsType[*autoscaling.Error](err)
	return (ok && (e.Reason == autoscaling.NoLeader || e.Reason == autoscaling.OutcomeUnknown)) ||
		errors.Is(err, context.Canceled)
}
