package app

import (
	"cmp"
	"context"
	"fmt"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// describeDeploy describes a group that runs a refresh or waits for its preDeploy job.
func (r *Readiness) describeDeploy(ctx context.Context, g *pb.Group, v verdict) Progress {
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
