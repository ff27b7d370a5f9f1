package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// retryTimeout is how long the launches of a group may fail. A program often exits while its database still starts,
// and the group's next attempts come after 5, 10 and 20 s.
const retryTimeout = 30 * time.Second

// Readiness follows a group until others can use it and, with --wait, it runs only the version that it names. No check
// blocks, so that one loop can follow several groups.
type Readiness struct {
	app   *App
	group string
	ready readyCheck
	// wasReady is the result of the last check.
	wasReady bool
	// job is the last preDeploy job that was seen unfinished.
	job string
	// start is when the wait began, and read when the cluster last responded.
	start, read time.Time
	// deployed is when a refresh or a preDeploy job was last seen. They have time limits of their own.
	deployed time.Time
	// stalled is when the group first lacked instances and launched none.
	stalled time.Time
	// failed is the newest activity that has failed, and excused the one that had when Excuse was last called.
	failed, excused string
	hasStalled      bool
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
	now := a.Now()
	ready := readyCheck{app: a, demand: demandNames}
	if a.Flags.Wait {
		ready.demand = demandVersion
	}
	return &Readiness{app: a, group: group, ready: ready, start: now, read: now, deployed: now, warned: map[string]bool{}}
}

// FollowWarnings returns a function that prints the warnings of the group's activities that had not ended before this call.
// It is for a wait that reads only the group, which works without them.
func (a *App) FollowWarnings(ctx context.Context, group string) (show func()) {
	r := a.FollowReadiness(group)
	show = func() { _, _ = r.activities(ctx) }
	show()
	return show
}

// HasStalled reports whether the group has had trouble of its own at some time of the wait, such as a failed launch.
func (r *Readiness) HasStalled() bool { return r.hasStalled }

// Excuse disregards the failed launches until now, since something that they may need was not there yet. The group
// gets its time again, and at least one more attempt.
func (r *Readiness) Excuse() {
	loops := r.ready.excuse()
	if loops || r.failed != "" {
		r.excused = r.failed
		r.stalled = time.Time{}
		r.deployed = r.app.Now()
	}
}

// Restart gives the wait all of its time again, after the command has waited for something else.
func (r *Readiness) Restart() {
	r.Excuse()
	r.start = r.app.Now()
	r.read = r.start
	r.deployed = r.start
	r.stalled = time.Time{}
	clear(r.ready.seen)
}

// Check reads the group. An error means that the group will not be ready, or has not been in time. A group that was
// ready may be checked again, which starts another wait.
func (r *Readiness) Check(ctx context.Context) (Progress, error) {
	p, err := r.check(ctx)
	now := r.app.Now()
	if r.wasReady {
		r.read = now
		r.deployed = now
	}
	r.wasReady = p.Ready
	switch {
	case ExitCode(err) == ExitUnavailable && now.Sub(r.read) < outageTimeout:
		return Progress{Reason: "waiting for the cluster to respond"}, nil
	case err != nil, p.Ready:
		return p, err
	}
	r.read = now
	since := r.deployed
	if r.app.Flags.Timeout > 0 {
		since = r.start
	}
	if timeout := cmp.Or(r.app.Flags.Timeout, waitPatience); now.Sub(since) > timeout {
		why := cmp.Or(p.Reason, "see "+resource.CommandOn(r.group, "explain group"))
		return p, Exit{ExitTimedOut, fmt.Errorf("not ready after %s: %s", timeout, why)}
	}
	return p, nil
}

func (r *Readiness) check(ctx context.Context) (Progress, error) {
	conn, err := r.app.Connect()
	if err != nil {
		return Progress{}, err
	}
	g, err := pb.NewGroupServiceClient(conn).GetGroup(ctx, &pb.GetGroupRequest{Name: r.group})
	if err != nil {
		return Progress{}, err
	}
	if resource.RefreshRuns(g.Refresh) {
		r.refresh = g.Refresh
	}
	activities, err := r.activities(ctx)
	if err != nil {
		return Progress{}, err
	}
	if g.State == pb.Group_DELETING {
		return Progress{}, errors.New("its group is being deleted")
	}
	deploys := resource.RefreshRuns(g.Refresh) || g.PreDeployStatus.GetWaitReason() != ""
	switch {
	case deploys:
	case g.PreDeployStatus.GetFailure() != "":
		return Progress{}, r.jobFailure(ctx, g)
	case hasFailedDeploy(g):
		return Progress{}, (&refreshView{goal: pb.Refresh_SUCCESSFUL}).outcome(g)
	}
	halt := haltOf(g)
	oldVersionWillDo := r.ready.demand < demandVersion && hasCapacity(g) && !isTask(g)
	if halt != nil && !oldVersionWillDo {
		return Progress{}, halt
	}
	v, err := r.ready.judge(ctx, g)
	if err != nil {
		return Progress{}, err
	}
	r.hasStalled = r.hasStalled || v.isTroubled
	if deploys && halt == nil {
		return r.checkDeploy(ctx, g), nil
	}
	for _, warning := range v.warnings {
		r.warn("warning: service " + output.Last(g.Name) + ": " + warning)
	}
	if v.isShort {
		return r.checkLaunches(ctx, g, v, activities)
	}
	r.stalled = time.Time{}
	return Progress{Ready: v.ready, Version: g.LaunchConfiguration, Usable: v.isUsable, Reason: v.reason}, nil
}

func (r *Readiness) warn(text string) {
	if !r.warned[text] {
		r.warned[text] = true
		r.app.Note("%s", text)
	}
}

// IsHeldBack reports whether the group needs another refresh to go to the version that it names, or to run its task.
func IsHeldBack(g *pb.Group) bool { return hasFailedDeploy(g) || g.GetPreDeployStatus().GetStale() }

func hasFailedDeploy(g *pb.Group) bool {
	return IsRolledBack(g) || g.GetPreDeployStatus().GetFailure() != ""
}

// IsRolledBack reports whether the group launches the source of its last refresh in place of the version that it names.
func IsRolledBack(g *pb.Group) bool {
	notRolledOut := slices.ContainsFunc(g.GetConditions(), func(c *pb.Condition) bool {
		return c.Type == "NOT_ROLLED_OUT" && c.Status == pb.Condition_TRUE
	})
	rollsBack := g.GetRefresh().GetState() == pb.Refresh_ROLLING_BACK
	return notRolledOut || rollsBack
}

func describeRefresh(f *pb.Refresh) string {
	return strings.TrimSuffix(fmt.Sprintf("refresh %d is %s: %s", f.GetId(), f.GetState(), f.GetMessage()), ": ")
}

// activities returns the activities that have run during the wait, the newest first, and prints their warnings.
func (r *Readiness) activities(ctx context.Context) ([]*pb.Activity, error) {
	query := resource.Query{Parent: r.group, Filter: "status != REJECTED"}
	_, items, err := resource.Activities.List(ctx, r.app.conn, query, activitiesFollowed)
	if err != nil {
		return nil, err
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
		for _, note := range activity.Notes {
			if warning := warningIn(note); warning != "" {
				r.warn(warning)
			}
		}
	}
	return activities, nil
}

// warnOfEarlierJobs prints the failed hook jobs of a wave that has ended before the wait for its refresh began, as while the
// command waited for another group.
func (r *Readiness) warnOfEarlierJobs(a *pb.Activity) {
	if r.refresh == nil || a.Kind != pb.Activity_REFRESH || a.StartTime.AsTime().Before(r.refresh.StartTime.AsTime()) {
		return
	}
	for _, note := range a.Notes {
		if isOfFailedJob(note) {
			r.warn(warningIn(note))
		}
	}
}

// checkLaunches judges a group that lacks instances.
func (r *Readiness) checkLaunches(
	ctx context.Context, g *pb.Group, v verdict, activities []*pb.Activity,
) (Progress, error) {
	if n := slices.IndexFunc(g.Conditions, isWait); n >= 0 {
		if r.failed != "" && g.Conditions[n].Reason == "EXCLUSIVE" { // the failed instance is being removed
			return Progress{Reason: v.reason}, nil
		}
		return Progress{Reason: cmp.Or(v.reason, g.Conditions[n].Message)}, nil
	}
	launches := slices.ContainsFunc(activities, func(a *pb.Activity) bool { return mayLaunch(a, g) })
	if launches {
		return Progress{Reason: cmp.Or(r.launchDelay(ctx, g), v.reason)}, nil
	}
	reasons, _ := blockedBy(g)
	progress := Progress{Reason: cmp.Or(v.reason, strings.Join(reasons, "; "))}
	if n := slices.IndexFunc(activities, func(a *pb.Activity) bool { return a.Status == pb.Activity_FAILED }); n >= 0 {
		r.failed = activities[n].Name
		failure := outcome(activities[n]).Error()
		reasons = slices.Insert(reasons, 0, failure)
		progress.Reason = "has failed, and starts again: " + cmp.Or(activities[n].Message, failure)
	}
	now := r.app.Now()
	if r.stalled.IsZero() {
		r.stalled = now
	}
	r.hasStalled = true
	awaitsAttempt := r.failed != "" && r.failed == r.excused
	if now.Sub(r.stalled) > retryTimeout && !awaitsAttempt {
		more := "to see more: " + resource.CommandOn(g.Name, "explain group")
		return Progress{}, errors.New(strings.Join(slices.Concat([]string{describeUnready(g, v)}, reasons, []string{more}), "\n  "))
	}
	return progress, nil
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
		hasJustStarted := statusCode(i) == "MUST_STAY_UP"
		if reason := reasonOf(i, r.app.Now()); reason != "" && !hasJustStarted {
			return reason
		}
	}
	return ""
}
