package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

// platform gives the operations this node's knowledge of the outside world, from memory. CheckPool and CheckList refresh
// it. Pools and lists that were never checked count as usable, so that a new leader refuses nothing for lack of
// knowledge.
type platform struct {
	outside *outside
	samples *metrics.Store

	mu    sync.RWMutex
	pools map[place]assess.PoolStatus
	lists map[place]assess.ListStatus
	// machines are the results of recent inspections, for requests that are about to be decided.
	machines map[v1.MachineRef]lookedAt
}

// place is a pool or a list of a provider.
type place struct{ provider, name string }

func newPlatform(o *outside, samples *metrics.Store) *platform {
	return &platform{
		outside: o, samples: samples, pools: map[place]assess.PoolStatus{}, lists: map[place]assess.ListStatus{},
		machines: map[v1.MachineRef]lookedAt{},
	}
}

// ValidateTemplate asks the provider, whose check is local; see checkTemplate.
func (p *platform) ValidateTemplate(t *autoscaling.Template) error {
	compute, err := providers.Configured("compute provider", p.outside.compute, t.Provider)
	if err != nil {
		return err
	}
	user, ok := compute.(providers.FieldUser)
	takesFiles := ok && slices.Contains(user.UsedFields(), "files")
	if len(t.Files) > 0 && !takesFiles {
		return fmt.Errorf("files: provider %q cannot give files to its machines; the type docker can", t.Provider)
	}
	return compute.ValidateSpec(plan.TemplateSpec(t))
}

func (p *platform) HasEndpoints(t *autoscaling.Template) bool {
	reporter, ok := p.outside.compute[t.Provider].(providers.EndpointReporter)
	return ok && reporter.ReportsEndpoints(plan.TemplateSpec(t))
}

func (p *platform) UnusedField(t *autoscaling.Template) (field string, ignored bool) {
	if user, ok := p.outside.compute[t.Provider].(providers.FieldUser); ok {
		_, ignored = user.(providers.FieldIgnorer)
		return providers.UnusedField(plan.TemplateSpec(t), user.UsedFields()), ignored
	}
	return "", false
}

func (p *platform) HasCompute(provider string) bool { return p.outside.compute[provider] != nil }

func (p *platform) RunsJobs(provider string) bool {
	_, runs := p.outside.compute[provider].(providers.JobRunner)
	return runs
}

func (p *platform) RunsJobsInInstances(provider string) bool {
	_, runs := p.outside.compute[provider].(providers.CommandRunner)
	return runs
}

func (p *platform) IsUnreachable(i *autoscaling.Instance) bool {
	reporter, ok := p.outside.compute[i.Provider].(providers.ProblemReporter)
	return ok && reporter.IsUnreachable(i.MachineID)
}

func (p *platform) revives(provider string) bool {
	return providers.Revives(p.outside.compute[provider])
}

func (p *platform) KeepsNames(provider string) bool {
	_, keeps := p.outside.compute[provider].(providers.NameKeeper)
	return keeps
}

func (p *platform) ParkModes(provider string) []autoscaling.ParkMode {
	return plan.ParkModes(p.outside.compute[provider])
}

func (p *platform) needsReadiness(provider string) bool {
	_, needs := p.outside.compute[provider].(providers.ReadinessNeeder)
	return needs
}

func (p *platform) Pool(provider, pool string) assess.PoolStatus {
	if _, ok := p.outside.balancers[provider]; !ok {
		return assess.PoolStatus{Problem: note.BalancerMissing(provider)}
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	s, looked := p.pools[place{provider, pool}]
	if !looked {
		s.HasHealthCheck = true
	}
	if namer, ok := p.outside.balancers[provider].(providers.PortNamer); ok {
		s.Port = namer.DefaultPort(pool)
	}
	edge := p.outside.edges[provider]
	s.CannotHold, s.TCP = edge == nil, edge != nil && edge.Server.IsTCP(pool)
	return s
}

func (p *platform) AccessList(provider, list string) assess.ListStatus {
	if _, ok := p.outside.accessLists[provider]; !ok {
		return assess.ListStatus{Problem: note.ListProviderMissing(provider)}
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.lists[place{provider, list}]
}

func (p *platform) MetricSource(name string) assess.MetricSource {
	source, ok := p.outside.metricSources[name]
	if keys, ok := source.(providers.KeySource); ok {
		return assess.MetricSource{Exists: true, TakesQueries: true, CheckQuery: keys.CheckQuery}
	}
	return assess.MetricSource{Exists: ok, TakesQueries: ok && source.TakesQueries()}
}

// Load returns the last measured load of an instance.
func (p *platform) Load(id autoscaling.InstanceID) (percent float64, known bool) {
	return p.samples.Load(id)
}

func (p *platform) Clients(id autoscaling.InstanceID) autoscaling.Clients {
	return p.samples.Clients(id)
}

// CheckPool asks the balancer about a pool and remembers the result.
func (p *platform) CheckPool(ctx context.Context, provider, pool string) assess.PoolStatus {
	balancer, ok := p.outside.balancers[provider]
	if !ok {
		return p.Pool(provider, pool)
	}
	found, err := balancer.CheckPool(ctx, pool)
	if ctx.Err() != nil {
		return p.Pool(provider, pool) // the time ran out, which says nothing about the pool
	}
	status := assess.PoolStatus{HasHealthCheck: found.HasHealthCheck, Problem: problem(err)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pools[place{provider, pool}] = status
	return status
}

// CheckList asks the provider about an access list and remembers the result.
func (p *platform) CheckList(ctx context.Context, provider, list string) assess.ListStatus {
	access, ok := p.outside.accessLists[provider]
	if !ok {
		return p.AccessList(provider, list)
	}
	err := access.CheckList(ctx, list)
	if ctx.Err() != nil {
		return p.AccessList(provider, list)
	}
	status := assess.ListStatus{Problem: problem(err)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lists[place{provider, list}] = status
	return status
}

func problem(err error) note.Note {
	if err == nil {
		return ""
	}
	return note.Text(err.Error())
}

// lookTimeout bounds how long a request waits for providers.
const lookTimeout = 2 * time.Second

// Look refreshes what a request depends on.
func (p *platform) Look(ctx context.Context, d v1.Dependencies) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	for _, b := range d.Balancers {
		p.CheckPool(ctx, b.Provider, b.Pool)
	}
	for _, l := range d.AccessLists {
		p.CheckList(ctx, l.Provider, l.List)
	}
	p.lookAtMachines(ctx, d.Machines)
	if d.Template != nil {
		p.checkTemplate(ctx, d.Template)
	}
}

// checkTemplate lets a provider ask another program, so that ValidateTemplate knows the result.
func (p *platform) checkTemplate(ctx context.Context, t *autoscaling.Template) {
	if checker, ok := p.outside.compute[t.Provider].(providers.SpecChecker); ok {
		_ = checker.CheckSpec(ctx, plan.TemplateSpec(t)) // ValidateTemplate returns it
	}
}
