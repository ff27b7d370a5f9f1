package scaling

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

const (
	// A judgment needs both a minute and leastJudged requests. If they take longestGathering, an episode ends.
	leastJudged      = 100
	longestGathering = 10 * time.Minute
	// A backlog drains while this many times more requests end than arrive.
	drainFactor = 1.1
)

// Responses are the requests that have ended since a latency rule was last evaluated.
type Responses struct {
	// ByInstance has those that reached no instance under "". Their time includes the balancer's queue.
	ByInstance map[string]Tally
	// Witness are those that an instance had one at a time, without the balancer's queue. They are not in ByInstance.
	Witness Tally
}

// objective is the state of a latency rule.
type objective struct {
	belief   autoscaling.Belief
	gathered gathered
	previous float64 // the highest rate before the last judgment
}

// gathered is what has been seen since the last judgment.
type gathered struct {
	Responses
	all             Tally
	time            time.Duration
	instanceSeconds float64
	highest         float64 // rate
	arrived         float64
	sawLaunch       bool
}

// settings returns those of a tracking rule, with the target that it has learned if it has none.
func (r *ruleState) settings() *autoscaling.TrackingRule {
	if r.rule.Latency() == nil {
		return r.rule.TargetTracking
	}
	learned := *r.rule.TargetTracking
	learned.Target = r.objective.belief.Capacity
	return &learned
}

// witnesses returns the capacity that the rule adds for its witness.
func (r *ruleState) witnesses() int32 {
	if r.objective.belief.Episode.HasWitness {
		return 1
	}
	return 0
}

// stepLatency evaluates a latency rule that has a value, and returns the capacity that it would keep.
func (r *ruleState) stepLatency(at autoscaling.Time, period time.Duration, f *Fleet) (keep int32) {
	o := &r.objective
	b, g := &o.belief, &o.gathered
	if b.Version != "" && b.Version != f.Version {
		b.DeployTime, b.WaitUntil, b.Limit = at, 0, 0
	}
	b.Version, g.sawLaunch = f.Version, g.sawLaunch || f.Launching
	if r.sight == sightWhole {
		g.add(period, &r.seen)
	}
	mayBeAtLimit := b.Episode.Before > 0 && !b.Episode.NotFromLoad
	if !b.HadEpisode && !mayBeAtLimit { // or a rule that starts at night would send the morning to max size
		b.Capacity = max(b.Capacity, optimism*max(g.highest, r.seen.Value), 1/r.rule.Latency().Objective.Seconds())
	}
	if f.Refreshing || r.rule.Observes {
		dismissWitness(&b.Episode)
	}
	if o.pass(period); g.time >= time.Minute && g.all.Requests >= leastJudged {
		*b = learn(*b, o.evidence(at, r.rule, f))
		o.previous, *g = g.highest, gathered{}
	}
	keep, held := r.stepTracking(at, period, f), b.Episode.Size+r.witnesses()
	if b.Episode.NotFromLoad && !b.HadEpisode { // a guess is no reason to grow
		r.out = min(r.out, held)
	} else if b.Case == autoscaling.CaseSurge { // slow requests prove the load, so no brake applies
		r.out = r.tracking.needs
	}
	return max(keep, held)
}

// pass counts a period, with or without a value.
func (o *objective) pass(period time.Duration) {
	b, g := &o.belief, &o.gathered
	switch g.time += period; {
	case g.all.Requests >= leastJudged && g.time <= longestGathering+period:
	case g.time >= longestGathering:
		b.Case, b.Episode, o.previous, *g = autoscaling.CaseTooFew, autoscaling.Episode{}, 0, gathered{}
	case g.time >= time.Minute && b.Episode.Before == 0:
		b.Case = autoscaling.CaseTooFew
	}
}

func (g *gathered) add(period time.Duration, seen *Observation) {
	if g.ByInstance == nil {
		g.ByInstance = map[string]Tally{}
	}
	for id, t := range seen.Responses.ByInstance {
		g.ByInstance[id], g.all = g.ByInstance[id].Plus(t), g.all.Plus(t)
	}
	rate, serving := seen.Value, seen.Serving
	if w := seen.Responses.Witness; w.Requests > 0 && serving > 1 { // the others carry what the witness does not
		rate, serving = (rate*serving-w.Requests/period.Seconds())/(serving-1), serving-1
		g.Witness = g.Witness.Plus(w)
	}
	g.arrived, g.highest = g.arrived+rate*serving*period.Seconds(), max(g.highest, rate)
	g.instanceSeconds += serving * period.Seconds()
}

func (o *objective) evidence(at autoscaling.Time, rule *autoscaling.Rule, f *Fleet) evidence {
	g := &o.gathered
	e := evidence{
		now: at, allowance: rule.Latency().Allowance(), observes: rule.Observes, fleet: f,
		all: g.all, witness: g.Witness, offered: max(g.highest, o.previous),
		// If most requests fail, the instances work for clients that have given up, and could complete more.
		completed:  max(g.all.Requests-g.all.Failed, g.all.Requests/2) / g.instanceSeconds,
		isSettling: g.sawLaunch || g.all.Requests > drainFactor*g.arrived,
	}
	for _, id := range slices.Sorted(maps.Keys(g.ByInstance)) {
		if id == "" {
			continue
		}
		if e.instances++; g.ByInstance[id].Slow > e.worst.Slow {
			e.worst = g.ByInstance[id]
		}
	}
	return e
}

var caseNotes = map[autoscaling.LatencyCase]func(...any) note.Note{
	autoscaling.CaseTooFew: note.LatencyTooFew, autoscaling.CaseSurge: note.LatencySurge,
	autoscaling.CaseOneInstance: note.LatencyOneInstance, autoscaling.CaseLaunching: note.LatencyLaunching,
	autoscaling.CaseAsksWitness: note.LatencyAsksWitness, autoscaling.CaseQueue: note.LatencyQueue,
	autoscaling.CaseDearerDeploy: note.LatencyDearerDeploy, autoscaling.CaseNotFromLoad: note.LatencyNotFromLoad,
}

func (r *ruleState) describeBelief() note.Note {
	b, why := r.objective.belief, note.Note("")
	switch {
	case b.Capacity == 0:
		return ""
	case caseNotes[b.Case] != nil:
		why = caseNotes[b.Case]()
	case !b.HadEpisode:
		why = note.LimitNotFound()
	}
	var exceeded any = ""
	if b.Exceeded != autoscaling.Never {
		exceeded = b.Exceeded
	}
	return note.Believes(math.Round(10*b.Capacity)/10, r.rule.Latency().Objective, exceeded, why)
}

// Belief returns the latency rule and what it has learned, or nil if none has been evaluated.
func (s *Scaler) Belief() (*autoscaling.Rule, autoscaling.Belief) {
	for _, r := range s.rules {
		if r.objective.belief.Capacity > 0 {
			return r.rule, r.objective.belief
		}
	}
	return nil, autoscaling.Belief{}
}

// RestoreBelief gives the latency rule of SetRules what it learned under another Scaler, unless it has learned since.
func (s *Scaler) RestoreBelief(status *autoscaling.LatencyStatus) {
	for _, r := range s.rules {
		if status.IsOf(r.rule) && r.objective.belief.Capacity == 0 {
			r.objective.belief = status.Belief
		}
	}
}
