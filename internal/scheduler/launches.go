package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// maxLaunches bounds the machines that one call makes or starts.
const maxLaunches = 100

// launch makes machines. It starts those whose next step that is without waiting until they
// are recorded: if the leader dies before, the next one finds the machines by their marks.
func (l *lane) launch(ctx context.Context, v fsm.View, effects []plan.Machine) {
	making := make([]plan.Machine, 0, len(effects))
	specs := make([]providers.MachineSpec, 0, len(effects))
	check := l.newLaunchCheck(v)
	resolved := false // then the breaker has been told whether the provider responds
	for _, m := range effects {
		if place := m.Placement(v.Reader); place != nil {
			l.finish(m, place)
			continue
		}
		if assign := l.addressAssignment(m); assign != nil {
			l.finish(m, assign)
			continue
		}
		spec, err := plan.Spec(v.Reader, m.Instance)
		if err == nil {
			err = l.addHostUserData(ctx, v.Group(m.Instance.Group), &spec)
		}
		if err != nil {
			l.finish(m, m.LaunchFailure(err))
			continue
		}
		var problem note.Note
		if spec.Secrets, problem = plan.Secrets(v.Reader, m.Instance, l.t.OpenSecret); problem == "" {
			spec.PullSecret, problem = plan.PullSecret(v.Reader, m.Instance.Configuration, m.Instance.Version, l.t.OpenSecret)
		}
		if problem != "" {
			l.finish(m, m.Failure(problem, time.Second)) // the instance waits for the key
			continue
		}
		if !l.passes(ctx, check, m) {
			continue
		}
		if l.resolvesImage(ctx, v, m, spec) {
			resolved = true
			continue
		}
		l.recordNameUse(m, &spec)
		spec.TakenPorts = assess.TakenPorts(v.Reader, m.Instance)
		making, specs = append(making, m), append(specs, spec)
	}
	if len(making) == 0 {
		if !resolved {
			l.breaker.done(true)
		}
		return
	}
	began := time.Now()
	results := l.ensureAll(ctx, specs)
	l.receive(making, results, began)
	now, goesOn := l.t.State.View(), ctx.Err() == nil && l.limiter.Allow()
	starts := make([]plan.Machine, 0, len(making))
	for n, m := range making {
		next, ok := m.Next(results[n].Machine.Clean(), results[n].Err)
		ok = ok && !check.ChecksStart(m)
		if i := now.Instance(m.Instance.Group, m.Instance.ID); !ok || !goesOn || i == nil || i.State != autoscaling.Pending {
			l.conclude(ctx, making[n:n+1], results[n:n+1])
			continue
		}
		starts = append(starts, next)
	}
	if len(starts) > 0 {
		defer l.reportIfSlow(starts)()
		l.start(ctx, starts)
	}
}

// addressAssignment returns what to write before the launch, if the instance still needs an address of a pool; else nil.
func (l *lane) addressAssignment(m plan.Machine) plan.Fact {
	offerer, ok := l.compute.(providers.AddressOfferer)
	if !ok || len(m.Instance.Addresses) > 0 {
		return nil
	}
	return m.AddressAssignment(offerer.OfferAddresses())
}

// ensureAll makes machines: several only if the provider takes batches.
func (l *lane) ensureAll(ctx context.Context, specs []providers.MachineSpec) []providers.Result {
	ctx, cancel := context.WithTimeout(ctx, l.t.launchTimeout(l.compute))
	defer cancel()
	if l.batches != nil {
		return l.batches.EnsureAll(ctx, l.t.fence, specs)
	}
	machine, err := l.compute.Ensure(ctx, l.t.fence, specs[0])
	return []providers.Result{{Machine: machine, Err: err}}
}

// start starts machines: several only if the provider takes batches.
func (l *lane) start(ctx context.Context, effects []plan.Machine) {
	ids := make([]string, len(effects))
	for n, m := range effects {
		ids[n] = string(m.Instance.ID)
	}
	began := time.Now()
	results := l.startAll(ctx, ids)
	l.receive(effects, results, began)
	l.conclude(ctx, effects, results)
}

func (l *lane) startAll(ctx context.Context, ids []string) []providers.Result {
	ctx, cancel := context.WithTimeout(ctx, l.t.launchTimeout(l.compute))
	defer cancel()
	if l.batches != nil {
		return l.batches.StartAll(ctx, l.t.fence, l.key.host, ids)
	}
	machine, err := l.compute.Start(ctx, l.t.fence, l.key.host, ids[0])
	return []providers.Result{{Machine: machine, Err: err}}
}
