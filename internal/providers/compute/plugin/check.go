package plugin

import (
	"context"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/proto/provider/v1"
)

// checkMemory is how long the plug-in's answer about a specification counts. The request that it was asked for is
// decided at once.
const checkMemory = 10 * time.Second

// checks are the specifications that the plug-in refused lately.
type checks struct {
	mu      sync.Mutex
	refused map[string]refusal
}

type refusal struct {
	err  error
	time time.Time
}

// CheckSpec implements providers.SpecChecker.
func (p *Provider) CheckSpec(ctx context.Context, spec providers.MachineSpec) error {
	_, err := ask(ctx, p, "check configuration", p.timeout, p.client.Validate,
		&providerv1.ValidateRequest{Spec: specMessage(spec)})
	now := time.Now()
	p.checks.mu.Lock()
	defer p.checks.mu.Unlock()
	for key, r := range p.checks.refused {
		if now.Sub(r.time) >= checkMemory {
			delete(p.checks.refused, key)
		}
	}
	if providers.ClassOf(err) == providers.InvalidConfiguration {
		if p.checks.refused == nil {
			p.checks.refused = map[string]refusal{}
		}
		p.checks.refused[keyOf(spec)] = refusal{err, now}
	} else if err == nil {
		delete(p.checks.refused, keyOf(spec))
	}
	return err
}

// ValidateSpec implements providers.Compute. It accepts what the plug-in was not asked about lately: the plug-in then
// refuses the launch.
func (p *Provider) ValidateSpec(spec providers.MachineSpec) error {
	if spec.PullSecret != nil {
		return providers.Errorf(providers.InvalidConfiguration, "image_pull_secret: plugins do not get it; remove it")
	}
	p.checks.mu.Lock()
	defer p.checks.mu.Unlock()
	if r, ok := p.checks.refused[keyOf(spec)]; ok && time.Since(r.time) < checkMemory {
		return r.err
	}
	return nil
}

// InstanceTypes returns the names that the plug-in offers for the instance types of configurations.
func (p *Provider) InstanceTypes(ctx context.Context) ([]string, error) {
	if offers, err := p.has(ctx, providerv1.DescribeResponse_OFFERINGS); err != nil || !offers {
		return nil, err
	}
	response, err := ask(ctx, p, "list instance types", p.timeout, p.client.Offerings, &providerv1.OfferingsRequest{})
	var names []string
	for _, o := range response.GetOfferings() {
		names = append(names, o.GetInstanceType())
	}
	return names, err
}

func keyOf(spec providers.MachineSpec) string {
	key, _ := proto.MarshalOptions{Deterministic: true}.Marshal(specMessage(spec)) // records have valid text
	return string(key)
}
