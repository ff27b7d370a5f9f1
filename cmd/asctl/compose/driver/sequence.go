package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// sequence walks through the operations of a plan. Each is performed as soon as the services that it needs are ready,
// so independent services start together. A dry run is the same walk, in which each service is ready at once.
type sequence struct {
	*project
	whole *changeset.Applier
	turns []*turn
	// pending are the operations that are still to come.
	pending []apply.Operation
	// holds are by the id of the service whose operation waits for a job.
	holds map[string]*hold
	// isClosing reports that only the last operations are left.
	isClosing bool
	// tolerated are the failures of services that none requires.
	tolerated []error
	// showRestores lets a dry run print all restores at the first one, since only the server assigns them to groups.
	showRestores sync.Once
}

// turn is the state of one service in a sequence.
type turn struct {
	*apply.Turn
	// planned is how its documents differed from the server before the first change.
	planned []*changeset.Step
	// configuration is its document, and version the one with that content which the command has written or found.
	configuration *manifest.Document
	version       int32
	// changes reports whether the command has anything to do for the service.
	changes bool
	// isAwaited reports whether the command waits for it, and isRequired whether its failure ends the command.
	isAwaited, isRequired bool
	// isWritten reports that the server has its documents, and applied that it has had its turn.
	isWritten, applied, ended bool
	readiness                 *app.Readiness
	progress                  app.Progress
	// wait is what it waits for now, and told what was last printed.
	wait, told remark
}

func (t *turn) isFollowed() bool { return t.applied && !t.ended }

// holdsOthers reports whether the services that depend on this one have to wait.
func (t *turn) holdsOthers() bool { return !t.ended && !t.progress.Usable }

// isOnItsWay reports whether the service is starting, and has had no trouble of its own.
func (t *turn) isOnItsWay() bool { return t.isFollowed() && !t.readiness.HasStalled() }

func newSequence(p *project, whole *changeset.Applier) *sequence {
	q := &sequence{project: p, whole: whole, pending: slices.Clone(p.plan.Operations), holds: map[string]*hold{}}
	hasTasks := slices.ContainsFunc(p.plan.Turns, (*apply.Turn).HasTask)
	tasksFollow := hasTasks && len(p.plan.Backup.Groups) > 0 // the restores, and they may need any service
	for _, service := range p.plan.Turns {
		t := &turn{Turn: service}
		t.planned = slices.DeleteFunc(slices.Clone(whole.Steps), func(s *changeset.Step) bool { return serviceOf(s) != service.ID })
		t.changes = slices.ContainsFunc(t.planned, (*changeset.Step).Changes) || app.IsHeldBack(p.cluster.Groups[service.ID])
		t.isRequired = p.plan.DelaysTurn(service)
		t.isAwaited = p.Flags.Wait || p.plan.Awaits(service) || tasksFollow
		q.turns = append(q.turns, t)
	}
	testsSources := slices.ContainsFunc(q.turns, (*turn).hasSources) // which may read any service
	isOptional := map[*turn]bool{}
	for _, t := range slices.Backward(q.turns) { // a service comes before those that depend on it
		t.isAwaited = t.isAwaited || testsSources
		t.isRequired = t.isRequired || !isOptional[t]
		for _, d := range t.DependsOn {
			other := q.turn(d.ID)
			other.isAwaited = other.isAwaited || t.isAwaited || t.changes
			other.isRequired = other.isRequired || d.Required
			isOptional[other] = isOptional[other] || !d.Required
		}
	}
	return q
}

func (q *sequence) turn(id string) *turn {
	return q.turns[slices.IndexFunc(q.turns, func(t *turn) bool { return t.ID == id })]
}

// run performs the whole plan.
func (q *sequence) run(ctx context.Context) error {
	if err := q.follow(ctx); err != nil {
		return err
	}
	if _, err := q.runStaleTasks(ctx); err != nil {
		return err
	}
	if err := q.settle(ctx); err != nil {
		return err
	}
	if err := q.checkSources(ctx); err != nil {
		return err
	}
	q.isClosing = true
	for _, o := range q.pending {
		if o.Action == apply.Delete && !q.mayPerform(o) {
			q.Note("warning: service %s is not deleted, since another service has failed", o.Service)
		}
	}
	if q.isDone() {
		return nil
	}
	if err := q.follow(ctx); err != nil {
		return err
	}
	return q.settle(ctx)
}

// confirm follows all services again if the command is to say "ready". One may have failed, or got another version,
// while the command waited for something else.
func (q *sequence) confirm(ctx context.Context) error {
	for _, t := range q.turns {
		t.ended = !q.Flags.Wait
	}
	return q.follow(ctx)
}

func (q *sequence) isDone() bool {
	return !slices.ContainsFunc(q.turns, func(t *turn) bool { return !t.ended }) && !slices.ContainsFunc(q.pending, q.mayPerform)
}

func (q *sequence) follow(ctx context.Context) error {
	for { // ends, since each wait has a time limit
		err := q.advance(ctx)
		if err == nil && q.isDone() {
			return errors.Join(q.tolerated...)
		}
		if err == nil {
			err = q.PauseChecks(ctx, q.followed())
		}
		if lost := q.checkMark(ctx); lost != nil {
			return lost
		}
		if err != nil {
			q.noteUnapplied()
			return errors.Join(append(q.tolerated, err)...)
		}
	}
}

func (q *sequence) followed() (groups []*app.Readiness) {
	for _, t := range q.turns {
		if t.isFollowed() {
			groups = append(groups, t.readiness)
		}
	}
	return groups
}

// advance checks the services that are awaited, and performs the operations that are due.
func (q *sequence) advance(ctx context.Context) error {
	if err := q.checkAll(ctx); err != nil {
		return err
	}
	return q.takeOperations(ctx)
}

func (q *sequence) checkAll(ctx context.Context) error {
	for _, t := range q.turns {
		if err := q.check(ctx, t); err != nil {
			return err
		}
		mayBeNeeded := func(other *turn) bool { return other != t && other.isOnItsWay() }
		if t.isFollowed() && slices.ContainsFunc(q.turns, mayBeNeeded) {
			t.readiness.Excuse() // many files lack depends_on, and rely on restarts
		}
	}
	return nil
}

// takeTurn changes a service, and begins to follow it.
func (q *sequence) takeTurn(ctx context.Context, t *turn) error {
	if err := q.write(ctx, t); err != nil {
		return err
	}
	if err := q.restore(ctx, t); err != nil {
		return err
	}
	t.applied = true
	t.told.time = q.Now()
	q.board.set(t.Name, t.change())
	t.ended = !t.isAwaited
	t.readiness = q.FollowReadiness(q.groupName(t.ID))
	if err := q.followWorkers(ctx, t); err != nil {
		return err
	}
	if t.IsNew() {
		t.readiness.AskFor(t.Group.GetDesiredCapacity())
	}
	return q.check(ctx, t)
}

// isDue reports whether the service's turn has come.
func (q *sequence) isDue(t *turn) bool {
	waits := slices.ContainsFunc(t.DependsOn, func(d translate.Dependency) bool { return q.turn(d.ID).holdsOthers() })
	return !t.applied && !waits && q.areReady(t.Awaits)
}

func (q *sequence) areReady(ids []string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return !q.turn(id).progress.Ready })
}

// check reads how far a service is, and prints what is new.
func (q *sequence) check(ctx context.Context, t *turn) (err error) {
	if !t.isFollowed() {
		return nil
	}
	if q.Flags.DryRun {
		t.progress.Ready = true
		t.ended = true
		return nil
	}
	t.progress, err = t.readiness.Check(ctx)
	if err == nil && t.progress.Ready && q.Flags.Wait {
		err = q.checkVersion(ctx, t)
	}
	if err == nil && t.progress.Untried {
		err = q.askForWorker(ctx, t)
	}
	t.ended = err != nil || t.progress.Ready
	goesOn := ctx.Err() != nil || app.ExitCode(err) == app.ExitTimedOut
	if err != nil && !goesOn {
		q.board.set(t.Name, "failed")
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil && t.isRequired:
		return fmt.Errorf("service %s: %w", t.Name, err)
	case err != nil && q.verifies(t), err != nil && q.plan.HandsOverTo(t.Turn):
		q.tolerated = append(q.tolerated, fmt.Errorf("service %s: %w", t.Name, err))
	case err != nil:
		q.Note("warning: service %s, which none requires: %v", t.Name, err)
	case q.board != nil:
		q.showProgress(t)
	default:
		q.tell(t)
	}
	return nil
}

// checkVersion returns an error if the service is ready with other content than that of the files. It finds the
// changes of commands that set no mark.
func (q *sequence) checkVersion(ctx context.Context, t *turn) error {
	runs := t.progress.Version
	if output.Last(runs.GetName()) == t.ID {
		if runs.Version == t.version {
			return nil
		}
		request := &pb.GetConfigurationRequest{Name: changeset.DocumentName(t.configuration)}
		newest, err := pb.NewConfigurationServiceClient(q.conn).GetConfiguration(ctx, request)
		if err != nil {
			return err
		}
		differences := slices.Concat(t.configuration.Changes(newest), t.configuration.Omitted(newest))
		if newest.Version == runs.Version && len(differences) == 0 {
			return nil
		}
	}
	return fmt.Errorf("version %d was superseded by %s, which another command has deployed", t.version, resource.VersionName(runs))
}

func (q *sequence) noteUnapplied() {
	var names []string
	for _, t := range q.turns {
		if t.changes && !t.applied {
			names = append(names, t.Name)
			q.board.set(t.Name, "not applied")
		} else if !t.applied {
			q.board.set(t.Name, "unchanged")
		}
	}
	if len(names) > 0 {
		q.Note("not applied: %s (%d of %d services); repeat the command to continue",
			strings.Join(names, ", "), len(names), len(q.turns))
	}
	if slices.ContainsFunc(q.turns, func(t *turn) bool { return t.IsNew() && !t.applied }) {
		q.Note("note: each new service has a group already, which holds its names and launches nothing")
	}
}
