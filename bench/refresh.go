package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	refreshGoal = "REFRESH"
	// refreshRuns bounds the repetitions, each of which has more than a hundred waves.
	refreshRuns = 2
)

// measureRefresh measures the leader's CPU time for each instance in a refresh of 10,000 simulated ones, beside one of
// 1,000. Each refresh has a new cluster.
func measureRefresh(ctx context.Context, o options, dir string, r *report) error {
	var large, small refreshes
	size := int32(o.size(fleet))
	for run := range min(o.repeat, refreshRuns) {
		if err := small.run(ctx, o, filepath.Join(dir, fmt.Sprint("small", run)), size/10); err != nil {
			return err
		}
		if err := large.run(ctx, o, filepath.Join(dir, fmt.Sprint("large", run)), size); err != nil {
			return err
		}
	}
	const what = "refresh of 10,000 beside one of 1,000: "
	r.add(row{Goal: refreshGoal, What: what + "CPU of the leader for each", Unit: "µs", OurRuns: large.cpu, Peers: small.cpu})
	r.add(row{Goal: refreshGoal, What: what + "duration", Unit: "s", OurRuns: large.took, Peers: small.took})
	return nil
}

// refreshes has one element for each run.
type refreshes struct {
	cpu, took []float64 // µs for each instance, s
}

func (f *refreshes) run(ctx context.Context, o options, dir string, size int32) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	group := simGroup(size)
	group.DesiredCapacity = &size
	group.Rollout = &pb.Rollout{CheckpointDelay: durationpb.New(0), BakeTime: durationpb.New(0)}
	if err := retryFor(ctx, func() error { return createGroups(ctx, t.conns[0], 1, group) }); err != nil {
		return err
	}
	if err := untilInService(ctx, t.groups, "g0", size); err != nil {
		return err
	}
	if _, err := pb.NewConfigurationServiceClient(t.conns[0]).UpdateConfiguration(ctx, &pb.UpdateConfigurationRequest{
		Configuration: &pb.Configuration{Name: parent + "/configurations/sim", Env: map[string]string{"VERSION": "2"}},
		UpdateMask:    &fieldmaskpb.FieldMask{Paths: []string{"env"}},
	}); err != nil {
		return err
	}
	before, err := cpuTime(t.leader.Pid())
	if err != nil {
		return err
	}
	start := time.Now()
	if err := refresh(ctx, t.groups, size); err != nil {
		return err
	}
	after, err := cpuTime(t.leader.Pid())
	f.cpu = append(f.cpu, 1e6*(after-before).Seconds()/float64(size))
	f.took = append(f.took, time.Since(start).Seconds())
	return err
}

// refresh returns when all instances of g0 are replaced and the old ones are gone. It polls rarely, because that costs
// the leader CPU time too.
func refresh(ctx context.Context, client pb.GroupServiceClient, size int32) error {
	const name = parent + "/groups/g0"
	g, err := client.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: name})
	for err == nil && (g.GetRefresh().GetEndTime() == nil || g.GetCounts().GetTotal() != size) { // ends with ctx
		time.Sleep(50 * time.Millisecond)
		g, err = client.GetGroup(ctx, &pb.GetGroupRequest{Name: name, Consistency: pb.Consistency_STALE})
	}
	if f := g.GetRefresh(); err == nil && (f.GetState() != pb.Refresh_SUCCESSFUL || f.GetReplaced() != size) {
		return fmt.Errorf("the refresh of %d instances ended as %s", size, f)
	}
	return err
}
