package cloud

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

// A create with an unknown outcome is repeated after a pause that doubles between these bounds, and not within the lag.
const minDoubt, maxDoubt = 10 * time.Second, 2 * time.Minute

// launch is what this node knows of an instance's creation. A lookup by name is a listing, and may omit the server.
type launch struct {
	time      time.Time
	server    string // its id
	mayExist  bool   // a create may have worked just before that time, and the id is unknown
	isCreated bool   // a create has succeeded
	failure   error  // for which the server is being deleted
	doubt     time.Duration
	cause     string // of the doubt
}

func (p *Provider) launchOf(instance string) launch {
	stored, _ := p.launches.Load(instance)
	l, _ := stored.(launch)
	return l
}

func (p *Provider) remember(instance string, l launch) {
	l.time = time.Now()
	p.launches.Store(instance, l)
	time.AfterFunc(p.Lag()+time.Hour, func() { p.launches.CompareAndDelete(instance, l) })
}

// rememberServer notes the server that a call has found.
func (p *Provider) rememberServer(instance, id string) {
	if p.launchOf(instance).server != id {
		p.remember(instance, launch{server: id, isCreated: true})
	}
}

// listed returns the servers of a listing or a lookup that began at the time asked. One of a recent launch counts as created
// now if its creation has not been noted, since the answer to that was lost, or lacked the id.
func (p *Provider) listed(servers []Server, asked time.Time) []Server {
	for _, s := range servers {
		if time.Since(p.launchOf(s.Labels[InstanceLabel]).time) < p.Lag()+historyRetention {
			p.servers.noteSighting(s.ID)
		}
	}
	return p.servers.listed(servers, asked)
}

// createOnce never repeats a request that has succeeded, and gives the server of one with an unknown outcome time to appear.
// missing is the answer of the lookup.
func (p *Provider) createOnce(ctx context.Context, fence providers.Fence, spec providers.MachineSpec, missing error) (Server, error) {
	last := p.launchOf(spec.Instance)
	if last.isCreated {
		return Server{}, missing
	}
	if left := last.doubt - time.Since(last.time); left > 0 {
		return Server{}, tryLater(left, "%s; the server may still appear", last.cause)
	}
	s, err := p.create(ctx, fence, spec)
	switch {
	case err == nil && s.ID == "":
		p.remember(spec.Instance, launch{mayExist: true, isCreated: true})
		return p.find(ctx, fence, spec.Instance)
	case err != nil && providers.ClassOf(err) == providers.UnknownOutcome:
		doubt := min(max(2*last.doubt, minDoubt), maxDoubt)
		p.remember(spec.Instance, launch{mayExist: true, doubt: doubt, cause: err.Error()})
	}
	return s, err
}

func (p *Provider) create(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (Server, error) {
	spec.Labels = labelsOf(fence, spec)
	s, refusal := p.platform.Create(ctx, Name(spec.Instance), spec)
	if refusal == nil && s.ID != "" {
		p.servers.noteCreation(s.ID)
		p.remember(spec.Instance, launch{server: s.ID, isCreated: true})
	}
	if providers.ClassOf(refusal) != providers.Conflict {
		s.Labels = spec.Labels
		return s, refusal
	}
	s, err := p.find(ctx, fence, spec.Instance)
	if isGone(err) {
		return s, providers.Errorf(providers.UnknownOutcome, "%w, but no such server is listed yet", refusal)
	}
	return s, err
}

// whyMissing returns the failure of a launch whose server was created, and is not found.
func (p *Provider) whyMissing(instance string, missing error) error {
	l := p.launchOf(instance)
	switch {
	case l.failure != nil:
		p.launches.Delete(instance) // another type or zone may follow
		return l.failure
	case l.isCreated && l.server == "":
		return providers.Errorf(providers.Failed, "server %s was created, but has not appeared within the lag of %s", Name(instance), p.Lag())
	}
	return providers.Errorf(providers.Failed, "the server vanished while it was being created: %w", missing)
}

// checkNothingLeft is the result of a removal that has found no server.
func (p *Provider) checkNothingLeft(instance string) error {
	l := p.launchOf(instance)
	p.launches.Delete(instance)
	if l.isCreated && l.server == "" && p.recorded(instance) == "" {
		return providers.Errorf(providers.Failed, "server %s was created, but %w", Name(instance), providers.ErrUnlisted)
	}
	return nil
}
