package driver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// takeOperations performs the operations that are due and not held. Only a turn can be overtaken, and only by the
// operations of other services: all else prepares what follows it.
func (q *sequence) takeOperations(ctx context.Context) error {
	var held []string
	for {
		n := slices.IndexFunc(q.pending, func(o apply.Operation) bool { return q.mayPerform(o) && !slices.Contains(held, o.Service) })
		if n < 0 {
			return nil
		}
		o := q.pending[n]
		switch isHeld, err := q.isHeld(ctx, o); {
		case err != nil, isHeld && o.Action != apply.Write:
			return err
		case isHeld:
			held = append(held, o.Service)
			continue
		}
		delete(q.holds, o.Service)
		q.pending = slices.Delete(q.pending, n, n+1)
		if err := q.perform(ctx, o); err != nil {
			return err
		}
	}
}

func (q *sequence) mayPerform(o apply.Operation) bool {
	if !q.areReady(o.Awaits) {
		return false
	}
	if o.IsLast {
		return q.isClosing
	}
	if o.Action == apply.Write {
		return q.mayTakeTurn(o.Service)
	}
	return len(o.Precedes) == 0 || slices.ContainsFunc(o.Precedes, q.mayTakeTurn)
}

func (q *sequence) mayTakeTurn(id string) bool {
	t := q.turn(id)
	willFail := slices.ContainsFunc(q.turns, func(t *turn) bool { return t.progress.Failing && t.isRequired })
	return !willFail && q.isDue(t) && !q.yieldsToRestore(t)
}

// perform carries out an operation, and prints it. In a dry run it only prints.
func (q *sequence) perform(ctx context.Context, o apply.Operation) (err error) {
	if o.LeavesPools() {
		if err := q.deleteLatencyRule(ctx, o.Service); err != nil {
			return err
		}
	}
	switch o.Action {
	case apply.Reclaim:
		err = q.backups().Reclaim(ctx, q.plan.Backup)
	case apply.Delete:
		if err := q.checkProtectedTasks(ctx, q.plan.Deleted(apply.First, apply.Last)); err != nil {
			return err
		}
		err = q.deleteOrphan(ctx, q.orphan(o.Service))
	case apply.Write:
		err = q.takeTurn(ctx, q.turn(o.Service))
	case apply.Adjust:
		err = q.patch(ctx, o.Patch)
	case apply.Reroute:
		err = q.patch(ctx, o.Patch)
		if err == nil {
			q.Report(resource.Groups, o.Group.Name, "updated")
		}
	}
	return err
}

// retreat follows a failed walk. It takes from each service whose deploy has failed the routes that it was to take over.
func (q *sequence) retreat(ctx context.Context, turns []*turn) {
	for _, t := range turns {
		if !t.isWritten || !t.MayRetreat() || t.progress.Ready {
			continue
		}
		if ctx.Err() != nil { // asctl is interrupted, and the deploy goes on
			q.Note("warning: service %s may share its new host names with the services that had them, until an apply succeeds", t.Name)
			continue
		}
		groups, err := changeset.ListByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace)
		if o := t.Retreat(groups); o != nil && app.IsHeldBack(groups[t.ID]) {
			err = q.perform(ctx, *o)
		}
		if err != nil && !isSuperseded(err) {
			q.Note("warning: the old version of service %s may get requests for its new host names: %v", t.Name, err)
		}
	}
}

// deleteLatencyRule is for a service that gives up its last host name. The server keeps a group with one in its pool.
func (q *sequence) deleteLatencyRule(ctx context.Context, id string) error {
	rules, err := changeset.ListByID[*pb.Rule](ctx, q.conn, resource.Rules, q.groupName(id))
	hasHadTurn := q.plan.Turn(id) != nil && q.turn(id).isWritten && !q.Flags.DryRun
	for _, rule := range rules {
		goesAtTurn := !hasHadTurn && slices.ContainsFunc(q.whole.Steps, func(s *changeset.Step) bool { return s.Name == rule.Name })
		if rule.GetLatency() != nil && !goesAtTurn {
			err = q.whole.Delete(ctx, &changeset.Step{Kind: resource.Rules, Name: rule.Name})
		}
	}
	if changeset.IsGoneOrGoing(err) {
		return nil
	}
	return err
}

func (p *project) patch(ctx context.Context, patches ...apply.Patch) (err error) {
	if p.Flags.DryRun {
		return nil
	}
	for _, patch := range patches {
		name := patch.Group.Name
		if len(patch.Paths) == 0 {
			_, err = resource.Groups.Create(ctx, p.conn, name, patch.Group)
		} else {
			_, err = resource.Groups.Update(ctx, p.conn, patch.Group, patch.Paths)
		}
		wasCreated := len(patch.Paths) == 0 && status.Code(err) == codes.AlreadyExists // by an equal apply
		wasDeleted := p.plan.Turn(output.Last(name)) == nil && changeset.IsGoneOrGoing(err)
		if err != nil && !wasCreated && !wasDeleted {
			return fmt.Errorf("group %s: %w", resource.ShortName(name), err)
		}
	}
	return nil
}

// orphan returns a service that the files no longer have.
func (p *project) orphan(id string) *translate.Service {
	return &translate.Service{Name: id, ID: id, At: p.model.Services[0].At}
}

func (p *project) deleteOrphan(ctx context.Context, s *translate.Service) error {
	deleting := *p
	if p.Flags.FormatGiven { // standard output is for the results
		deleting.App = new(*p.App)
		deleting.Out = p.Err
	}
	p.noteContents(ctx, s)
	mustBeEmpty := apply.IsUnchecked(p.cluster.Groups[s.ID]) // without Force, the server checks that as it deletes
	err := deleting.deleteTogether(ctx, []*translate.Service{s}, resource.Deletion{Force: !mustBeEmpty, UnlessProtectedTask: true})
	if client.Reason(err) != "IN_USE" {
		return err
	}
	if mustBeEmpty {
		p.Note("service %s stays, since it may just have taken a task: repeat the command when it has no instances", s.Name)
		return err
	}
	// IN_USE has several causes. If it is a task that has begun since the last check, another check has the advice.
	return cmp.Or(p.checkProtectedTasks(ctx, []string{s.ID}), err)
}
