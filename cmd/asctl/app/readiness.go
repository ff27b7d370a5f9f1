package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Readiness follows a group until others can use it and, with --wait, it runs only the version that it names. No check
// blocks, so that one loop can follow several groups.
type Readiness struct {
	*readyCheck
	// job is the last preDeploy job that was seen unfinished.
	job        string
	hasStalled bool
	// old has the activities that had ended at the first check. It is nil before that.
	old map[string]bool
	// refresh is the one that is waited for, or nil.
	refresh *pb.Refresh
	// warned has the warnings that were printed.
	warned map[string]bool
}

// Progress is the result of a check of a Readiness.
type Progress struct {
	Ready bool
	// Version is the one that a ready group launches.
	Version *pb.VersionReference
	// Usable reports that the groups which depend on it can start. That may be before it is ready.
	Usable bool
	// Failing reports that the deploy has failed, and its rollback is still to end.
	Failing bool
	// Untried reports that it has no worker that could answer its busy check, and Unanswered that it has failed for
	// lack of an answer.
	Untried, Unanswered bool
	// Reason is what the group waits for. It may be empty.
	Reason string
	// Summary says in a few words how far its refresh is. It is empty if there is none, or a job comes first.
	Summary string
	// AwaitsJob reports that it waits for its preDeploy job. Job is the job's id once it has one, and JobDelay what
	// keeps it from starting, if anything.
	AwaitsJob bool
	Job       string
	JobDelay  string
}

// FollowReadiness begins to follow the group with the full name.
func (a *App) FollowReadiness(group string) *Readiness {
	goal := Goal{Demand: pb.Readiness_NAMES, Applied: true}
	if a.Flags.Wait {
		goal.Demand = pb.Readiness_VERSION
	}
	return &Readiness{readyCheck: a.checkOf(group, goal), warned: map[string]bool{}}
}

// AskFor says that the command has set the group's size, so that its minimum will not do.
func (r *Readiness) AskFor(size int32) { r.goal.Size = size }

// FollowWarnings returns a function that prints the warnings of the group's activities that had not ended before this call.
// It is for a wait that reads only the group, which works without them.
func (a *App) FollowWarnings(ctx context.Context, group string) (show func()) {
	r := a.FollowReadiness(group)
	show = func() { r.activities(ctx) }
	show()
	return show
}

// HasStalled reports whether the group has had trouble of its own at some time of the wait, such as a failed launch.
func (r *Readiness) HasStalled() bool { return r.hasStalled }

// Excuse disregards the failed launches until now, since something that they may need was not there yet. The group
// gets its time again, and at least one more attempt.
func (r *Readiness) Excuse() {
	if r.last.holds("LAUNCH_FAILED", "CRASH_LOOP", "UNANSWERED") {
		r.excused = r.failed
		r.troubled = nil
		r.deployed = r.app.Now()
	}
}

// Restart gives the wait all of its time again, after the command has waited for something else.
func (r *Readiness) Restart() {
	r.Excuse()
	r.start = r.app.Now()
	r.deployed = r.start
	r.troubled = nil
}

// Check reads the group. An error means that the group will not be ready, or has not been in time. A group that was
// ready may be checked again, which starts another wait.
func (r *Readiness) Check(ctx context.Context) (Progress, error) {
	v, err := r.poll(ctx)
	if err != nil || v.group == nil {
		return Progress{Reason: v.reason}, err
	}
	if r.old == nil { // after the first check, the caller may start other services, and could not excuse this one meanwhile
		r.troubled = nil
	}
	if resource.RefreshRuns(v.group.Refresh) {
		r.refresh = v.group.Refresh
	}
	activities := r.activities(ctx)
	r.hasStalled = r.hasStalled || v.isTroubled
	if v.failure != nil {
		return Progress{Unanswered: v.holds("UNANSWERED", "UNTRIED")}, r.describeFailure(ctx, v, activities)
	}
	p := r.describe(ctx, v)
	if v.isLate && !v.ready {
		why := cmp.Or(p.Reason, "see "+resource.CommandOn(r.group, "explain group"))
		return p, Exit{ExitTimedOut, fmt.Errorf("not ready after %s: %s", r.timeout(), why)}
	}
	return p, nil
}

func (r *Readiness) describe(ctx context.Context, v verdict) Progress {
	g := v.group
	if v.holds("DEPLOYING", "PRE_DEPLOY") {
		return r.describeDeploy(ctx, g, v)
	}
	for _, warning := range v.warnings {
		r.warn("warning: service " + output.Last(g.Name) + ": " + warning)
	}
	reason := cmp.Or(v.reason, v.launch.GetReason())
	if v.holds("SHORT") && !v.holds("LAUNCH_WAITS") {
		reason = cmp.Or(r.launchDelay(ctx, g), reason)
	}
	return Progress{Ready: v.ready, Version: g.LaunchConfiguration, Usable: v.GetUsable(), Untried: v.holds("UNTRIED"), Reason: reason}
}

// describeFailure adds what asctl has read to the server's reason.
func (r *Readiness) describeFailure(ctx context.Context, v verdict, activities []*pb.Activity) error {
	g := v.group
	failed := slices.IndexFunc(activities, func(a *pb.Activity) bool { return a.Status == pb.Activity_FAILED })
	switch d := v.failure; {
	case d.Code == "PRE_DEPLOY_FAILED":
		return r.jobFailure(ctx, g, failureOf(d))
	case d.Code == "ROLLED_BACK":
		return cmp.Or((&refreshView{goal: pb.Refresh_SUCCESSFUL}).outcome(g), failureOf(d))
	case d.Code == "LAUNCH_FAILED" && failed >= 0:
		return stallOf(v, outcome(activities[failed]).Error())
	case d == v.launch:
		return stallOf(v, d.Reason)
	}
	return failureOf(v.failure)
}

func (r *Readiness) warn(text string) {
	if !r.warned[text] {
		r.warned[text] = true
		r.app.Note("%s", text)
	}
}

// IsHeldBack reports whether the group needs another refresh to go to the version that it names, or to run its task.
func IsHeldBack(g *pb.Group) bool {
	job := g.GetPreDeployStatus()
	return IsRolledBack(g) || job.GetFailure() != "" || job.GetStale()
}

// IsRolledBack reports whether the group launches the source of its last refresh in place of the version that it names.
func IsRolledBack(g *pb.Group) bool {
	notRolledOut := slices.ContainsFunc(g.GetConditions(), func(c *pb.Condition) bool {
		return c.Type == "NOT_ROLLED_OUT" && c.Status == pb.Condition_TRUE
	})
	rollsBack := g.GetRefresh().GetState() == pb.Refresh_ROLLING_BACK
	return notRolledOut || rollsBack
}

// activities returns the activities that have run during the wait, the newest first, and prints their warnings. It never
// fails: waiting works without them.
func (r *Readiness) activities(ctx context.Context) []*pb.Activity {
	query := resource.Query{Parent: r.group, Filter: "status != REJECTED"}
	_, items, err := resource.Activities.List(ctx, r.app.conn, query, activitiesFollowed)
	if err != nil {
		return nil
	}
	isFirst := r.old == nil
	if isFirst {
		r.old = map[string]bool{}
	}
	var activities []*pb.Activity
	for _, m := range items {
		activity := m.(*pb.Activity)
		if isFirst && activity.Status != pb.Activity_IN_PROGRESS {
			r.old[activity.Name] = true
		}
		if r.old[activity.Name] {
			r.warnOfEarlierJobs(activity)
			continue
		}
		activities = append(activities, activity)
		for n := range activity.Notes {
			if warning := warningIn(activity, n); warning != "" {
				r.warn(warning)
			}
		}
	}
	return activities
}

// warnOfEarlierJobs prints the failed hook jobs of a wave that has ended before the wait for its refresh began, as while the
// command waited for another group.
func (r *Readiness) warnOfEarlierJobs(a *pb.Activity) {
	if r.refresh == nil || a.Kind != pb.Activity_REFRESH || a.StartTime.AsTime().Before(r.refresh.StartTime.AsTime()) {
		return
	}
	for n, kind := range a.NoteKinds {
		if kind.Code == "HOOK_JOB_FAILED" {
			r.warn(warningIn(a, n))
		}
	}
}

// launchDelay returns why an instance is late, or "". It never fails: waiting works without it.
func (r *Readiness) launchDelay(ctx context.Context, g *pb.Group) string {
	query := resource.Query{Parent: r.group, Filter: "state != IN_SERVICE"}
	_, items, _ := resource.Instances.List(ctx, r.app.conn, query, movingRead)
	for _, m := range items {
		i := m.(*pb.Instance)
		if i.Finishing && !g.Exclusive { // its successor does not wait for it
			continue
		}
		if hooks := resource.HeldBy(i); hooks != "" {
			return fmt.Sprintf("instance %s is held by %s", output.Last(i.Name), hooks)
		}
		if stageOf(i) == i.StatusReason {
			return i.StatusReason
		}
		hasJustStarted := i.StatusCode == "MUST_STAY_UP"
		if reason := reasonOf(i, r.app.Now()); reason != "" && !hasJustStarted {
			return reason
		}
	}
	return ""
}
