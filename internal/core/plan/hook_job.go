package plan

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// otherGroupPause is the time between passes while instances may wait for a job of another group, whose end causes none.
const otherGroupPause = time.Second

// decideHookJobs adds the decision to start and conclude the jobs that instances wait for.
func (l *look) decideHookJobs() {
	if len(l.hooked) == 0 {
		return
	}
	group := l.g.UID
	if due := upkeep.HookJobsDue(l.r, l.g, l.hooked, l.now); len(due) > 0 {
		l.try("job", func(tx *fsm.Tx, o control.Operations) error {
			upkeep.KeepHookJobs(tx, o.Platform, group, due)
			return nil
		})
	}
	mayWaitForOtherGroup := func(i *autoscaling.Instance) bool {
		job := i.Waits[assess.NextJobWait(i)].Job
		return job.ID == "" || job.Group != l.g.ID
	}
	if slices.ContainsFunc(l.hooked, mayWaitForOtherGroup) {
		l.wakeAt(l.now.Add(otherGroupPause))
	}
}

// hookVariables returns the environment variables of a hook's job, and nil for any other job.
func hookVariables(job *autoscaling.Job) map[string]string {
	if job.Hook == nil {
		return nil
	}
	env := map[string]string{}
	maps.Copy(env, job.Spec.Env)
	env["AS_HOOK_INSTANCE"] = string(job.Hook.Instance)
	env["AS_HOOK_ADDRESS"] = job.Hook.Address
	env["AS_HOOK_TRANSITION"] = string(job.Hook.Transition)
	env["AS_HOOK_CAUSE"] = string(job.Hook.Cause)
	env["AS_HOOK_ENDED"] = strconv.FormatBool(job.Hook.HasEnded)
	return env
}
