package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// WaitForBackup shows how far the job of a backup is, and returns the ended job. Only --timeout limits the wait.
func (a *App) WaitForBackup(ctx context.Context, j *pb.Job) (_ *pb.Job, err error) {
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	bar := a.newProgress()
	defer bar.Done()
	name := j.Name
	for j.EndTime == nil { // the job has a timeout
		state := cmp.Or(j.Reason, strings.ToLower(j.State.String()))
		bar.ShowText(fmt.Sprintf("job %s: %s", resource.ShortName(name), state))
		j, err = a.pollJob(waiting, name)
		if err != nil {
			return nil, stoppedBy(waiting, err, "the backup goes on; to stop it: "+resource.CommandOn(name, "job cancel"))
		}
	}
	return j, nil
}

// WaitForRestore shows the progress of a restore of volumes, and returns the ended activity. The error says why it did
// not succeed. Only --timeout limits the wait, which outlasts elections. If the wait ends first, the activity is nil.
func (a *App) WaitForRestore(ctx context.Context, activity *pb.Activity) (*pb.Activity, error) {
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	bar := a.newProgress()
	defer bar.Done()
	lastRead := time.Now()
	for activity.Status == pb.Activity_IN_PROGRESS {
		a.showMove(bar, activity)
		if client.Sleep(waiting, PollInterval) != nil {
			return nil, stoppedWaiting(ctx, activity, a.Flags.Timeout)
		}
		next, err := readActivity(waiting, a.conn, activity.Name)
		isOutage := ExitCode(err) == ExitUnavailable && time.Since(lastRead) < outageTimeout
		switch {
		case err == nil:
			activity = next
			lastRead = time.Now()
		case !isOutage && waiting.Err() == nil:
			return nil, err
		}
	}
	a.showMove(bar, activity)
	bar.Done()
	a.showWarnings(activity)
	return activity, outcome(activity)
}

// WaitForTrial returns the volume's trial once none is pending. Only --timeout limits the wait, which outlasts elections.
func (a *App) WaitForTrial(ctx context.Context, namespace, volume string) (*pb.BackupTrial, error) {
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	bar := a.newProgress()
	defer bar.Done()
	bar.ShowText("volume " + volume + ": restoring its backup into a scratch volume")
	start := time.Now()
	lastRead := start
	for { // a trial has a timeout
		_ = client.Sleep(waiting, PollInterval+time.Since(start)/50) // each read asks all hosts; the next one reports the error
		status, err := pb.NewBackupServiceClient(a.conn).GetBackupStatus(waiting, &pb.GetBackupStatusRequest{Parent: namespace})
		n := slices.IndexFunc(status.GetTrials(), func(t *pb.BackupTrial) bool { return t.Volume == volume })
		isOutage := ExitCode(err) == ExitUnavailable && time.Since(lastRead) < outageTimeout && waiting.Err() == nil
		switch {
		case isOutage:
		case err != nil:
			return nil, stoppedBy(waiting, err, "the trial goes on; asctl volume backups will show its result")
		case n < 0:
			return nil, fmt.Errorf("volume %s is no longer saved", volume)
		case !status.Trials[n].Pending:
			return status.Trials[n], nil
		default:
			lastRead = time.Now()
		}
	}
}

// backupHoldInterval is the time between two checks of a backupHold.
const backupHoldInterval = 5 * time.Second

// backupHold ends the wait for a launch, a job or a refresh that the server holds because of a backup.
type backupHold struct {
	*Readiness
	due time.Time
}

func (a *App) watchBackupHold(group string) *backupHold {
	return &backupHold{a.follow(group, Goal{Demand: pb.Readiness_VOLUMES, Applied: true}), time.Now().Add(backupHoldInterval)}
}

// check returns an error once the group has been held for some time. It asks the server only if mayBeHeld.
func (h *backupHold) check(ctx context.Context, mayBeHeld bool) error {
	if !mayBeHeld || time.Now().Before(h.due) {
		return nil
	}
	v, _ := h.judge(ctx, &pb.Group{Name: h.group}) // waiting works without it
	h.due = time.Now().Add(backupHoldInterval)
	if v.failure != nil {
		return fmt.Errorf("group %s: %w", resource.ShortName(h.group), failureOf(v.failure))
	}
	return nil
}

func followsVolumes(g *pb.Group) bool { return g.Exclusive || len(g.SharedVolumes) > 0 }
