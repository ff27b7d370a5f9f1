package driver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Delete is delete for Compose files. It needs only the names of the services and their order.
func Delete(ctx context.Context, c *app.App, in *Files, flags *Flags, how resource.Deletion) error {
	for n, f := range in.Files {
		in.Files[n].Content = WithoutRequirements(f.Content)
	}
	p, err := newProject(ctx, c, in, flags)
	if err != nil {
		return err
	}
	if err := p.begin(ctx); err != nil {
		return err
	}
	p.warnOfPreset()
	if err := p.checkWhichCopy(ctx); err != nil {
		return err
	}
	if p.cluster.Namespace == nil {
		c.Done(resource.Namespaces.Noun, p.namespace, "does not exist")
		return nil
	}
	services := p.withoutForeign(p.model.Services)
	slices.Reverse(services)
	services = p.inDeletionOrder(services)
	if err := p.checkDeletions(ctx, services, how); err != nil {
		c.Note("nothing was deleted")
		return err
	}
	for _, s := range services {
		p.noteContents(ctx, s)
	}
	question := fmt.Sprintf("Delete the %d services of project %s (namespace %s), and keep their volumes?",
		len(services), p.model.Name, p.model.Namespace)
	if err := c.Confirm(ctx, question); err != nil {
		return err
	}
	return p.withMark(ctx, "delete", func(ctx context.Context) error { return p.deleteServices(ctx, services, how) })
}

// deleteServices reads and checks the project again, since an earlier apply could change it until the mark was set.
func (p *project) deleteServices(ctx context.Context, services []*translate.Service, how resource.Deletion) error {
	if err := p.readNamespace(ctx); err != nil {
		return err
	}
	if err := p.readFormerWorkers(ctx); err != nil {
		return err
	}
	services = p.inDeletionOrder(p.withoutForeign(services))
	if err := cmp.Or(p.checkDeletions(ctx, services, how), p.checkStayingWorkers(services, how)); err != nil {
		p.Note("nothing was deleted")
		return err
	}
	_, volumes, _ := resource.Volumes.List(ctx, p.conn, resource.Query{Parent: p.namespace}, 0) // only for the note
	for _, wave := range p.inWaves(services) {
		if err := p.deleteTogether(ctx, wave, how); err != nil {
			return err
		}
	}
	var ids []string
	for _, s := range services {
		ids = append(ids, s.ID)
	}
	if err := p.deleteSources(ctx, p.owner().SourcesOf(&p.cluster, ids), "deleted"); err != nil {
		return err
	}
	if !p.Flags.DryRun {
		if err := p.deleteUnusedSecrets(ctx, "deleted"); err != nil {
			return err
		}
	}
	for _, warning := range p.owner().OrphanWarnings(&p.cluster) {
		p.Note("warning: %s", warning)
	}
	kept := map[string]bool{}
	for _, m := range volumes {
		kept[m.(*pb.Volume).Id] = true
	}
	p.noteWhatStays(slices.Sorted(maps.Keys(kept)))
	return nil
}

// requiredVariable matches ${NAME:?message} and ${NAME?message}.
var requiredVariable = regexp.MustCompile(`\$\{(\w+:?)\?[^}\n]*\}`)

// WithoutRequirements gives required variables a default that suits a port and an image, so that a project can be
// deleted when its .env is gone. The project's name still needs its variables.
func WithoutRequirements(content []byte) (changed []byte) {
	for line := range bytes.Lines(content) {
		if !bytes.HasPrefix(line, []byte("name:")) {
			line = requiredVariable.ReplaceAll(line, []byte("$${${1}-65535}"))
		}
		changed = append(changed, line...)
	}
	return changed
}

// withoutForeign returns the services without those whose group has another origin.
func (p *project) withoutForeign(all []*translate.Service) (services []*translate.Service) {
	for _, s := range all {
		if g := p.cluster.Groups[s.ID]; g != nil && !p.owner().Owns(g.Labels) {
			p.Note("warning: group %s stays: it does not come from project %s", s.ID, cmp.Or(p.model.WrittenName, p.model.Name))
			continue
		}
		services = append(services, s)
	}
	return services
}

// checkDeletions makes a dry run for each group, so that a refusal leaves the project whole.
func (p *project) checkDeletions(ctx context.Context, services []*translate.Service, how resource.Deletion) error {
	var failures []error
	var running, gone []string
	for _, s := range services {
		gone = append(gone, p.groupName(s.ID))
		g := p.cluster.Groups[s.ID]
		switch {
		case g == nil, g.State == pb.Group_DELETING:
		case !how.Force && g.Counts.GetTotal() > 0:
			running = append(running, s.Name)
		default:
			_, err := resource.Groups.Delete(ctx, changeset.DryRun{ClientConnInterface: p.conn}, g.Name, how)
			isFreed := changeset.IsFreedBy(append(p.rewrittenHooks(s.ID), gone...), p.cluster.Hooks, g.Name, err)
			if err != nil && !changeset.IsGoneOrGoing(err) && !isFreed {
				failures = append(failures, changeset.AtDocument(p.documentOf(resource.Groups, s), err))
			}
		}
	}
	if len(running) > 0 {
		failures = append(failures, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
			"these services have instances: %s; --force terminates them, and keeps their volumes", strings.Join(running, ", "))})
	}
	return errors.Join(failures...)
}

// noteContents names what is deleted with the group of a service, such as a nightly backup that a person has added.
func (p *project) noteContents(ctx context.Context, s *translate.Service) {
	var names []string
	for _, k := range append(slices.Clone(changeset.PrunedKinds), resource.Notifications) {
		_, items, _ := k.List(ctx, p.conn, resource.Query{Parent: p.groupName(s.ID)}, 0) // the group may be gone
		for _, m := range items {
			names = append(names, resource.NounAndName(resource.NameOf(m)))
		}
	}
	jobs, _ := p.openJobs(ctx, s.ID) // likewise
	for _, job := range jobs {
		names = append(names, "the unfinished "+resource.NounAndName(job.Name))
	}
	if apply.HidesTasks(p.cluster.Groups[s.ID]) {
		p.Note("warning: deleting service %s cuts the tasks of its single-use instances, which have no busyCheck", s.Name)
	}
	if len(names) > 0 {
		p.Note("deleting service %s also deletes %s", s.Name, strings.Join(names, ", "))
	}
}

func (p *project) noteWhatStays(volumes []string) {
	for _, id := range p.model.Inactive {
		if p.owner().Owns(p.cluster.Groups[id].GetLabels()) {
			p.Note("warning: service %s stays, since its profile is not active; to delete it, add --profile", id)
		}
	}
	names := ""
	if len(volumes) > 0 {
		names = ": " + strings.Join(volumes, ", ")
	}
	p.Note("the volumes stay on their hosts, and the next apply finds their data%s", names)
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
