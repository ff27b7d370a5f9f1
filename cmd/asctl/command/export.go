package command

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func exportVerbs() []verb {
	return []verb{
		exportVerb(resource.Groups, "Write manifests of groups with everything that belongs to them",
			"The manifests include the groups' configurations, hooks, rules, tasks and notifications,\n"+
				"and the metric sources, notification targets and job groups that these name.\n"),
		exportVerb(resource.Configurations, "Write manifests of configurations", ""),
		exportVerb(resource.MetricSources, "Write manifests of metric sources, without their secrets", ""),
		exportVerb(resource.NotificationTargets, "Write manifests of notification targets, without their secrets", ""),
	}
}

func exportVerb(k *resource.Kind, short, long string) verb {
	var named []string
	return verb{
		name: k.Noun, short: short, long: long + "Applied again, they change nothing.",
		examples: []string{"export " + k.Noun + " " + k.Example.Name},
		args:     []argument{namesTo(k, &named)},
		check:    formatIgnored,
		run: func(ctx context.Context, c *call) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			e := &exporter{call: c, conn: conn}
			for _, name := range named {
				if err := e.export(ctx, k, name); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// exporter writes documents. It writes a resource that several groups share once.
type exporter struct {
	*call
	conn    grpc.ClientConnInterface
	written []string
}

func (e *exporter) export(ctx context.Context, k *resource.Kind, name string) error {
	if slices.Contains(e.written, name) {
		return nil
	}
	m, err := k.Get(ctx, e.conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return err
	}
	if err := e.exportReferences(ctx, m); err != nil {
		return err
	}
	if err := e.write(k, m); err != nil || k != resource.Groups {
		return err
	}
	if err := e.notePinned(ctx, m.(*pb.Group)); err != nil {
		return err
	}
	for _, child := range []*resource.Kind{
		resource.Hooks, resource.Rules, resource.AlarmTasks, resource.ScheduledTasks, resource.Notifications,
	} {
		_, items, err := child.List(ctx, e.conn, resource.Query{Parent: name}, 0)
		if err != nil {
			return err
		}
		for _, m := range items {
			if task, ok := m.(*pb.ScheduledTask); ok && isSpent(task, e.Now()) {
				e.Note("%s is left out: its time has passed", resource.NounAndName(task.Name))
				continue
			}
			if err := e.exportReferences(ctx, m); err != nil {
				return err
			}
			if err := e.write(child, m); err != nil {
				return err
			}
		}
	}
	return nil
}

// notePinned notes that a group is pinned to a version of its configuration. A manifest has only the newest version, and a
// configuration that is created from it begins with version 1.
func (e *exporter) notePinned(ctx context.Context, g *pb.Group) error {
	pinned := g.GetConfiguration().GetVersion().GetNumberValue()
	if pinned == 0 {
		return nil
	}
	name := manifest.FullName(g.Configuration.Name, resource.NamespaceName(resource.NamespaceIn(g.Name))+"/configurations/")
	m, err := resource.Configurations.Get(ctx, e.conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return err
	}
	if newest := m.(*pb.Configuration).Version; newest > 1 {
		e.Note("%s is pinned to version %g of its configuration; the manifest has version %d, which becomes version 1 on another cluster",
			resource.NounAndName(g.Name), pinned, newest)
	}
	return nil
}

// isSpent reports whether a task never runs again. Applied to a new group, a task whose time has just passed would run once
// more, and others would be refused.
func isSpent(t *pb.ScheduledTask, now time.Time) bool {
	last := t.EndTime
	if t.GetCron() == "" {
		last = t.StartTime
	}
	return last != nil && !last.AsTime().After(now)
}

// exportReferences writes the configuration, metric source or notification target that a resource refers to.
func (e *exporter) exportReferences(ctx context.Context, m proto.Message) error {
	for _, source := range resource.SourcesReadBy(m) {
		if err := e.exportSource(ctx, resource.NamespaceIn(resource.NameOf(m)), source); err != nil {
			return err
		}
	}
	k, reference := resource.NotificationTargets, ""
	switch m := m.(type) {
	case *pb.Group:
		k, reference = resource.Configurations, m.GetConfiguration().GetName()
	case *pb.LifecycleHook:
		reference = m.NotificationTarget
		if err := e.exportJobGroup(ctx, m); err != nil {
			return err
		}
	case *pb.Notification:
		reference = m.Target
	}
	if reference == "" {
		return nil
	}
	namespace := resource.NamespaceName(resource.NamespaceIn(resource.NameOf(m)))
	return e.export(ctx, k, namespace+"/"+k.Collection+"/"+output.Last(reference))
}

// exportJobGroup writes the group in which a hook's job runs. The hook's own group is written already.
func (e *exporter) exportJobGroup(ctx context.Context, h *pb.LifecycleHook) error {
	group, _ := resource.SplitName(h.Name)
	err := e.export(ctx, resource.Groups, resource.JobGroupOf(group, h))
	if code := status.Code(err); code == codes.PermissionDenied || code == codes.NotFound {
		e.Note("the jobGroup of %s is left out: %s", resource.NounAndName(h.Name), status.Convert(err).Message())
		return nil
	}
	return err
}

func (e *exporter) write(k *resource.Kind, m proto.Message) error {
	i := slices.IndexFunc(changeset.ManifestKinds, func(mk manifest.Kind) bool { return mk.Name == k.Manifest })
	text, err := manifest.Write(changeset.ManifestKinds[i], m)
	if err != nil {
		return err
	}
	if len(e.written) > 0 {
		text = append([]byte("---\n"), text...)
	}
	e.written = append(e.written, resource.NameOf(m))
	_, err = e.Out.Write(text)
	return err
}
