package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// outageTimeout is how long the wait for a refresh goes on while no node responds.
const outageTimeout = 2 * time.Minute

// WaitForRefresh shows the progress of the refresh that g has until it ends, and returns the group as it is then. It
// returns an error unless the refresh ends in the state goal. Only --timeout limits the wait: a refresh may take hours,
// and has time limits of its own.
func (a *App) WaitForRefresh(ctx context.Context, g *pb.Group, goal pb.Refresh_State) (*pb.Group, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, err
	}
	waiting, cancel := a.withTimeout(ctx)
	defer cancel()
	v := refreshView{app: a, bar: a.newProgress(), goal: goal, start: g.Refresh.GetStartTime().AsTime()}
	if goal == pb.Refresh_ROLLED_BACK {
		v.start = a.Now() // the refresh may have ended long ago
	}
	defer v.bar.Done()
	name, follow := RefreshName(g), resource.CommandOn(g.Name, "group get", "--wait")
	warnings := a.warningsOf(g.Name)
	warnings.refresh = g.Refresh
	warnings.readActivities(waiting)
	hold := a.watchBackupHold(g.Name)
	read := g.Refresh.GetReplaced()
	for {
		v.show(g)
		if replaced := g.Refresh.GetReplaced(); replaced >= read+activitiesFollowed/2 { // before later waves hide a warning
			read = replaced
			v.bar.Done()
			warnings.readActivities(waiting)
		}
		if !resource.RefreshRuns(g.Refresh) {
			v.bar.Done()
			warnings.readActivities(waiting)
			if warning := g.Refresh.GetWatchWarning(); warning != "" {
				a.Note("warning: %s: %s", name, warning)
			}
			a.NoteTrial(g)
			return g, a.withJobOutput(ctx, g, v.outcome(g))
		}
		if err := hold.check(waiting, followsVolumes(g)); err != nil {
			return nil, err
		}
		next, err := pollGroup(waiting, conn, g.Name)
		switch {
		case ctx.Err() != nil:
			return nil, Exit{ExitInterrupted, fmt.Errorf("detached; %s goes on: %s", name, follow)}
		case waiting.Err() != nil:
			return nil, Exit{ExitTimedOut, fmt.Errorf("%s has not ended after %s; it goes on: %s", name, a.Flags.Timeout, follow)}
		case ExitCode(err) == ExitNotFound, err == nil && (next.Uid != g.Uid || next.Refresh == nil):
			return nil, fmt.Errorf("%s is gone: the group was deleted", name)
		case err != nil:
			return nil, err
		case next.Refresh.Id != g.Refresh.Id:
			return nil, fmt.Errorf("%s was superseded by refresh %d (%s): %s",
				name, next.Refresh.Id, resource.RefreshVersions(next.Refresh), follow)
		}
		g = next
	}
}

// NoteTrial says that the group's version is on trial, if it is.
func (a *App) NoteTrial(g *pb.Group) {
	if f := g.GetRefresh(); f.GetOnTrial() {
		a.Note("%s", output.Line(f.TrialMessage))
	}
}

// pollGroup reads the group after a pause. It outlasts elections and restarts that take longer than a call may.
func pollGroup(ctx context.Context, conn grpc.ClientConnInterface, name string) (*pb.Group, error) {
	start := time.Now()
	for {
		if err := client.Sleep(ctx, PollInterval); err != nil {
			return nil, err
		}
		g, err := pb.NewGroupServiceClient(conn).GetGroup(ctx, &pb.GetGroupRequest{Name: name})
		if ExitCode(err) != ExitUnavailable || time.Since(start) > outageTimeout {
			return g, err
		}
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

// RefreshName names the group's newest refresh in a sentence.
func RefreshName(g *pb.Group) string {
	return fmt.Sprintf("refresh %d of group %s", g.Refresh.GetId(), resource.ShortName(g.Name))
}

// refreshView shows one refresh.
type refreshView struct {
	app  *App
	bar  *output.Progress
	goal pb.Refresh_State
	// start is the time from which the elapsed time counts.
	start time.Time
	// failure is the message that was printed when the rollback was first seen. Later messages start with the same cause.
	failure string
	// asked reports that the command which approves the present wait was printed.
	asked bool
}

func (v *refreshView) show(g *pb.Group) {
	f, now := g.Refresh, v.app.Now()
	if f.State == pb.Refresh_ROLLING_BACK && v.goal != pb.Refresh_ROLLED_BACK && v.failure == "" && f.Message != "" {
		v.bar.Done()
		v.app.Note("%s is rolling back to %s%s", RefreshName(g), resource.VersionName(f.Source), v.explanation(g))
		v.failure = f.Message
	}
	percent, reason := 100*int(f.GetReplaced())/int(max(f.GetReplaced()+f.GetRemaining(), 1)), output.Line(v.news(f))
	switch {
	case f.State == v.goal:
		percent = 100
	case !resource.RefreshRuns(f):
		reason = "" // the error has it
	}
	what := fmt.Sprintf("%s refresh %d", resource.ShortName(g.Name), f.Id)
	asks := resource.AwaitsApproval(g)
	if asks && !v.asked {
		v.bar.Done()
		v.app.Note("%s waits for approval: %s", RefreshName(g), resource.CommandOn(g.Name, "group continue-refresh"))
	}
	v.asked = asks
	left := output.Until(f.WaitEndTime, now.Add(-time.Second/2)) // rounded to the nearest second
	v.bar.ShowWaiting(what, percent, now.Sub(v.start), resource.RefreshProgress(f), reason, left)
}

// news returns the refresh's message without the leading clauses that were printed as its failure.
func (v *refreshView) news(f *pb.Refresh) string {
	clauses := strings.Split(f.Message, "; ")
	for printed := range strings.SplitSeq(v.failure, "; ") {
		if len(clauses) == 0 || clauses[0] != printed {
			break
		}
		clauses = clauses[1:]
	}
	return strings.Join(clauses, "; ")
}

// explanation returns what has not been printed about a failure, to be appended to a sentence.
func (v *refreshView) explanation(g *pb.Group) string {
	f := g.Refresh
	text := v.news(f)
	if text != "" {
		text = ": " + text
	}
	judged := v.failure == "" && v.goal != pb.Refresh_ROLLED_BACK && f.State != pb.Refresh_CANCELLED
	if traffic := resource.RefreshTraffic(f); traffic != "" && judged {
		text += "\n  " + traffic
	}
	areKept := f.GetTraffic().GetNew().GetLatencyP90() != nil // by the built-in balancer, which alone measures that
	if judged && areKept && f.GetTraffic().GetNew().GetRequests() > 0 {
		text += "\n  see: " + requestsCommand(g)
	}
	return text
}

// requestsCommand returns the command that shows the requests by which the group's refresh was judged.
func requestsCommand(g *pb.Group) string {
	if g.Refresh.GetTraffic().GetNew().GetErrors() > 0 {
		return resource.CommandOn(g.Name, "group requests", "--status", "5xx")
	}
	return resource.CommandOn(g.Name, "group requests")
}

// outcome returns an error unless the refresh has ended as asked.
func (v *refreshView) outcome(g *pb.Group) error {
	if g.Refresh.State == v.goal {
		return nil
	}
	text := fmt.Sprintf("%s ended %s%s", RefreshName(g), g.Refresh.State, v.explanation(g))
	if version := resource.VersionName(g.LaunchConfiguration); version != "" && g.State != pb.Group_DELETING {
		text += "\n  the group launches " + version
	}
	return errors.New(text)
}
