package driver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A worker that follows a source of its own is ready only when an instance has shown that its program, its check and its
// source fit together. The server tries a deploy, but not a first version, and knows nothing of the source. A label records
// what has passed, so an apply that ends early has nothing to undo, and the next one tries again.

const (
	// trialTimeout is how long a worker in service may take to load its program.
	trialTimeout = 5 * time.Minute
	// trialInterval spares the workers, since each question starts a process in each.
	trialInterval = 2 * time.Second
)

type trial struct {
	// hasAskedForWorker reports that the command has raised the desired capacity from 0.
	hasAskedForWorker bool
	start, asked      time.Time
	// doubt is what the workers have yet to show, or "".
	doubt string
	// lacksSource reports that the last poll has failed, and hasFailed that the doubt has outlasted the trial's time.
	lacksSource, hasFailed bool
}

const noWorker = "no worker is in service"

// beginTrial follows the documents of a service.
func (q *sequence) beginTrial(t *turn) {
	followsQueue := t.hasSources() && apply.IsWorker(t.Group) && t.Group.GetMaxSize() > 0
	if !followsQueue || q.Flags.DryRun {
		return
	}
	waiting := new(*q.App)
	waiting.Flags.Wait = true
	t.readiness = waiting.FollowReadiness(q.groupName(t.ID))
	switch {
	case !t.Group.GetSingleUse(): // or it may end before it is asked
		t.trial = &trial{doubt: noWorker}
	case t.IsNew() && t.Group.GetMinSize() == 0:
		q.Note("warning: service %s is for single use, so only its next task shows whether this version works", t.Name)
	}
}

// verifies reports whether the command tests the workers and the sources of the service.
func (q *sequence) verifies(t *turn) bool {
	isWanted := q.Flags.Wait || t.hasSources()
	return isWanted && !q.Flags.DryRun
}

func (t *turn) hasSources() bool { return len(t.Sources) > 0 }

// trialDigest stands for all that a trial shows. The version has the address of the Redis.
func (t *turn) trialDigest() string {
	check := t.Group.GetBusyCheck()
	sum := sha256.Sum256(fmt.Appendln(nil, t.version, t.WorkerQueries, check.GetCommand(), check.GetHttp(), check.GetPort()))
	return fmt.Sprintf("%x", sum[:8])
}

// judgeTrial takes the readiness from a service until its trial has passed.
func (q *sequence) judgeTrial(ctx context.Context, t *turn) error {
	wasEmpty := q.cluster.Groups[t.ID].GetDesiredCapacity() == 0 // so its rule may remove the canary as soon as the deploy ends
	if !t.progress.Ready && !wasEmpty {
		return nil
	}
	now := q.Now()
	if t.trial.doubt == "" || now.Sub(t.trial.asked) >= trialInterval {
		t.trial.asked = now
		err := q.advanceTrial(ctx, t)
		if app.ExitCode(err) == app.ExitUnavailable {
			t.trial.doubt = "waiting for the cluster to respond"
		} else if err != nil {
			t.progress.Ready = false
			return err
		}
	}
	if t.trial == nil || !t.progress.Ready {
		return nil
	}
	t.progress.Ready = false
	if t.trial.start.IsZero() || q.awaitsQueue(t) {
		t.trial.start = now
	}
	t.progress.Reason = t.trial.doubt
	timeout := cmp.Or(q.Flags.Timeout, trialTimeout)
	if now.Sub(t.trial.start) <= timeout {
		return nil
	}
	err := fmt.Errorf("not ready after %s: %s", timeout, t.trial.doubt)
	if timeout < trialTimeout {
		return app.Exit{Code: app.ExitTimedOut, Err: err}
	}
	t.trial.hasFailed = true
	return err
}

// awaitsQueue reports whether the trial's source may be a service that still starts, which has a time limit of its own.
func (q *sequence) awaitsQueue(t *turn) bool {
	mayBeQueue := func(other *turn) bool { return other.trial == nil && other.isOnItsWay() }
	return t.trial.lacksSource && q.Flags.Timeout == 0 && slices.ContainsFunc(q.turns, mayBeQueue)
}

// advanceTrial asks the workers. If the service is ready, it ends a trial that has passed, or gets a worker for it.
func (q *sequence) advanceTrial(ctx context.Context, t *turn) error {
	groups := pb.NewGroupServiceClient(q.conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: q.groupName(t.ID)})
	if err != nil {
		return err
	}
	isEmpty := g.GetDesiredCapacity() == 0
	wasTried := g.Labels[apply.TriedLabel] == t.trialDigest()
	if wasTried && isEmpty {
		t.trial.doubt = ""
	}
	if t.trial.doubt != "" {
		t.trial.doubt, err = q.findDoubt(ctx, t, g)
	}
	switch {
	case err != nil, !t.progress.Ready:
	case t.trial.doubt == "":
		t.trial = nil
		if !wasTried {
			q.recordTrial(ctx, t, g)
		}
	case isEmpty && slices.Contains(g.SuspendedProcesses, pb.Group_ALARM): // no rule would remove the worker
		t.trial = nil
		q.Note("warning: no worker of service %s is tried, since it has none and the process ALARM is suspended", t.Name)
	case isEmpty: // its rule takes that back
		_, err = groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: g.Name, DesiredCapacity: new(int32(1))})
		t.progress.Ready = t.trial.hasAskedForWorker // the first launch takes nothing of the trial's time
		t.trial.hasAskedForWorker = true
	}
	return err
}

func (q *sequence) recordTrial(ctx context.Context, t *turn, g *pb.Group) {
	labels := map[string]string{}
	maps.Copy(labels, g.Labels)
	labels[apply.TriedLabel] = t.trialDigest()
	if err := q.patch(ctx, apply.Patch{Group: &pb.Group{Name: g.Name, Labels: labels}, Paths: []string{"labels"}}); err != nil {
		q.Note("warning: the next apply tries a worker of service %s again: %v", t.Name, err)
	}
}

// findDoubt returns what the workers have yet to show, or "".
func (q *sequence) findDoubt(ctx context.Context, t *turn, g *pb.Group) (string, error) {
	answers, err := pb.NewInstanceServiceClient(q.conn).CheckBusy(ctx, &pb.CheckBusyRequest{Parent: g.Name})
	if err != nil {
		return "", err
	}
	doubt := t.trial.doubt // the worker that it is about may have left
	// After a revert, a version with another number has the same content.
	areAllCurrent := t.progress.Ready && g.Counts.GetOutdated() == 0
	for _, i := range answers.Instances {
		isCurrent := areAllCurrent || i.Configuration.GetVersion() == t.version
		if i.State != pb.Instance_IN_SERVICE || !isCurrent {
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
		t.trial.lacksSource = poll.GetFailure() != ""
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

// isVersionSound reports whether a service is unready for another reason than its version, such as a quota or a protection.
func (q *sequence) isVersionSound(ctx context.Context, t *turn, g *pb.Group) bool {
	t.trial.doubt = noWorker // a canary that has passed may have crashed since
	doubt, err := q.findDoubt(ctx, t, g)
	hasNoPlace := doubt == noWorker && g.Refresh.GetSkipped() >= max(g.GetDesiredCapacity(), 1)
	isSound := doubt == "" || hasNoPlace
	return err == nil && isSound
}

// failTrial takes back a deploy of this command that the server has let pass, as it does for a worker on another Redis.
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
	if !t.trial.hasFailed && q.isVersionSound(ctx, t, g) {
		return failure
	}
	if _, err := groups.RollbackGroup(ctx, &pb.RollbackGroupRequest{Name: g.Name}); err != nil {
		return fmt.Errorf("%w\n  it cannot be rolled back: %w", failure, err)
	}
	return fmt.Errorf("%w\n  it is being rolled back", failure)
}
