// Package plugin is the compute provider whose machines another program makes: a plug-in, which proto/provider/v1
// describes. The package translates calls. It keeps nothing that a plug-in does not tell again.
package plugin

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/proto/provider/v1"
)

// Provider makes machines through a plug-in. It has all optional methods: which of them do something depends on the
// plug-in, which may not run yet.
type Provider struct {
	*connection
	timeout time.Duration
	budget  *providers.Budget
	checks  checks
	// secretsOf returns the current secrets of an instance. It may be nil.
	secretsOf func(instance string) map[string]providers.Secret

	hostsMu sync.Mutex
	hosts   []providers.Host // as the plug-in last reported them
}

var (
	_ providers.Compute       = (*Provider)(nil)
	_ providers.HostLister    = (*Provider)(nil)
	_ providers.HostFencer    = (*Provider)(nil)
	_ providers.SpecChecker   = (*Provider)(nil)
	_ providers.Adopter       = (*Provider)(nil)
	_ providers.UsageReporter = (*Provider)(nil)
	_ providers.LogReader     = (*Provider)(nil)
)

// New returns a provider that connects at its first call.
func New(s *Settings) (*Provider, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	return &Provider{connection: c, timeout: s.Timeout, budget: providers.NewBudget(s.RequestsPerHour)}, nil
}

// Close implements io.Closer.
func (p *Provider) Close() error { return p.conn.Close() }

// has connects if necessary and reports whether the plug-in has an optional part now.
func (p *Provider) has(ctx context.Context, capability providerv1.DescribeResponse_Capability) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	d, err := p.ready(ctx)
	return can(d, capability), err
}

// can reports whether a plug-in has described an optional part.
func can(d *providerv1.DescribeResponse, capability providerv1.DescribeResponse_Capability) bool {
	return slices.Contains(d.GetCapabilities(), capability)
}

// Hosts returns the hosts that the plug-in last reported if it does not respond.
func (p *Provider) Hosts(ctx context.Context) ([]providers.Host, error) {
	if _, err := p.has(ctx, providerv1.DescribeResponse_HOSTS); err != nil && p.known() == nil {
		return nil, err
	}
	if !can(p.known(), providerv1.DescribeResponse_HOSTS) {
		return nil, nil
	}
	response, err := ask(ctx, p, "list hosts", p.timeout, p.client.Hosts, &providerv1.HostsRequest{})
	p.hostsMu.Lock()
	defer p.hostsMu.Unlock()
	if err != nil && p.hosts == nil {
		return nil, err
	}
	if err == nil {
		p.hosts = []providers.Host{}
		for _, h := range response.GetHosts() {
			p.hosts = append(p.hosts, providers.Host{ID: h.GetId(), Zone: h.GetZone(), LostAfter: h.GetLostAfter().AsDuration()})
		}
	}
	return slices.Clone(p.hosts), nil
}

// FencesHosts implements providers.HostFencer. It is false before the plug-in has responded.
func (p *Provider) FencesHosts() bool { return can(p.known(), providerv1.DescribeResponse_FENCE_HOST) }

// FenceHost implements providers.HostFencer.
func (p *Provider) FenceHost(ctx context.Context, fence providers.Fence, host string) error {
	_, err := ask(ctx, p, "fence host", p.timeout, p.client.FenceHost,
		&providerv1.FenceHostRequest{Fence: fenceMessage(fence), Host: given(host)})
	return err
}

// Ensure implements providers.Compute.
func (p *Provider) Ensure(
	ctx context.Context, fence providers.Fence, spec providers.MachineSpec,
) (providers.Machine, error) {
	response, err := ask(ctx, p, "create machine", p.timeout, p.client.Ensure,
		&providerv1.EnsureRequest{Fence: fenceMessage(fence), Spec: specMessage(spec)})
	return masked(spec.Secrets, machineOf(response.GetMachine()), err)
}

// Start implements providers.Compute.
func (p *Provider) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	response, err := ask(ctx, p, "start machine", p.timeout, p.client.Start,
		&providerv1.StartRequest{Fence: fenceMessage(fence), Host: given(host), Instance: &instance})
	return p.maskedFor(instance, machineOf(response.GetMachine()), err)
}

// Stop implements providers.Compute.
func (p *Provider) Stop(
	ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration,
) error {
	_, err := ask(ctx, p, "stop machine", p.timeout+timeout, p.client.Stop,
		&providerv1.StopRequest{
			Fence: fenceMessage(fence), Host: given(host), Instance: &instance, Timeout: durationpb.New(timeout),
		})
	return err
}

// Remove implements providers.Compute.
func (p *Provider) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	_, err := ask(ctx, p, "remove machine", p.timeout, p.client.Remove,
		&providerv1.RemoveRequest{Fence: fenceMessage(fence), Host: given(host), Instance: &instance})
	return err
}

// List implements providers.Compute.
func (p *Provider) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	response, err := ask(ctx, p, "list machines", p.timeout, p.client.List,
		&providerv1.ListRequest{Host: given(host), Cluster: &cluster})
	if err != nil {
		return providers.Listing{}, err
	}
	if response.GetStore() == "" {
		return providers.Listing{}, p.errorf(providers.Unavailable, "the listing has no store")
	}
	l := providers.Listing{Store: response.GetStore(), Capacity: providers.Capacity{
		CPUMillis: response.GetCpuMillis(), MemoryMiB: response.GetMemoryMib(), Instances: response.GetInstances(),
	}}
	for _, m := range response.GetMachines() {
		machine, _ := p.maskedFor(m.GetInstance(), machineOf(m), nil)
		l.Machines = append(l.Machines, machine)
	}
	return l, nil
}
