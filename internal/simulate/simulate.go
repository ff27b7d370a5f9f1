package simulate

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Trace is the total load of a group over time.
type Trace struct {
	Times []autoscaling.Time // ascending
	Loads []float64          // NaN is a gap
}

// Options are the settings of the model. Exactly one of Peak and Capacity is set. The field of an error is the flag of
// `asctl simulate`.
type Options struct {
	Peak       float64       // the highest row needs this many instances at 100 %
	Capacity   float64       // one instance carries this much of the trace's unit
	Noise      float64       // the amplitude of the noise at a load of one instance; it grows with the square root
	LaunchTime time.Duration // from the order of an instance until it serves; rounded up to whole steps
	Skip       time.Duration // a lead-in that is not scored
	Series     bool          // keep the values of each step
	Hosts      HostOptions   // for a candidate with a host group
	Queue      QueueOptions
}

// Result has the scores of a run. They leave out the lead-in.
type Result struct {
	Name              string
	InstanceHours     float64 // pending instances included
	UnservedPercent   float64 // of all load
	OverloadedMinutes float64
	Launches          int
	MaxSize           int32
	// Target and Headroom are the settings that Sweep varies. Target is the per_instance of a load rule, and nil without
	// an active rule that has a metric. Headroom is nil unless that rule is predictive.
	Target, Headroom *float64
	Series           *Series     // nil unless Options ask for it
	Hosts            *HostResult // nil without a host group
	// SlowMinutesPercent is the share of minutes above the latency of QueueOptions; nil without a queue.
	SlowMinutesPercent *float64
	// FailedPercent is the share of requests whose clients got no response in time; nil without balancers.
	FailedPercent *float64
}

// Series has the values of each step, those of the lead-in included. Step k begins at Start + k × Step.
type Series struct {
	Start   autoscaling.Time
	Step    time.Duration
	Load    []float64 // in instances at 100 %; NaN in a gap
	Serving []int32   // during the step
	Desired []int32   // as decided at the end of the step
}

// Run simulates the candidate. A group whose size depends on a metric starts with a size that fits the first load; any
// other starts with its desired capacity.
func Run(t Trace, c Candidate, o Options) (Result, error) {
	w, err := c.workload(t, o)
	if err != nil {
		return Result{}, err
	}
	return w.run(c), nil
}

func (w *Workload) run(c Candidate) Result {
	size := c.Group.Desired
	if c.followsLoad() {
		size = w.InitialSize()
	}
	if slices.ContainsFunc(c.Rules, func(r *autoscaling.Rule) bool { return r.IsActive() && r.TargetTracking != nil }) {
		size = max(size, 1) // such a rule keeps the last instance, without which it has no metric
	}
	var r Result
	var g *group
	if size = max(c.Group.Min, min(size, c.Group.Max)); c.Hosts != nil {
		r, g = w.runHosted(c, size)
	} else {
		g = newGroup(w, c)
		r = w.Replay(size, g)
	}
	if g.queue != nil {
		r.SlowMinutesPercent = new(g.queue.score.percent())
	}
	if g.balanced != nil {
		r.SlowMinutesPercent = new(g.balanced.score.minutes.percent())
		r.FailedPercent = new(g.balanced.score.failedPercent())
	}
	r.Name = c.Name
	if n := c.sweptRule(); n >= 0 {
		r.Target, r.Headroom = settingsOf(c.Rules[n])
		if c.Rules[n].Latency() != nil {
			_, belief := g.continuous.scaler.Belief()
			r.Target = &belief.Capacity
		}
	}
	return r
}
