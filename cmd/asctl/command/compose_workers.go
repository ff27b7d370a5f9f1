package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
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
		case isGoneOrGoing(err):
		case client.Reason(err) == "IN_USE":
			p.Note("warning: metric source %s stays: %v", id, err)
		case err != nil:
			return fmt.Errorf("delete metric source %s: %w", id, err)
		default:
			p.report(resource.MetricSources, name, word)
		}
	}
	return nil
}

// sourcePatience is how long a queue that has just started may take to answer.
const sourcePatience = 30 * time.Second

// checkSources polls for each rule that reads a source of the namespace. A group of size 0 is ready without a number, and
// would stay empty. Only x-as.queue fails the apply: the queue or table of another source may appear with the first task.
func (p *project) checkSources(ctx context.Context) (failures error) {
	deadline := time.Now().Add(min(sourcePatience, cmp.Or(p.Flags.Timeout, sourcePatience)))
	for _, t := range p.plan.Turns {
		for _, rule := range t.Rules {
			isOfQueue := t.IsOfQueue(p.groupName(t.ID) + "/rules/" + rule.ID)
			failure, err := p.pollFor(ctx, rule.Spec)
			for isOfQueue && failure != "" && time.Now().Before(deadline) {
				if client.Sleep(ctx, time.Second) != nil {
					return app.Exit{Code: app.ExitInterrupted, Err: errors.New("detached; see asctl doctor")}
				}
				failure, err = p.pollFor(ctx, rule.Spec)
			}
			blind := fmt.Sprintf("service %s: rule %s starts no instance until source %s has a number: %s",
				t.Name, rule.ID, sourceReadBy(rule.Spec), failure)
			switch {
			case isOfQueue && err != nil: // another rule may read a source of the nodes, which cannot be tested
				failures = errors.Join(failures, fmt.Errorf("service %s is applied, but its queue cannot be tested: %w", t.Name, err))
			case failure == "":
			case isOfQueue:
				failures = errors.Join(failures, errors.New(blind))
			default:
				p.Note("warning: %s", blind)
			}
		}
	}
	return failures
}

// pollFor returns why the rule's source has no number, or "".
func (p *project) pollFor(ctx context.Context, rule *pb.Rule) (string, error) {
	id := sourceReadBy(rule)
	if id == "" {
		return "", nil
	}
	metric := cmp.Or(rule.GetLoad().GetMetric(), rule.GetTargetTracking().GetMetric())
	request := &pb.TestMetricSourceRequest{Name: autoscaling.MetricSourceResource(p.model.Namespace, id), Query: metric.Query}
	poll, err := pb.NewMetricSourceServiceClient(p.conn).TestMetricSource(ctx, request)
	return poll.GetFailure(), err
}

// restoreQueues follows a failed walk. A worker that keeps its old version must be sized by the queue of that version.
func (q *sequence) restoreQueues(ctx context.Context) {
	for _, t := range q.turns {
		for _, s := range t.planned {
			isUpdated := t.isWritten && !q.Flags.DryRun && s.current != nil && len(s.paths) > 0
			if !isUpdated || !t.IsOfQueue(s.name) {
				continue
			}
			if err := q.undoIfHeldBack(ctx, t, s); err != nil && !isSuperseded(err) {
				q.Note("warning: the old version of service %s may be sized by the queue of the new one: %v", t.Name, err)
			}
		}
	}
}

func (q *sequence) undoIfHeldBack(ctx context.Context, t *turn, s *step) error {
	if err := q.checkMark(ctx); err != nil {
		return err
	}
	g, err := pb.NewGroupServiceClient(q.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: q.groupName(t.ID)})
	if err != nil || !app.IsHeldBack(g) {
		return err
	}
	old := proto.Clone(s.current).ProtoReflect()
	old.Clear(old.Descriptor().Fields().ByName("etag"))
	if _, err := s.kind.Update(ctx, q.conn, old.Interface(), s.paths); err != nil {
		return err
	}
	q.Note("%s: %s is as before, for the old version", t.Name, resource.NounAndName(s.name))
	return nil
}

// findFinishing returns why an orphan cannot go yet, or "". The old instances of any service may use it until they end.
func (q *sequence) findFinishing(ctx context.Context, o apply.Operation) (string, error) {
	isWorker := apply.IsWorker(q.cluster.Groups[o.Service])
	if o.Action != apply.Delete || !o.IsLast || isWorker || q.Flags.DryRun {
		return "", nil
	}
	groups, err := listByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace)
	if err != nil {
		return "", err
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
		holdsTask := q.cluster.Groups[t.ID].GetBusyCheck() != nil && !slices.Equal(h.Causes, onlyUnhealthy)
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
func (p *project) patientWith(id string) *call {
	longest := p.cluster.Groups[id].GetBusyCheck().GetMaxBusyTime().AsDuration()
	for _, h := range p.cluster.Hooks {
		if resource.GroupIn(h.Name) == id && h.Job != nil && h.Transition == pb.LifecycleHook_TERMINATING {
			job := autoscaling.JobSpec{Timeout: h.Job.Timeout.AsDuration()}
			longest += job.TimeoutOrDefault()
		}
	}
	if longest == 0 || p.Flags.DryRun || p.Flags.Timeout > 0 {
		return p.call
	}
	patient := &call{App: new(*p.App), command: p.command}
	patient.Flags.Timeout = longest + shrinkTimeout
	return patient
}
