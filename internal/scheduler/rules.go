package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

const (
	// maxRuleWrites bounds the groups whose decisions or slots one function of the writer writes.
	maxRuleWrites = 100
	// slotPause follows each batch of slots. All slots end together, and ten thousand groups then take five seconds.
	slotPause = 250 * time.Millisecond
)

// rules evaluates the continuous rules of all groups: when they are due, and when samples of a load rule arrive. It
// writes only changes of desired and of the demand size, and slots that have ended.
type rules struct {
	t       *term
	changes *batcher[control.RuleChange] // written by run itself, so that the next evaluation sees them
	demands *batcher[plan.Fact]          // likewise
	slots   *batcher[plan.Fact]
	ready   chan struct{} // has a value when urgent has groups
	wakes   ruleWakes     // owned by run

	mu     sync.Mutex
	groups map[autoscaling.UID]*ruleGroup // those with an enabled continuous rule
	urgent map[*ruleGroup]struct{}        // their rules have changed, or samples have arrived
}

// ruleGroup is what a term remembers of a group with continuous rules.
type ruleGroup struct {
	uid   autoscaling.UID
	noted []*autoscaling.Rule // guarded by rules.mu; empty once the group is no longer watched
	wake  autoscaling.Time    // owned by run; 0: none

	lead     atomic.Int64 // how far a host group looks ahead; 0: none has asked
	expected atomic.Int32 // the capacity by then, as of the last evaluation

	mu   sync.Mutex
	plan *plan.Rules // nil before the first evaluation
}

func newRules(t *term) *rules {
	return &rules{
		t: t, ready: make(chan struct{}, 1),
		groups: map[autoscaling.UID]*ruleGroup{}, urgent: map[*ruleGroup]struct{}{},
		changes: newBatcher(t, "decision of rules not written", someOf(t.Operations.ApplyRuleChange),
			func([]control.RuleChange, error) {}),
		demands: newBatcher(t, "demand size not written", someOf(func(tx *fsm.Tx, write plan.Fact) { write(tx) }),
			func([]plan.Fact, error) {}),
		slots: newBatcher(t, "slot not written", someOf(func(tx *fsm.Tx, write plan.Fact) { write(tx) }),
			func([]plan.Fact, error) {}),
	}
}

// someOf returns a function that applies the first maxRuleWrites items of a batch.
func someOf[T any](apply func(*fsm.Tx, T)) func(*fsm.Tx, []T) int {
	return func(tx *fsm.Tx, batch []T) int {
		batch = batch[:min(len(batch), maxRuleWrites)]
		for _, item := range batch {
			apply(tx, item)
		}
		return len(batch)
	}
}

// note remembers whether a group has rules to evaluate. It is called when the group has changed.
func (r *rules) note(v fsm.View, uid autoscaling.UID) {
	enabled := control.ContinuousRules(v.Reader, uid)
	r.mu.Lock()
	defer r.mu.Unlock()
	g := r.groups[uid]
	if g == nil && len(enabled) == 0 || g != nil && control.SameRules(g.noted, enabled) {
		return
	}
	if g == nil {
		g = &ruleGroup{uid: uid}
		r.groups[uid] = g
	}
	if g.noted = enabled; len(enabled) == 0 {
		delete(r.groups, uid)
	}
	r.hurry(g)
}

// arrived has the groups evaluated whose load rules read the samples. Those of a named group count at the next period.
func (r *rules) arrived(arrivals []metrics.Arrival) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range arrivals {
		hasArrived := func(in autoscaling.MetricInput) bool { return in.Source == a.Source && in.Group == "" }
		reads := func(rule *autoscaling.Rule) bool { return rule.Load != nil && rule.Load.Metric.ReadsAny(hasArrived) }
		if g := r.groups[a.Group]; g != nil && slices.ContainsFunc(g.noted, reads) {
			r.hurry(g)
		}
	}
}

// hurry has the group evaluated before those that are due. The caller holds mu.
func (r *rules) hurry(g *ruleGroup) {
	r.urgent[g] = struct{}{}
	select {
	case r.ready <- struct{}{}:
	default:
	}
}

// takeUrgent returns the urgent groups that are still watched.
func (r *rules) takeUrgent() (groups []*ruleGroup) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for g := range r.urgent {
		if len(g.noted) == 0 {
			g.wake = 0
		} else {
			groups = append(groups, g)
		}
	}
	clear(r.urgent)
	return groups
}

// watched returns the groups with an enabled continuous rule.
func (r *rules) watched() []autoscaling.UID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.groups))
}

func (r *rules) run(ctx context.Context) {
	timer := time.NewTimer(maxPause)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-r.ready:
		}
		demands, changes := r.turn()
		r.demands.write(ctx, demands)
		r.changes.write(ctx, changes)
		pause := maxPause
		if next := r.wakes.next(); next != 0 {
			// If the wall clock runs ahead of replicated time, run wakes too early and sleeps again.
			pause = min(max(next.Sub(r.t.Now()), 100*time.Microsecond), maxPause)
		}
		timer.Reset(pause)
	}
}

// turn evaluates the urgent groups, and then those that are due for turnBudget at most. It returns what they decided.
func (r *rules) turn() (demands []plan.Fact, changes []control.RuleChange) {
	in := plan.RuleInputs{
		AlarmInputs: r.t.alarmInputs(), Operations: r.t.Operations, TakeResponses: r.t.responses.take, LastTask: r.t.outcomes.lastTask,
	}
	evaluate := func(g *ruleGroup) (wasDue bool) {
		outcome, next := r.evaluate(g, in)
		r.wakes.set(g, next)
		if outcome.Change != nil {
			changes = append(changes, *outcome.Change)
		}
		if outcome.DemandSize != nil {
			demands = append(demands, outcome.DemandSize)
		}
		if outcome.Backlog != nil {
			demands = append(demands, outcome.Backlog)
		}
		if outcome.Slots != nil {
			r.slots.put(outcome.Slots)
		}
		for _, fact := range outcome.Outages {
			r.slots.put(fact)
		}
		if outcome.Latency != nil {
			r.slots.put(outcome.Latency)
		}
		if outcome.Statuses != nil {
			r.t.recordStatuses(g.uid, outcome.Statuses)
		}
		return outcome.WasDue
	}
	for _, g := range r.takeUrgent() {
		if evaluate(g) { // the period of another rule has ended, and a load rule may not have seen its sample yet
			r.mu.Lock()
			r.hurry(g)
			r.mu.Unlock()
		}
	}
	for began, now := time.Now(), r.t.Now(); time.Since(began) < turnBudget; {
		g := r.wakes.takeDue(now)
		if g == nil {
			break
		}
		evaluate(g)
	}
	return demands, changes
}

// evaluate evaluates a group's rules, and returns when to do so again; 0: when they change. After a panic the rules
// start again from what is replicated.
func (r *rules) evaluate(g *ruleGroup, in plan.RuleInputs) (outcome plan.RuleOutcome, next autoscaling.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	view, now := r.t.State.View(), r.t.Now()
	var err error
	defer func() {
		if err != nil {
			r.t.complain("rules not evaluated", err)
			g.plan, next = nil, now.Add(quarantine)
			g.expected.Store(0)
		}
	}()
	defer recovered(&err)
	group := view.Group(g.uid)
	if group == nil {
		return outcome, 0
	}
	if g.plan == nil {
		g.plan = plan.NewRules(r.t.samplesSince(group))
	}
	outcome = g.plan.Evaluate(view.Reader, group, now, in)
	g.expected.Store(g.plan.Expected(time.Duration(g.lead.Load())))
	return outcome, g.plan.Next()
}

// forecast is the term's upkeep.Forecast. It waits for no evaluation, so a new lead time counts from the next one.
func (r *rules) forecast(uid autoscaling.UID, lead time.Duration) int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	g := r.groups[uid]
	if g == nil {
		return 0
	}
	g.lead.Store(int64(lead))
	return g.expected.Load()
}

// writeSlots writes the slots that have ended until ctx ends.
func (r *rules) writeSlots(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.slots.ready:
		}
		r.slots.write(ctx, r.slots.take())
		_ = providers.Pause(ctx, slotPause)
	}
}

// read calls fn with the group's evaluated rules, or with nil. Any goroutine may call it.
func (r *rules) read(uid autoscaling.UID, fn func(*plan.Rules)) {
	r.mu.Lock()
	g := r.groups[uid]
	r.mu.Unlock()
	if g == nil {
		fn(nil)
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	fn(g.plan)
}

// floor is the term's control.Floor.
func (r *rules) floor(state fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (capacity int32, objection note.Note) {
	in := r.t.alarmInputs()
	r.read(g.UID, func(evaluated *plan.Rules) { capacity, objection = plan.Floor(state, g, evaluated, now, in) })
	return capacity, objection
}

// RuleStatuses returns the latest evaluation of the group's continuous rules, by id. It returns nil unless this node
// leads. Any goroutine may call it.
func (s *Scheduler) RuleStatuses(group autoscaling.UID, only ...string) (statuses []autoscaling.RuleStatus) {
	if t := s.current.Load(); t != nil {
		t.rules.read(group, func(evaluated *plan.Rules) {
			if evaluated != nil {
				statuses = evaluated.Statuses(only...)
			}
		})
	}
	return statuses
}
