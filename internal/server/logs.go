package server

import (
	"context"
	"errors"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc/v1"
)

// openLog opens the output of an instance's machine at its provider; see v1.OpenLog.
func (o *outside) openLog(ctx context.Context, i *autoscaling.Instance, options v1.LogOptions) (v1.Log, error) {
	log, err := o.readLog(ctx, i, providers.LogOptions(options))
	if e, ok := errors.AsType[*providers.Error](err); ok && ctx.Err() == nil {
		reason := autoscaling.DependencyMissing
		if e.Class == providers.NotFound {
			reason = autoscaling.NotFound
		}
		return v1.Log{}, autoscaling.Errorf(reason, "%s", e.Message)
	}
	return v1.Log(log), err
}

func (o *outside) readLog(
	ctx context.Context, i *autoscaling.Instance, options providers.LogOptions,
) (providers.Log, error) {
	if runner, ok := o.compute[i.Provider].(providers.CommandRunner); ok && i.RunsInInstance() {
		if i.Job.Instance == "" && !i.IsBackup() {
			return providers.Log{}, autoscaling.Errorf(autoscaling.NotFound, "job %s has no output: it never ran", i.ID)
		}
		return runner.ReadCommandLog(ctx, plan.CommandSpec(i), options.Tail)
	}
	compute := o.compute[i.Provider]
	switch {
	case options.Follow && compute != nil && !providers.FollowsLogs(compute):
		return providers.Log{}, autoscaling.Errorf(autoscaling.InvalidArgument,
			"provider %q cannot follow the output of its machines: leave out --follow", i.Provider)
	case !providers.KeepsLogs(compute):
		return providers.Log{}, autoscaling.Errorf(autoscaling.NotFound,
			"provider %q keeps no output of its machines", i.Provider)
	}
	return compute.(providers.LogReader).ReadLog(ctx, i.Host, string(i.ID), options)
}

// exec runs a command at the instance's provider; see v1.Exec.
func (o *outside) exec(ctx context.Context, i *autoscaling.Instance, options v1.ExecOptions) (int32, error) {
	executor, ok := o.compute[i.Provider].(providers.Executor)
	if !ok {
		return 0, autoscaling.Errorf(autoscaling.WrongState, "provider %q has no exec: it needs type docker", i.Provider)
	}
	code, err := executor.Exec(ctx, i.Host, string(i.ID), providers.ExecOptions{
		Command: options.Command, User: options.User, Terminal: options.Terminal, Rows: options.Rows, Columns: options.Columns,
		Stdout: options.Stdout, Stderr: options.Stderr, Input: options.Input,
	})
	if providers.ClassOf(err) == providers.Failed {
		return 0, autoscaling.Errorf(autoscaling.InvalidArgument, "%s", err)
	} else if err != nil {
		return 0, autoscaling.Errorf(autoscaling.DependencyMissing, "%s", err)
	}
	return code, nil
}
