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

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A group that lacks instances and runs no activity has failed after these times. Its conditions may be older than the
// change that is waited for, until the leader checks it again: immediately, or within 5 s if it waits for free space.
const (
	blockedTimeout = time.Second
	idleTimeout    = 6 * time.Second
)

// launchBlockers are the conditions that say why a group lacks instances.
var launchBlockers = []string{
	"BELOW_DESIRED", "NO_CAPACITY", "NO_CONFIGURATION", "DEPENDENCY_MISSING", "PROVIDER_UNREACHABLE", "HEALTH_STORM", "RESTORED",
}

// WaitUntilServing waits until the group, which was just read, serves with its desired capacity, and returns it. It fails
// at the first activity that fails, or if nothing is launched. A paused group is not waited for.
func (a *App) WaitUntilServing(ctx context.Context, g *pb.Group) (*pb.Group, error) {
	conn, err := a.Connect()
	if err == nil {
		g, err = a.awaitPreDeploy(ctx, g)
	}
	if err != nil {
		return nil, err
	}
	timeout := cmp.Or(a.Flags.Timeout, waitPatience)
	start, busy, desired := time.Now(), time.Now(), g.GetDesiredCapacity()
	told := ""
	for !serves(g) {
		if n := slices.IndexFunc(g.Conditions, isWait); n >= 0 && g.Conditions[n].Reason != told {
			told = g.Conditions[n].Reason
			a.Note("group %s: %s", resource.ShortName(g.Name), g.Conditions[n].Message)
		}
		_, running, err := resource.Activities.List(ctx, conn, resource.Query{Parent: g.Name, Filter: "status = IN_PROGRESS"}, activitiesFollowed)
		if err != nil {
			return nil, err
		}
		running = slices.DeleteFunc(running, func(m proto.Message) bool { return m.(*pb.Activity).Kind == pb.Activity_WARM_POOL })
		reasons, limit := blockedBy(g)
		launches := len(running) > 0 && !slices.ContainsFunc(g.Conditions, isLoop)
		if launches || slices.ContainsFunc(g.Conditions, isWait) {
			busy, reasons = time.Now(), nil
			if err := a.followLaunches(ctx, g, running); err != nil {
				return nil, err
			}
		} else if late := time.Since(start) > timeout; time.Since(busy) > limit || late && len(reasons) > 0 {
			return nil, errors.New(strings.Join(append([]string{shortage(g)}, reasons...), "\n  "))
		}
		next, err := pollGroup(ctx, conn, g.Name)
		switch follow := resource.CommandOn(g.Name, "group get", "--wait"); {
		case ctx.Err() != nil:
			return nil, Exit{ExitInterrupted, fmt.Errorf("detached; %s: %s", shortage(g), follow)}
		case err != nil:
			return nil, err
		case !serves(next) && len(reasons) == 0 && time.Since(start) > timeout:
			return nil, Exit{ExitTimedOut, fmt.Errorf("%s after %s; it goes on: %s", shortage(next), timeout, follow)}
		}
		g = next
	}
	return g, gaveUp(ctx, conn, g, desired)
}

// followLaunches waits for the first running activity that is not a wave of a refresh. Its failure counts unless it was
// cancelled or launched a version that the group has left behind.
func (a *App) followLaunches(ctx context.Context, g *pb.Group, running []proto.Message) error {
	for _, m := range running {
		if activity := m.(*pb.Activity); activity.Kind != pb.Activity_REFRESH {
			ended, err := a.WaitForActivity(ctx, activity)
			if ended.GetStatus() == pb.Activity_CANCELLED || isOutdated(ended, g) {
				return nil
			}
			return err
		}
	}
	return nil
}

// isOutdated reports whether the activity launches another version than the group does.
func isOutdated(activity *pb.Activity, g *pb.Group) bool {
	c, now := activity.GetConfiguration(), resource.VersionName(g.GetLaunchConfiguration())
	return c != nil && now != "" && now != resource.VersionName(&pb.VersionReference{Name: c.Name, Version: c.Version})
}

// serves reports whether there is nothing to wait for: the group has its desired capacity in service, or is not active.
func serves(g *pb.Group) bool {
	c := g.Counts
	if c == nil || g.State != pb.Group_ACTIVE || healthy(c) >= g.GetDesiredCapacity() {
		return true
	}
	// Only the counted capacity has the instances' weights.
	return c.GetCounted() >= g.GetDesiredCapacity() && c.GetInitial()+c.GetPending()+c.GetWaiting() == 0 && healthy(c) == c.GetInService()
}

// healthy returns the number of instances in service, less the unhealthy ones that cannot be in another state.
func healthy(c *pb.Group_Counts) int32 {
	return c.GetInService() - min(c.GetInService(), max(0, c.GetUnhealthy()-(c.GetTotal()-c.GetInService())))
}

func shortage(g *pb.Group) string {
	return fmt.Sprintf("group %s has %d healthy instances in service, and its desired capacity is %d",
		resource.ShortName(g.Name), healthy(g.Counts), g.GetDesiredCapacity())
}

// isLoop reports whether the condition says that instances fail soon after they enter service.
func isLoop(c *pb.Condition) bool { return c.Reason == "CRASH_LOOP" || c.Reason == "UNHEALTHY_LOOP" }

// isWait reports whether the condition says that launches wait for a predecessor, a job or a host.
func isWait(c *pb.Condition) bool {
	return c.Reason == "EXCLUSIVE" || c.Reason == "PRE_DEPLOY" || c.Reason == "HOST_ON_ITS_WAY"
}

// blockedBy returns why the group launches nothing, and how long that may last before it is a failure.
func blockedBy(g *pb.Group) (reasons []string, limit time.Duration) {
	limit = idleTimeout
	for _, c := range g.Conditions {
		if c.Status == pb.Condition_TRUE && slices.Contains(launchBlockers, c.Type) {
			reasons = append(reasons, c.Type+": "+c.Message)
			if c.Type != "NO_CAPACITY" && c.Reason != "QUOTA_REACHED" {
				limit = blockedTimeout
			}
		}
	}
	return reasons, limit
}

// gaveUp returns an error if a group whose desired capacity follows its launches has lowered it from the one asked for.
func gaveUp(ctx context.Context, conn grpc.ClientConnInterface, g *pb.Group, asked int32) error {
	if g.DesiredMode != pb.Group_FOLLOWS || g.State != pb.Group_ACTIVE || g.GetDesiredCapacity() >= asked {
		return nil
	}
	_, newest, err := resource.Activities.List(ctx, conn, resource.Query{Parent: g.Name, Filter: "status != REJECTED"}, 1)
	if err != nil || len(newest) == 0 || newest[0].(*pb.Activity).Kind == pb.Activity_SCALE_IN {
		return err
	}
	return cmp.Or(outcome(newest[0].(*pb.Activity)), fmt.Errorf("group %s could not launch its instances, and has lowered its "+
		"desired capacity from %d to %d", resource.ShortName(g.Name), asked, g.GetDesiredCapacity()))
}

// waitForCapacity follows an activity that has succeeded. It may have had nothing to launch on, or have left instances to
// other activities.
func (a *App) waitForCapacity(ctx context.Context, activity *pb.Activity) error {
	kind := activity.Kind
	replaces := kind == pb.Activity_REMOVE && activity.GetFromCapacity() == activity.GetToCapacity()
	replaces = replaces || kind == pb.Activity_MOVE_VOLUME
	if kind != pb.Activity_SCALE_OUT && kind != pb.Activity_SCALE_IN && !replaces && !isUnchanged(activity) {
		return nil
	}
	conn, err := a.Connect()
	if err != nil {
		return err
	}
	g, err := pb.NewGroupServiceClient(conn).GetGroup(ctx, &pb.GetGroupRequest{Name: activity.Group})
	if code := ExitCode(err); code == ExitAuth || code == ExitNotFound { // the role executor reads only its activities
		return launchedNothing(activity)
	}
	if err == nil {
		g, err = a.WaitUntilServing(ctx, g)
	}
	if err != nil {
		return err
	}
	return gaveUp(ctx, conn, g, activity.GetToCapacity())
}

// launchedNothing returns an error if an activity raised the desired capacity and had no instances.
func launchedNothing(activity *pb.Activity) error {
	if activity.Kind != pb.Activity_SCALE_OUT || activity.GetCount() > 0 || activity.GetToCapacity() <= activity.GetFromCapacity() {
		return nil
	}
	what := "activity " + resource.ShortName(activity.Name) + " launched nothing"
	return errors.New(strings.Join(append([]string{what}, activity.Notes...), "\n  "))
}
