package simulate

import (
	"math"
	"slices"
	"time"
)

// Policy scales a fleet. A candidate is one; bench/quality has models of other autoscalers.
type Policy interface {
	// Decide is called at the end of step k. The load is that which f.Serving instances had to serve in it, or NaN.
	Decide(k int, load float64, f *Fleet)
}

// Replay runs the policy on a fleet that starts with size serving instances, and scores it.
func (w *Workload) Replay(size int32, p Policy) Result {
	return w.replay(&Fleet{Desired: size, Serving: size}, p)
}

func (w *Workload) replay(f *Fleet, p Policy) Result {
	var r Result
	if w.options.Series {
		r.Series = &Series{
			Start: w.Start, Step: w.Step, Load: slices.Clone(w.Load),
			Serving: make([]int32, len(w.Load)), Desired: make([]int32, len(w.Load)),
		}
	}
	var billed, overloaded int64 // in steps
	var total, unserved float64
	f.Now, f.launchTime = w.Start, time.Duration(w.LaunchSteps)*w.Step
	step := w.Start.Add(w.Step) - w.Start
	for k, load := range w.Load {
		f.finishLaunches()
		desired, serving := f.Desired-f.waiting, f.Serving
		if k == w.SkipSteps {
			f.launched = 0
		}
		if k >= w.SkipSteps {
			billed += int64(desired)
			r.MaxSize = max(r.MaxSize, desired)
			if !math.IsNaN(load) {
				total += load
			}
			if excess := load - float64(serving); excess > roundingError {
				unserved += excess
				overloaded++
			}
		}
		f.Now += step
		p.Decide(k, load, f)
		if r.Series != nil {
			r.Series.Serving[k], r.Series.Desired[k] = serving, f.Desired
		}
	}
	r.InstanceHours = float64(billed) * w.Step.Seconds() / 3600
	r.OverloadedMinutes = float64(overloaded) * w.Step.Seconds() / 60
	r.Launches = f.launched
	if total > 0 {
		r.UnservedPercent = 100 * unserved / total
	}
	return r
}

// roundingError is the excess of load that is no overload: scaled to a peak of 50, a row may be a little above 50.
const roundingError = 1e-9
