package assess

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// A host group is a group whose instances are rented machines that join a provider as hosts for other groups' instances.

// HostOf returns the host that the instance is, or nil.
func HostOf(r fsm.Reader, i *autoscaling.Instance) *autoscaling.Host {
	if !i.Joined {
		return nil
	}
	return r.Host(r.Group(i.Group).HostGroup.Provider, string(i.ID))
}

// AwaitsJoin reports whether the instance's launch waits until its engine has answered.
func AwaitsJoin(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return lacksHost(g, i) && i.Step == autoscaling.StepCheck
}

func lacksHost(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g != nil && g.HostGroup != nil && !i.Joined
}

// DrainsHost reports whether the instance's removal waits until its host is empty.
func DrainsHost(i *autoscaling.Instance) bool { return i.Joined && i.Step == autoscaling.StepDrain }

// TierOf returns the host's tier for placement: fixed, rented, or rented and no longer needed.
func TierOf(h *autoscaling.Host) placement.Tier {
	switch {
	case !h.IsBought():
		return placement.TierFixed
	case h.Bought.NeedlessSince == 0:
		return placement.TierBought
	}
	return placement.TierNeedless
}

// NeedlessHosts returns the rented hosts of the provider that their group could give back.
func NeedlessHosts(r fsm.Reader, provider string) (found []autoscaling.Placement) {
	for h := range r.Hosts(provider) {
		if TierOf(h) == placement.TierNeedless {
			found = append(found, autoscaling.Placement{Host: h.ID})
		}
	}
	return found
}

// BoughtHostUse returns a function that tells whether an instance is, or runs on, a rented host, and how many instances
// stay on that host (0 if it is drained). It returns nil if the group neither is a host group nor uses the provider of
// one.
func BoughtHostUse(r fsm.Reader, g *autoscaling.Group) func(*autoscaling.Instance) (int64, bool) {
	if g.HostGroup == nil && r.HostGroup(ProviderOf(r, g)) == nil {
		return nil
	}
	return func(i *autoscaling.Instance) (int64, bool) {
		h := cmp.Or(HostOf(r, i), r.Host(i.Provider, i.Host))
		switch {
		case !h.IsBought():
			return 0, false
		case h.Drain != nil:
			return 0, true
		}
		return r.StayingOnHost(h.Provider, h.ID), true
	}
}

// NeedsHost reports whether the instance's machine cannot be created before AssignHost: the instance was
// recorded before the hosts of its provider were known.
func NeedsHost(r fsm.Reader, i *autoscaling.Instance) bool {
	if i.Host != "" || !AwaitsMachine(i) {
		return false
	}
	for h := range r.Hosts(i.Provider) {
		if !h.Missing {
			return true
		}
	}
	return r.TakesHosts(i.Provider)
}

// AwaitsMachine reports whether a machine is still to be created for the instance.
func AwaitsMachine(i *autoscaling.Instance) bool {
	return i.Origin != autoscaling.OriginAttached &&
		(i.State == autoscaling.Initial || i.State == autoscaling.Pending && i.Step == autoscaling.StepCreate)
}
