package command

import (
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func applyFiles(ctx context.Context, c *call, files []string, prune bool, restore apply.Restore) error {
	documents, err := loadManifests(c, files)
	if err != nil {
		return err
	}
	// The server responds with the id, so nothing in the manifests would be recognized.
	if (prune || c.Flags.Wait) && slices.ContainsFunc(documents, func(d *manifest.Document) bool { return autoscaling.IsUID(d.Namespace) }) {
		return app.Usagef("--prune and --wait need the namespace's id, not its uid")
	}
	c.Converges = true
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	a := applier{call: c, conn: conn, documents: documents, prune: prune, withGroup: map[string]bool{}, changed: map[string]*pb.Group{}}
	if err := a.awaitDeletions(ctx); err != nil {
		return err
	}
	if err := a.omitUnknownPolicies(ctx); err != nil {
		return err
	}
	if err := a.plan(ctx); err != nil {
		return err
	}
	backups, err := a.planBackups(ctx, restore)
	if err != nil {
		a.Note("nothing was applied")
		return err
	}
	if changes := slices.DeleteFunc(slices.Clone(a.steps), func(s *step) bool { return !s.changes() }); len(changes) > 1 || prune || c.Flags.DryRun {
		if failures := a.check(ctx); len(failures) > 0 {
			a.Note("nothing was applied")
			return errors.Join(failures...)
		}
		a.noteUnchecked()
	}
	var names []string
	for _, d := range documents {
		names = append(names, documentName(d))
	}
	refreshes, err := newRollout(ctx, c, names...)
	if err != nil {
		return err
	}
	for _, b := range backups {
		if err := b.reclaim(ctx, b.planned); err != nil {
			return err
		}
	}
	if err := a.applyAll(ctx); err != nil {
		return err
	}
	for _, b := range backups {
		if err := b.restoreAll(ctx); err != nil {
			return err
		}
	}
	refreshes.checkImages(ctx, a.steps)
	if err := refreshes.finish(ctx); err != nil || !c.Flags.Wait || c.Flags.DryRun {
		return err
	}
	return refreshes.awaitGroups(ctx, a.changed)
}

// applier applies documents one after another.
type applier struct {
	*call
	conn grpc.ClientConnInterface
	// documents are all documents of the command.
	documents []*manifest.Document
	// withGroup has the names of the hooks that were created together with their group.
	withGroup map[string]bool
	prune     bool
	steps     []*step
	// changed has the groups that were created or updated, by name.
	changed map[string]*pb.Group
	// results are shown together, as one JSON document.
	results []proto.Message
	// beforeCheck changes the copy of a resource that a dry run sends. It may be nil.
	beforeCheck func(proto.Message)
	// awaitsSecret reports whether a resource names a secret that the command sets later. It may be nil.
	awaitsSecret func(proto.Message) bool
}

// applyAll takes and prints the steps.
func (a *applier) applyAll(ctx context.Context) error {
	err := a.sendAhead(ctx)
	if err == nil {
		err = a.prepareDeploys(ctx)
	}
	rest := a.steps
	for err == nil && len(rest) > 0 {
		err = a.apply(ctx, rest[0])
		rest = rest[1:]
	}
	if err == nil {
		err = a.settleNextVersions(ctx, a.steps)
	}
	rest, showErr := a.showTaken(ctx, rest)
	a.noteUnapplied(rest)
	return errors.Join(showErr, a.showResults(), err)
}

// noteUnapplied names the resources that come after an error. The error names its own, and the output has the others.
func (a *applier) noteUnapplied(rest []*step) {
	if len(rest) == 0 {
		return
	}
	var names []string
	for _, s := range rest {
		names = append(names, resource.NounAndName(s.name))
	}
	a.Note("not applied: %s (%d of %d); repeat the command to continue", strings.Join(names, ", "), len(rest), len(a.steps))
}

func (a *applier) showResults() error {
	if len(a.results) == 0 {
		return nil
	}
	return a.Printer().Several(a.results, nil)
}

func (a *applier) apply(ctx context.Context, s *step) error {
	if s.document == nil {
		return a.delete(ctx, s)
	}
	if err := a.takeJobGroups(ctx, s, false); err != nil {
		return err
	}
	result, what, err := a.change(ctx, s)
	if err == nil {
		err = a.retryPreDeploy(ctx, s)
	}
	if err != nil {
		return atDocument(s.document, err)
	}
	return a.show(ctx, s, result, what)
}

// show prints what a step has done, or keeps it for showResults.
func (a *applier) show(ctx context.Context, s *step, result proto.Message, what string) error {
	k, name, d := s.kind, s.name, s.document
	if result == nil { // a dry run that the server cannot check
		a.Done(k.Noun, name, what)
		return nil
	}
	if g, ok := result.(*pb.Group); ok && what != "unchanged" {
		a.changed[name] = g
	}
	if what != "unchanged" && (k == resource.ScheduledTasks || d.ApplyDesired) {
		a.noteGivenSize(ctx, name, d.Spec)
	}
	switch {
	case a.Flags.Format == output.JSON:
		a.results = append(a.results, result)
		return nil
	case a.Flags.FormatGiven:
		return a.Printer().One(result, k.Columns)
	}
	a.Done(k.Noun, name, what)
	if what == "created" {
		a.ShowSecret(result, app.SecretIn(d.Spec))
	}
	return nil
}

// change creates or updates the resource, and says what was done.
func (a *applier) change(ctx context.Context, s *step) (result proto.Message, what string, err error) {
	what = "updated"
	if s.current == nil {
		what = "created"
	}
	switch {
	case !s.changes():
		return s.current, "unchanged", nil
	case a.Flags.DryRun:
		return s.checked, what, nil
	case a.withGroup[s.name]:
		result, err = s.kind.Get(ctx, a.conn, s.name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	default:
		err = a.take(ctx, s)
		result = s.response
	}
	return result, what, err
}

// take sends the step's change, unless the server has it already.
func (a *applier) take(ctx context.Context, s *step) (err error) {
	switch {
	case s.isTaken:
	case s.document == nil:
		err = a.sendPrune(ctx, s)
		if status.Code(err) == codes.NotFound {
			err = nil
		}
	default:
		s.response, err = send(ctx, a.conn, s, a.request(s), s.paths)
	}
	s.isTaken = err == nil
	return err
}

// request returns a copy of the resource that the step sends.
func (a *applier) request(s *step) proto.Message {
	if s.current == nil {
		return proto.Clone(a.withHooks(s.document))
	}
	wanted := proto.Clone(s.document.Spec)
	resource.SetText(wanted, "name", s.name)
	return wanted
}

// send creates the step's resource or, if it exists, updates the fields.
func send(ctx context.Context, conn grpc.ClientConnInterface, s *step, m proto.Message, paths []string) (proto.Message, error) {
	if s.current == nil {
		return s.kind.Create(ctx, conn, s.name, m)
	}
	return s.kind.Update(ctx, conn, m, paths)
}

// delete prunes a resource. A dry run does not ask the server, which would see the tasks that still name a rule.
func (a *applier) delete(ctx context.Context, s *step) error {
	if !a.Flags.DryRun {
		if err := a.take(ctx, s); err != nil {
			return s.locate(err)
		}
	}
	if a.Flags.FormatGiven {
		a.Note("%s pruned", resource.NounAndName(s.name))
	} else {
		a.Done(s.kind.Noun, s.name, "pruned")
	}
	return nil
}

// prepareDeploys sends the settings that govern a deploy, before the change of a group's configuration starts it.
func (a *applier) prepareDeploys(ctx context.Context) error {
	for _, s := range a.steps {
		paths := deployPaths(s)
		deploys := func(other *step) bool { return other.changes() && other.name == references(s.document, s.current)[0] }
		if len(paths) > 0 && !a.Flags.DryRun && slices.ContainsFunc(a.steps, deploys) {
			if _, err := send(ctx, a.conn, s, a.request(s), paths); err != nil {
				return atDocument(s.document, err)
			}
		}
	}
	return nil
}

// retryPreDeploy refreshes a group whose preDeploy had failed, unless the changes have started another deploy.
func (a *applier) retryPreDeploy(ctx context.Context, s *step) error {
	was, _ := s.current.(*pb.Group)
	failure, groups := was.GetPreDeployStatus().GetFailure(), pb.NewGroupServiceClient(a.conn)
	if failure == "" || was.State != pb.Group_ACTIVE || a.Flags.DryRun {
		return nil
	}
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: s.name})
	if g.GetPreDeployStatus().GetFailure() == failure { // which names the job
		_, err = groups.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: s.name})
	}
	return err
}
