package simulate

import (
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// DefaultStep is the length of a step, unless a period needs a shorter one.
const DefaultStep = autoscaling.DefaultRulePeriod

const (
	maxSteps      = 10_000_000 // bounds time and memory
	maxHostPrice  = 1e9
	maxNoise      = 100
	maxLaunchTime = 24 * time.Hour
	// maxLoad, in instances, keeps all sums finite.
	maxLoad = 1e12
	// initialUtilization is how busy the instances are with which a group starts.
	initialUtilization = 0.7
)

// Workload is a trace in steps, with the settings of the model. Runs share it and do not modify it.
type Workload struct {
	Start       autoscaling.Time
	Step        time.Duration
	Load        []float64 // in instances at 100 %; NaN in a gap
	LaunchSteps int       // how long an instance is pending
	SkipSteps   int       // the length of the lead-in

	options Options
}

// NewWorkload scales the trace, interpolates it linearly at each step up to the last row, and adds the noise. A gap
// reaches to the rows on both sides of it. The step must be positive.
func NewWorkload(t Trace, o Options, step time.Duration) (*Workload, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	highest, err := t.highestLoad()
	if err != nil {
		return nil, err
	}
	capacity := o.Capacity
	switch {
	case o.Peak > 0 && highest == 0:
		return nil, autoscaling.FieldErrorf("peak", "cannot scale a trace whose load is always 0")
	case o.Peak > 0:
		capacity = highest / o.Peak
	}
	if !(highest/capacity <= maxLoad) {
		return nil, autoscaling.FieldErrorf("capacity", "%g is too small for a load of %g", capacity, highest)
	}
	length := t.Times[len(t.Times)-1].Sub(t.Times[0])
	if length/step >= maxSteps {
		return nil, autoscaling.FieldErrorf("trace", "has %d steps of %s, more than %d: use a shorter trace or longer periods",
			length/step+1, step, maxSteps)
	}
	if last := length.Truncate(step); o.Skip > last {
		return nil, autoscaling.FieldErrorf("skip", "%s leaves nothing of a trace of %s", o.Skip, last)
	}
	w := &Workload{
		Start: t.Times[0], Step: step, Load: make([]float64, length/step+1),
		LaunchSteps: stepsIn(o.LaunchTime, step), SkipSteps: stepsIn(o.Skip, step), options: o,
	}
	w.sample(t, capacity)
	if !slices.ContainsFunc(w.Load[w.SkipSteps:], isKnown) {
		return nil, autoscaling.FieldErrorf("trace", "has no load in the time that is scored: gaps cover all of it")
	}
	return w, nil
}

func (w *Workload) sample(t Trace, capacity float64) {
	row, now := 0, w.Start
	for k := range w.Load {
		for row+1 < len(t.Times) && t.Times[row+1] <= now {
			row++
		}
		// The conversions forbid fused multiply-adds, whose results differ between processors.
		v := t.Loads[row]
		if now > t.Times[row] {
			v += float64((t.Loads[row+1] - v) * (float64(now-t.Times[row]) / float64(t.Times[row+1]-t.Times[row])))
		}
		v = max(0, v/capacity)
		w.Load[k] = max(0, v+float64(w.options.Noise*math.Sqrt(v)*noise(k))) // NaN stays NaN
		now = now.Add(w.Step)
	}
}

func isKnown(load float64) bool { return !math.IsNaN(load) }

// InitialSize returns the size with which a group starts, before its bounds apply. It follows from the first load.
func (w *Workload) InitialSize() int32 {
	first := w.Load[slices.IndexFunc(w.Load, isKnown)]
	return int32(min(math.Ceil(first/initialUtilization), autoscaling.MaxSize))
}

// stepsIn returns the number of steps that cover d.
func stepsIn(d, step time.Duration) int { return int((d + step - 1) / step) }

// noise returns a number in [-1, 1) for step k: output k+1 of SplitMix64 with seed 0.
func noise(k int) float64 {
	z := uint64(k+1) * 0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	z ^= z >> 31
	return float64(z>>11)/(1<<52) - 1
}

// validate is written so that NaN fails each check.
func (o Options) validate() error {
	switch {
	case !(o.Peak >= 0 && o.Peak <= autoscaling.MaxSize):
		return autoscaling.FieldErrorf("peak", "%g must be above 0 and at most %d", o.Peak, autoscaling.MaxSize)
	case !(o.Capacity >= 0 && o.Capacity <= math.MaxFloat64):
		return autoscaling.FieldErrorf("capacity", "%g must be a finite number above 0", o.Capacity)
	case o.Peak == 0 && o.Capacity == 0:
		return autoscaling.FieldErrorf("peak", "must be above 0, unless capacity is")
	case o.Peak > 0 && o.Capacity > 0:
		return autoscaling.FieldErrorf("capacity", "must not be set together with peak")
	case !(o.Noise >= 0 && o.Noise <= maxNoise):
		return autoscaling.FieldErrorf("noise", "%g is not between 0 and %d", o.Noise, maxNoise)
	case o.LaunchTime < 0 || o.LaunchTime > maxLaunchTime:
		return autoscaling.FieldErrorf("launch-time", "%s is not between 0 and %s", o.LaunchTime, maxLaunchTime)
	case o.Skip < 0:
		return autoscaling.FieldErrorf("skip", "%s must not be negative", o.Skip)
	}
	return nil
}

// highestLoad checks the rows and returns the highest load.
func (t Trace) highestLoad() (float64, error) {
	if len(t.Times) != len(t.Loads) {
		return 0, autoscaling.FieldErrorf("trace", "has %d times and %d loads", len(t.Times), len(t.Loads))
	}
	highest := -1.0
	for n, load := range t.Loads {
		switch {
		case t.Times[n] < 0:
			return 0, autoscaling.FieldErrorf("trace", "%s is before 1970", t.Times[n])
		case n > 0 && t.Times[n] <= t.Times[n-1]:
			return 0, autoscaling.FieldErrorf("trace", "row %d at %s is not after the row before it", n+1, t.Times[n])
		case load < 0 || math.IsInf(load, 0):
			return 0, autoscaling.FieldErrorf("trace", "the load at %s is %g, and must be finite and not negative", t.Times[n], load)
		case load > highest:
			highest = load
		}
	}
	if highest < 0 {
		return 0, autoscaling.FieldErrorf("trace", "has no row with a load")
	}
	return highest, nil
}
