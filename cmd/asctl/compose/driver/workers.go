package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// deleteSources deletes metric sources of the project. One stays if a rule or an alarm from elsewhere reads it.
func (p *project) deleteSources(ctx context.Context, ids []string, word string) (err error) {
	for _, id := range ids {
		name := p.cluster.Sources[id].Name
		if !p.Flags.DryRun { // the server would refuse, since the rules are still there
			_, err = resource.MetricSources.Delete(ctx, p.conn, name, resource.Deletion{})
		}
		switch {
		case changeset.IsGoneOrGoing(err):
		case client.Reason(err) == "IN_USE":
			p.Note("warning: metric source %s stays: %v", id, err)
		case err != nil:
			return fmt.Errorf("delete metric source %s: %w", id, err)
		default:
			p.Report(resource.MetricSources, name, word)
		}
	}
	return nil
}

// checkSources polls for each rule that reads a source of the namespace. A group of size 0 is ready without a number, and
// would stay empty.
func (q *sequence) checkSources(ctx context.Context) (failures error) {
	for _, t := range q.turns {
		for _, rule := range t.Rules {
			if !q.verifies(t) || !q.readsOwnSource(rule.Spec) {
				continue
			}
			if err := q.WaitForRule(ctx, q.groupName(t.ID), rule.ID); err != nil {
				failures = errors.Join(failures, fmt.Errorf("service %s is applied, but %w", t.Name, err))
			}
		}
	}
	return failures
}

// readsOwnSource is false for a rule with a source of the nodes, which cannot be tested.
func (q *sequence) readsOwnSource(rule proto.Message) bool {
	return slices.ContainsFunc(resource.SourcesReadBy(rule), func(id string) bool {
		declares := func(t *turn) bool {
			return slices.ContainsFunc(t.Sources, func(s translate.Source) bool { return s.ID == id })
		}
		return q.cluster.Sources[id] != nil || slices.ContainsFunc(q.turns, declares)
	})
}

// verifies reports whether the command tests the workers and the sources of the service.
func (q *sequence) verifies(t *turn) bool {
	isWanted := q.Flags.Wait || t.hasSources()
	return isWanted && !q.Flags.DryRun
}

// restoreQueues follows a failed walk. A worker that keeps its old version must be sized as that version was.
func (q *sequence) restoreQueues(ctx context.Context, turns []*turn) {
	for _, t := range turns {
		steps := slices.DeleteFunc(slices.Clone(t.planned), func(s *changeset.Step) bool { return !q.changesQueue(s) })
		had := q.cluster.Groups[t.ID]
		keepsBounds := had.GetMinSize() == t.Group.GetMinSize() && had.GetMaxSize() == t.Group.GetMaxSize()
		triesNewBounds := t.followsQueue() && !keepsBounds
		isResized := len(steps) > 0 || triesNewBounds
		if !t.isWritten || q.Flags.DryRun || !isResized {
			continue
		}
		if err := q.undoIfHeldBack(ctx, t, steps); err != nil && !isSuperseded(err) {
			q.Note("warning: the old version of service %s may be sized by the queue of the new one: %v", t.Name, err)
		}
	}
}

// changesQueue leaves out a new source, which sizes nothing without its rule.
func (q *sequence) changesQueue(s *changeset.Step) bool {
	if s.Kind != resource.Rules {
		return s.Kind == resource.MetricSources && s.Current != nil && s.Changes()
	}
	didRead := s.Current != nil && q.readsOwnSource(s.Current)
	willRead := s.Document != nil && q.readsOwnSource(s.Document.Spec)
	reads := didRead || willRead
	return reads && s.Changes()
}

// undoIfHeldBack puts the rule, the source and the sizes back if the deploy was rolled back. It also does so if no
// worker has answered in an apply without a deploy, as with wrong names of queues.
func (q *sequence) undoIfHeldBack(ctx context.Context, t *turn, steps []*changeset.Step) error {
	if err := q.checkMark(ctx); err != nil || t.IsNew() {
		return err
	}
	g, err := pb.NewGroupServiceClient(q.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: q.groupName(t.ID)})
	had := q.cluster.Groups[t.ID]
	hasFailedWithoutDeploy := t.progress.Unanswered && g.GetRefresh().GetId() == had.GetRefresh().GetId()
	keepsVersion := app.IsHeldBack(g) || hasFailedWithoutDeploy
	if err != nil || !keepsVersion {
		return err
	}
	sizes := &pb.Group{Name: g.Name, MinSize: had.MinSize, MaxSize: had.MaxSize}
	failures := q.patch(ctx, apply.Patch{Group: sizes, Paths: []string{"min_size", "max_size"}})
	for _, s := range steps {
		if err := q.undo(ctx, s); err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		q.Note("%s: %s is as before, for the old version", t.Name, resource.NounAndName(s.Name))
	}
	return failures
}

func (q *sequence) undo(ctx context.Context, s *changeset.Step) (err error) {
	if s.Current == nil {
		_, err = s.Kind.Delete(ctx, q.conn, s.Name, resource.Deletion{})
		return err
	}
	old := proto.Clone(s.Current)
	old.ProtoReflect().Clear(old.ProtoReflect().Descriptor().Fields().ByName("etag"))
	if s.Document == nil {
		_, err = s.Kind.Create(ctx, q.conn, s.Name, old)
	} else {
		_, err = s.Kind.Update(ctx, q.conn, old, s.Paths)
	}
	return err
}

// readFormerWorkers asks the groups whose spec may not describe all of their instances. One without a check refuses.
func (p *project) readFormerWorkers(ctx context.Context) error {
	p.cluster.FormerWorkers = map[string]bool{}
	for id, g := range p.cluster.Groups {
		mayHaveOld := p.cluster.Unsettled[id] || g.Counts.GetOutdated() > 0 || g.Counts.GetTotal() > g.Counts.GetInService()
		if !mayHaveOld || apply.IsWorker(g) || !p.owner().Owns(g.Labels) {
			continue
		}
		_, err := pb.NewInstanceServiceClient(p.conn).CheckBusy(ctx, &pb.CheckBusyRequest{Parent: g.Name})
		if changeset.UnlessWithheld(err) != nil && !changeset.IsGoneOrGoing(err) {
			return err
		}
		p.cluster.FormerWorkers[id] = err == nil
	}
	return nil
}

// checkStayingWorkers refuses to delete services under a worker of the project that is not among them, as after a rename.
func (p *project) checkStayingWorkers(services []*translate.Service, how resource.Deletion) error {
	for _, id := range slices.Sorted(maps.Keys(p.cluster.Groups)) {
		g := p.cluster.Groups[id]
		goes := slices.ContainsFunc(services, func(s *translate.Service) bool { return s.ID == id })
		mayWork := p.cluster.HasWorkers(id) && g.Counts.GetTotal()+g.Counts.GetTerminating() > 0
		if mayWork && !goes && !how.SkipHooks && p.owner().Owns(g.Labels) {
			return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
				"service %s would stay, and its tasks may need the others: add its file or profile, or first run %s",
				id, resource.CommandOn(g.Name, "group delete", "--force", "--wait"))}
		}
	}
	return nil
}

// findFinishing returns why an orphan cannot go yet, or "". The old instances of any service may use it until they end.
func (q *sequence) findFinishing(ctx context.Context, o apply.Operation) (string, error) {
	if o.Action != apply.Delete || q.Flags.DryRun {
		return "", nil
	}
	groups, err := changeset.ListByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace)
	if err != nil {
		return "", err
	}
	if g := groups[o.Service]; apply.HidesTasks(g) { // it has launched since the plan was checked
		shrink := resource.CommandOn(g.Name, "group update", "--min", "0", "--max", "0")
		return fmt.Sprintf("waiting for a task of service %s; to launch no further instance: %s", o.Service, shrink), nil
	}
	if g := groups[o.Service]; apply.IsUnchecked(g) && g.Counts.GetTerminating() > 0 {
		return "waiting until the last instances of service " + o.Service + " have left", nil
	}
	if !o.IsLast || q.cluster.HasWorkers(o.Service) {
		return "", nil
	}
	for _, t := range q.turns {
		if reason, err := q.findLeaving(ctx, t); err != nil || reason != "" {
			return reason, err
		}
		instances, err := q.finishing(ctx, t.ID, groups[t.ID])
		if err != nil {
			return "", err
		}
		if len(instances) > 0 {
			remove := resource.CommandOn(instances[0], "instance remove", "--force")
			return fmt.Sprintf("waiting for a task of service %s; to end it: %s", t.Name, remove), nil
		}
	}
	return "", nil
}

// findLeaving names an instance of the service that has yet to pass a terminating job, or returns "". A worker is still at
// its task while any hook holds it.
func (q *sequence) findLeaving(ctx context.Context, t *turn) (string, error) {
	counts := map[string]bool{} // by id; a wait outlasts its hook
	add := func(id string, h *pb.LifecycleHook) {
		holdsTask := q.cluster.HasWorkers(t.ID) && !slices.Equal(h.Causes, onlyUnhealthy)
		holdsWork := h.Job != nil || holdsTask
		if h.Transition == pb.LifecycleHook_TERMINATING && holdsWork {
			counts[id] = true
		}
	}
	for _, h := range q.cluster.Hooks {
		if resource.GroupIn(h.Name) == t.ID {
			add(output.Last(h.Name), h)
		}
	}
	for _, h := range t.Hooks {
		add(h.ID, h.Spec)
	}
	holds := func(w *pb.Instance_Wait) bool {
		holdsWork := w.Job != "" || counts[output.Last(w.Hook)]
		return w.EndTime == nil && holdsWork
	}
	query := resource.Query{Parent: q.groupName(t.ID), Filter: "state != IN_SERVICE"}
	_, items, err := resource.Instances.List(ctx, q.conn, query, 0)
	for _, m := range items {
		i := m.(*pb.Instance)
		isBeforeHooks := i.State == pb.Instance_TERMINATING && len(counts) > 0
		isHeld := i.State == pb.Instance_TERMINATING_WAIT && slices.ContainsFunc(i.Waits, holds)
		if isBeforeHooks || isHeld {
			return fmt.Sprintf("waiting for a hook of service %s: see %s", t.Name, resource.CommandOn(i.Name, "explain instance")), nil
		}
	}
	return "", err
}

// onlyUnhealthy are the causes of a hook that holds no instance that works.
var onlyUnhealthy = []pb.LifecycleHook_Cause{pb.LifecycleHook_UNHEALTHY}

// finishing returns the names of a service's instances that run only to end their tasks. g is its group, or nil.
func (p *project) finishing(ctx context.Context, id string, g *pb.Group) (names []string, _ error) {
	query := resource.Query{Parent: p.groupName(id), Filter: "state = TERMINATING_PROCEED"}
	if g.GetSingleUse() {
		query.Filter = "state != TERMINATED AND state != DETACHED AND state != WARMED"
	}
	_, items, err := resource.Instances.List(ctx, p.conn, query, 0)
	for _, m := range items {
		i := m.(*pb.Instance)
		isOldSingleUse := g.GetSingleUse() && i.Configuration.GetVersion() != g.LaunchConfiguration.GetVersion()
		mayWork := isOldSingleUse && i.Health != pb.Instance_UNHEALTHY
		if i.Finishing || mayWork {
			names = append(names, i.Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// patientWith returns a call whose waits outlast the tasks and terminating jobs of a service, unless --timeout says otherwise.
func (p *project) patientWith(id string) *app.App {
	longest := p.cluster.Groups[id].GetBusyCheck().GetMaxBusyTime().AsDuration()
	for _, h := range p.cluster.Hooks {
		if resource.GroupIn(h.Name) == id && h.Job != nil && h.Transition == pb.LifecycleHook_TERMINATING {
			job := autoscaling.JobSpec{Timeout: h.Job.Timeout.AsDuration()}
			longest += job.TimeoutOrDefault()
		}
	}
	if longest == 0 || p.Flags.DryRun || p.Flags.Timeout > 0 {
		return p.App
	}
	patient := new(*p.App)
	patient.Flags.Timeout = longest + shrinkTimeout
	return patient
}
