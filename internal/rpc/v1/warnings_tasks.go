package v1

import (
	"context"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
)

// maxTaskWarnings bounds the warnings about the tasks of a group: clients limit the size of headers.
const maxTaskWarnings = 5

// warnOfTasks warns of the stored task with the name if it cannot run; without an ID, of all such tasks of the group.
// It is not for a dry run, because the same apply may change the other of group and task.
func (a *api) warnOfTasks(ctx context.Context, name control.ChildName) {
	r := a.node.View().Reader
	g := r.GroupByID(name.Namespace, name.Group)
	if g == nil || !rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID)) {
		return
	}
	warned := 0
	for t := range r.ScheduledTasks(g.UID) {
		if name.ID != "" && name.ID != t.ID {
			continue
		}
		if why := a.taskObstacle(r, g, t); why != "" && warned < maxTaskWarnings {
			rpc.Warn(ctx, fmt.Sprintf("scheduled task %s/%s cannot run: %s", g.ID, t.ID, why))
			warned++
		}
	}
}

// taskObstacle adds the provider to explain.TaskObstacle. A configuration can get another one after the task's creation.
func (a *api) taskObstacle(r fsm.Reader, g *autoscaling.Group, t *autoscaling.ScheduledTask) string {
	if why, advice := explain.TaskObstacle(r, g, t); why != "" {
		return why + "; " + advice
	}
	v, _ := assess.NamedVersion(r, g)
	switch platform := a.operations.Platform; {
	case v == nil, t.Job == nil, t.NextRun == 0:
	case t.Job.InInstance && !platform.RunsJobsInInstances(v.Template.Provider):
		return note.InInstanceUnsupported(v.Template.Provider).String()
	case !platform.RunsJobs(v.Template.Provider):
		return note.JobsUnsupported(v.Template.Provider).String()
	}
	return ""
}
