package simulate

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// LongestTask bounds the duration of a task.
	LongestTask = 30 * 24 * time.Hour
	// A run covers at most longestWork, of which the arrivals may take longestArrivals.
	longestWork     = 200 * 24 * time.Hour
	longestArrivals = 100 * 24 * time.Hour
	// A run goes on for workTail after the last task, so that instances which linger are paid for. If tasks are left, it
	// waits abandonAfter for a worker: a schedule may bring one each night.
	workTail     = 15 * time.Minute
	abandonAfter = 25 * time.Hour
)

// Arrival is a task that enters the queue.
type Arrival struct {
	Time     autoscaling.Time
	Duration time.Duration // for which it needs a worker
}

// Work is the tasks of a queue, with the settings of the model. The field of an error is the flag of `asctl simulate`.
type Work struct {
	Arrivals   []Arrival     // by time
	Slots      int           // how many tasks an instance works on at a time
	LaunchTime time.Duration // from the order of an instance until it takes tasks
	Skip       time.Duration // a lead-in that is not scored
}

// WorkResult has the scores of a run. They leave out the lead-in, and the tasks that arrive in it.
type WorkResult struct {
	Name          string
	InstanceHours float64 // from the order of each instance to its end
	TaskHours     float64 // the sum of the durations
	// The waits are from a task's arrival until an instance takes it, or else until the end of the run.
	MeanWait, P95Wait, MaxWait time.Duration
	Cut                        int // tasks that were killed with their instance; they do not run again
	Unfinished                 int // tasks that still wait or run at the end
	Launches                   int
	MaxSize                    int // launching and finishing instances included
}

// WorkPolicy launches and stops workers. A candidate is one; bench has a model of another autoscaler.
type WorkPolicy interface {
	// Decide is called once a second, from the first arrival on.
	Decide(ws *Workers)
}

// Run simulates the candidate, which starts with its desired capacity.
func (w Work) Run(c Candidate) (WorkResult, error) {
	if err := w.validate(); err != nil {
		return WorkResult{}, err
	}
	if err := c.validateWork(w); err != nil {
		return WorkResult{}, err
	}
	g := newWorkGroup(w, c)
	ws := &Workers{work: w, isSingleUse: c.Group.SingleUse}
	for range g.fleet.Desired {
		ws.add(0)
	}
	r := ws.run(g)
	r.Name = c.Name
	return r, nil
}

// Replay runs a policy that starts without workers.
func (w Work) Replay(p WorkPolicy) (WorkResult, error) {
	if err := w.validate(); err != nil {
		return WorkResult{}, err
	}
	return (&Workers{work: w}).run(p), nil
}

// arrival returns when task n arrives, counted from the first.
func (w Work) arrival(n int) time.Duration { return w.Arrivals[n].Time.Sub(w.Arrivals[0].Time) }

func (w Work) isScored(task int) bool { return w.arrival(task) >= w.Skip }

func (w Work) validate() error {
	if len(w.Arrivals) == 0 {
		return autoscaling.FieldErrorf("trace", "has no task")
	}
	for n, a := range w.Arrivals {
		switch {
		case n > 0 && a.Time < w.Arrivals[n-1].Time:
			return autoscaling.FieldErrorf("trace", "task %d at %s is before the one above it", n+1, a.Time)
		case a.Duration < 0 || a.Duration > LongestTask:
			return autoscaling.FieldErrorf("trace", "task %d takes %s, which is not between 0 and %s", n+1, a.Duration, LongestTask)
		}
	}
	switch length := w.arrival(len(w.Arrivals) - 1); {
	case length > longestArrivals:
		return autoscaling.FieldErrorf("trace", "has tasks of more than %g days: use fewer", longestArrivals.Hours()/24)
	case w.Skip > length:
		return autoscaling.FieldErrorf("skip", "%s leaves nothing of a trace of %s", w.Skip, length)
	case w.Slots < 1 || w.Slots > maxWorkers:
		return autoscaling.FieldErrorf("workers", "%d is not between 1 and %d", w.Slots, maxWorkers)
	}
	return w.options().validate()
}

// options returns the settings with which the metrics count tasks.
func (w Work) options() Options {
	return Options{Capacity: float64(w.Slots), LaunchTime: w.LaunchTime, Skip: w.Skip}
}

func (c Candidate) validateWork(w Work) error {
	switch rules := c.latencyRules(); {
	case c.Hosts != nil:
		return autoscaling.Errorf(autoscaling.InvalidArgument, "a host group is not simulated with tasks: leave it out")
	case len(rules) > 0:
		return autoscaling.Errorf(autoscaling.InvalidArgument, "rule %s: a latency rule needs requests; use a load rule", rules[0].ID)
	case c.Template.StopTimeout < 0:
		return autoscaling.Errorf(autoscaling.InvalidArgument, "stopTimeout must not be negative")
	case c.Group.SingleUse && w.Slots > 1:
		return autoscaling.FieldErrorf("workers", "must be 1, since an instance of %s takes one task", c.Name)
	}
	return c.validate()
}

// score completes the result at the end of a run.
func (ws *Workers) score() WorkResult {
	r := ws.result
	r.Unfinished = ws.Backlog()
	for task, a := range ws.work.Arrivals {
		if !ws.work.isScored(task) {
			continue
		}
		r.TaskHours += a.Duration.Hours()
		if task >= ws.taken {
			ws.waits = append(ws.waits, ws.Now-ws.work.arrival(task))
		}
	}
	slices.Sort(ws.waits)
	total := 0.0
	for _, wait := range ws.waits {
		total += float64(wait)
	}
	r.MeanWait = time.Duration(total / float64(len(ws.waits)))
	r.P95Wait = ws.waits[(95*len(ws.waits)+99)/100-1]
	r.MaxWait = ws.waits[len(ws.waits)-1]
	r.InstanceHours = ws.paidSeconds / 3600
	return r
}
