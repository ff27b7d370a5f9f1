package changeset

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// getsReadiness reports whether another step of the apply may resolve err, the server's refusal of s. That applies to one
// refusal: a group with a warm pool would have no probe, balancer or launch hook to tell when an instance is ready. For a hook's
// step, a change of its group may add one. For a group's step, a launch hook in the manifests does.
func (a *Applier) getsReadiness(s *Step, err error) bool {
	if client.Info(err).GetMetadata()["lacks"] != "readiness" {
		return false
	}
	if s.Kind == resource.Hooks {
		name, _ := resource.SplitName(s.Name)
		group := a.stepOf(name)
		return group != nil && group.Changes()
	}
	return slices.ContainsFunc(a.hookDocuments[s.Name], func(d *manifest.Document) bool {
		return a.stepOf(DocumentName(d)).hookOutcome().GetTransition() == pb.LifecycleHook_LAUNCHING
	})
}
