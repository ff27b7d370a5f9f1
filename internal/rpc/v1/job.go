package v1

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type jobService struct {
	pb.UnimplementedJobServiceServer
	*api
}

var changedJob = answer[*autoscaling.Instance, *pb.Job]{
	of:    func(tx *fsm.Tx, j *autoscaling.Instance) (*pb.Job, error) { return jobMessage(tx.Reader, j), nil },
	again: func(tx *fsm.Tx, name string) (*pb.Job, error) { return readJob(tx.Reader, name) },
}

func (s jobService) RunJob(ctx context.Context, req *pb.RunJobRequest) (*pb.Job, error) {
	spec := autoscaling.JobSpec{
		Command: req.GetCommand(), Timeout: req.GetTimeout().AsDuration(), InInstance: req.GetInInstance(),
	}
	asked := control.RunJobRequest{Caller: caller(ctx, req), Group: groupName(req.GetParent()), Spec: spec}
	return change(ctx, s.api, req, s.operations.RunJob, asked, changedJob)
}

func (s jobService) CancelJob(ctx context.Context, req *pb.CancelJobRequest) (*pb.Job, error) {
	asked := control.JobRequest{Caller: caller(ctx, req), Name: childName(req.GetName())}
	return change(ctx, s.api, req, s.operations.CancelJob, asked, changedJob)
}

func (s jobService) GetJob(ctx context.Context, req *pb.GetJobRequest) (*pb.Job, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	return readJob(v.Reader, req.GetName())
}

func readJob(r fsm.Reader, name string) (*pb.Job, error) {
	_, j, err := control.FindJob(r, childName(name))
	if err != nil {
		return nil, err
	}
	return jobMessage(r, j), nil
}

func (s jobService) ListJobs(ctx context.Context, req *pb.ListJobsRequest) (*pb.ListJobsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	groups, err := listedGroups(ctx, v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	var jobs []*autoscaling.Instance
	for _, g := range groups {
		jobs = slices.AppendSeq(slices.AppendSeq(jobs, v.Jobs(g.UID)), v.FinalJobs(g.UID))
	}
	newestFirst := func(j *autoscaling.Instance) rpc.Key {
		return rpc.Key{Number: math.MaxUint64 - uint64(j.CreateTime), Text: string(j.ID)}
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Instance, *pb.Job]{
		Records: rpc.SortedByKey(slices.Values(jobs), newestFirst), Key: newestFirst,
		Message: func(j *autoscaling.Instance) *pb.Job { return jobMessage(v.Reader, j) },
	})
	return &pb.ListJobsResponse{Jobs: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s jobService) StreamJobLogs(req *pb.StreamJobLogsRequest, stream pb.JobService_StreamJobLogsServer) error {
	j, err := s.awaitStart(stream.Context(), childName(req.GetName()))
	if err != nil {
		return err
	}
	if j.RunsInInstance() && req.GetFollow() {
		if j, err = s.awaitResult(stream.Context(), childName(req.GetName())); err != nil {
			return err
		}
	}
	if neverRan := j.RunningSince == 0; neverRan && req.GetFollow() {
		return nil
	}
	err = s.streamLog(j, LogOptions{Tail: int(valueOr(req.TailLines, -1)), Follow: req.GetFollow()}, stream)
	if e, ok := errors.AsType[*autoscaling.Error](err); ok && e.Reason == autoscaling.NotFound && req.GetFollow() {
		return nil
	}
	return err
}

// awaitStart returns the job once it is no longer PENDING. This node may not have applied its creation yet.
func (s jobService) awaitStart(ctx context.Context, name control.ChildName) (*autoscaling.Instance, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	changes := s.node.Subscribe()
	defer changes.Close()
	for { // ends with ctx
		_, j, err := control.FindJob(s.node.View().Reader, name)
		if err == nil && j.JobState() == autoscaling.JobPending {
			err = autoscaling.Errorf(autoscaling.WrongState, "job %s has not started yet", j.ID)
		}
		if err == nil || ctx.Err() != nil {
			return j, err
		}
		select {
		case <-changes.Ready:
		case <-ctx.Done():
		}
	}
}

// awaitResult returns the job once it has ended. The output of a job in an instance cannot be followed before.
func (s jobService) awaitResult(caller context.Context, name control.ChildName) (*autoscaling.Instance, error) {
	release, err := s.logs.take()
	if err != nil {
		return nil, err
	}
	defer release()
	ctx, cancel := s.untilStopping(caller)
	defer cancel()
	changes := s.node.Subscribe()
	defer changes.Close()
	for { // ends with the job, which has a timeout
		_, j, err := control.FindJob(s.node.View().Reader, name)
		if err != nil || j.Job.Result != "" {
			return j, err
		}
		select {
		case <-changes.Ready:
			changes.Take()
		case <-ctx.Done():
			return nil, cmp.Or[error](caller.Err(), rpc.NoLeader("the node is stopping: read the log at another node"))
		}
	}
}

func jobMessage(r fsm.Reader, j *autoscaling.Instance) *pb.Job {
	g, job := r.Group(j.Group), j.Job
	m := &pb.Job{
		Name: autoscaling.JobResource(g.Namespace, g.ID, j.ID), Command: job.Spec.Command, Host: cmp.Or(j.Host, job.Host),
		State: enum[pb.Job_State](pb.Job_State_value, string(j.JobState())), ExitCode: job.ExitCode,
		Timeout: duration(job.Spec.TimeoutOrDefault()), Reason: j.StatusReason.String(),
		PreDeploy: job.PreDeploy, ScheduledTask: job.Task, Principal: job.Caller,
		InInstance: job.Spec.InInstance && !j.IsBackup(), Instance: string(job.Instance), Backup: j.IsBackup(),
		CreateTime: timestamp(j.CreateTime), StartTime: timestamp(j.RunningSince),
		Configuration: versionReference(assess.RefOf(r, r.ConfigurationVersion(j.Configuration, j.Version))),
	}
	addHookRun(m, r, job.Hook)
	if job.Result != "" {
		m.Reason, m.EndTime = job.Reason.String(), timestamp(assess.LeftAt(j))
	}
	return m
}

func jobSpecMessage(s *autoscaling.JobSpec) *pb.JobSpec {
	if s == nil {
		return nil
	}
	m := &pb.JobSpec{
		Command: s.Command, InInstance: s.InInstance, OwnCommand: s.OwnCommand, EachChange: s.EachChange,
		User: s.User, WorkingDir: s.WorkingDir, Env: s.Env, SecretEnv: s.SecretEnv,
	}
	if s.Timeout != 0 {
		m.Timeout = duration(s.Timeout)
	}
	return m
}

func preDeployMessage(r fsm.Reader, g *autoscaling.Group) *pb.Group_PreDeployStatus {
	if g.PreDeploy() == nil {
		return nil
	}
	m := &pb.Group_PreDeployStatus{Job: string(g.PreDeploys.Job), Failure: g.PreDeploys.Failure.String()}
	m.Stale = versions.IsPreDeployStale(r, g)
	m.BlocksLaunches = m.Failure != "" && admission.PreDeployBarrier(r, g) != nil
	if versions.PendingPreDeploy(r, g) != nil && admission.DescribeLaunchHold(g) == "" {
		m.WaitReason = admission.DescribePreDeployWait(r, g).String()
	}
	return m
}
