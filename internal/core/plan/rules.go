package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// RuleInputs is what the evaluation of continuous rules knows besides the state.
type RuleInputs struct {
	AlarmInputs
	Operations control.Operations
	// TakeResponses is called once for each period of a latency rule. It may be nil.
	TakeResponses func(group autoscaling.UID) Responses
	// LastTask returns when a worker of the group was last seen to have ended a task. It may be nil.
	LastTask func(group autoscaling.UID) autoscaling.Time
}

// RuleOutcome is the result of an evaluation. Change, Slots and Statuses may be nil.
type RuleOutcome struct {
	// Change is to be written before the next evaluation, which would take the old capacity for a caller's choice.
	Change *control.RuleChange
	// Slots writes the history and what the rules have learned, after a slot has ended.
	Slots Fact
	// Outages write that rules have begun to hold capacity for an outage.
	Outages []Fact
	// Latency writes what a latency rule has learned, and its witness. It may be nil.
	Latency Fact
	// DemandSize writes the demand size. It may be nil, and is to be written before Change, which could rent hosts.
	DemandSize Fact
	// Backlog writes what a single-use group knows of its tasks. It may be nil, and is to be written before Change.
	Backlog Fact
	// Statuses are set if a period has ended or desired is to change.
	Statuses []autoscaling.RuleStatus
	// WasDue is set if a period has ended. Load rules that were not due have then not read their newest sample.
	WasDue bool
}

// Rules evaluates the continuous rules of one group, for one term of leadership. It is not safe for concurrent use.
type Rules struct {
	scaler *scaling.Scaler
	rules  []*autoscaling.Rule
	floor  int32 // the largest active recommendation of the last evaluation
	slot   runningSlot
	watch  backlogWatch

	progress autoscaling.Progress

	launchTime time.Duration
	timedAt    *fsm.Counts // the group's when launchTime was measured; it takes a launch to change that

	fromWindow   int32
	windowReadAt *autoscaling.Group // as it was when fromWindow was read

	requestsByNode map[string]float64 // in the last period of a latency rule
}

// NewRules returns Rules that have evaluated nothing. The group's samples are complete from samplesSince on.
func NewRules(samplesSince autoscaling.Time) *Rules {
	return &Rules{scaler: scaling.NewScaler(samplesSince)}
}

// Next returns when Evaluate has work although no sample has arrived and no rule has changed; 0: never.
func (s *Rules) Next() autoscaling.Time {
	if len(s.rules) == 0 {
		return autoscaling.Never
	}
	return autoscaling.Earliest(s.scaler.Next(), s.slot.end)
}

// Statuses returns a new slice with the latest evaluation of each rule, by id.
func (s *Rules) Statuses(only ...string) []autoscaling.RuleStatus { return s.scaler.Statuses(only...) }

// Expected returns the capacity that the rules may ask for within the lead time; 0: unknown.
func (s *Rules) Expected(lead time.Duration) int32 { return s.scaler.Expected(lead) }

// Evaluate evaluates the rules that are due. If none is, it only raises desired to what load rules and the demand size
// recommend now.
func (s *Rules) Evaluate(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in RuleInputs) (outcome RuleOutcome) {
	if s.rules == nil {
		s.continueDemandSize(g, now, in.Samples)
		s.slot.recallPeak(assess.HistoryRule(r, g.UID), in.Samples, now)
	}
	if s.setRules(r, g, now); len(s.rules) == 0 {
		return outcome
	}
	s.endOverruledOutages(r, g)
	s.progress = s.nextProgress(r, g, now, in.AlarmInputs)
	outcome.WasDue = now >= s.scaler.Next()
	to := s.decide(r, g, now, in, outcome.WasDue)
	if outcome.WasDue || to != g.Desired {
		outcome.Statuses = s.scaler.Statuses()
	}
	if to != g.Desired {
		outcome.Change = &control.RuleChange{Group: g, Rules: s.rules, To: to, Decision: s.scaler.Decision()}
		for _, status := range outcome.Statuses {
			if status.Rule == outcome.Change.Decision.Winner {
				outcome.Change.Reason = status.Reason
			}
		}
	}
	if outcome.Statuses != nil {
		s.slot.addLoad(assess.HistoryRule(r, g.UID), outcome.Statuses, now)
	}
	if outcome.WasDue {
		outcome.Latency = s.latencyStatus(r, g, to)
		outcome.Outages = s.newOutages(r, g)
	}
	outcome.DemandSize = s.demandSize(r, g)
	outcome.Backlog = s.judgeBacklog(r, g, now, in.AlarmInputs)
	outcome.Slots = s.endSlots(r, g, to, now)
	return outcome
}

// setRules passes changed rules to the scaler. Those that it has not seen continue from what is replicated.
func (s *Rules) setRules(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) {
	rules := control.ContinuousRules(r, g.UID)
	if control.SameRules(rules, s.rules) {
		return
	}
	isFirst := s.rules == nil
	s.rules = rules
	s.windowReadAt = nil
	s.scaler.SetRules(rules)
	s.scaler.RestoreBelief(g.Latency)
	if isFirst {
		s.recallScaleIns(r, g, now)
	}
	for _, rule := range rules {
		s.scaler.Restore(rule, r.Learned(g.UID, rule.ID), r.LearnedSlots(g.UID, rule.ID))
	}
}

// maxRecalled bounds the activities that recallScaleIns reads: one a second for the longest window.
const maxRecalled = 3600

// recallScaleIns counts the scale-ins of earlier terms towards max_scale_in.
func (s *Rules) recallScaleIns(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) {
	since := now
	for _, rule := range s.rules {
		if rule.MaxScaleIn != nil {
			since = min(since, now.Add(-rule.MaxScaleIn.Window))
		}
	}
	var recent []*autoscaling.Activity
	for a := range r.Activities(g.UID) { // newest first
		if a.StartTime <= since || len(recent) == maxRecalled {
			break
		}
		recent = append(recent, a)
	}
	for _, a := range slices.Backward(recent) {
		if a.Kind == autoscaling.ScaleIn && a.To < a.From && a.Trigger.Kind != autoscaling.TriggerSystem {
			s.scaler.Recall(a.StartTime, a.From)
		}
	}
}

// decide returns the capacity that the group is to have. A launch that would be refused holds the rules.
func (s *Rules) decide(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in RuleInputs, isDue bool) int32 {
	step := s.scaler.Raise
	if isDue {
		step = s.scaler.Step
	}
	observe := func(rule *autoscaling.Rule) scaling.Observation {
		o := Observe(r, g, rule, now, in.AlarmInputs)
		if rule.Load != nil && in.LastTask != nil {
			o.TaskTime = in.LastTask(g.UID)
		}
		if rule.Latency() != nil && in.TakeResponses != nil {
			if counted := in.TakeResponses(g.UID); g.Latency.IsOf(rule) { // or they may be of another objective
				o.Responses, s.requestsByNode = counted.Responses, counted.ByNode
			}
		}
		return o
	}
	f := s.fleet(r, g, now, in)
	if f.Hold == "" && s.floor > g.Desired { // the rules are held already, and stay so without an interruption
		f.Hold = in.Operations.RuleChangeObstacle(r, g, s.floor)
	}
	to := step(now, f, observe)
	if to > g.Desired {
		if f.Hold = in.Operations.RuleChangeObstacle(r, g, to); f.Hold != "" {
			to = step(now, f, observe) // no rule is due any more
		}
	}
	s.floor, _ = s.scaler.Floor(now)
	return to
}

// fleet returns what the rules need to know about the group.
func (s *Rules) fleet(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in RuleInputs) scaling.Fleet {
	if counts := r.Counts(g.UID); s.timedAt == nil || *s.timedAt != counts {
		s.launchTime, s.timedAt = assess.LaunchTime(r, g), new(counts)
	}
	v := assess.ConfigurationOf(r, g)
	version := ""
	if v != nil {
		version = v.Digest
	}
	objection := cmp.Or(in.Operations.RuleChangeObstacle(r, g, g.Desired-1), AlarmObjection(r, g, now, in.AlarmInputs))
	return scaling.Fleet{
		MaxErrorPercent: g.RolloutOrDefault().MaxErrorPercent, Shortage: g.UsedUpConnections(),
		Version: version, Launching: r.Counts(g.UID).Serving < g.Desired, Refreshing: g.Refresh.Runs(),
		Desired: g.Desired, Min: assess.RuleMin(g), Max: g.Max, LaunchTime: s.launchTime, Asleep: g.IsAsleep(),
		IsScaleInCostly: g.IsScaleInCostly(),
		HasAllotment:    v != nil && v.Template.CPUMillis > 0,
		FinishTime:      g.Uses().FinishTime,
		Handover:        control.HandoverOf(r, g, now),
		FromWindow:      s.windowCapacity(r, g),
		Objection:       cmp.Or(objection, trialObjection(r, g, now)),
		Hold:            cmp.Or(control.RuleHold(g, now), control.SleepHold(r, g, now)),
	}
}

// windowCapacity is control.WindowCapacity, which it calls again only after a change of the group.
func (s *Rules) windowCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	if control.FollowsLoadDown(r, g.UID) {
		return 0
	}
	if was := s.windowReadAt; was == nil || was.Desired != g.Desired || was.Generation != g.Generation {
		s.fromWindow = control.WindowCapacity(r, g, autoscaling.MaxActivities)
		s.windowReadAt = g
	}
	return s.fromWindow
}

// Floor is the control.Floor of a group whose continuous rules are evaluated by s, which may be nil.
func Floor(r fsm.Reader, g *autoscaling.Group, s *Rules, now autoscaling.Time, in AlarmInputs) (capacity int32, objection note.Note) {
	if assess.HasActiveRule(r, g.UID) {
		if s == nil || !control.SameRules(s.rules, control.ContinuousRules(r, g.UID)) {
			return 0, note.RulesNotEvaluated()
		}
		capacity, objection = s.scaler.Floor(now)
	}
	return capacity, cmp.Or(objection, AlarmObjection(r, g, now, in))
}
