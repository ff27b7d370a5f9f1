package aws

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The notes of a group about its newest StartInstanceRefresh.
const (
	refreshCall   = "refresh_call"   // tells a retry from another call
	refreshAfter  = "refresh_after"  // the id of the refresh before it
	refreshUnused = "refresh_unused" // the time, if there was nothing to replace: natively no refresh starts then
)

var refreshStatuses = map[pb.Refresh_State]string{
	pb.Refresh_CANARY: "InProgress", pb.Refresh_REPLACING: "InProgress", pb.Refresh_CHECKPOINT: "InProgress", pb.Refresh_BAKING: "Baking",
	pb.Refresh_ROLLING_BACK: "RollbackInProgress", pb.Refresh_ROLLED_BACK: "RollbackSuccessful",
	pb.Refresh_SUCCESSFUL: "Successful", pb.Refresh_FAILED: "Failed", pb.Refresh_CANCELLED: "Cancelled",
}

func refreshRuns(g *pb.Group) bool {
	return g.GetRefresh() != nil && g.GetRefresh().GetEndTime() == nil
}

// refreshID returns a UUID for the number of a refresh.
func refreshID(g *pb.Group, number any) string {
	h := dialects.Hash(g.GetUid(), fmt.Sprint(number))
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:32]
}

type refreshPreferences struct {
	MinHealthyPercentage, MaxHealthyPercentage  *int32
	CheckpointPercentages                       []int32 `as:"omitempty"`
	CheckpointDelay, BakeTime                   *int32
	SkipMatching, AutoRollback                  bool
	ScaleInProtectedInstances, StandbyInstances string
	InstanceWarmup                              *int32
	AlarmSpecification                          *refreshAlarms
}

type refreshSettings struct {
	Strategy             string
	Preferences          *refreshPreferences   `as:"spelling"`
	DesiredConfiguration *desiredConfiguration `as:"spelling"`
}

// skipChoices say what a refresh does about instances that it cannot replace. The default is Wait.
var skipChoices = []string{"", "Wait", "Ignore"}

func (s refreshSettings) check() error {
	switch p := s.Preferences; {
	case cmp.Or(s.Strategy, "Rolling") != "Rolling":
		return dialects.Refuse("Strategy", "must be Rolling")
	case !slices.Contains(skipChoices, p.ScaleInProtectedInstances):
		return dialects.Refuse("Preferences.ScaleInProtectedInstances", "must be Wait or Ignore: a refresh replaces no protected instance")
	case !slices.Contains(skipChoices, p.StandbyInstances):
		return dialects.Refuse("Preferences.StandbyInstances", "must be Wait or Ignore: a refresh replaces no instance on standby")
	case len(p.CheckpointPercentages) > 0 && p.CheckpointPercentages[len(p.CheckpointPercentages)-1] != 100:
		return dialects.Refuse("Preferences.CheckpointPercentages", "must end with 100: a refresh does not stop at a part of the group")
	}
	return nil
}

func (p *refreshPreferences) write(c *call, g *pb.Group) {
	borrowMaintenance(c, g, p.MinHealthyPercentage, p.MaxHealthyPercentage)
	g.Rollout = cmp.Or(g.Rollout, &pb.Rollout{})
	r := g.Rollout
	r.Checkpoints, r.AutoRollback = p.CheckpointPercentages[:max(len(p.CheckpointPercentages)-1, 0)], &p.AutoRollback
	r.CheckpointDelay, r.BakeTime = dialects.Duration(cmp.Or(p.CheckpointDelay, new(int32))), dialects.Duration(cmp.Or(p.BakeTime, new(int32)))
	if p.CheckpointDelay == nil && len(r.Checkpoints) > 0 {
		r.CheckpointDelay = durationpb.New(time.Hour) // the default of AWS
	}
}

// warmup returns the warm-up that was sent for the refresh, or else for the group; nil: there is none to wait for.
func (p *refreshPreferences) warmup(g *pb.Group) *durationpb.Duration {
	const longest = 24 * time.Hour
	if sent := cmp.Or(dialects.Duration(p.InstanceWarmup), g.GetDefaultWarmup()).AsDuration(); sent > 0 {
		return durationpb.New(min(sent, longest))
	}
	return nil
}

type refreshResult struct{ InstanceRefreshId string }

type refreshRequest struct {
	groupRequest
	refreshSettings
}

// prepare writes the request to the group. It reports whether an earlier attempt has started the refresh.
func (in refreshRequest) prepare(ctx context.Context, c *call, g *pb.Group) (started bool, _ error) {
	newest := refreshID(g, g.GetRefresh().GetId())
	switch {
	case c.Note(g, refreshCall) == c.NewID("call"):
		return c.Note(g, refreshAfter) != newest || c.Note(g, refreshUnused) != "", nil
	case refreshRuns(g):
		err := dialects.Errorf(autoscaling.WrongState, "the instance refresh %s is in progress", newest)
		return false, err.WithCode("InstanceRefreshInProgress")
	case g.GetState() != pb.Group_ACTIVE:
		return false, dialects.Errorf(autoscaling.WrongState, "a refresh cannot start while the group is %s", g.GetState())
	}
	if err := in.Preferences.checkAlarms(ctx, c, g); err != nil {
		return false, err
	}
	archiveRefresh(c, g)
	if err := in.DesiredConfiguration.begin(ctx, c, g); err != nil {
		return false, err
	}
	c.Remember(g, in.refreshSettings)
	in.Preferences.write(c, g)
	c.SetNote(g, refreshCall, c.NewID("call"))
	c.SetNote(g, refreshAfter, newest)
	c.SetNote(g, refreshUnused, "")
	return false, nil
}

func startRefresh(ctx context.Context, c *call, in refreshRequest) (refreshResult, error) {
	in.Preferences = cmp.Or(in.Preferences, &refreshPreferences{})
	in.DesiredConfiguration = cmp.Or(in.DesiredConfiguration, &desiredConfiguration{})
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err := cmp.Or(in.check(), err); err != nil {
		return refreshResult{}, err
	}
	name, started := g.GetName(), false
	g, err = dialects.Update(ctx, c, name, func(g *pb.Group) (err error) {
		started, err = in.prepare(ctx, c, g)
		return err
	})
	if err == nil && !started {
		g, err = in.start(ctx, c, g)
	}
	if *in.DesiredConfiguration != (desiredConfiguration{}) {
		err = mixedSweep(ctx, c, in.AutoScalingGroupName, err)
	}
	return refreshResult{refreshOf(c, g).InstanceRefreshId}, err
}

// start starts the native refresh of a prepared group.
func (in refreshRequest) start(ctx context.Context, c *call, g *pb.Group) (*pb.Group, error) {
	if err := in.Preferences.borrowAlarms(ctx, c, g); err != nil {
		return g, err
	}
	request := &pb.RefreshGroupRequest{Name: g.GetName(), All: !in.Preferences.SkipMatching, Warmup: in.Preferences.warmup(g)}
	request.SkipTrial = true
	request.WaitForProtected = in.Preferences.ScaleInProtectedInstances != "Ignore"
	request.WaitForStandby = in.Preferences.StandbyInstances != "Ignore"
	_, err := c.Groups.RefreshGroup(ctx, request)
	if err := dialects.Unless(err, autoscaling.NoChange); err != nil {
		return g, err
	}
	return dialects.Update(ctx, c, request.Name, func(g *pb.Group) error {
		if c.Note(g, refreshAfter) == refreshID(g, g.GetRefresh().GetId()) {
			c.SetNote(g, refreshUnused, time.Now().UTC().Format(time.RFC3339Nano))
		} else { // with on_change, the new configuration has started one, which this one has superseded
			c.SetNote(g, refreshAfter, refreshID(g, g.GetRefresh().GetId()-1))
		}
		return nil
	})
}

// refreshEnd makes a native call about the group's running refresh.
func refreshEnd(ctx context.Context, c *call, in groupRequest, do func(name string) (*pb.Group, error)) (refreshResult, error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err == nil && refreshRuns(g) {
		_, err = do(g.GetName())
	}
	if err == nil && !refreshRuns(g) || dialects.Is(err, autoscaling.WrongState) {
		err = dialects.Errorf(autoscaling.WrongState, "the group has no instance refresh in progress").WithCode("ActiveInstanceRefreshNotFound")
	}
	return refreshResult{refreshID(g, g.GetRefresh().GetId())}, err
}

func cancelRefresh(ctx context.Context, c *call, in struct {
	groupRequest
	WaitForTransitioningInstances bool `as:"kept"`
}) (refreshResult, error) {
	return refreshEnd(ctx, c, in.groupRequest, func(name string) (*pb.Group, error) {
		return c.Groups.CancelRefresh(ctx, &pb.CancelRefreshRequest{Name: name})
	})
}

func rollBackRefresh(ctx context.Context, c *call, in groupRequest) (refreshResult, error) {
	return refreshEnd(ctx, c, in, func(name string) (*pb.Group, error) {
		return c.Groups.RollbackGroup(ctx, &pb.RollbackGroupRequest{Name: name})
	})
}
