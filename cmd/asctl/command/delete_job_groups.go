package command

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling/note"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A group that is being deleted still runs its terminating jobs, so its jobGroup has to outlast it. The order comes from the
// server's hooks, since the files may have other ones by now.

// listHooks returns those of all groups of a namespace that the caller may view.
func listHooks(ctx context.Context, conn grpc.ClientConnInterface, namespace string) (hooks []*pb.LifecycleHook, _ error) {
	_, items, err := resource.Hooks.List(ctx, conn, resource.Query{Parent: namespace + "/groups/-"}, 0)
	if status.Code(err) == codes.NotFound {
		return nil, nil
	}
	for _, m := range items {
		hooks = append(hooks, m.(*pb.LifecycleHook))
	}
	return hooks, unlessWithheld(err)
}

// hooksBetween returns the hooks that have a jobGroup, in the namespaces where one document may keep the group of another.
func hooksBetween(ctx context.Context, conn grpc.ClientConnInterface, documents []*manifest.Document,
) (all []*pb.LifecycleHook, _ error) {
	counts := map[string]int{}
	for _, d := range documents {
		if d.Kind.Name != resource.Groups.Manifest && d.Kind.Name != resource.Hooks.Manifest {
			continue
		}
		counts[d.Namespace]++
		if counts[d.Namespace] == 2 {
			hooks, err := listHooks(ctx, conn, resource.NamespaceName(d.Namespace))
			if err != nil {
				return nil, err
			}
			all = append(all, hooks...)
		}
	}
	return slices.DeleteFunc(all, func(h *pb.LifecycleHook) bool { return h.JobGroup == "" }), nil
}

// isFreedBy reports whether a dry run has refused to delete a group only for hooks that go first. gone has the names of
// such hooks, or of their groups.
func isFreedBy(gone []string, hooks []*pb.LifecycleHook, runner string, err error) (isFreed bool) {
	if client.Reason(err) != "IN_USE" {
		return false
	}
	for _, h := range hooks {
		user, _ := resource.SplitName(h.Name)
		if user == runner || resource.JobGroupOf(user, h) != runner {
			continue
		}
		if !slices.Contains(gone, user) && !slices.Contains(gone, h.Name) {
			return false
		}
		refusal := note.JobGroupInUse(output.Last(user), output.Last(h.Name), output.Last(runner))
		isFreed = isFreed || strings.Contains(err.Error(), refusal.String())
	}
	return isFreed
}

// inDeletionOrder takes the services in the opposite order of depends_on.
func (p *project) inDeletionOrder(services []*translate.Service) []*translate.Service {
	slices.SortStableFunc(services, func(a, b *translate.Service) int {
		return p.cluster.WorkersFirst(a.ID, b.ID)
	})
	uses := func(a, b *translate.Service) bool {
		return apply.RunsJobsIn(p.cluster.Hooks, p.groupName(a.ID), p.groupName(b.ID))
	}
	needs := func(a, b *translate.Service) bool {
		return slices.ContainsFunc(a.DependsOn, func(d translate.Dependency) bool { return d.ID == b.ID })
	}
	return apply.JobGroupsLast(services, uses, needs)
}

// rewrittenHooks returns the names of the hooks that an apply has replaced or pruned when it deletes the orphan.
func (p *project) rewrittenHooks(orphan string) (names []string) {
	if p.plan == nil || !slices.Contains(p.plan.Deleted(apply.Last), orphan) {
		return nil
	}
	for _, h := range p.cluster.Hooks {
		if p.owner().Owns(h.Labels) && p.plan.Turn(resource.GroupIn(h.Name)) != nil {
			names = append(names, h.Name)
		}
	}
	return names
}
