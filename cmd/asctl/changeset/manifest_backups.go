package changeset

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// manifestBackups is the plan for the backups of one namespace of the manifests.
type manifestBackups struct {
	Backups
	check   apply.BackupCheck
	planned *apply.BackupPlan
}

// planBackups compares the steps with the backups, and prints the messages. The error has the refusals.
func (a *Applier) planBackups(ctx context.Context, r apply.Restore) ([]*manifestBackups, error) {
	var namespaces []string
	for _, s := range a.Steps {
		if s.Document != nil && mayHaveVolumes(s.result()) && !autoscaling.IsUID(s.Document.Namespace) {
			namespaces = apply.Union(namespaces, []string{s.Document.Namespace})
		}
	}
	if r.IsWanted && len(namespaces) == 0 {
		return nil, app.Usagef("--restore: no group or configuration of these manifests has a volume")
	}
	var all []*manifestBackups
	var refusals []error
	for _, id := range namespaces {
		m := &manifestBackups{Backups: Backups{App: a.App, Namespace: resource.NamespaceName(id), Restore: r}}
		m.check = apply.BackupCheck{Namespace: id, Restore: r}
		err := m.Plan(ctx, func(b apply.Backups) (_ *apply.BackupPlan, err error) {
			isFirst := m.planned == nil
			if isFirst && b.Status.GetHasRepository() {
				err = a.readVolumeUsers(ctx, &m.check)
			}
			m.check.Backups = b
			m.planned = m.check.Plan()
			return m.planned, err
		})
		if err != nil {
			return nil, err
		}
		refusals = append(refusals, ShowMessages(a.App, m.planned.Messages))
		all = append(all, m)
	}
	return all, errors.Join(refusals...)
}

func mayHaveVolumes(m proto.Message) bool {
	g, _ := m.(*pb.Group)
	c, _ := m.(*pb.Configuration)
	return g.GetExclusive() || len(g.GetSharedVolumes()) > 0 || len(data.Mounts(c)) > 0
}

// result returns the resource as the step's document leaves it.
func (s *Step) result() proto.Message {
	if s.Current == nil {
		return s.Document.Spec
	}
	return s.Document.Merged(s.Current)
}

// afterSteps returns the resources of a kind in a namespace as the apply leaves them, and their steps, both by id.
func afterSteps[M proto.Message](ctx context.Context, a *Applier, k *resource.Kind, namespace string,
) (map[string]M, map[string]*Step, error) {
	all, err := ListByID[M](ctx, a.Conn, k, namespace)
	steps := map[string]*Step{}
	for _, s := range a.Steps {
		if parent, id := resource.SplitName(s.Name); s.Kind == k && parent == namespace {
			all[id] = s.result().(M)
			steps[id] = s
		}
	}
	return all, steps, err
}

// readVolumeUsers gives the check the groups and the volumes of its namespace.
func (a *Applier) readVolumeUsers(ctx context.Context, check *apply.BackupCheck) error {
	namespace := resource.NamespaceName(check.Namespace)
	groups, groupSteps, err := afterSteps[*pb.Group](ctx, a, resource.Groups, namespace)
	if err != nil {
		return err
	}
	configurations, steps, err := afterSteps[*pb.Configuration](ctx, a, resource.Configurations, namespace)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		g := groups[id]
		configuration := output.Last(g.Configuration.GetName())
		u := apply.VolumeUser{ID: id, Group: g, Configuration: configurations[configuration]}
		version := int32(g.Configuration.GetVersion().GetNumberValue())
		isPinned := version != 0
		getsDocument := steps[configuration] != nil && !isPinned
		if groupSteps[id] == nil && !getsDocument {
			check.Others = append(check.Others, u)
			continue
		}
		if isPinned {
			u.Configuration, err = a.pinnedVersion(ctx, u.Configuration, version)
			if err != nil {
				return err
			}
		}
		u.IsNew = g.Uid == ""
		u.Image = a.knownImage(ctx, namespace, u)
		check.Users = append(check.Users, u)
	}
	response, _, err := resource.Volumes.List(ctx, a.Conn, resource.Query{Parent: namespace, SkipSizes: true}, 0)
	volumes, _ := response.(*pb.ListVolumesResponse)
	check.Volumes = volumes.GetVolumes()
	return err
}

// pinnedVersion returns a version of the configuration, which may be nil. One that the server lacks is the document's.
func (a *Applier) pinnedVersion(ctx context.Context, c *pb.Configuration, version int32) (*pb.Configuration, error) {
	if c.GetUid() == "" {
		return c, nil
	}
	request := &pb.ListConfigurationVersionsRequest{Parent: c.Name, Filter: fmt.Sprintf("version = %d", version)}
	response, err := pb.NewConfigurationServiceClient(a.Conn).ListConfigurationVersions(ctx, request)
	if len(response.GetVersions()) == 0 {
		return c, err
	}
	return response.Versions[0], nil
}

// knownImage returns the facts of an exclusive group's image if a host has it. The plan works without them.
func (a *Applier) knownImage(ctx context.Context, namespace string, u apply.VolumeUser) *pb.ImageFacts {
	if !u.Group.Exclusive || u.Configuration == nil {
		return nil
	}
	request := &pb.InspectImageRequest{Parent: namespace, Group: u.ID, Configuration: ImageFields(u.Configuration)}
	facts, err := pb.NewConfigurationServiceClient(a.Conn).InspectImage(ctx, request)
	if err != nil || facts.UnknownReason != "" {
		return nil
	}
	return facts
}

// restoreAll follows the documents. The server holds the groups' launches and jobs until they have their volumes.
func (m *manifestBackups) restoreAll(ctx context.Context) error {
	if m.Flags.DryRun || !m.Restore.IsWanted {
		m.ShowDryRun(m.planned)
		return nil
	}
	for _, id := range m.planned.Groups {
		if err := m.RestoreGroup(ctx, id); err != nil {
			return err
		}
	}
	for _, u := range m.check.Users {
		if _, err := m.RunStaleTask(ctx, u.ID); err != nil {
			return err
		}
	}
	return nil
}
