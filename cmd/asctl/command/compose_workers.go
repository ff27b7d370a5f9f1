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
	isWorker := q.cluster.Groups[o.Service].GetBusyCheck() != nil
	if o.Action != apply.Delete || !o.IsLast || isWorker || q.Flags.DryRun {
		return "", nil
	}
	for _, t := range q.turns {
		instances, err := q.finishing(ctx, t.ID)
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

// finishing returns the names of a service's instances that run only to end their tasks.
func (p *project) finishing(ctx context.Context, id string) (names []string, _ error) {
	query := resource.Query{Parent: p.groupName(id), Filter: "state = TERMINATING_PROCEED"}
	_, items, err := resource.Instances.List(ctx, p.conn, query, 0)
	for _, m := range items {
		if i := m.(*pb.Instance); i.Finishing {
			names = append(names, i.Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// patientWith returns a call whose waits outlast the tasks of a service, unless --timeout says otherwise.
func (p *project) patientWith(id string) *call {
	check := p.cluster.Groups[id].GetBusyCheck()
	if check == nil || p.Flags.DryRun || p.Flags.Timeout > 0 {
		return p.call
	}
	patient := &call{App: new(*p.App), command: p.command}
	patient.Flags.Timeout = check.MaxBusyTime.AsDuration() + shrinkTimeout
	return patient
}
