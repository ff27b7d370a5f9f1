package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// WaitUntilServing waits until the group, which was just read, is ready, and returns it. It also fails at the first launch
// that it sees fail.
func (a *App) WaitUntilServing(ctx context.Context, g *pb.Group, goal Goal) (*pb.Group, error) {
	conn, err := a.Connect()
	if err == nil {
		g, err = a.awaitPreDeploy(ctx, g)
	}
	if err != nil {
		return nil, err
	}
	goal.Demand = cmp.Or(goal.Demand, demandOf(g))
	r := a.follow(g.Name, goal)
	v, err := r.await(ctx, r.showUnready)
	if ctx.Err() != nil && ExitCode(err) != ExitInterrupted {
		v.group = cmp.Or(v.group, g)
		return nil, Exit{ExitInterrupted, fmt.Errorf("detached; %s: %s", describeUnready(v), resource.CommandOn(g.Name, "group get", "--wait"))}
	}
	if err != nil {
		return nil, err
	}
	for _, warning := range v.warnings {
		a.Note("warning: group %s: %s", resource.ShortName(g.Name), warning)
	}
	a.NameFinishing(ctx, v.group)
	return v.group, gaveUp(ctx, conn, v.group, g.GetDesiredCapacity())
}

// WaitForRule waits until the source of the group's rule has a number. --timeout replaces the grace time.
func (a *App) WaitForRule(ctx context.Context, group, id string) error {
	r := a.follow(group, Goal{Demand: pb.Readiness_VOLUMES, Applied: true, Rule: id})
	_, err := r.await(ctx, func(ctx context.Context, v verdict) error {
		if v.isLate || v.failure != nil && a.Flags.Timeout == 0 {
			return errors.New(v.reason)
		}
		return client.Sleep(ctx, PollInterval) // each verdict polls the source
	})
	if ctx.Err() != nil {
		return Exit{ExitInterrupted, errors.New("detached; see asctl doctor")}
	}
	return err
}

// demandOf asks for a completed start if others connect to the group, or if no bake time has watched its old version or
// its restored data. Single-use instances may always be starting.
func demandOf(g *pb.Group) pb.Readiness_Demand {
	mayBeUnwatched := g.Refresh.GetState() == pb.Refresh_ROLLED_BACK || followsVolumes(g)
	needsStart := len(g.ServiceNames) > 0 || mayBeUnwatched
	if needsStart && !g.GetSingleUse() {
		return pb.Readiness_NAMES
	}
	return pb.Readiness_CAPACITY
}

// showUnready prints what the group waits for, and follows its launch, if it has one. An error ends the wait.
func (r *Readiness) showUnready(ctx context.Context, v verdict) error {
	g := v.group
	blockers := v.launch.GetAdvice() // of failed launches
	if v.holds("LAUNCH_BLOCKED", "LAUNCH_DELAYED", "STALLED") {
		blockers = v.launch.Reason
	}
	switch {
	case v.failure != nil && v.failure != v.launch:
		return fmt.Errorf("group %s: %w", resource.ShortName(g.Name), failureOf(v.failure))
	case v.failure != nil, v.isLate && blockers != "":
		return stallOf(v, v.launch.Reason)
	case v.isLate:
		follow := resource.CommandOn(g.Name, "group get", "--wait")
		return Exit{ExitTimedOut, fmt.Errorf("%s after %s; it goes on: %s", describeUnready(v), r.timeout(), follow)}
	case v.holds("LAUNCH_WAITS"):
		r.tell(v.launch.Code, v.launch.Reason)
	case v.reason != "":
		r.tell(v.reason, v.reason)
	}
	if !v.holds("SHORT") || v.isTroubled { // the next checks decide, and an activity may wait as long as the trouble lasts
		return nil
	}
	return r.app.followLaunches(ctx, g)
}

func (r *Readiness) tell(key, text string) {
	if key != r.told {
		r.told = key
		r.app.Note("group %s: %s", resource.ShortName(r.group), text)
	}
}

// followLaunches waits for the first running activity that is not a wave of a refresh. Its failure counts unless it was
// cancelled or launched a version that the group has left behind.
func (a *App) followLaunches(ctx context.Context, g *pb.Group) error {
	query := resource.Query{Parent: g.Name, Filter: "status = IN_PROGRESS"}
	_, running, err := resource.Activities.List(ctx, a.conn, query, activitiesFollowed)
	for _, m := range running {
		if activity := m.(*pb.Activity); activity.Kind != pb.Activity_WARM_POOL && a.isFollowed(ctx, g, activity) {
			ended, err := a.followActivity(ctx, activity, untilFinishing)
			if ended.GetStatus() == pb.Activity_CANCELLED || isOutdated(ended, g) {
				return nil
			}
			return err
		}
	}
	return err
}

// isFollowed reports whether a wait for the group shows the running activity until it ends.
func (a *App) isFollowed(ctx context.Context, g *pb.Group, activity *pb.Activity) bool {
	return activity.Kind != pb.Activity_REFRESH && !mayLinger(activity, g) && !a.onlyAwaitsTasks(ctx, g, activity)
}

// mayLinger reports whether the activity may be a failover, which ends only when the lost host returns.
func mayLinger(activity *pb.Activity, g *pb.Group) bool {
	return g.GetFailover() && activity.Kind == pb.Activity_REPLACE
}

// isOutdated reports whether the activity launches another version than the group does.
func isOutdated(activity *pb.Activity, g *pb.Group) bool {
	c, now := activity.GetConfiguration(), resource.VersionName(g.GetLaunchConfiguration())
	return c != nil && now != "" && now != resource.VersionName(&pb.VersionReference{Name: c.Name, Version: c.Version})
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
		g, err = a.WaitUntilServing(ctx, g, Goal{Size: activity.GetToCapacity()})
	}
	if err == nil {
		err = a.WaitForGroups(ctx, activity.OtherGroups)
	}
	if err != nil {
		return err
	}
	return gaveUp(ctx, conn, g, activity.GetToCapacity())
}

// WaitForGroups waits until each of the groups with these full names is ready.
func (a *App) WaitForGroups(ctx context.Context, names []string) error {
	for _, name := range names {
		g, err := pb.NewGroupServiceClient(a.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: name})
		if err == nil {
			_, err = a.WaitUntilServing(ctx, g, Goal{})
		}
		if err != nil {
			return fmt.Errorf("group %s is not ready: %w", resource.ShortName(name), err)
		}
	}
	return nil
}

// launchedNothing returns an error if an activity raised the desired capacity and had no instances.
func launchedNothing(activity *pb.Activity) error {
	if activity.Kind != pb.Activity_SCALE_OUT || activity.GetCount() > 0 || activity.GetToCapacity() <= activity.GetFromCapacity() {
		return nil
	}
	what := "activity " + resource.ShortName(activity.Name) + " launched nothing"
	return errors.New(strings.Join(append([]string{what}, activity.Notes...), "\n  "))
}
