package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A command that waits for several groups, such as the apply of a Compose project, calls Check for each of them in turn. The
// server decides whether a group is ready, still waits, or has failed. This file turns that verdict into what the user sees,
// and adds details from the group's instances, activities and preDeploy job, which runs before a new version is deployed.

// Progress is the result of one check during a wait for a group to become ready. "It" in the fields is the group.
type Progress struct {
	Ready bool
	// Version is the one that a ready group launches.
	Version *pb.VersionReference
	// Usable reports that the groups which depend on it can start. That may be before it is ready.
	Usable bool
	// Failing reports that the deploy has failed, and its rollback is still to end.
	Failing bool
	// Untried and Unanswered are about a group of workers with a load rule, which waits for a worker to answer its busy check
	// ("are you working on a task?"). Untried reports that no worker is in service, and Unanswered that the wait has failed for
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

// Check reads the group. An error means that the group will not be ready, or has not been in time. A group that was
// ready may be checked again, which starts another wait.
func (r *Readiness) Check(ctx context.Context) (Progress, error) {
	v, err := r.poll(ctx)
	if err != nil || v.group == nil {
		return Progress{Reason: v.reason}, err
	}
	// Trouble that the first check sees does not start the time limit for trouble. The caller may go on to start other
	// services, which this one may need, and cannot call Excuse meanwhile.
	if r.warnings.old == nil {
		r.troubled = nil
	}
	if resource.RefreshRuns(v.group.Refresh) {
		r.warnings.refresh = v.group.Refresh
	}
	activities := r.warnings.readActivities(ctx)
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

// describe returns the progress of a group that has not failed, and prints the server's warnings about it.
func (r *Readiness) describe(ctx context.Context, v verdict) Progress {
	g := v.group
	if v.holds("DEPLOYING", "PRE_DEPLOY") {
		return r.describeDeploy(ctx, v)
	}
	for _, warning := range v.warnings {
		r.warnings.print("warning: service " + output.Last(g.Name) + ": " + warning)
	}
	reason := cmp.Or(v.reason, v.launch.GetReason())
	if v.holds("SHORT") && !v.holds("LAUNCH_WAITS") {
		reason = cmp.Or(r.launchDelay(ctx, g), reason)
	}
	return Progress{Ready: v.ready, Version: g.LaunchConfiguration, Usable: v.GetUsable(), Untried: v.holds("UNTRIED"), Reason: reason}
}

// describeDeploy describes a group that runs a refresh or waits for its preDeploy job.
func (r *Readiness) describeDeploy(ctx context.Context, v verdict) Progress {
	g := v.group
	awaited := g.PreDeployStatus.GetWaitReason()
	p := Progress{
		Reason:    cmp.Or(awaited, r.launchDelay(ctx, g), v.reason),
		Failing:   g.Refresh.GetState() == pb.Refresh_ROLLING_BACK,
		AwaitsJob: awaited != "",
	}
	if !p.AwaitsJob {
		p.Summary = summarizeRefresh(g)
	}
	newest := g.PreDeployStatus.GetJob()
	if !p.AwaitsJob || newest == "" {
		return p
	}
	// The newest job may be that of an earlier deploy. Waiting works without the response.
	j, err := pb.NewJobServiceClient(r.app.conn).GetJob(ctx, &pb.GetJobRequest{Name: g.Name + "/jobs/" + newest})
	isUnfinished := j.GetState() == pb.Job_PENDING || j.GetState() == pb.Job_RUNNING
	if err == nil && isUnfinished {
		r.job = newest
		p.JobDelay = j.Reason
	}
	p.Job = r.job
	return p
}

func summarizeRefresh(g *pb.Group) string {
	f := g.Refresh
	switch {
	case f.GetState() == pb.Refresh_ROLLING_BACK:
		return "rolling back: " + f.Message
	case resource.AwaitsApproval(g):
		return "waiting for " + resource.CommandOn(g.Name, "group continue-refresh")
	}
	text := "deploying"
	if total := f.GetReplaced() + f.GetRemaining(); total > 0 {
		text += fmt.Sprintf(", %d of %d replaced", f.GetReplaced(), total)
	}
	if f.GetWaitEndTime() != nil {
		text += ", watching the new version"
	}
	return text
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

// jobFailure returns the error of a group whose preDeploy job has failed. Another attempt has the same image, because
// services that share the tag may run it. So the error says if the tag has moved, and how to follow it.
func (r *Readiness) jobFailure(ctx context.Context, g *pb.Group, failure error) error {
	failure = r.app.withJobOutput(ctx, g, failure)
	var moved client.Warnings
	request := &pb.GetGroupRequest{Name: g.Name, CheckImage: true}
	_, _ = pb.NewGroupServiceClient(r.app.conn).GetGroup(ctx, request, &moved) // the failure stands without it
	if len(moved.Texts) == 0 && g.ImageDigest != "" {                          // the server reuses its lookups, so it may have missed a push
		moved.Texts = []string{"after a push to the same tag, run: " + resource.CommandOn(g.Name, "group refresh", "--all")}
	}
	for _, text := range moved.Texts {
		failure = fmt.Errorf("%w\n  %s", failure, text)
	}
	return failure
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
