package simulate

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// trafficPeriod is how often the leader samples the balancers.
const trafficPeriod = 2 * time.Second

// serveRequests runs the step that ends at f.Now, in which the group can already grow from its queue. It returns the
// load that has arrived, and the mean number of instances that served it.
func (g *group) serveRequests(k int, load float64, f *Fleet) (arrived, serving float64) {
	w := g.workload
	q := g.balanced
	end := time.Duration(k+1) * w.Step
	var arrivals, instanceTime float64
	for q.now < end {
		until := min(end, q.now.Truncate(trafficPeriod)+trafficPeriod)
		f.Now = w.Start.Add(q.now)
		f.finishLaunches()
		q.resize(int(f.Serving))
		instanceTime += float64(float64(f.Serving) * float64(until-q.now))
		arrivals += q.serveUntil(until, load)
		f.Now = w.Start.Add(until)
		if until%trafficPeriod == 0 {
			g.followTraffic(f, isKnown(load))
		}
	}
	q.score.endStep(w.Step, k >= w.SkipSteps)
	serving = instanceTime / float64(w.Step)
	if !isKnown(load) {
		return math.NaN(), serving
	}
	return arrivals / w.Step.Seconds() / q.options.Throughput(), serving
}

// followTraffic gives the rules a sample of the balancers. In a gap of the trace, its counts are lower bounds.
func (g *group) followTraffic(f *Fleet, isComplete bool) {
	traffic := g.balanced.takeTraffic(trafficPeriod)
	traffic.Partial = !isComplete
	c := g.continuous
	if c == nil {
		return
	}
	c.scaler.SeeTraffic(f.Now, traffic)
	if !g.suspends(autoscaling.ProcessAlarm) {
		g.resize(f, c.scaler.Raise(f.Now, g.fleetForRules(f), c.observe), 0, nil)
	}
}
