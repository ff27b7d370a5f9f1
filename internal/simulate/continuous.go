package simulate

import (
	"math"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
)

// continuous is the continuous rules of a group, with their metrics.
type continuous struct {
	scaler  *scaling.Scaler
	sensors []sensor
	// raises is set if a load rule gets samples between its periods.
	raises bool
	// sampleTime is when the load was measured. Only single-use groups need it.
	sampleTime autoscaling.Time
}

// sensor has the samples of a rule's metric since the rule last read it.
type sensor struct {
	rule           *autoscaling.Rule
	gauge          gauge
	newest         float64 // NaN: the last step had none
	total, serving float64 // sums over the samples
	samples, steps int
}

// newContinuous returns nil if none of the rules is continuous and enabled.
func newContinuous(w *Workload, rules []*autoscaling.Rule) *continuous {
	c := &continuous{scaler: scaling.NewScaler(w.Start)}
	if c.scaler.SetRules(rules); c.scaler.Next() == autoscaling.Never {
		return nil
	}
	for _, r := range rules {
		if metric, period := r.Measures(); metric != nil && !r.Disabled {
			c.sensors = append(c.sensors, sensor{rule: r, gauge: gaugeOfRule(r, w.options)})
			c.raises = c.raises || r.Load != nil && period > w.Step
		}
	}
	return c
}

// measure gives each metric the sample of a step.
func (c *continuous) measure(load, serving float64) {
	for n := range c.sensors {
		s := &c.sensors[n]
		s.newest = s.gauge.read(load, serving)
		s.steps++
		if !math.IsNaN(s.newest) {
			s.total += float64(s.newest * serving)
			s.serving += serving
			s.samples++
		}
	}
}

// observe returns the newest sample for a load rule, and the mean of the period for a tracking rule. A period with a gap
// gives a lower bound.
func (c *continuous) observe(rule *autoscaling.Rule) (o scaling.Observation) {
	for n := range c.sensors {
		s := &c.sensors[n]
		switch {
		case s.rule != rule:
			continue
		case rule.Load != nil:
			o = scaling.Observation{Value: s.newest, Time: c.sampleTime, Known: !math.IsNaN(s.newest)}
		case s.serving > 0:
			o = scaling.Observation{
				Value: s.total / s.serving, Serving: s.serving / float64(s.samples), Known: true, LowerBound: s.samples < s.steps,
			}
		}
		s.total, s.serving, s.samples, s.steps = 0, 0, 0, 0
	}
	return o
}
