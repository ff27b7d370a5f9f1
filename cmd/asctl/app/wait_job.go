package app

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ReadJobLog calls use with each part of a job's output.
func (a *App) ReadJobLog(ctx context.Context, r *pb.StreamJobLogsRequest, use func(string) error) error {
	open := func(ctx context.Context, conn grpc.ClientConnInterface) (pb.JobService_StreamJobLogsClient, error) {
		return pb.NewJobServiceClient(conn).StreamJobLogs(ctx, r)
	}
	return Stream(ctx, a, open, func(part *pb.StreamInstanceLogsResponse) error { return use(part.Text) })
}

// WaitForJob prints the output of a job that was just created, and returns the ended job.
func (a *App) WaitForJob(ctx context.Context, j *pb.Job) (*pb.Job, error) {
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	name, reason := j.Name, ""
	var printed jobOutput
	for { // ends with the job
		hadEnded := j.EndTime != nil
		if !hadEnded && j.Reason != "" && j.Reason != reason {
			reason = j.Reason
			a.Note("job %s waits: %s", resource.ShortName(name), reason)
		}
		broken, err := a.printJobLog(waiting, name, &printed), error(nil)
		if j, err = a.pollJob(waiting, name); err != nil {
			return nil, stoppedBy(waiting, err, "the job goes on; to stop it: "+resource.CommandOn(name, "job cancel"))
		}
		if broken != nil && hadEnded {
			a.Note("warning: the output may be incomplete: %v", broken)
		}
		outputIsOver := broken == nil || hadEnded
		if outputIsOver && j.EndTime != nil {
			a.warnOfFlaw(&printed)
			return j, nil
		}
	}
}

// printJobLog follows the output, less the bytes that were printed before. If a node fails, it goes on at the next.
func (a *App) printJobLog(ctx context.Context, name string, printed *jobOutput) (err error) {
	for range a.Flags.Addresses {
		skip := printed.size
		err = a.ReadJobLog(ctx, &pb.StreamJobLogsRequest{Name: name, Follow: true}, func(text string) error {
			n := min(skip, len(text))
			skip -= n
			printed.add(text[n:])
			if a.Flags.FormatGiven {
				return nil
			}
			return a.WriteLog(text[n:])
		})
		if err == nil && skip > 0 {
			return errors.New("only its end was kept")
		}
		if err == nil {
			break
		}
		a.conn.Next()
	}
	return err
}

// pollJob returns the job when it has ended, or after a second. The end is recorded soon after the output closes.
func (a *App) pollJob(ctx context.Context, name string) (*pb.Job, error) {
	for start := time.Now(); ; { // ends with ctx or outageTimeout
		j, err := pb.NewJobServiceClient(a.conn).GetJob(ctx, &pb.GetJobRequest{Name: name})
		waited := time.Since(start)
		outage := ExitCode(err) == ExitUnavailable && waited < outageTimeout
		runs := err == nil && j.EndTime == nil && waited < time.Second
		if !outage && !runs {
			return j, err
		}
		if err := client.Sleep(ctx, GrowingPause(waited)); err != nil {
			return nil, err
		}
	}
}

// stoppedBy returns the error of a wait that a signal, --timeout or err has ended.
func stoppedBy(waiting context.Context, err error, advice string) error {
	switch {
	case errors.Is(waiting.Err(), context.Canceled):
		return Exit{ExitInterrupted, errors.New("detached; " + advice)}
	case waiting.Err() != nil:
		return Exit{ExitTimedOut, errors.New("timed out; " + advice)}
	}
	return fmt.Errorf("%w; %s", err, advice)
}

// awaitPreDeploy waits for the job of a deploy without a refresh, as in a new group. The job has its own time limit.
func (a *App) awaitPreDeploy(ctx context.Context, g *pb.Group) (_ *pb.Group, err error) {
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	name, reported := g.Name, ""
	hold := a.watchBackupHold(name)
	for g.PreDeployStatus != nil && g.State == pb.Group_ACTIVE { // ends with the job
		if err := hold.check(waiting, followsVolumes(g)); err != nil {
			return nil, err
		}
		if g, err = pollGroup(waiting, a.conn, name); err != nil {
			return nil, stoppedBy(waiting, err, "to follow the deploy: "+resource.CommandOn(name, "group get", "--wait"))
		}
		switch p := g.PreDeployStatus; {
		case p.GetBlocksLaunches():
			return nil, a.withJobOutput(ctx, g, fmt.Errorf("group %s: %s", resource.ShortName(name), p.Failure))
		case p.GetWaitReason() == "", resource.RefreshRuns(g.Refresh):
			return g, nil
		case p.WaitReason != reported:
			reported = p.WaitReason
			a.Note("group %s: %s", resource.ShortName(name), reported)
		}
	}
	return g, nil
}

// withJobOutput adds the last lines of the group's failed preDeploy job, as far as they can be read, to an error.
func (a *App) withJobOutput(ctx context.Context, g *pb.Group, err error) error {
	if err == nil || g.PreDeployStatus.GetFailure() == "" {
		return err
	}
	r, lines := &pb.StreamJobLogsRequest{Name: g.Name + "/jobs/" + g.PreDeployStatus.Job, TailLines: new(int32(20))}, "\n"
	_ = a.ReadJobLog(ctx, r, func(text string) error { lines += text; return nil })
	lines = strings.ReplaceAll(strings.TrimRight(lines, "\n"), "\n", "\n  | ")
	return fmt.Errorf("%w%s\n  all output: %s", err, lines, resource.CommandOn(r.Name, "job logs"))
}
