package changeset

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A group that is being deleted still runs its terminating jobs, so its jobGroup has to outlast it. The order comes from the
// server's hooks, since the files may have other ones by now.

// ListHooks returns those of all groups of a namespace that the caller may view.
func ListHooks(ctx context.Context, conn grpc.ClientConnInterface, namespace string) (hooks []*pb.LifecycleHook, _ error) {
	_, items, err := resource.Hooks.List(ctx, conn, resource.Query{Parent: namespace + "/groups/-"}, 0)
	if status.Code(err) == codes.NotFound {
		return nil, nil
	}
	for _, m := range items {
		hooks = append(hooks, m.(*pb.LifecycleHook))
	}
	return hooks, UnlessWithheld(err)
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
			hooks, err := ListHooks(ctx, conn, resource.NamespaceName(d.Namespace))
			if err != nil {
				return nil, err
			}
			all = append(all, hooks...)
		}
	}
	return slices.DeleteFunc(all, func(h *pb.LifecycleHook) bool { return h.JobGroup == "" }), nil
}

// jobGroupsLast orders the documents so that each jobGroup follows the groups that use it, and returns both kinds of groups.
func jobGroupsLast(documents []*manifest.Document, hooks []*pb.LifecycleHook,
) (order []*manifest.Document, isUser, isRunner map[*manifest.Document]bool) {
	byName := map[string]*manifest.Document{}
	for _, d := range documents {
		byName[DocumentName(d)] = d
	}
	pairs := map[[2]*manifest.Document]bool{}
	isUser = map[*manifest.Document]bool{}
	isRunner = map[*manifest.Document]bool{}
	for _, h := range hooks {
		group, _ := resource.SplitName(h.Name)
		user, runner := byName[group], byName[resource.JobGroupOf(group, h)]
		if user != nil && runner != nil && user != runner {
			pairs[[2]*manifest.Document{user, runner}] = true
			isUser[user] = true
			isRunner[runner] = true
		}
	}
	if len(pairs) == 0 {
		return documents, nil, nil
	}
	uses := func(a, b *manifest.Document) bool { return pairs[[2]*manifest.Document{a, b}] }
	needs := func(_, b *manifest.Document) bool { return b.Kind.Name != resource.Groups.Manifest }
	return apply.JobGroupsLast(documents, uses, needs), isUser, isRunner
}

// IsFreedBy reports whether a dry run has refused to delete a group only for hooks that go first. gone has the names of
// such hooks, or of their groups.
func IsFreedBy(gone []string, hooks []*pb.LifecycleHook, runner string, err error) (isFreed bool) {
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
		isFreed = isFreed || refusingHook(err) == output.Last(h.Name)
	}
	return isFreed
}
