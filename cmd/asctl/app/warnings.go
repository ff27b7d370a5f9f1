package app

import (
	"context"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnings prints each warning about a group once during a wait.
type warnings struct {
	app   *App
	group string
	// refresh is the one that is waited for, or nil.
	refresh *pb.Refresh
	// old has the activities that had ended at the first read. It is nil before that.
	old     map[string]bool
	printed map[string]bool
}

func (a *App) warningsOf(group string) *warnings {
	return &warnings{app: a, group: group, printed: map[string]bool{}}
}

// FollowWarnings returns a function that prints the warnings of the group's activities that had not ended before this call.
// It is for a wait that reads only the group, which works without them.
func (a *App) FollowWarnings(ctx context.Context, group string) (show func()) {
	w := a.warningsOf(group)
	show = func() { w.readActivities(ctx) }
	show()
	return show
}

func (w *warnings) print(text string) {
	if !w.printed[text] {
		w.printed[text] = true
		w.app.Note("%s", text)
	}
}

// readActivities returns the activities that have run during the wait, the newest first, and prints their warnings. It
// never fails: waiting works without them.
func (w *warnings) readActivities(ctx context.Context) []*pb.Activity {
	query := resource.Query{Parent: w.group, Filter: "status != REJECTED"}
	_, items, err := resource.Activities.List(ctx, w.app.conn, query, activitiesFollowed)
	if err != nil {
		return nil
	}
	isFirst := w.old == nil
	if isFirst {
		w.old = map[string]bool{}
	}
	var activities []*pb.Activity
	for _, m := range items {
		activity := m.(*pb.Activity)
		if isFirst && activity.Status != pb.Activity_IN_PROGRESS {
			w.old[activity.Name] = true
		}
		if w.old[activity.Name] {
			w.printEarlierJobs(activity)
			continue
		}
		activities = append(activities, activity)
		for n := range activity.Notes {
			if warning := warningIn(activity, n); warning != "" {
				w.print(warning)
			}
		}
	}
	return activities
}

// printEarlierJobs prints the failed hook jobs of an activity that belongs to the awaited refresh, but had ended before this wait
// began. That happens while the command waits for another group.
func (w *warnings) printEarlierJobs(a *pb.Activity) {
	if w.refresh == nil || a.Kind != pb.Activity_REFRESH || a.StartTime.AsTime().Before(w.refresh.StartTime.AsTime()) {
		return
	}
	for n, kind := range a.NoteKinds {
		if kind.Code == "HOOK_JOB_FAILED" {
			w.print(warningIn(a, n))
		}
	}
}
