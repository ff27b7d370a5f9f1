package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

const (
	// The pause between two calls about a command doubles while the call stays the same.
	shortestCommandPause = 50 * time.Millisecond
	longestCommandPause  = time.Second
	// signalInterval is the time after which a command that has survived SIGKILL gets it again.
	signalInterval = time.Minute
)

// followCommand starts the goroutine of a job that runs in an instance, unless it has one.
func (t *term) followCommand(ctx context.Context, j *autoscaling.Instance) {
	if _, busy := t.busy[j.ID]; busy {
		return
	}
	t.busy[j.ID] = struct{}{}
	t.calls.Go(func() {
		f := commandFollower{t: t}
		if err := f.run(ctx, j.Group, j.ID); err != nil {
			t.complain("job not followed", err)
		}
		t.post(func(context.Context) {
			delete(t.busy, j.ID)
			t.wakeIn(t.group(j.Group), unchangedPause)
		})
	})
}

// commandFollower makes the calls about the command of one job.
type commandFollower struct {
	t          *term
	signalled  plan.CommandAction // the last signal
	signalTime time.Time
}

// run returns when the job's record is final, or the term ends.
func (f *commandFollower) run(ctx context.Context, group autoscaling.UID, id autoscaling.InstanceID) (err error) {
	defer recovered(&err)
	pause := shortestCommandPause
	last := plan.NoCall
	for ctx.Err() == nil {
		view := f.t.State.View()
		j := view.Instance(group, id)
		if j == nil || j.State.Final() {
			break
		}
		c := plan.CommandOf(view.Reader, j, f.t.Now())
		fact := c.Outcome(f.call(ctx, c))
		if fact != nil && ctx.Err() == nil {
			_ = f.t.record(ctx, fact) // after a failure, the next round asks again
		}
		if c.Action != last {
			pause = shortestCommandPause
		}
		last = c.Action
		_ = providers.Pause(ctx, pause)
		pause = min(2*pause, longestCommandPause)
	}
	return nil
}

func (f *commandFollower) call(ctx context.Context, c plan.Command) (id string, _ providers.CommandStatus, err error) {
	var status providers.CommandStatus
	if c.Action == plan.NoCall {
		return "", status, nil
	}
	runner, ok := f.t.Compute[c.Job.Provider].(providers.CommandRunner)
	if !ok {
		return "", status, providers.Errorf(providers.Failed, "provider %s runs no job in an instance", c.Job.Provider)
	}
	secrets, problem := c.Secrets(f.t.State.View().Reader, f.t.OpenSecret)
	if problem != "" {
		return "", status, providers.Errorf(providers.Failed, "%s", problem)
	}
	spec := c.Spec()
	spec.Secrets = secrets
	ctx, cancel := context.WithTimeout(ctx, f.t.Limits.CallTimeout)
	defer cancel()
	switch c.Action {
	case plan.CreateCommand:
		id, err = runner.CreateCommand(ctx, f.t.fence, spec)
	case plan.StartCommand:
		status, err = runner.StartCommand(ctx, f.t.fence, spec)
	default:
		status, err = runner.InspectCommand(ctx, spec)
	}
	if status.State == providers.CommandRunning && !assess.IsStaying(c.Job) {
		f.signal(ctx, runner, c)
	}
	masker := f.t.masker()
	status.Message = masker.Text(c.Job, status.Message)
	return id, status, masker.Failure(c.Job, err)
}

// signal sends SIGTERM once, because many programs take a second one as an order to skip their cleanup.
func (f *commandFollower) signal(ctx context.Context, runner providers.CommandRunner, c plan.Command) {
	kill := c.Action == plan.KillCommand
	killsAgain := kill && time.Since(f.signalTime) >= signalInterval
	if c.Action == f.signalled && !killsAgain {
		return
	}
	f.signalled = c.Action
	f.signalTime = time.Now()
	if err := runner.SignalCommand(ctx, c.Spec(), kill); err != nil {
		f.t.log.Warn("command not signalled", "instance", c.Job.ID, "error", err)
	}
}
