package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// perform makes one call and reports its outcome. The effects are of one kind, several only
// if the provider takes batches. Machines stay busy until their outcome is written.
func (l *lane) perform(ctx context.Context, effects []plan.Machine) {
	if slices.ContainsFunc(effects, plan.Machine.NeedsNames) {
		l.t.ports.await(ctx, plan.NameHost{Provider: l.key.provider, Host: l.key.host})
	}
	view := l.t.State.View()
	responded := true
	if view.HasServiceNames("") { // they come first, since the state may change while a host takes them
		effects, responded = l.provideNames(ctx, view.Reader, effects)
		view = l.t.State.View()
	}
	due := make([]plan.Machine, 0, len(effects))
	for _, m := range effects {
		if l.isDue(view, &m) {
			due = append(due, m)
			continue
		}
		l.t.post(func(ctx context.Context) { l.t.release(ctx, m.Instance) })
	}
	due = l.checkStarts(ctx, view, due)
	switch {
	case len(due) == 0:
		l.breaker.done(responded)
	case due[0].Action == plan.Ensure:
		l.launch(ctx, view, due)
	case due[0].Action == plan.Start:
		l.start(ctx, due)
	default:
		l.end(ctx, view, due[0])
	}
}

// end makes a call about one machine that exists. A machine that was stopped is removed without
// waiting until that is recorded.
func (l *lane) end(ctx context.Context, v fsm.View, m plan.Machine) {
	for {
		began := time.Now()
		machine, err := l.call(ctx, v, m)
		effects, results := []plan.Machine{m}, []providers.Result{{Machine: machine, Err: err}}
		l.receive(effects, results, began)
		next, ok := m.Next(machine, err)
		if !ok || ctx.Err() != nil || !l.limiter.Allow() {
			l.conclude(ctx, effects, results)
			return
		}
		defer l.reportIfSlow([]plan.Machine{next})()
		m = next
	}
}

// slowCall is how long a call may take before what led to it is recorded by itself.
const slowCall = 20 * time.Millisecond

// reportIfSlow reports the facts before the effects, unless the caller calls stop soon. The
// outcomes of the effects include them.
func (l *lane) reportIfSlow(effects []plan.Machine) (stop func() bool) {
	return time.AfterFunc(slowCall, func() {
		for _, m := range effects {
			l.t.reporter.report(fact{apply: m.RecordPrevious})
		}
	}).Stop
}

// isDue reports whether the instance still needs the effect on this host, and updates it.
func (l *lane) isDue(v fsm.View, m *plan.Machine) bool {
	i := v.Instance(m.Instance.Group, m.Instance.ID)
	if i == nil {
		return false
	}
	now, ok, _ := plan.MachineOf(i, l.t.Now())
	if m.Action == plan.Kill {
		now, ok, _ = plan.KillOf(v.Reader, i, l.t.Now(), l.t.answers.read)
	}
	if !ok || now.Action != m.Action || i.Host != l.key.host {
		return false
	}
	m.Instance = i
	return true
}

// receive masks and counts the results of a call, one for each effect, and tells the breaker whether the
// provider responded.
func (l *lane) receive(effects []plan.Machine, results []providers.Result, began time.Time) {
	l.mask(effects, results)
	l.trace(effects, results, began)
	action, succeeded, responded := effects[0].Action.String(), 0, false
	for _, result := range results {
		if result.Err == nil {
			succeeded, responded = succeeded+1, true
			continue
		}
		l.t.stopIfReplaced(result.Err)
		class := providers.ClassOf(result.Err)
		responded = responded || class != providers.Unavailable && class != providers.UnknownOutcome
		l.t.meter.effects.WithLabelValues(action, string(class)).Inc()
	}
	l.t.meter.effects.WithLabelValues(action, "OK").Add(float64(succeeded))
	l.breaker.done(responded)
}

// conclude reports the outcome of each effect.
func (l *lane) conclude(ctx context.Context, effects []plan.Machine, results []providers.Result) {
	if ctx.Err() != nil {
		return // the next leader lists the machines and continues
	}
	for n, m := range effects {
		report, unknown := m.Outcome(results[n].Machine.Clean(), results[n].Err)
		if unknown { // the call is not repeated before a listing shows whether it worked
			l.watch.afterListing(l.key.host, func() { l.finish(m, report) })
			continue
		}
		l.finish(m, report)
	}
}

// lagger is a provider whose calls need more time while its platform responds slowly.
type lagger interface {
	ExtraTime() time.Duration
}

func extraTime(compute providers.Compute) time.Duration {
	if slow, ok := compute.(lagger); ok {
		return slow.ExtraTime()
	}
	return 0
}

// callTimeout returns the time limit of a call that reads, stops or removes machines, or reads the catalog.
func (t *term) callTimeout(compute providers.Compute) time.Duration {
	return t.Limits.CallTimeout + extraTime(compute)
}

// launchTimeout returns the time limit of a call that may wait for a machine's creation or start.
func (t *term) launchTimeout(compute providers.Compute) time.Duration {
	return t.Limits.LaunchTimeout + extraTime(compute)
}

// call calls the provider about one machine that exists, with a time-out for the action.
func (l *lane) call(ctx context.Context, v fsm.View, m plan.Machine) (providers.Machine, error) {
	i := m.Instance
	if m.Action == plan.Park {
		if err := l.checkStillIdle(ctx, v.Reader, i); err != nil {
			return providers.Machine{}, err
		}
	}
	if m.Action == plan.Remove {
		l.keepLastWords(ctx, i)
	}
	timeout := l.t.callTimeout(l.compute)
	switch m.Action {
	case plan.Adopt, plan.Resume:
		timeout = l.t.launchTimeout(l.compute)
	case plan.Stop, plan.Park, plan.Kill:
		timeout += assess.StopTimeout(i)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch m.Action {
	case plan.Stop:
		if err := l.checkNotReclaimed(ctx, v.Reader, i); err != nil {
			return providers.Machine{}, err
		}
		return providers.StopMachine(ctx, l.compute, l.t.fence, i.Host, string(i.ID), assess.StopTimeout(i))
	case plan.Signal:
		return providers.Machine{}, l.signal(ctx, i)
	case plan.Kill:
		return l.kill(ctx, i)
	case plan.Adopt:
		adopter, ok := l.compute.(providers.Adopter)
		if !ok {
			return providers.Machine{}, providers.Errorf(providers.InvalidConfiguration, "provider %s takes no machines over", i.Provider)
		}
		if o := v.OrphanedMachine(i.Provider, i.MachineID); o != nil { // it has the tag of an instance that the state lost
			if err := adopter.Release(ctx, l.t.fence, i.Host, string(o.Instance)); err != nil {
				return providers.Machine{}, err
			}
		}
		return adopter.Adopt(ctx, l.t.fence, plan.AdoptSpec(v.Reader, i))
	case plan.Park, plan.Resume:
		parker, ok := l.compute.(providers.Parker)
		if !ok {
			return providers.Machine{}, providers.Errorf(providers.InvalidConfiguration, "provider %s parks no machines", i.Provider)
		}
		if m.Action == plan.Resume {
			return parker.Resume(ctx, l.t.fence, i.Host, string(i.ID))
		}
		mode := providers.ParkMode(i.ParkMode)
		if i.Restarts() {
			mode = providers.ParkStopped
		}
		if assess.HasStopJobs(i) {
			mode = providers.ParkEnded
		}
		return parker.Park(ctx, l.t.fence, i.Host, string(i.ID), mode, assess.StopTimeout(i))
	case plan.Release:
		if adopter, ok := l.compute.(providers.Adopter); ok {
			return providers.Machine{}, adopter.Release(ctx, l.t.fence, i.Host, string(i.ID))
		}
		return providers.Machine{}, nil // the provider cannot remove the mark
	}
	if g := v.Group(i.Group); g != nil && g.Exclusive {
		group := autoscaling.GroupResource(g.Namespace, g.ID)
		if err := keepVolumes(ctx, l.compute, i.Host, i.ID, group); err != nil {
			return providers.Machine{}, err
		}
	}
	return providers.Machine{}, l.compute.Remove(ctx, l.t.fence, i.Host, string(i.ID))
}

// finish reports the outcome and releases the machine when it is written.
func (l *lane) finish(m plan.Machine, report plan.Fact) {
	l.t.reporter.report(fact{apply: report, then: func(ctx context.Context, err error) {
		if err != nil { // not written: do not repeat the call at once
			delete(l.t.busy, m.Key())
			l.t.wakeIn(l.t.group(m.Instance.Group), unchangedPause)
			return
		}
		l.t.release(ctx, m.Instance)
	}})
}
