package driver

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Apply is apply for Compose files.
func Apply(ctx context.Context, c *app.App, in *Files, flags *Flags) error {
	p, err := openProject(ctx, c, in, flags, true)
	if err != nil {
		return err
	}
	defer p.board.done()
	if flags.Prune {
		c.Note("note: --prune has no effect on Compose files: omitted keys are always reset, and --remove-orphans deletes services")
	}
	whole, err := p.prepare(ctx)
	p.noteRepeats()
	if err != nil {
		return err
	}
	wish, err := p.wish()
	if err != nil {
		return err
	}
	return p.withMark(ctx, wish, func(ctx context.Context) error { return p.carryOut(ctx, whole) })
}

// carryOut walks through the plan, and says how it has ended.
func (p *project) carryOut(ctx context.Context, whole *changeset.Applier) error {
	whole, err := p.renewPlan(ctx, whole)
	if err != nil {
		return err
	}
	var names []string
	for _, d := range whole.Documents {
		names = append(names, changeset.DocumentName(d))
	}
	refreshes, err := changeset.NewRollout(ctx, p.App, names...)
	if err != nil {
		return err
	}
	q := newSequence(p, whole)
	q.showQueued()
	err = q.run(ctx)
	if err != nil {
		err = q.fail(ctx, err)
	} else {
		err = p.deleteSources(ctx, p.plan.PrunedSources, "pruned")
	}
	if err := errors.Join(whole.ShowResults(), err); err != nil || p.Flags.DryRun {
		return err
	}
	if err := p.deleteUnusedSecrets(ctx, "pruned"); err != nil {
		p.Note("warning: unused secrets stay until the next apply: %v", err)
	}
	refreshes.CheckImages(ctx, whole.Steps)
	p.board.done()
	p.repeats.save()
	return p.finish(ctx, refreshes)
}

// write gives the server the documents of a service, once.
func (q *sequence) write(ctx context.Context, t *turn) error {
	if t.isWritten {
		return nil
	}
	t.isWritten = true
	for _, id := range t.JobGroups {
		if err := q.write(ctx, q.turn(id)); err != nil {
			return err
		}
	}
	if err := q.setSecrets(ctx, t.Service); err != nil {
		return err
	}
	all, err := q.prepareSteps(ctx, t)
	steps := all
	for err == nil && len(steps) > 0 {
		err = q.applyStep(ctx, t, steps[0])
		steps = steps[1:]
	}
	if err != nil {
		for _, s := range steps {
			if s.IsTaken { // it was sent ahead, so this only prints
				err = errors.Join(err, q.applyStep(ctx, t, s))
			}
		}
		return err
	}
	if err := q.whole.SettleNextVersions(ctx, all); err != nil {
		return err
	}
	if err := q.patch(ctx, t.Afterwards...); err != nil {
		return err
	}
	return q.deployAgain(ctx, t.Service)
}

// prepareSteps makes the changes that have to precede the documents of a service. It compares those again, since the
// services before it may have taken long.
func (q *sequence) prepareSteps(ctx context.Context, t *turn) ([]*changeset.Step, error) {
	if q.Flags.DryRun {
		return t.planned, nil
	}
	if err := q.sendHooks(ctx, t); err != nil {
		return nil, err
	}
	if err := q.shrink(ctx, t.Service); err != nil {
		return nil, err
	}
	a, err := q.compareAgain(ctx, t)
	if err != nil {
		return nil, err
	}
	if !t.IsNew() {
		if err := a.SendAhead(ctx); err != nil {
			return a.Steps, err
		}
	}
	return a.Steps, a.PrepareDeploys(ctx)
}

func (q *sequence) compareAgain(ctx context.Context, t *turn) (*changeset.Applier, error) {
	silent := *q.App // the first comparison has printed the warnings
	silent.Err = io.Discard
	a, err := q.compare(ctx, &silent, t.Turn)
	if err == nil {
		a.App = q.App
	}
	return a, err
}

// sendHooks gives a service its hooks before it starts or stops a container. It prints only those that it prunes.
func (q *sequence) sendHooks(ctx context.Context, t *turn) error {
	if !slices.ContainsFunc(t.planned, func(s *changeset.Step) bool { return s.Kind == resource.Hooks && s.Changes() }) {
		return nil
	}
	if err := q.emptyBeforePrune(ctx, t); err != nil {
		return err
	}
	a, err := q.compareAgain(ctx, t)
	if err != nil {
		return err
	}
	for _, s := range a.Steps {
		switch {
		case s.Kind != resource.Hooks, !s.Changes():
		case s.Document == nil:
			if err := a.Delete(ctx, s); err != nil {
				return err
			}
		default:
			err := a.Take(ctx, s)
			comesLater := status.Code(err) == codes.AlreadyExists || a.IsCuredByOthers(s, err)
			if err != nil && !comesLater {
				return s.Locate(err)
			}
		}
	}
	return nil
}

// emptyBeforePrune stops a service that becomes one that runs once, while it still has its terminating jobs.
func (q *sequence) emptyBeforePrune(ctx context.Context, t *turn) error {
	hasStopJob := func(s *changeset.Step) bool {
		h, _ := s.Current.(*pb.LifecycleHook)
		return h.GetJob() != nil && !resource.HasLaunchJob(h)
	}
	if !t.Once || !slices.ContainsFunc(t.planned, hasStopJob) {
		return nil
	}
	none := &pb.Group{Name: q.groupName(t.ID), MinSize: new(int32(0)), MaxSize: new(int32(0))}
	hasAny := func(g *pb.Group) bool { return g.GetCounts().GetTotal() > 0 }
	return q.resize(ctx, t.Service, none, hasAny, "no container", "can lose its hooks with none")
}

// plannedVerb returns what the plan does to a resource, in one operation or in several, or "" for nothing.
func (t *turn) plannedVerb(name string) string {
	for _, s := range t.planned {
		isNewGroup := s.Kind == resource.Groups && t.IsNew()
		switch {
		case s.Name != name:
		case s.Current == nil, isNewGroup:
			return "created"
		case s.Changes():
			return "updated"
		}
	}
	return ""
}

func (q *sequence) applyStep(ctx context.Context, t *turn, s *changeset.Step) error {
	whole := q.whole
	if s.Document == nil {
		return whole.Delete(ctx, s)
	}
	result, verb, err := whole.Change(ctx, s)
	if s.Current == nil && status.Code(err) == codes.AlreadyExists { // an equal apply runs
		var again *changeset.Step
		again, err = whole.PlanDocument(ctx, s.Document)
		if err == nil {
			result, verb, err = whole.Change(ctx, again)
		}
	}
	if err != nil {
		return changeset.AtDocument(s.Document, err)
	}
	if c, ok := result.(*pb.Configuration); ok {
		t.configuration = s.Document
		t.version = c.Version
	}
	wasCheckedInPart := result == nil || s.Kind == resource.Configurations || s.Kind == resource.Hooks
	if q.Flags.DryRun && s.Changes() && wasCheckedInPart {
		result = proto.Clone(s.Document.Spec)
		resource.SetText(result, "name", s.Name)
	}
	return whole.Show(ctx, s, masked(t.Service, result), cmp.Or(t.plannedVerb(s.Name), verb))
}

// deployAgain starts a refresh of a group that was rolled back or whose command had failed, unless another has started
// since the command began. So two commands that run together try once.
func (p *project) deployAgain(ctx context.Context, service *translate.Service) error {
	was := p.cluster.Groups[service.ID]
	if !app.IsHeldBack(was) {
		return nil
	}
	if p.Flags.DryRun {
		p.Report(resource.Groups, was.Name, "deployed again")
		return nil
	}
	groups := pb.NewGroupServiceClient(p.conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: was.Name})
	if err != nil || !app.IsHeldBack(g) || g.Refresh.GetId() != was.Refresh.GetId() {
		return err
	}
	_, err = groups.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: was.Name})
	switch {
	case client.Reason(err) == "NO_CHANGE":
		return nil
	case err != nil:
		return changeset.AtDocument(p.documentOf(resource.Groups, service), err)
	}
	p.Report(resource.Groups, was.Name, "deployed again")
	return nil
}
