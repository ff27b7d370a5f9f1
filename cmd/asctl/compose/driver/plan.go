package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// makePlan makes the plan, and prints its messages. The error has its refusals.
func (p *project) makePlan(ctx context.Context, pull bool) error {
	if err := p.readAndPlan(ctx, pull); err != nil {
		return err
	}
	messages := p.plan.Messages
	messages.Notes = p.withoutRepeats(messages.Notes)
	return changeset.ShowMessages(p.App, messages)
}

// readAndPlan reads what the plan still needs, and makes it.
func (p *project) readAndPlan(ctx context.Context, pull bool) error {
	waited, err := p.readImages(ctx, pull)
	if err == nil && waited {
		err = p.readNamespace(ctx)
	}
	if err == nil {
		err = p.readPlacement(ctx)
	}
	if err == nil {
		err = p.readHostVolumes(ctx)
	}
	if err == nil {
		err = p.readFormerImages(ctx)
	}
	if err != nil {
		return err
	}
	return p.backups().Plan(ctx, p.planWith)
}

func (p *project) planWith(backups apply.Backups) (_ *apply.BackupPlan, err error) {
	p.cluster.Backups = backups
	p.plan, err = apply.Make(p.model, p.request, &p.cluster)
	if err != nil {
		return nil, err
	}
	return p.plan.Backup, nil
}

// compare returns the applier for the documents of the turns. Omitted fields are reset, as with --prune. But only those
// rules, tasks and hooks are deleted that the files once had.
func (p *project) compare(ctx context.Context, c *app.App, turns ...*apply.Turn) (*changeset.Applier, error) {
	a := &changeset.Applier{
		App: c, Conn: p.conn, Prune: true, WithGroup: map[string]bool{}, Changed: map[string]*pb.Group{},
		BeforeCheck: p.withoutFutureParts, AwaitsSecret: p.sourceAwaitsSecret,
	}
	for _, t := range turns {
		for _, d := range t.Documents {
			own := new(*d)
			own.Paths = slices.Clone(d.Paths) // the applier adds the omitted ones
			a.Documents = append(a.Documents, own)
		}
	}
	if err := a.Plan(ctx); err != nil {
		return nil, err
	}
	a.DropSteps(func(s *changeset.Step) bool {
		rule, _ := s.Current.(*pb.Rule)
		task, _ := s.Current.(*pb.ScheduledTask)
		hook, _ := s.Current.(*pb.LifecycleHook)
		wasInFiles := p.owner().Owns(rule.GetLabels()) || p.owner().Owns(task.GetLabels()) || p.owner().Owns(hook.GetLabels())
		return s.Document == nil && !wasInFiles
	})
	return a, nil
}

// serviceOf returns the id of the service that a step belongs to.
func serviceOf(s *changeset.Step) string {
	if s.Kind == resource.MetricSources {
		return s.Document.Labels[translate.ServiceLabel]
	}
	if group := resource.GroupIn(s.Name); group != "" {
		return group
	}
	return output.Last(s.Name)
}

// withoutFutureParts takes from a resource what only earlier changes of the same command make valid.
func (p *project) withoutFutureParts(m proto.Message) {
	switch m := m.(type) {
	case *pb.Configuration:
		p.withoutNewSecrets(m)
	case *pb.LifecycleHook:
		p.withoutNewSecrets(&pb.Configuration{SecretEnv: m.Job.GetSecretEnv()})
	case *pb.Group:
		for _, h := range m.Hooks {
			p.withoutFutureParts(h)
		}
		isMoving := func(name string) bool { return slices.Contains(p.plan.MovingNames, name) }
		m.ServiceNames = slices.DeleteFunc(m.ServiceNames, isMoving)
		id := m.Labels[translate.ServiceLabel]
		g := p.cluster.Groups[id]
		comesLater := mustShrink(g) || p.plan.Turn(id).InheritsVolume
		if m.Exclusive && comesLater {
			m.Exclusive = g.GetExclusive()
			m.Backup = g.GetBackup()
			m.SharedVolumes = apply.Union(g.GetSharedVolumes(), m.SharedVolumes)
		}
	}
}

// check makes a dry run of all steps on the server.
func (p *project) check(ctx context.Context, a *changeset.Applier) []error {
	if p.cluster.Namespace == nil {
		return nil // the plan has said so
	}
	failures := a.Check(ctx)
	clear(a.WithGroup) // only the dry run creates a group together with its hooks
	if len(failures) > 0 {
		for _, hint := range p.plan.Hints {
			p.Note("note: %s", hint)
		}
	} else {
		a.NoteUnchecked()
	}
	var orphans []*translate.Service
	for _, id := range append(p.plan.Deleted(apply.First), p.plan.Deleted(apply.Last)...) {
		orphans = append(orphans, p.orphan(id))
	}
	if err := p.checkDeletions(ctx, orphans, resource.Deletion{Force: true}); err != nil {
		failures = append(failures, err)
	}
	return failures
}

// createNamespace creates the project's namespace, and reports whether this call has done so.
func (p *project) createNamespace(ctx context.Context) (created bool, err error) {
	if p.cluster.Namespace != nil {
		return false, nil
	}
	request := &pb.CreateNamespaceRequest{NamespaceId: p.model.Namespace, Namespace: &pb.Namespace{}}
	_, err = pb.NewNamespaceServiceClient(p.conn).CreateNamespace(ctx, request)
	switch code := status.Code(err); {
	case code == codes.PermissionDenied:
		return false, app.Exit{Code: app.ExitAuth, Err: fmt.Errorf("namespace %s does not exist, and you may not create it: "+
			"choose another with -n, or ask an administrator for asctl namespace create %[1]s", p.model.Namespace)}
	case err != nil && code != codes.AlreadyExists:
		return false, err
	}
	return err == nil, p.readNamespace(ctx)
}

// cleanupTimeout limits what an apply still does after Ctrl-C.
const cleanupTimeout = 3 * time.Second

// prepare builds, plans and checks everything. It creates the namespace, which the checks need. If they fail, it deletes
// that again, unless the next command could use what was pushed. Another first apply that has found it then starts over.
func (p *project) prepare(ctx context.Context) (*changeset.Applier, error) {
	before := *p
	created, err := p.createNamespace(ctx)
	if err != nil {
		return nil, err
	}
	a, err := p.buildAndPlan(ctx)
	if err == nil {
		if created {
			p.Report(resource.Namespaces, p.namespace, "created")
		}
		return a, nil
	}
	if created && ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
	}
	now, readErr := pb.NewNamespaceServiceClient(p.conn).GetNamespace(ctx, &pb.GetNamespaceRequest{Name: p.namespace})
	wasUnused := len(before.cluster.Groups) == 0 && len(before.cluster.Namespace.GetProjectMarks()) == 0
	if !created && wasUnused && status.Code(readErr) == codes.NotFound {
		p.Note("note: the empty namespace %s was deleted meanwhile, so the apply starts over", p.model.Namespace)
		*p = before
		p.cluster.Namespace = nil
		return p.prepare(ctx)
	}
	isTaken := len(now.GetProjectMarks()) > 0
	if created && p.hasPushed {
		p.Note("note: the new namespace %s stays, with what was pushed to it", p.model.Namespace)
	} else if created && !isTaken && !p.Flags.DryRun {
		if _, failure := resource.Namespaces.Delete(ctx, p.conn, p.namespace, resource.Deletion{}); failure != nil {
			p.Note("warning: the new namespace %s stays: %v", p.model.Namespace, failure)
		}
	}
	p.Note("nothing was applied")
	return nil, err
}

func (p *project) buildAndPlan(ctx context.Context) (*changeset.Applier, error) {
	if err := p.begin(ctx); err != nil {
		return nil, err
	}
	if err := p.awaitDeletions(ctx); err != nil {
		return nil, err
	}
	if len(p.model.Builds()) > 0 && !p.Flags.DryRun {
		if err := p.checkBeforeBuild(ctx); err != nil {
			return nil, err
		}
		if err := p.buildAndPush(ctx); err != nil {
			return nil, err
		}
	}
	return p.planAndCheck(ctx)
}

// maxPlans limits the attempts in a namespace that keeps changing.
const maxPlans = 3

// planAndCheck believes a failure only if the namespace is still the one that was read. Another apply may be at work.
func (p *project) planAndCheck(ctx context.Context) (*changeset.Applier, error) {
	for attempt := 1; ; attempt++ {
		a, err := p.planOnce(ctx)
		if err == nil || attempt == maxPlans || app.ExitCode(err) == app.ExitUnavailable {
			return a, err
		}
		if hasChanged, _ := p.readAgain(ctx); !hasChanged { // the first error says more
			return nil, err
		}
	}
}

func (p *project) planOnce(ctx context.Context) (*changeset.Applier, error) {
	if err := p.nameSecrets(ctx); err != nil {
		return nil, err
	}
	if err := p.makePlan(ctx, !p.Flags.DryRun); err != nil {
		return nil, err
	}
	for { // ends, since each repetition has less to create
		a, err := p.compare(ctx, p.App, p.plan.Turns...)
		if err != nil {
			return nil, err
		}
		failures := p.check(ctx, a)
		if len(failures) == 0 || !p.wasOvertaken(ctx, a) {
			p.warnOfForgottenFiles(a)
			return a, errors.Join(failures...)
		}
	}
}

// warnOfForgottenFiles names them if anything of a service changes, whatever keys they had.
func (p *project) warnOfForgottenFiles(a *changeset.Applier) {
	for _, t := range p.plan.Turns {
		changes := func(s *changeset.Step) bool { return serviceOf(s) == t.ID && s.Changes() }
		if t.ForgottenFiles != "" && slices.ContainsFunc(a.Steps, changes) {
			p.Note("warning: service %s changes, and the last apply had %s, which this one lacks", t.Name, t.ForgottenFiles)
		}
	}
}

// wasOvertaken reports whether another apply has created a resource since the plan found it missing.
func (p *project) wasOvertaken(ctx context.Context, a *changeset.Applier) bool {
	return slices.ContainsFunc(a.Steps, func(s *changeset.Step) bool {
		if s.Current != nil {
			return false
		}
		_, err := s.Kind.Get(ctx, p.conn, s.Name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		return err == nil
	})
}

// awaitDeletions is that of apply for the groups of the services.
func (p *project) awaitDeletions(ctx context.Context) error {
	a := changeset.Applier{App: p.App, Conn: p.conn}
	for _, s := range p.model.Services {
		if p.cluster.Groups[s.ID].GetState() == pb.Group_DELETING {
			a.Documents = append(a.Documents, p.documentOf(resource.Groups, s))
		}
	}
	if len(a.Documents) == 0 {
		return nil
	}
	if err := a.AwaitDeletions(ctx); err != nil {
		return err
	}
	return p.readNamespace(ctx)
}
