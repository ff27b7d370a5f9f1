package changeset

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// getsReadiness reports whether a step is refused because a warm pool would have no probe, balancer or launch hook, and
// another step may give it one.
func (a *Applier) getsReadiness(s *Step, err error) bool {
	if client.Info(err).GetMetadata()["lacks"] != "readiness" {
		return false
	}
	if s.Kind == resource.Hooks {
		name, _ := resource.SplitName(s.Name)
		group := a.stepOf(name)
		return group != nil && group.Changes()
	}
	return slices.ContainsFunc(a.Steps, func(other *Step) bool {
		h, _ := other.outcome().(*pb.LifecycleHook)
		group, _ := resource.SplitName(other.Name)
		return group == s.Name && h.GetTransition() == pb.LifecycleHook_LAUNCHING
	})
}
