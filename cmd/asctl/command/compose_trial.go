package command

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A worker that follows a source of its own is ready only when an instance has shown that its program, its check and its
// source fit together. Until then its minSize is at least 1, so that the next apply finds a trial that has not passed.

const (
	// trialPatience is how long a worker in service may take to load its program.
	trialPatience = 5 * time.Minute
	// trialInterval spares the workers, since each question starts a process in each.
	trialInterval = 2 * time.Second
)

type trial struct {
	// raisesMinimum reports that the group has a minSize of 1 only for the trial.
	raisesMinimum bool
	start, asked  time.Time
	// doubt is what the last question has left open.
	doubt string
}

// beginTrial follows the documents of a service.
func (q *sequence) beginTrial(ctx context.Context, t *turn) error {
	followsQueue := t.hasSources() && apply.IsWorker(t.Group) && t.Group.GetMaxSize() > 0
	if !followsQueue || q.Flags.DryRun {
		return nil
	}
	mayBeEmpty := t.changes && t.Group.GetMinSize() == 0
	if t.Group.GetSingleUse() { // it may end before it is asked
		if mayBeEmpty {
			q.Note("warning: service %s is for single use, so only its next task shows whether this version works", t.Name)
		}
		return nil
	}
	waiting := new(*q.App)
	waiting.Flags.Wait = true
	t.readiness = waiting.FollowReadiness(q.groupName(t.ID))
	t.trial = &trial{raisesMinimum: mayBeEmpty}
	return q.setTrialMinimum(ctx, t, 1)
}

// verifies reports whether the command tests the workers and the sources of the service.
func (q *sequence) verifies(t *turn) bool {
	isWanted := q.Flags.Wait || t.hasSources()
	return isWanted && !q.Flags.DryRun
}

func (t *turn) hasSources() bool { return len(t.Sources) > 0 }

func (q *sequence) setTrialMinimum(ctx context.Context, t *turn, size int32) error {
	if !t.trial.raisesMinimum {
		return nil
	}
	return q.patch(ctx, apply.Patch{Group: &pb.Group{Name: q.groupName(t.ID), MinSize: &size}, Paths: []string{"min_size"}})
}

// judgeTrial takes the readiness from a service until its trial has passed.
func (q *sequence) judgeTrial(ctx context.Context, t *turn) error {
	now := q.Now()
	t.trial.start = cmp.Or(t.trial.start, now)
	t.progress.Ready = false
	if now.Sub(t.trial.asked) >= trialInterval {
		doubt, err := q.findDoubt(ctx, t)
		switch {
		case app.ExitCode(err) == app.ExitUnavailable:
			doubt = "waiting for the cluster to respond"
		case err != nil:
			return err
		case doubt == "":
			err = q.setTrialMinimum(ctx, t, 0)
			t.progress.Ready = err == nil
			t.trial = nil
			return err
		}
		t.trial.doubt = doubt
		t.trial.asked = q.Now()
	}
	t.progress.Reason = t.trial.doubt
	patience := cmp.Or(q.Flags.Timeout, trialPatience)
	if now.Sub(t.trial.start) <= patience {
		return nil
	}
	err := fmt.Errorf("not ready after %s: %s", patience, t.trial.doubt)
	if patience < trialPatience {
		return app.Exit{Code: app.ExitTimedOut, Err: err}
	}
	return err
}

// findDoubt returns what the workers have yet to show, or "".
func (q *sequence) findDoubt(ctx context.Context, t *turn) (string, error) {
	name := q.groupName(t.ID)
	g, err := pb.NewGroupServiceClient(q.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: name})
	if err != nil || g.GetDesiredCapacity() == 0 { // an earlier apply has tried it
		return "", err
	}
	answers, err := pb.NewInstanceServiceClient(q.conn).CheckBusy(ctx, &pb.CheckBusyRequest{Parent: name})
	if err != nil {
		return "", err
	}
	doubt := "no worker is in service"
	for _, i := range answers.Instances {
		if i.State != pb.Instance_IN_SERVICE || i.Configuration.GetVersion() != g.LaunchConfiguration.GetVersion() {
			continue
		}
		hasAnswered := i.Busy.GetState() == pb.BusyAnswer_BUSY || i.Busy.GetState() == pb.BusyAnswer_IDLE
		if hasAnswered || g.BusyCheck.GetMetric() != "" { // a worker may push its first sample with a task
			return q.findAbsence(ctx, t)
		}
		doubt = "waiting for an answer to its busy check: " + output.Line(cmp.Or(i.Busy.GetMessage(), "none yet"))
	}
	return doubt, nil
}

// findAbsence returns "" if the workers have registered in the Redis that their rule reads.
func (q *sequence) findAbsence(ctx context.Context, t *turn) (string, error) {
	for _, query := range t.WorkerQueries {
		poll, err := q.poll(ctx, t.QueueSourceID(), query)
		switch {
		case err != nil:
			return "", err
		case poll.Failure != "":
			return fmt.Sprintf("source %s has no number: %s", t.QueueSourceID(), poll.Failure), nil
		case poll.GetValue() == 0:
			return fmt.Sprintf("its Redis knows no worker (%s is 0): check x-as.queue.url and names; if Redis has lost its data, run %s",
				query, resource.CommandOn(q.groupName(t.ID), "group refresh", "--all")), nil
		}
	}
	return "", nil
}

// failTrial takes back a deploy of this command that the server has let pass, as it does at size 0.
func (q *sequence) failTrial(ctx context.Context, t *turn, failure error) error {
	if t.IsNew() || app.ExitCode(failure) != app.ExitError || q.checkMark(ctx) != nil {
		return failure
	}
	groups := pb.NewGroupServiceClient(q.conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: q.groupName(t.ID)})
	isOwn := g.GetRefresh().GetId() != q.cluster.Groups[t.ID].GetRefresh().GetId() && g.GetLaunchConfiguration().GetVersion() == t.version
	if err != nil || !isOwn || g.Refresh.GetState() != pb.Refresh_SUCCESSFUL {
		return failure
	}
	if _, err := groups.RollbackGroup(ctx, &pb.RollbackGroupRequest{Name: g.Name}); err != nil {
		return fmt.Errorf("%w\n  it cannot be rolled back: %w", failure, err)
	}
	return fmt.Errorf("%w\n  it is being rolled back", failure)
}
