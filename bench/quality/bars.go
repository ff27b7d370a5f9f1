package main

import (
	"math"
	"slices"
)

// bar is a measure with the highest value that it may have.
type bar struct {
	name           string
	measured, most float64
}

func (b bar) missed() bool { return !(b.measured <= b.most) }

// referenceHours are the instance-hours that the rule is expected to need in the usual case, by the name of the trace.
var referenceHours = map[string]float64{
	"azure": 19773, "choppy": 10800, "nasa": 5411, "smooth": 9070, "taxi": 13881, "tweets": 3246,
}

// bars returns the bars that the measurements decide.
func (m *measurements) bars() []bar {
	bars := m.hostBars()
	if !m.quick {
		bars = append(bars, bar{"hosts: deciding for 10,000 / 1,000", float64(m.decisions[1]) / float64(m.decisions[0]), 15})
		bars = append(bars, m.ratioBars()...)
		bars = append(bars, m.latencyBars()...)
	}
	misses := 0.0
	for _, o := range m.outcomes {
		if o.rule.UnservedPercent > o.level {
			misses++
		}
		if reference, known := referenceHours[o.trace]; known && o.isUsual() {
			bars = append(bars, bar{"instance-hours on " + o.trace + " / reference", o.rule.InstanceHours / reference, 1.02})
		}
	}
	for _, e := range m.events {
		bars = append(bars, e.bar)
	}
	step := m.step[len(m.step)-1]
	return append(bars,
		bar{"cases in which no headroom meets the level", misses, 0},
		bar{"the step: minutes overloaded", step.OverloadedMinutes, 5},
		bar{"the step: largest size", float64(step.MaxSize), 90})
}

func (m *measurements) ratioBars() []bar {
	most := map[string]float64{"simple": 0.64, "AWS": 0.64, "AWS+P": 0.76, "HPA": 0.76, "KPA": 0.76, "tuned": 0.94}
	var bars []bar
	worst := 0.0
	for _, column := range columns {
		if most[column] == 0 {
			continue
		}
		bars = append(bars, bar{"instance-hours / " + column, meanRatio(m.outcomes, column), most[column]})
		for _, t := range m.traces {
			if column != "tuned" {
				worst = max(worst, meanRatio(m.where(func(o outcome) bool { return o.trace == t.name }), column))
			}
		}
	}
	bars = append(bars, bar{"the same on any one trace, except against tuned", worst, 1.04})
	if met := m.where(func(o outcome) bool { return o.hpaLaunches > 0 }); len(met) > 0 {
		launches := geometricMean(met, func(o outcome) float64 { return float64(max(o.rule.Launches, 1)) / float64(o.hpaLaunches) })
		bars = append(bars, bar{"launches / HPA's, where HPA meets the level", launches, 1})
	}
	return bars
}

func (o outcome) isUsual() bool {
	return o.cpu && o.launchTime == usualLaunchTime && o.level == usualLevel
}

func (m *measurements) where(keep func(outcome) bool) []outcome {
	return slices.DeleteFunc(slices.Clone(m.outcomes), func(o outcome) bool { return !keep(o) })
}

func meanRatio(outcomes []outcome, column string) float64 {
	return geometricMean(outcomes, func(o outcome) float64 { return o.ratio(column) })
}

func geometricMean(outcomes []outcome, value func(outcome) float64) float64 {
	sum := 0.0
	for _, o := range outcomes {
		sum += math.Log(value(o))
	}
	return math.Exp(sum / float64(len(outcomes)))
}
