package v1

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// readHookJob writes the job and the causes into a hook of the group.
func readHookJob(m *pb.LifecycleHook, group control.GroupName, h *autoscaling.LifecycleHook) (err error) {
	h.Job = convert.JobSpec(m.GetJob())
	h.NextVersion = m.GetNextVersion()
	h.OptionalInRepair = m.GetOptionalInRepair()
	h.Causes = nil
	for _, cause := range m.GetCauses() {
		h.Causes = append(h.Causes, autoscaling.HookCause(cause.String()))
	}
	h.JobGroup, err = localID("job_group", m.GetJobGroup(), autoscaling.GroupResource(group.Namespace, ""))
	return err
}

func hookCause(cause autoscaling.HookCause) pb.LifecycleHook_Cause {
	return enum[pb.LifecycleHook_Cause](pb.LifecycleHook_Cause_value, string(cause))
}

// firstJobVersion returns the first version of the group's configuration that runs the hook's job; 0: all do.
func firstJobVersion(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook) (first int32) {
	c := r.ConfigurationByID(g.Namespace, g.Configuration.ID)
	for _, f := range h.Former {
		if c != nil && f.Configuration == c.UID && !f.IsSingle {
			first = max(first, f.LastVersion+1)
		}
	}
	return first
}

// waitJobName returns the full name of the wait's job, or "".
func waitJobName(g *autoscaling.Group, w *autoscaling.HookWait) string {
	if w.Job == nil || w.Job.ID == "" {
		return ""
	}
	return autoscaling.JobResource(g.Namespace, w.Job.Group, w.Job.ID)
}

// addHookRun says for which hook and instance the job runs, if any.
func addHookRun(m *pb.Job, r fsm.Reader, run *autoscaling.HookRun) {
	if run == nil {
		return
	}
	m.Hook = run.Hook
	m.HookInstance = string(run.Instance)
	if g := r.Group(run.Group); g != nil {
		m.HookGroup = g.ID
	}
}

// warnOfPrunedJobs names the pruned hooks whose jobs the group's new instances still run, since no list has them.
func (a *api) warnOfPrunedJobs(ctx context.Context, group string) {
	r := a.node.View().Reader
	g, err := control.FindGroup(r, groupName(group))
	if err != nil {
		return
	}
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return
	}
	var ids []string
	for h := range r.HooksWithRetired(g.UID) {
		isBeingApplied := h.NextVersion && a.node.Now().Sub(h.UpdateTime) < time.Minute
		job, runner := h.JobFor(v.Configuration, v.Version)
		hasRunner := runner == "" || r.GroupByID(g.Namespace, runner) != nil
		if h.Retired && job != nil && hasRunner && !isBeingApplied {
			ids = append(ids, h.ID)
		}
	}
	if len(ids) > 0 {
		rpc.Warn(ctx, fmt.Sprintf("group %s launches version %d, which keeps the jobs of pruned hooks: %s; `asctl hook delete` ends one",
			g.ID, v.Version, strings.Join(ids, ", ")))
	}
}

// describeFormerJobsIn returns a warning if the group's deletion takes a launch job from a version of another group, or "".
// A job that has moved to another jobGroup needs none, since it does not depend on the version's image.
func describeFormerJobsIn(r fsm.Reader, name control.GroupName) string {
	runner, err := control.FindGroup(r, name)
	if err != nil {
		return ""
	}
	for g := range r.Groups(runner.Namespace) {
		if g.UID == runner.UID || g.State == autoscaling.GroupDeleting {
			continue
		}
		for h := range r.HooksWithRetired(g.UID) {
			version := versionWithJobIn(r, g, h, runner.ID)
			hasJobGroup := !h.Retired && h.JobGroup != "" && h.JobGroup != g.ID
			if version == 0 || hasJobGroup {
				continue
			}
			effect := "runs the hook's present job, which it may lack"
			if h.Retired {
				effect = "serves without that job"
			}
			return fmt.Sprintf("version %d of group %s has the launch job of hook %s in group %s: "+
				"until that group exists again, a new instance of that version, as in a rollback, %s", version, g.ID, h.ID, runner.ID, effect)
		}
	}
	return ""
}

// versionWithJobIn returns the version that the group launches, or that of its rollback, if its job is in the runner; else 0.
func versionWithJobIn(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook, runner string) int32 {
	versions := []*autoscaling.ConfigurationVersion{assess.ConfigurationOf(r, g)}
	if f := g.Refresh; f != nil {
		versions = append(versions, r.ConfigurationVersion(f.Source.Configuration, f.Source.Version))
	}
	for _, v := range versions {
		if v == nil {
			continue
		}
		if job, group := h.JobFor(v.Configuration, v.Version); job != nil && group == runner {
			return v.Version
		}
	}
	return 0
}

// warnOfKeeping warns of the hooks that keep an unhealthy instance of an exclusive group, or a worker. hooks are those of
// the request.
func (a *api) warnOfKeeping(ctx context.Context, name control.GroupName, hooks ...*pb.LifecycleHook) {
	r := a.node.View().Reader
	g := r.GroupByID(name.Namespace, name.ID)
	if g == nil {
		return
	}
	if len(hooks) == 0 {
		for h := range r.LifecycleHooks(g.UID) {
			hooks = append(hooks, lifecycleHookMessage(r, g, h))
		}
	}
	for _, m := range hooks {
		var h autoscaling.LifecycleHook
		id := childName(m.GetName()).ID
		switch {
		case readLifecycleHook(m, name, &h) != nil, !h.KeepsUnhealthy():
		case g.Exclusive:
			rpc.Warn(ctx, fmt.Sprintf("group %s is exclusive, so it is down while hook %s keeps its unhealthy instance, for up to %s",
				g.ID, id, h.HeartbeatTimeout))
		case g.BusyCheck != nil:
			rpc.Warn(ctx, fmt.Sprintf("group %s has workers, and a failed one goes on taking tasks while hook %s keeps it, for up to %s",
				g.ID, id, h.HeartbeatTimeout))
		}
	}
}
