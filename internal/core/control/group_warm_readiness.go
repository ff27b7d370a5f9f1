package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A warm pool launches machines in advance, and parks them (stops them, for example) once they are ready. Only a probe, a load
// balancer's port or a launch hook shows that. Without any, a machine is parked as soon as it runs, which may cut its first boot
// short. For a provider whose machines need that boot (NeedsReadiness), this file refuses the changes that would lead there.

// checkReadiness refuses a change after which the group's warm pool would park machines during their first boot. was is nil for
// a new group. A group that lacked readiness before may still be changed. If only its provider changes later, nothing is
// refused, and the group gets the condition WARM_POOL_SHORT.
func (o Operations) checkReadiness(r fsm.Reader, g, was *autoscaling.Group) error {
	lackedBefore := was != nil && assess.LacksReadiness(r, was)
	if lackedBefore || !assess.LacksReadiness(r, g) {
		return nil
	}
	provider := o.providerNeedingReadiness(r, g)
	if provider == "" {
		return nil
	}
	err := autoscaling.FieldErrorf("warm_pool", "%s", note.WarmLacksReadiness(provider))
	err.Metadata = map[string]string{"lacks": "readiness"}
	return err
}

// checkKeepsReadiness refuses to take away the last launch hook of a group whose warm pool has nothing else to wait for.
func (o Operations) checkKeepsReadiness(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook) error {
	isLaunchHook := h.Transition == autoscaling.TransitionLaunching && !h.Retired
	if !isLaunchHook || !assess.ParksUnchecked(g) || assess.CountLaunchHooks(r, g.UID) > 1 {
		return nil
	}
	provider := o.providerNeedingReadiness(r, g)
	if provider == "" {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.WrongState, "%s is the last launch hook of group %s: %s",
		h.ID, g.ID, note.WarmLacksReadiness(provider))
	err.Metadata = map[string]string{"lacks": "readiness"}
	return err
}

// providerNeedingReadiness returns the provider of the version that the group names, or "" if it parks without readiness.
func (o Operations) providerNeedingReadiness(r fsm.Reader, g *autoscaling.Group) string {
	v, _ := assess.NamedVersion(r, g)
	if v == nil || o.NeedsReadiness == nil || !o.NeedsReadiness(v.Template.Provider) {
		return ""
	}
	return v.Template.Provider
}
