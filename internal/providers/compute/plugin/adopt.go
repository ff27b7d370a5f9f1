package plugin

import (
	"cmp"
	"context"
	"errors"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/proto/provider/v1"
)

// Inspect implements providers.Adopter.
func (p *Provider) Inspect(ctx context.Context, host, machineID string) (providers.Machine, error) {
	if err := p.checkAdopts(ctx); err != nil {
		return providers.Machine{}, err
	}
	return p.inspect(ctx, host, machineID)
}

// FindMachine implements providers.Finder.
func (p *Provider) FindMachine(ctx context.Context, host, machineID string) (providers.Machine, error) {
	if finds, err := p.has(ctx, providerv1.DescribeResponse_FIND); !finds {
		return providers.Machine{}, cmp.Or(err, errors.ErrUnsupported)
	}
	m, err := p.inspect(ctx, host, machineID)
	return p.maskedFor(m.Instance, m, err)
}

func (p *Provider) inspect(ctx context.Context, host, machineID string) (providers.Machine, error) {
	response, err := ask(ctx, p, "inspect machine", p.timeout, p.client.Inspect,
		&providerv1.InspectRequest{Host: given(host), Machine: &machineID})
	return machineOf(response.GetMachine()), err
}

// Adopt implements providers.Adopter.
func (p *Provider) Adopt(
	ctx context.Context, fence providers.Fence, spec providers.AdoptSpec,
) (providers.Machine, error) {
	if err := p.checkAdopts(ctx); err != nil {
		return providers.Machine{}, err
	}
	response, err := ask(ctx, p, "adopt machine", p.timeout, p.client.Adopt, &providerv1.AdoptRequest{
		Fence: fenceMessage(fence), Host: given(spec.Host), Instance: &spec.Instance, Group: given(spec.Group),
		Machine: &spec.MachineID, CreateTime: timeMessage(spec.CreateTime), StopTimeout: durationMessage(spec.StopTimeout),
	})
	return machineOf(response.GetMachine()), err
}

// Release implements providers.Adopter. A plug-in that cannot do it leaves the machine as it is.
func (p *Provider) Release(ctx context.Context, fence providers.Fence, host, instance string) error {
	err := p.checkAdopts(ctx)
	if providers.ClassOf(err) == providers.InvalidConfiguration {
		return nil
	}
	if err != nil {
		return err
	}
	_, err = ask(ctx, p, "release machine", p.timeout, p.client.Release,
		&providerv1.ReleaseRequest{Fence: fenceMessage(fence), Host: given(host), Instance: &instance})
	return err
}

func (p *Provider) checkAdopts(ctx context.Context) error {
	adopts, err := p.has(ctx, providerv1.DescribeResponse_ADOPT)
	if err == nil && !adopts {
		err = p.errorf(providers.InvalidConfiguration, "it cannot adopt or release machines")
	}
	return err
}
