package scaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Input is what a rule computes a capacity from.
type Input struct {
	Desired, Min, Max int32
	// Cooldown is the group's default.
	Cooldown time.Duration
	// Value is the metric's value and Threshold the limit that it crossed. Either is
	// nil if the request names none.
	Value, Threshold *float64
	// Comparison is that of the alarm that executes the rule, and empty for a caller.
	Comparison autoscaling.Comparison
	// Warming is the part of Desired that is being launched, or is in service and still warms up. Only step rules read it.
	Warming int32
}

// InputOf returns the group's part of an input.
func InputOf(g *autoscaling.Group) Input {
	return Input{Desired: g.Desired, Min: g.Min, Max: g.Max, Cooldown: g.DefaultCooldown}
}

// Proposal is the capacity that a rule asks for.
type Proposal struct {
	Input Input
	// To is the new desired capacity. It lies between min and max size.
	To int32
	// Clamp names the bound that To was moved to, and Wanted is the capacity without it.
	Clamp  Clamp
	Wanted int64
	// Kind is SCALE_OUT or SCALE_IN. A rule that is held by a bound keeps its
	// direction.
	Kind autoscaling.ActivityKind
	// Cooldown begins when the change is complete. 0: the change starts none.
	Cooldown time.Duration
	// Reason is why desired stays as it is; empty if To differs. It is NO_CHANGE, or COOLDOWN if a step rule would scale
	// in while capacity warms up.
	Reason autoscaling.Reason
	// Step is the number of the step that the value is in, from 1; 0: there is none.
	Step int
}

// ScalesIn reports whether the proposal makes the group smaller.
func (p Proposal) ScalesIn() bool { return p.To < p.Input.Desired }

// Clamp is a bound that limits a proposal.
type Clamp string

const (
	ClampNone Clamp = ""
	ClampMin  Clamp = "MIN_SIZE"
	ClampMax  Clamp = "MAX_SIZE"
)

// wish is what the function of a kind returns: a capacity before the bounds apply.
type wish struct {
	to int64
	// scaleIn is the direction of a rule that changes nothing.
	scaleIn  bool
	cooldown time.Duration
	step     int
	// waits holds a scale-in until all capacity has warmed up.
	waits bool
}

// kind has the functions of one kind of rule.
type kind struct {
	// of reports whether the rule has settings of this kind.
	of func(*autoscaling.Rule) bool
	// propose computes the capacity that the rule wants.
	propose func(*autoscaling.Rule, Input) wish
	// canScaleIn reports whether any input leads to a smaller group.
	canScaleIn func(*autoscaling.Rule) bool
}

// kinds is the only place that tells the kinds of triggered rules apart. A new kind is an
// entry here and its functions.
var kinds = []kind{
	{
		of:         func(r *autoscaling.Rule) bool { return r.Simple != nil },
		propose:    func(r *autoscaling.Rule, in Input) wish { return proposeSimple(r.Simple, in) },
		canScaleIn: func(r *autoscaling.Rule) bool { return simpleCanScaleIn(r.Simple) },
	},
	{
		of:         func(r *autoscaling.Rule) bool { return r.Step != nil },
		propose:    func(r *autoscaling.Rule, in Input) wish { return proposeStep(r.Step, in) },
		canScaleIn: func(r *autoscaling.Rule) bool { return stepCanScaleIn(r.Step) },
	},
}

func kindOf(r *autoscaling.Rule) *kind {
	for n := range kinds {
		if kinds[n].of(r) {
			return &kinds[n]
		}
	}
	return nil
}

// Propose returns what the rule asks for, within the group's bounds. A rule that is not
// triggered, or a step rule without a value, asks for the capacity that is desired already.
func Propose(r *autoscaling.Rule, in Input) Proposal {
	w := wish{to: int64(in.Desired), cooldown: in.Cooldown}
	if k := kindOf(r); k != nil {
		w = k.propose(r, in)
	}
	to := max(int64(in.Min), min(w.to, int64(in.Max)))
	p := Proposal{Input: in, To: int32(to), Wanted: max(w.to, 0), Kind: autoscaling.ScaleOut, Cooldown: w.cooldown, Step: w.step}
	switch {
	case to > w.to:
		p.Clamp = ClampMin
	case to < w.to:
		p.Clamp = ClampMax
	}
	switch {
	case p.To == in.Desired:
		p.Reason = autoscaling.NoChange
	case w.waits:
		p.To, p.Clamp, p.Reason = in.Desired, ClampNone, autoscaling.Cooldown
	}
	if p.ScalesIn() || p.Reason != "" && w.scaleIn {
		p.Kind = autoscaling.ScaleIn
	}
	return p
}

// CanScaleIn reports whether executing the rule could ever make a group smaller.
func CanScaleIn(r *autoscaling.Rule) bool {
	k := kindOf(r)
	return k != nil && k.canScaleIn(r)
}
