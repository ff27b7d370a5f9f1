package simulate

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// These bound the time of a run.
const (
	maxWorkers  = 256
	maxRequests = 2e9
)

// leastClientTimeout is the default, unless the latency that is asked for is above half of it.
const leastClientTimeout = 10 * time.Second

// QueueOptions describe the program of an instance. Without a ServiceTime the model has no queue.
type QueueOptions struct {
	ServiceTime time.Duration // the mean time for which a request needs a worker
	Workers     int
	// A minute is scored by whether Percentile percent of its requests take at most Latency.
	Latency    time.Duration
	Percentile float64
	Slowdown   Slowdown
	// Balanced sends requests through three built-in balancers. Otherwise they go to the instances in turn, and wait
	// there: that model is several times faster, for the hundreds of runs of bench/quality, and has no demand size.
	Balanced bool
	// ClientTimeout is how long a client of the balancers waits for its response. 0 is the default.
	ClientTimeout time.Duration
	// MaxConnections is how many workers a database takes. Those of the newest instances beyond it fail their requests
	// immediately. 0 is any number. Only a Balanced model has it.
	MaxConnections int
}

func (o *QueueOptions) clientTimeout(objective time.Duration) time.Duration {
	return cmp.Or(o.ClientTimeout, max(leastClientTimeout, 2*o.Latency, 2*objective))
}

// Throughput returns the requests per second of an instance at 100 %.
func (o *QueueOptions) Throughput() float64 { return float64(o.Workers) / o.ServiceTime.Seconds() }

// Slowdown is a time, counted from the start, in which a dependency holds the worker of each request for Delay.
type Slowdown struct {
	From, Until, Delay time.Duration
	// Throughput is how many requests a second the dependency answers at most, for all instances together. 0 is any
	// number. Only a Balanced model has it.
	Throughput float64
}

func (s Slowdown) delayAt(seconds float64) float64 {
	if seconds < s.From.Seconds() || seconds >= s.Until.Seconds() {
		return 0
	}
	return s.Delay.Seconds()
}

func (s Slowdown) lastsAt(t time.Duration) bool { return t >= s.From && t < s.Until }

func (c Candidate) latencyRules() []*autoscaling.Rule {
	isOther := func(r *autoscaling.Rule) bool { return r.Disabled || r.Latency() == nil }
	return slices.DeleteFunc(slices.Clone(c.Rules), isOther)
}

func (c Candidate) validateQueue(w *Workload) error {
	o, rules, requests := w.options.Queue, c.latencyRules(), 0.0
	for _, load := range w.Load {
		if isKnown(load) {
			requests += load * o.Throughput() * w.Step.Seconds()
		}
	}
	switch {
	case len(rules) > 1:
		return autoscaling.Errorf(autoscaling.InvalidArgument, "rule %s: a group has one latency rule", rules[1].ID)
	case o.ServiceTime == 0 && len(rules) > 0:
		return autoscaling.FieldErrorf("service-time", "is required for the latency rule %s", rules[0].ID)
	case o.ServiceTime == 0:
	case requests > maxRequests:
		return autoscaling.FieldErrorf("service-time", "%s makes %.3g requests, more than %g: use a shorter trace",
			o.ServiceTime, requests, maxRequests)
	}
	return nil
}

func (o *QueueOptions) validate() error {
	switch {
	case o.ServiceTime == 0:
	case o.ServiceTime < 0 || o.ServiceTime > time.Minute:
		return autoscaling.FieldErrorf("service-time", "%s must be above 0 and at most 1m", o.ServiceTime)
	case o.Workers < 1 || o.Workers > maxWorkers:
		return autoscaling.FieldErrorf("workers", "%d is not between 1 and %d", o.Workers, maxWorkers)
	case o.Latency <= 0:
		return autoscaling.FieldErrorf("latency", "is required with --service-time, and above 0, such as 300ms")
	case o.ClientTimeout < 0:
		return autoscaling.FieldErrorf("client-timeout", "%s must be above 0", o.ClientTimeout)
	case o.MaxConnections < 0:
		return autoscaling.FieldErrorf("max-connections", "%d must not be negative", o.MaxConnections)
	case !(o.Percentile >= 50 && o.Percentile <= 99):
		return autoscaling.FieldErrorf("percentile", "%g is not between 50 and 99", o.Percentile)
	}
	return nil
}
