package cloud

import (
	"context"
	"maps"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// Resolver is implemented by platforms whose users know a server by other names than Get and Named do.
type Resolver interface {
	// Resolve returns the servers that a user may mean by the text.
	Resolve(ctx context.Context, text string) ([]Server, error)
}

// Inspect implements providers.Adopter. It takes a server's id or its name.
func (p *Provider) Inspect(ctx context.Context, _, machineID string) (providers.Machine, error) {
	found, err := p.resolve(ctx, machineID)
	switch {
	case err != nil:
		return providers.Machine{}, err
	case len(found) == 0:
		return providers.Machine{}, providers.Errorf(providers.NotFound, "no server has the id or the name %q", machineID)
	case len(found) > 1:
		return providers.Machine{}, providers.Errorf(providers.Conflict, "%d servers are named %q: give an id, such as %s",
			len(found), machineID, found[0].ID)
	}
	s := found[0]
	if s.HasUnknownLabels {
		s.State = Unreachable
	}
	m := s.machine()
	m.Restricted = !p.settings.Attach.Allows(s.Name, s.Labels)
	return m, nil
}

// resolve prefers an id, so that no name hides a machine that the state knows.
func (p *Provider) resolve(ctx context.Context, text string) ([]Server, error) {
	if text == "" {
		return nil, nil
	}
	if resolver, ok := p.platform.(Resolver); ok {
		return resolver.Resolve(ctx, text)
	}
	s, err := p.platform.Get(ctx, text)
	if isGone(err) {
		return p.platform.Named(ctx, text)
	}
	return []Server{s}, err
}

// Adopt implements providers.Adopter, but does not know that an instance has ended; see providers.ExtraRemover.
func (p *Provider) Adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	ctx = withPriority(ctx, providers.PriorityProgress)
	s, err := p.read(ctx, spec.MachineID)
	if err == nil {
		err = s.checkAdoptable(fence, spec)
	}
	if err != nil {
		return providers.Machine{}, err
	}
	if s.Labels[InstanceLabel] == "" || s.IsPartlyLabelled {
		labels := s.LabelsWith(attachedLabels(fence, spec))
		if err := p.servers.relabel(ctx, s, labels); err != nil {
			return providers.Machine{}, err
		}
		s.Labels = labels
		s.IsPartlyLabelled = false
	}
	p.servers.noteLabels(s.ID, s.Labels) // an earlier leader may have written them
	p.remember(spec.Instance, launch{server: s.ID})
	return s.machine(), nil
}

func (s Server) checkAdoptable(fence providers.Fence, spec providers.AdoptSpec) error {
	cluster := s.Labels[ClusterLabel]
	instance := s.Labels[InstanceLabel]
	isFree := cluster == "" && instance == ""
	isOwn := cluster == fence.Cluster && instance == spec.Instance
	switch {
	case !spec.CreateTime.IsZero() && s.CreateTime.Unix() != spec.CreateTime.Unix():
		return providers.Errorf(providers.NotFound, "server %s was created at another time", s.ID)
	case !isFree && !isOwn:
		return providers.Errorf(providers.Conflict, "server %s belongs to instance %s of cluster %q", s.ID, instance, cluster)
	case s.State != Running || s.HasUnknownLabels:
		return providers.Errorf(providers.Failed, "server %s does not run", s.ID)
	}
	return fence.Check(s.Labels[incarnationLabel], 0)
}

// Release implements providers.Adopter, but does not prevent a later Adopt; see providers.ExtraRemover.
func (p *Provider) Release(ctx context.Context, fence providers.Fence, _, instance string) error {
	ctx = withPriority(ctx, providers.PriorityDelete)
	s, err := p.findFresh(ctx, fence, instance)
	if err != nil {
		return unlessGone(err)
	}
	return p.release(ctx, s)
}

func (p *Provider) release(ctx context.Context, s Server) error {
	return unlessGone(p.servers.relabel(ctx, s, s.LabelsWith(nil)))
}

// listedAsAttached returns the id of the server that the last listing has as attached to the instance, or "".
func (p *Provider) listedAsAttached(instance string) string {
	p.last.mu.Lock()
	defer p.last.mu.Unlock()
	for id, s := range p.last.servers {
		if s.Labels[InstanceLabel] == instance && s.isAttached() {
			return id
		}
	}
	return ""
}

// attachedLabels has no group, so that no restored state takes the server for one that the group has launched.
func attachedLabels(fence providers.Fence, spec providers.AdoptSpec) map[string]string {
	labels := map[string]string{
		ClusterLabel: fence.Cluster, incarnationLabel: fence.Incarnation, InstanceLabel: spec.Instance,
		AttachedLabel: spec.MachineID,
	}
	if spec.Entrusted {
		labels[entrustedLabel] = "true"
	}
	return labels
}

// LabelsWith returns the labels of the server's users, together with the given ones of the service. It is never nil.
func (s Server) LabelsWith(own map[string]string) map[string]string {
	labels := map[string]string{}
	for key, value := range s.Labels {
		if !IsOwnLabel(key) {
			labels[key] = value
		}
	}
	maps.Copy(labels, own)
	return labels
}

// IsOwnLabel reports whether the key is one of the service.
func IsOwnLabel(key string) bool { return strings.HasPrefix(key, labelPrefix) }

func (s Server) isAttached() bool { return s.Labels[AttachedLabel] != "" }

// isKept reports whether the server must be neither stopped nor deleted. Its labels decide, since a state may be older
// than they are.
func (s Server) isKept() bool {
	isEntrusted := s.Labels[entrustedLabel] == "true" && s.Labels[AttachedLabel] == s.ID
	return s.IsPartlyLabelled || s.isAttached() && !isEntrusted
}
