package command

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
)

// takeOperations performs the pending operations that the function selects, until it selects no more.
func (q *sequence) takeOperations(ctx context.Context, selects func(apply.Operation) bool) error {
	for {
		n := slices.IndexFunc(q.pending, selects)
		if n < 0 {
			return nil
		}
		o := q.pending[n]
		q.pending = slices.Delete(q.pending, n, n+1)
		if err := q.perform(ctx, o); err != nil {
			return err
		}
	}
}

func (q *sequence) mayPerform(o apply.Operation) bool {
	if o.IsLast || !q.areReady(o.Awaits) {
		return false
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
	switch o.Action {
	case apply.Reclaim:
		err = q.backups().reclaim(ctx, q.plan.Backup)
	case apply.Delete:
		err = q.deleteOrphan(ctx, q.orphan(o.Service))
	case apply.Write:
		err = q.takeTurn(ctx, q.turn(o.Service))
	case apply.Adjust:
		err = q.patch(ctx, o.Patch)
	case apply.Reroute:
		err = q.patch(ctx, o.Patch)
		if err == nil {
			q.report(resource.Groups, o.Group.Name, "updated")
		}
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
		wasOvertaken := len(patch.Paths) == 0 && status.Code(err) == codes.AlreadyExists // by an equal apply
		if err != nil && !wasOvertaken {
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
		deleting.call = &call{App: new(*p.App), command: p.command}
		deleting.Out = p.Err
	}
	p.noteContents(ctx, s)
	return deleting.deleteService(ctx, s, resource.Deletion{Force: true})
}
