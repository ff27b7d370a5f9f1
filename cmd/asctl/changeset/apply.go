package changeset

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

// Apply checks the documents, makes their changes, and waits if the flags say so.
func Apply(ctx context.Context, c *app.App, documents []*manifest.Document, prune bool, restore apply.Restore) error {
	// The server responds with the id, so nothing in the manifests would be recognized.
	if (prune || c.Flags.Wait) && slices.ContainsFunc(documents, func(d *manifest.Document) bool { return autoscaling.IsUID(d.Namespace) }) {
		return app.Usagef("--prune and --wait need the namespace's id, not its uid")
	}
	c.Converges = true
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	a := Applier{App: c, Conn: conn, Documents: documents, Prune: prune, WithGroup: map[string]bool{}, Changed: map[string]*pb.Group{}}
	if err := a.AwaitDeletions(ctx); err != nil {
		return err
	}
	if err := a.Plan(ctx); err != nil {
		return err
	}
	backups, err := a.planBackups(ctx, restore)
	if err != nil {
		a.Note("nothing was applied")
		return err
	}
	if changes := slices.DeleteFunc(slices.Clone(a.Steps), func(s *Step) bool { return !s.Changes() }); len(changes) > 1 || prune || c.Flags.DryRun {
		if failures := a.Check(ctx); len(failures) > 0 {
			a.Note("nothing was applied")
			return errors.Join(failures...)
		}
		a.NoteUnchecked()
	}
	var names []string
	for _, d := range documents {
		names = append(names, DocumentName(d))
	}
	refreshes, err := NewRollout(ctx, c, names...)
	if err != nil {
		return err
	}
	for _, b := range backups {
		if err := b.Reclaim(ctx, b.planned); err != nil {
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
	refreshes.steps = a.byName
	refreshes.CheckImages(ctx, a.Steps)
	if err := refreshes.Finish(ctx); err != nil || !c.Flags.Wait || c.Flags.DryRun {
		return err
	}
	if err := refreshes.AwaitGroups(ctx, a.Changed); err != nil {
		return err
	}
	return a.awaitRules(ctx)
}

// Applier applies documents one after another.
type Applier struct {
	*app.App
	Conn grpc.ClientConnInterface
	// Documents are all documents of the command.
	Documents []*manifest.Document
	// WithGroup has the names of the hooks that were created together with their group.
	WithGroup map[string]bool
	Prune     bool
	// Steps are set by Plan and DropSteps.
	Steps  []*Step
	byName map[string]*Step
	// hookDocuments has the documents of hooks, by the full name of their group.
	hookDocuments map[string][]*manifest.Document
	// Changed has the groups that were created or updated, by name.
	Changed map[string]*pb.Group
	// results are shown together, as one JSON document.
	results []proto.Message
	// BeforeCheck changes the copy of a resource that a dry run sends. It may be nil.
	BeforeCheck func(proto.Message)
	// AwaitsSecret reports whether a resource names a secret that the command sets later. It may be nil.
	AwaitsSecret func(proto.Message) bool
}

// applyAll takes and prints the steps.
func (a *Applier) applyAll(ctx context.Context) error {
	err := a.SendAhead(ctx)
	if err == nil {
		err = a.PrepareDeploys(ctx)
	}
	rest := a.Steps
	for err == nil && len(rest) > 0 {
		err = a.apply(ctx, rest[0])
		rest = rest[1:]
	}
	if err == nil {
		err = a.SettleNextVersions(ctx, a.Steps)
	}
	rest, showErr := a.showTaken(ctx, rest)
	a.noteUnapplied(rest)
	return errors.Join(showErr, a.ShowResults(), err)
}

// noteUnapplied names the resources that come after an error. The error names its own, and the output has the others.
func (a *Applier) noteUnapplied(rest []*Step) {
	if len(rest) == 0 {
		return
	}
	var names []string
	for _, s := range rest {
		names = append(names, resource.NounAndName(s.Name))
	}
	a.Note("not applied: %s (%d of %d); repeat the command to continue", strings.Join(names, ", "), len(rest), len(a.Steps))
}

// ShowResults prints the results that Show has kept.
func (a *Applier) ShowResults() error {
	if len(a.results) == 0 {
		return nil
	}
	return a.Printer().Several(a.results, nil)
}

func (a *Applier) apply(ctx context.Context, s *Step) error {
	if s.Document == nil {
		return a.Delete(ctx, s)
	}
	if err := a.takeJobGroups(ctx, s, false); err != nil {
		return err
	}
	result, what, err := a.Change(ctx, s)
	if err == nil {
		err = a.retryPreDeploy(ctx, s)
	}
	if err != nil {
		return AtDocument(s.Document, err)
	}
	return a.Show(ctx, s, result, what)
}

// Show prints what a step has done, or keeps it for ShowResults.
func (a *Applier) Show(ctx context.Context, s *Step, result proto.Message, what string) error {
	k, name, d := s.Kind, s.Name, s.Document
	if result == nil { // a dry run that the server cannot check
		a.Done(k.Noun, name, what)
		return nil
	}
	if g, ok := result.(*pb.Group); ok && what != "unchanged" {
		a.Changed[name] = g
	}
	if what != "unchanged" && (k == resource.ScheduledTasks || d.ApplyDesired) {
		a.NoteGivenSize(ctx, name, d.Spec)
	}
	result = a.withholdSecret(result, d.Spec)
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

// Change creates or updates the resource, and says what was done.
func (a *Applier) Change(ctx context.Context, s *Step) (result proto.Message, what string, err error) {
	what = "updated"
	if s.Current == nil {
		what = "created"
	}
	switch {
	case !s.Changes():
		return s.Current, "unchanged", nil
	case a.Flags.DryRun:
		return s.checked, what, nil
	case a.WithGroup[s.Name]:
		result, err = s.Kind.Get(ctx, a.Conn, s.Name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	default:
		err = a.Take(ctx, s)
		result = s.response
	}
	return result, what, err
}

// Take sends the step's change, unless the server has it already.
func (a *Applier) Take(ctx context.Context, s *Step) (err error) {
	switch {
	case s.IsTaken:
	case s.Document == nil:
		err = a.sendPrune(ctx, s)
		if status.Code(err) == codes.NotFound {
			err = nil
		}
	default:
		s.response, err = send(ctx, a.Conn, s, a.request(s), s.Paths)
	}
	s.IsTaken = err == nil
	return err
}

// request returns a copy of the resource that the step sends.
func (a *Applier) request(s *Step) proto.Message {
	if s.Current == nil {
		return proto.Clone(a.withHooks(s.Document))
	}
	wanted := proto.Clone(s.Document.Spec)
	resource.SetText(wanted, "name", s.Name)
	return wanted
}

// send creates the step's resource or, if it exists, updates the fields.
func send(ctx context.Context, conn grpc.ClientConnInterface, s *Step, m proto.Message, paths []string) (proto.Message, error) {
	if s.Current == nil {
		return s.Kind.Create(ctx, conn, s.Name, m)
	}
	return s.Kind.Update(ctx, conn, m, paths)
}

// Delete prunes a resource. A dry run does not ask the server, which would see the tasks that still name a rule.
func (a *Applier) Delete(ctx context.Context, s *Step) error {
	if !a.Flags.DryRun {
		if err := a.Take(ctx, s); err != nil {
			return s.Locate(err)
		}
	}
	if a.Flags.FormatGiven {
		a.Note("%s pruned", resource.NounAndName(s.Name))
	} else {
		a.Done(s.Kind.Noun, s.Name, "pruned")
	}
	return nil
}

// PrepareDeploys sends the settings that govern a deploy, before the change of a group's configuration starts it.
func (a *Applier) PrepareDeploys(ctx context.Context) error {
	for _, s := range a.Steps {
		paths := deployPaths(s)
		if len(paths) == 0 || a.Flags.DryRun {
			continue
		}
		if configuration := a.stepOf(references(s.Document, s.Current)[0]); configuration != nil && configuration.Changes() {
			if _, err := send(ctx, a.Conn, s, a.request(s), paths); err != nil {
				return AtDocument(s.Document, err)
			}
		}
	}
	return nil
}

// retryPreDeploy refreshes a group whose preDeploy had failed, unless the changes have started another deploy.
func (a *Applier) retryPreDeploy(ctx context.Context, s *Step) error {
	was, _ := s.Current.(*pb.Group)
	failure, groups := was.GetPreDeployStatus().GetFailure(), pb.NewGroupServiceClient(a.Conn)
	if failure == "" || was.State != pb.Group_ACTIVE || a.Flags.DryRun {
		return nil
	}
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: s.Name})
	if g.GetPreDeployStatus().GetFailure() == failure { // which names the job
		_, err = groups.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: s.Name})
	}
	return err
}
