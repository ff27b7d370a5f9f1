package changeset

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withHooks returns the resource to create. A group is given the hooks that other documents describe, so that they hold
// its first instances. Such a document overrides a hook of the same name in the group's, as it does in later applies.
func (a *Applier) withHooks(d *manifest.Document) proto.Message {
	if _, ok := d.Spec.(*pb.Group); !ok {
		return d.Spec
	}
	group := proto.Clone(d.Spec).(*pb.Group)
	for _, other := range a.hookDocuments[DocumentName(d)] {
		h := proto.Clone(other.Spec).(*pb.LifecycleHook)
		h.Name = other.Name
		group.Hooks = slices.DeleteFunc(group.Hooks, func(inSpec *pb.LifecycleHook) bool { return output.Last(inSpec.Name) == h.Name })
		group.Hooks = append(group.Hooks, h)
		a.WithGroup[DocumentName(other)] = true
	}
	return group
}

// checkHooks notes the hooks in a group's document that differ from those of the existing group: apply ignores them.
func (a *Applier) checkHooks(ctx context.Context, d *manifest.Document, name string) error {
	wanted, ok := d.Spec.(*pb.Group)
	if !ok || len(wanted.Hooks) == 0 {
		return nil
	}
	_, items, err := resource.Hooks.List(ctx, a.Conn, resource.Query{Parent: name}, 0)
	if err != nil {
		return err
	}
	existing := map[string]*pb.LifecycleHook{}
	for _, m := range items {
		existing[output.Last(resource.NameOf(m))] = m.(*pb.LifecycleHook)
	}
	var ignored []string
	for _, h := range wanted.Hooks {
		id := output.Last(h.Name)
		if existing[id] == nil || !hookAgrees(h, existing[id]) {
			ignored = append(ignored, id)
		}
	}
	if len(ignored) > 0 {
		a.Note("%s: spec.hooks is ignored, since group %s exists; describe these hooks in documents of kind LifecycleHook: %s",
			d.Position("hooks"), resource.ShortName(name), strings.Join(ignored, ", "))
	}
	return nil
}

// checkPaused notes that apply neither pauses nor resumes an existing group.
func (a *Applier) checkPaused(d *manifest.Document, current proto.Message) {
	group, ok := current.(*pb.Group)
	if !ok || !slices.Contains(d.Paths, "paused") || d.Spec.(*pb.Group).Paused == (group.State == pb.Group_PAUSED) {
		return
	}
	command := "group resume"
	if d.Spec.(*pb.Group).Paused {
		command = "group pause"
	}
	a.Note("%s: spec.paused is ignored, since group %s exists; instead: %s",
		d.Position("paused"), resource.ShortName(group.Name), resource.CommandOn(group.Name, command))
}

// hookAgrees reports whether the existing hook has all values that the wanted one sets.
func hookAgrees(wanted, existing *pb.LifecycleHook) bool {
	sameCauses := slices.Equal(slices.Sorted(slices.Values(wanted.Causes)), slices.Sorted(slices.Values(existing.Causes)))
	hasJob := wanted.Job == nil || proto.Equal(wanted.Job, existing.Job)
	hasJobGroup := wanted.JobGroup == "" || output.Last(wanted.JobGroup) == existing.JobGroup
	hasCauses := len(wanted.Causes) == 0 || sameCauses
	hasTimeout := wanted.HeartbeatTimeout == nil || proto.Equal(wanted.HeartbeatTimeout, existing.HeartbeatTimeout)
	hasResult := wanted.DefaultResult == pb.LifecycleHook_RESULT_UNSPECIFIED || wanted.DefaultResult == existing.DefaultResult
	hasTarget := wanted.NotificationTarget == "" || output.Last(wanted.NotificationTarget) == output.Last(existing.NotificationTarget)
	hasMetadata := wanted.Metadata == "" || wanted.Metadata == existing.Metadata
	hasTransition := wanted.Transition == existing.Transition
	return hasTransition && hasJob && hasJobGroup && hasCauses && hasTimeout && hasResult && hasTarget && hasMetadata
}
