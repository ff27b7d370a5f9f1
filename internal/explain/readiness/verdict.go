// Package readiness decides whether a group is ready. It owns the effect of each doubt for each demand, and never reads the
// state: the server passes in what it knows.
package readiness

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Demand is how much a caller asks of a group. The message Readiness of the API describes the values, with the same numbers.
type Demand int

// Each demand includes those before it.
const (
	Volumes Demand = iota + 1
	Capacity
	Names
	Version
)

// State is a verdict. The API has the same numbers.
type State int

// The states, from the best to the worst.
const (
	Ready State = iota + 1
	Waiting
	Failed
)

// Doubt is a reason not to call a group ready.
type Doubt struct {
	Code     Code
	Reason   string
	Advice   string
	Command  string
	Instance autoscaling.InstanceID // that has failed last
	// Since is when it began; 0: unknown. LastEnd is when the last instance of a loop ended.
	Since, LastEnd autoscaling.Time
	// IsRetrying reports that another attempt is under way, so that the doubt cannot fail yet.
	IsRetrying bool
	// OnlyWarns reports that a caller's own order keeps the doubt from ending.
	OnlyWarns bool

	// Judge fills in these.
	State State
	Grace time.Duration
}

// Request is what a caller asks.
type Request struct {
	Demand Demand
	// IsApplied reports that the caller has applied the group.
	IsApplied bool
	// GraceStart is the earliest start of a grace time, or 0.
	GraceStart autoscaling.Time
}

func (q Request) followsDeploy() bool { return q.IsApplied || q.Demand == Version }

// Verdict is the state of a group, with the doubts that matter for the demand. Those that are Ready are warnings.
type Verdict struct {
	State    State
	IsUsable bool
	Doubts   []Doubt
}

// Judge gives the verdict on a group. doubts are those about its instances, hosts and rules.
func Judge(g Group, doubts []Doubt, q Request, now autoscaling.Time) Verdict {
	v := Verdict{State: Ready, IsUsable: true}
	exits := slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Code == ExitLoop })
	onlyWarns := g.State == autoscaling.GroupPaused && !q.IsApplied
	isOff := g.State == autoscaling.GroupPaused || g.HasMaxOfZero
	for _, d := range slices.Concat(g.deployDoubts(q), doubts, g.relayDoubts(), g.launchDoubts(q)) {
		e := d.Code.effectFor(q.Demand)
		isYoung := d.Code == Starting || d.Code == Unproven
		if e == ignored || exits && isYoung { // a worker that exits after each round may always be starting
			continue
		}
		needsNoNumber := d.Code == SourceFailing && isOff
		isExcused := onlyWarns && d.Code != RuleMissing
		if isExcused || needsNoNumber || d.OnlyWarns {
			e = warns
		}
		d.State = e.stateOf(d, q, now)
		d.Grace = e.grace
		if d.State == Ready {
			d.Reason += hints[d.Code]
		}
		onlyLacksProof := d.Code == Unproven || d.Code == Unanswered || d.Code == Untried
		clientsMayMend := d.Code == NoConnection // by their own deploy, which must not wait for this group
		v.IsUsable = v.IsUsable && (d.State == Ready || onlyLacksProof || clientsMayMend)
		v.State = max(v.State, d.State)
		v.Doubts = append(v.Doubts, d)
	}
	return v
}

func (e effect) stateOf(d Doubt, q Request, now autoscaling.Time) State {
	start := max(d.Since, q.GraceStart)
	isOver := e.grace > 0 && start != 0 && now.Sub(start) > e.grace
	mayBeMended := d.LastEnd != 0 && d.LastEnd <= q.GraceStart // a loop fails only after one more end
	if !isOver || mayBeMended || d.IsRetrying {
		return e.first
	}
	return e.then
}
