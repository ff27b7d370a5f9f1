package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// isTask reports whether the group exists to run its preDeploy job.
func isTask(g *pb.Group) bool {
	return g.Rollout.GetPreDeploy().GetOwnCommand() && g.GetDesiredCapacity() == 0
}

// haltOf returns an error if the group has work left that a caller has stopped.
func haltOf(g *pb.Group) error {
	refreshes := resource.RefreshRuns(g.Refresh)
	hasNeverRun := isTask(g) && g.PreDeployStatus.GetJob() == ""
	deploys := refreshes || hasNeverRun
	isUnfinished := deploys || !hasCapacity(g)
	if g.State == pb.Group_PAUSED && isUnfinished {
		return fmt.Errorf("its group is paused: %s", resource.CommandOn(g.Name, "group resume"))
	}
	for _, p := range g.SuspendedProcesses {
		stopsWaves := p == pb.Group_REFRESH || p == pb.Group_TERMINATE
		stopsRefresh := stopsWaves && refreshes && !runsJobAlone(g)
		stopsLaunch := p == pb.Group_LAUNCH && deploys
		if stopsRefresh || stopsLaunch {
			return fmt.Errorf("its deploy waits, because the process %s is suspended: %s",
				p, resource.CommandOn(g.Name, "group resume-processes", p.String()))
		}
	}
	return nil
}

// runsJobAlone reports whether the group's refresh has a job to run, and no instance to replace.
func runsJobAlone(g *pb.Group) bool {
	return g.PreDeployStatus.GetWaitReason() != "" && g.Counts.GetTotal() == 0
}

// checkDeploy describes a group that runs a refresh or waits for its preDeploy job.
func (r *Readiness) checkDeploy(ctx context.Context, g *pb.Group) Progress {
	r.deployed = r.app.Now()
	awaited := g.PreDeployStatus.GetWaitReason()
	p := Progress{
		Reason:    cmp.Or(awaited, r.launchDelay(ctx, g), describeRefresh(g.Refresh)),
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

// jobFailure returns the error of a group whose preDeploy job has failed. Another attempt has the same image, because
// services that share the tag may run it. So the error says if the tag has moved, and how to follow it.
func (r *Readiness) jobFailure(ctx context.Context, g *pb.Group) error {
	failure := r.app.withJobOutput(ctx, g, errors.New(g.PreDeployStatus.Failure))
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
