package main

import (
	"math"
	"time"

	"github.com/asctl/as/bench/hpamodel"
	"github.com/asctl/as/internal/simulate"
)

// The baselines are models of documented behaviour, not the products. bench/README.md describes each of them.

const (
	minSize, maxSize = 1, 200

	stepsPerMinute = int(time.Minute / simulate.DefaultStep)
	stepsPerHour   = 60 * stepsPerMinute
)

// setting is what every baseline knows.
type setting struct {
	workload  *simulate.Workload
	saturates bool    // the metric stops at 100 %, as CPU does
	target    float64 // 1 is 100 %
}

// baseline returns a policy for one run.
type baseline func(setting) simulate.Policy

func (s setting) run(b baseline) simulate.Result {
	return s.workload.Replay(bounded(s.workload.InitialSize()), b(s))
}

// total returns the load as far as the metric shows it.
func (s setting) total(load float64, f *simulate.Fleet) float64 {
	if s.saturates && load > float64(f.Serving) {
		return float64(f.Serving)
	}
	return load
}

// needed returns the size at which the total meets the target.
func (s setting) needed(total float64) int32 { return int32(math.Ceil(total / s.target)) }

func bounded(size int32) int32 { return max(minSize, min(size, maxSize)) }

// minutePoints takes the means of each minute, and counts how many in a row are above and below two limits.
type minutePoints struct {
	high, low           float64
	above, below        int
	total               float64 // the mean of the last minute
	metricSum, totalSum float64
}

// add reports whether the step ends a minute.
func (p *minutePoints) add(k int, total float64, serving int32) bool {
	p.metricSum += total / float64(serving)
	p.totalSum += total
	if (k+1)%stepsPerMinute != 0 {
		return false
	}
	metric := p.metricSum / float64(stepsPerMinute)
	p.total, p.metricSum, p.totalSum = p.totalSum/float64(stepsPerMinute), 0, 0
	switch {
	case metric > p.high:
		p.above, p.below = p.above+1, 0
	case metric < p.low:
		p.above, p.below = 0, p.below+1
	default:
		p.above, p.below = 0, 0
	}
	return true
}

// simple is two alarms with simple rules and a cooldown.
type simple struct {
	setting
	points minutePoints
}

func newSimple(s setting) simulate.Policy {
	return &simple{s, minutePoints{high: s.target, low: 0.7 * s.target}}
}

func (p *simple) Decide(k int, load float64, f *simulate.Fleet) {
	const cooldown = 300 * time.Second
	switch {
	case !p.points.add(k, p.total(load, f), f.Serving) || f.Pending() > 0 || f.Now < f.CooldownUntil:
	case p.points.above >= 3:
		f.Resize(bounded(f.Desired+2), cooldown, 0)
	case p.points.below >= 3:
		f.Resize(bounded(f.Desired-2), cooldown, 0)
	}
}

// aws is the target tracking of EC2 Auto Scaling.
type aws struct {
	setting
	points minutePoints
	floor  *hourlyFloor // nil without predictive scaling
}

func newAWS(predictive bool) baseline {
	return func(s setting) simulate.Policy {
		p := &aws{setting: s, points: minutePoints{high: s.target, low: 0.9 * s.target}}
		if predictive {
			p.floor = newHourlyFloor(s)
		}
		return p
	}
}

func (p *aws) Decide(k int, load float64, f *simulate.Fleet) {
	total, desired := p.total(load, f), f.Desired
	switch {
	case !p.points.add(k, total, f.Serving):
	case p.points.above >= 3:
		desired = max(desired, p.needed(p.points.total))
	case p.points.below >= 15 && f.Pending() == 0:
		desired = min(desired, p.needed(p.points.total))
	}
	if p.floor != nil {
		desired = max(desired, p.floor.add(k, total))
	}
	f.Resize(bounded(desired), 0, 0)
}

// hpa is the Horizontal Pod Autoscaler of Kubernetes.
type hpa struct {
	setting
	model hpamodel.Autoscaler
	floor *hourlyFloor // may be nil
}

func newHPA(tolerance float64, windowMinutes int, predictive bool) baseline {
	return func(s setting) simulate.Policy {
		p := &hpa{setting: s, model: hpamodel.Autoscaler{Tolerance: tolerance, Window: time.Duration(windowMinutes) * time.Minute}}
		if predictive {
			p.floor = newHourlyFloor(s)
		}
		return p
	}
}

func (p *hpa) Decide(k int, load float64, f *simulate.Fleet) {
	total := p.total(load, f)
	desired := p.model.Sync(total, p.target, f.Desired, f.Serving)
	if p.floor != nil {
		desired = max(desired, p.floor.add(k, total))
	}
	f.Resize(bounded(desired), 0, 0)
}

// kpa is the Knative Pod Autoscaler.
type kpa struct {
	setting
	totals     [stepsPerMinute]float64
	panicUntil int // the first step without panic
	panicSize  int32
}

func newKPA(s setting) simulate.Policy { return &kpa{setting: s} }

func (p *kpa) Decide(k int, load float64, f *simulate.Fleet) {
	total, sum := p.total(load, f), 0.0
	p.totals[k%stepsPerMinute] = total
	for _, t := range p.totals {
		sum += t
	}
	desired, now := max(p.needed(sum/float64(min(k+1, stepsPerMinute))), f.Serving/2), p.needed(total)
	if now >= 2*f.Serving {
		p.panicUntil = k + stepsPerMinute + 1
	}
	if k < p.panicUntil {
		p.panicSize = max(p.panicSize, desired, now)
		desired = p.panicSize
	} else {
		p.panicSize = 0
	}
	f.Resize(bounded(desired), 0, 0)
}
