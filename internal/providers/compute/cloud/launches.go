package cloud

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

// A create with an unknown outcome is repeated after a pause that doubles between these bounds.
const minDoubt, maxDoubt = 10 * time.Second, 2 * time.Minute

// launch is what this node knows of an instance's creation. A lookup by name is a listing, and may omit the server.
type launch struct {
	time   time.Time
	server string // its id
	doubt  time.Duration
	cause  string // of the doubt
}

func (p *Provider) launchOf(instance string) launch {
	stored, _ := p.launches.Load(instance)
	l, _ := stored.(launch)
	return l
}

func (p *Provider) remember(instance string, l launch) {
	l.time = time.Now()
	p.launches.Store(instance, l)
	time.AfterFunc(time.Hour, func() { p.launches.CompareAndDelete(instance, l) })
}

// createUnlessInDoubt gives the server of an earlier request time to appear.
func (p *Provider) createUnlessInDoubt(ctx context.Context, f providers.Fence, m providers.MachineSpec) (Server, error) {
	last := p.launchOf(m.Instance)
	if left := last.doubt - time.Since(last.time); left > 0 {
		return Server{}, tryLater(left, "%s; the server may still appear", last.cause)
	}
	s, err := p.create(ctx, f, m)
	if err != nil && providers.ClassOf(err) == providers.UnknownOutcome {
		p.remember(m.Instance, launch{doubt: min(max(2*last.doubt, minDoubt), maxDoubt), cause: err.Error()})
	}
	return s, err
}
