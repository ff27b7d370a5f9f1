package scaling

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// The load is 200, and 600 from 01:00 to 03:00. It is 00:45 on the second day.
func TestOnlyARuleThatFollowsItsForecastExpectsTheRiseOfYesterday(t *testing.T) {
	with := func(o ruleOption) func(*scaled) {
		return func(g *scaled) { g.SetRules([]*autoscaling.Rule{cpuRule(predictive, o)}) }
	}
	for name, c := range map[string]struct {
		change      func(*scaled)
		lead        time.Duration
		least, most int32
	}{
		"predictive":     {func(*scaled) {}, 20 * time.Minute, 8, 12},
		"a short lead":   {func(*scaled) {}, time.Minute, 3, 6},
		"no lead":        {func(*scaled) {}, 0, 0, 0},
		"max size":       {func(g *scaled) { g.Max = 7 }, 20 * time.Minute, 7, 7},
		"held":           {func(g *scaled) { g.Hold = note.Text("held") }, time.Hour, 0, 0},
		"blind":          {func(g *scaled) { clear(g.seen) }, time.Hour, 0, 0},
		"observing":      {with(func(r *autoscaling.Rule) { r.Observes = true }), time.Hour, 0, 0},
		"not predictive": {with(func(r *autoscaling.Rule) { r.TargetTracking.Predictive = false }), time.Hour, 0, 0},
	} {
		g := newScaled(3, cpuRule(predictive))
		if got := g.Expected(time.Hour); got != 0 {
			t.Fatalf("%d are expected before the first step", got)
		}
		for at := time.Duration(0); at < day+45*time.Minute; at += tick {
			load := 200.0
			if at >= time.Hour && at < 3*time.Hour {
				load = 600
			}
			g.seen["cpu"] = seenEach(load/float64(g.Desired), float64(g.Desired))
			g.steps(1)
		}
		c.change(g)
		g.steps(1)
		if got := g.Expected(c.lead); got < c.least || got > c.most {
			t.Errorf("%s: %d are expected, want %d to %d", name, got, c.least, c.most)
		}
	}
}
