package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// waitPatience is how long --wait waits without --timeout.
	waitPatience = 10 * time.Minute
	// activitiesFollowed bounds the running activities that WaitForGroup reads, and those that it waits for in turn.
	activitiesFollowed = 10
	// PollInterval is the time between two reads of something that is waited for.
	PollInterval = 200 * time.Millisecond
)

// GrowingPause returns the time until the next read of something that has been waited for so long, and that often ends soon.
func GrowingPause(waited time.Duration) time.Duration {
	return min(waited/2+time.Millisecond, PollInterval)
}

// WaitForActivity shows the activity's progress until it ends, and returns the ended activity. The error says why it
// did not succeed. If the waiting ends first, the activity is nil; it goes on, since waiting only reads.
func (a *App) WaitForActivity(ctx context.Context, activity *pb.Activity) (*pb.Activity, error) {
	return a.followActivity(ctx, activity, untilEnd)
}

// activityGoal is how long an activity is waited for.
type activityGoal int

const (
	untilEnd activityGoal = iota
	// untilFinishing is also reached, by an activity in progress, once it has only finishing instances left.
	untilFinishing
)

func (a *App) followActivity(ctx context.Context, activity *pb.Activity, goal activityGoal) (*pb.Activity, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, err
	}
	patience := a.Flags.Timeout
	if patience == 0 {
		patience = waitPatience
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	bar := a.newProgress()
	defer bar.Done()
	blockers, members := a.blockersOf(activity), moving{activity: activity.Name}
	hold := a.watchBackupHold(activity.Group)
	start := time.Now()
	for {
		members.read(waiting, conn, activity, a.Now())
		if goal == untilFinishing && members.onlyFinish {
			return activity, nil
		}
		a.showProgress(bar, activity, members.text)
		if reason := members.news(); reason != "" {
			bar.Done()
			a.Note("%s", reason)
		}
		if lines := blockers.news(waiting, conn); len(lines) > 0 {
			bar.Done()
			a.Note("%s", strings.Join(lines, "\n"))
		}
		if activity.Status != pb.Activity_IN_PROGRESS {
			bar.Done()
			a.showWarnings(activity)
			return activity, outcome(activity)
		}
		if err := hold.check(waiting, members.isHeld); err != nil {
			return nil, err
		}
		pause := PollInterval
		if activity.Kind == pb.Activity_DELETE_GROUP { // it may have ended while the command waited for another
			pause = GrowingPause(time.Since(start))
		}
		if err := client.Sleep(waiting, pause); err != nil {
			return nil, stoppedWaiting(ctx, activity, patience)
		}
		next, err := readActivity(waiting, conn, activity.Name)
		switch {
		case waiting.Err() != nil:
			return nil, stoppedWaiting(ctx, activity, patience)
		case err != nil:
			return nil, err
		}
		activity = next
	}
}

// showWarnings prints the notes that a user must see even if the activity has succeeded, such as that of an empty volume.
func (a *App) showWarnings(activity *pb.Activity) {
	for n := range activity.Notes {
		if warning := warningIn(activity, n); warning != "" {
			a.Note("%s", warning)
		}
	}
}

// warningIn returns the activity's nth note as a warning, or "" if it is none.
func warningIn(activity *pb.Activity, n int) string {
	if n >= len(activity.NoteKinds) || !activity.NoteKinds[n].IsWarning {
		return ""
	}
	return "warning: " + strings.TrimPrefix(activity.Notes[n], "warning: ")
}

func (a *App) newProgress() *output.Progress {
	bar := &output.Progress{Out: a.Err, Terminal: a.ErrTerminal, Color: a.InColor(a.ErrTerminal)}
	if a.ErrTerminal {
		bar.Width = a.Width()
	}
	return bar
}

func readActivity(ctx context.Context, conn grpc.ClientConnInterface, name string) (*pb.Activity, error) {
	return pb.NewActivityServiceClient(conn).GetActivity(ctx, &pb.GetActivityRequest{Name: name})
}

// WaitForGroup waits for the activity that the group runs, if there is one, and then until the group serves. It returns the
// group as it is then. The waves of a refresh are left to WaitForRefresh. If a scale-in cancels the activity, the wait passes
// to the next one.
func (a *App) WaitForGroup(ctx context.Context, asked *pb.Group, goal Goal) (*pb.Group, error) {
	name := asked.Name
	conn, err := a.Connect()
	if err == nil {
		_, err = a.awaitPreDeploy(ctx, asked)
	}
	if err != nil {
		return nil, err
	}
	var cancelled []string
	var failure error
	for range activitiesFollowed {
		_, running, err := resource.Activities.List(ctx, conn, resource.Query{Parent: name, Filter: "status = IN_PROGRESS"}, activitiesFollowed)
		if err != nil {
			return nil, cmp.Or(failure, err)
		}
		next := slices.IndexFunc(running, func(m proto.Message) bool {
			activity := m.(*pb.Activity)
			return !slices.Contains(cancelled, activity.Name) && a.isFollowed(ctx, asked, activity)
		})
		if next < 0 {
			break
		}
		activity := running[next].(*pb.Activity)
		if failure != nil && activity.Kind == pb.Activity_DELETE_GROUP {
			return nil, failure
		}
		ended, err := a.followActivity(ctx, activity, untilFinishing)
		if err == nil || isOutdated(ended, asked) && ended.Status != pb.Activity_CANCELLED {
			break
		}
		if ended.GetStatus() != pb.Activity_CANCELLED {
			return nil, err
		}
		cancelled, failure = append(cancelled, ended.Name), err
	}
	g, err := resource.Groups.Get(ctx, conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return nil, cmp.Or(failure, err) // a deletion has cancelled the activity
	}
	served, err := a.WaitUntilServing(ctx, g.(*pb.Group), goal)
	if err != nil {
		return nil, err
	}
	return served, gaveUp(ctx, conn, served, asked.GetDesiredCapacity())
}

// showProgress shows how far the activity is. Each instance counts with the part of its way that it has made.
func (a *App) showProgress(bar *output.Progress, activity *pb.Activity, moving string) {
	if activity.Kind == pb.Activity_MOVE_VOLUME {
		a.showMove(bar, activity)
		return
	}
	done, failed, parts := 0, 0, 0
	for _, i := range activity.Instances {
		switch i.Status {
		case pb.Activity_IN_PROGRESS, pb.Activity_STATUS_UNSPECIFIED:
			parts += int(i.GetProgressPercent())
			continue
		case pb.Activity_SUCCESSFUL:
			done++
		default:
			failed++
		}
		parts += 100
	}
	percent := int(activity.GetProgressPercent())
	if activity.GetCount() > 0 {
		percent = max(percent, parts/int(activity.GetCount()))
	}
	elapsed := a.Now().Sub(activity.StartTime.AsTime())
	state := fmt.Sprintf("%d of %d", done, activity.GetCount())
	running := activity.Status == pb.Activity_IN_PROGRESS
	if running { // a deletion also waits for the instances of earlier activities
		percent = min(percent, 99)
	}
	if replaced := replacementProgress(activity); replaced != "" {
		state = replaced
	} else if !running || moving == "" {
		state += " instances"
	}
	if failed > 0 {
		state += fmt.Sprintf(", %d failed", failed)
	}
	switch {
	case !running:
		state = fmt.Sprintf("%s, %s", activity.Status, state)
		if activity.EndTime != nil {
			elapsed = activity.EndTime.AsTime().Sub(activity.StartTime.AsTime())
		}
	case moving != "":
		state += "; " + moving
	}
	what := fmt.Sprintf("%s %s %s", resource.ShortName(activity.Name), activity.Kind, resource.CapacityChange(activity))
	bar.Show(what, min(percent, 100), elapsed, state)
}

// showMove shows how far the move of a volume is. The error of the command says why one has failed.
func (a *App) showMove(bar *output.Progress, activity *pb.Activity) {
	state := activity.Message
	until := a.Now()
	if activity.EndTime != nil {
		until = activity.EndTime.AsTime()
	}
	if activity.Status == pb.Activity_FAILED || activity.Status == pb.Activity_CANCELLED {
		state = activity.Status.String()
	}
	what := resource.ShortName(activity.Name) + " " + resource.ActivityKind(activity)
	bar.Show(what, int(activity.GetProgressPercent()), until.Sub(activity.StartTime.AsTime()), state)
}

// replacementProgress counts launches and removals apart. It returns "" unless the activity has both.
func replacementProgress(activity *pb.Activity) string {
	all, done := map[bool]int{}, map[bool]int{} // by whether the instance joins
	for _, i := range activity.Instances {
		joins := i.Direction == pb.Activity_InstanceEntry_LAUNCH || i.Direction == pb.Activity_InstanceEntry_ATTACH
		if all[joins]++; i.Status == pb.Activity_SUCCESSFUL {
			done[joins]++
		}
	}
	if all[true] == 0 || all[false] == 0 || len(activity.Instances) < int(activity.GetCount()) {
		return ""
	}
	return fmt.Sprintf("%d of %d launched, %d of %d removed", done[true], all[true], done[false], all[false])
}

// outcome returns an error unless the activity succeeded.
func outcome(activity *pb.Activity) error {
	if activity.Status == pb.Activity_SUCCESSFUL {
		return nil
	}
	text := fmt.Sprintf("activity %s ended %s", resource.ShortName(activity.Name), activity.Status)
	if activity.Reason != "" {
		text += " (" + activity.Reason + ")"
	}
	if activity.Message != "" {
		text += ": " + activity.Message
	}
	var failures []string
	for _, i := range activity.Instances {
		if i.Error != "" {
			failures = append(failures, output.Last(i.Instance)+": "+i.Error)
		}
	}
	switch {
	case len(failures) == 1 && activity.Message == "":
		text += ": " + failures[0]
	case len(failures) > 1:
		text += "\n  " + strings.Join(failures, "\n  ")
	}
	return errors.New(text)
}

// stoppedWaiting returns the error of a wait that ended before the activity, by a signal or after patience.
func stoppedWaiting(ctx context.Context, activity *pb.Activity, patience time.Duration) error {
	name := resource.ShortName(activity.Name)
	command := resource.CommandOn(activity.Name, "activity get", "--wait")
	if ctx.Err() != nil {
		return Exit{ExitInterrupted, fmt.Errorf("detached; activity %s goes on: %s", name, command)}
	}
	return Exit{ExitTimedOut, fmt.Errorf("activity %s has not ended after %s; it goes on: %s", name, patience, command)}
}
