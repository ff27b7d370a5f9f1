package driver

import (
	"context"
	"errors"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
)

func (p *project) backups() changeset.Backups {
	return changeset.Backups{App: p.App, Namespace: p.namespace, Restore: p.request.Restore}
}

// mayRestore reports whether the service's turn includes a restore of the volumes that it lacks.
func (q *sequence) mayRestore(t *turn) bool { return slices.Contains(q.plan.Backup.Groups, t.ID) }

// yieldsToRestore reports whether the service is a task, and another whose turn has come may have data to restore.
func (q *sequence) yieldsToRestore(t *turn) bool {
	restores := func(other *turn) bool { return !other.Once && q.mayRestore(other) && q.isDue(other) }
	return t.Once && slices.ContainsFunc(q.turns, restores)
}

// restore follows the documents of a service. The server holds its launches and jobs until it has its volumes.
func (q *sequence) restore(ctx context.Context, t *turn) error {
	if q.mayRestore(t) {
		if err := q.fillVolumes(ctx, t); err != nil {
			return err
		}
	}
	isThis := func(d translate.Dependency) bool { return d.ID == t.ID }
	isNeeded := slices.ContainsFunc(q.turns, func(other *turn) bool { return slices.ContainsFunc(other.DependsOn, isThis) })
	if t.Once && !isNeeded {
		return nil // a task that holds up no service can wait for the last restore
	}
	obstacle, _, err := q.findObstacle(ctx, apply.Operation{Action: apply.Write, Service: t.ID})
	if err != nil || obstacle != "" { // runStaleTasks waits for it
		return err
	}
	_, err = q.runIfStale(ctx, t)
	return err
}

// fillVolumes waits for the restore, which does not count against the time of any service.
func (q *sequence) fillVolumes(ctx context.Context, t *turn) error {
	for _, loader := range q.plan.Loaders(t.Turn) {
		if err := q.write(ctx, q.turn(loader.ID)); err != nil {
			return err
		}
	}
	if q.Flags.DryRun {
		q.showRestores.Do(func() { q.backups().ShowDryRun(q.plan.Backup) })
		return nil
	}
	err := q.backups().RestoreGroup(ctx, t.ID)
	for _, other := range q.turns {
		if other.applied {
			other.readiness.Restart()
		}
	}
	return err
}

func (q *sequence) runIfStale(ctx context.Context, t *turn) (started bool, err error) {
	if !t.HasTask() {
		return false, nil
	}
	if q.Flags.DryRun {
		followsRestore := !t.IsNew() && len(q.plan.Backup.Restores) > 0
		if followsRestore && t.applied && !app.IsHeldBack(q.cluster.Groups[t.ID]) {
			q.Report(resource.Groups, q.groupName(t.ID), "deployed again")
		}
		return false, nil
	}
	started, err = q.backups().RunStaleTask(ctx, t.ID)
	t.changes = t.changes || started
	t.isAwaited = t.isAwaited || started
	return started, err
}

// runStaleTasks runs, in order, the tasks and preDeploy jobs that have not run since a volume was restored or emptied.
// So the next apply has none to run.
func (q *sequence) runStaleTasks(ctx context.Context) (anyRan bool, _ error) {
	for _, t := range q.turns {
		if err := q.awaitRerun(ctx, t); err != nil {
			return anyRan, err
		}
		started, err := q.runIfStale(ctx, t)
		if started {
			anyRan = true
			t.ended = false
			t.readiness.Restart()
			err = q.follow(ctx)
		}
		if err != nil {
			return anyRan, err
		}
	}
	return anyRan, nil
}

// maxReruns limits how often the data may be replaced while one apply is ending.
const maxReruns = 3

// settle confirms the services, and runs the tasks whose data was replaced during any wait, until neither has news.
func (q *sequence) settle(ctx context.Context) error {
	for range maxReruns {
		if err := q.confirm(ctx); err != nil || q.Flags.DryRun || !q.Flags.Wait {
			return err
		}
		if anyRan, err := q.runStaleTasks(ctx); err != nil || !anyRan {
			return err
		}
	}
	return errors.New("the data of the tasks keeps being replaced; repeat the command once the restores have ended")
}
