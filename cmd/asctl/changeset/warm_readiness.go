package changeset

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A warm pool holds instances that a group has prepared ahead of need. The server refuses a warm pool if nothing tells when
// such an instance is ready: a probe, a balancer or a launch hook. An apply sends the group and each hook as separate steps, so
// one step may be refused although the manifests as a whole are valid. That refusal must not stop the apply.

// getsReadiness reports whether err is that refusal of step s, and another step may supply what is missing. If s is a hook,
// that is any change of its group, which may add a probe or a balancer. If s is a group, it is a launch hook in the manifests.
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
