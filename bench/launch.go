package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const fleet = 10_000

// simGroup returns a group whose machines are simulated and serve at once.
func simGroup(size int32) *pb.Group {
	return &pb.Group{
		MinSize: proto.Int32(0), MaxSize: &size, DefaultCooldown: durationpb.New(0),
		MinUptime:     durationpb.New(0), // the time to launch, not to wait
		Configuration: &pb.Group_ConfigurationReference{Name: "sim"},
	}
}

// pausedGroup returns a group whose capacity can change without consequences.
func pausedGroup() *pb.Group {
	group := simGroup(10)
	group.Paused = true
	return group
}

// measureLaunch measures the time from SetDesired until all instances are in service, and then until all are gone, with
// --before also of the earlier server. The simulated provider has no latency, and each run has a new cluster.
func measureLaunch(ctx context.Context, o options, dir string, r *report) error {
	var l, before launches
	for run := range o.repeat {
		if err := l.run(ctx, o, filepath.Join(dir, strconv.Itoa(run))); err != nil {
			return err
		}
		if o.before == "" {
			continue
		}
		if err := before.run(ctx, o.earlier(), filepath.Join(dir, "before"+strconv.Itoa(run))); err != nil {
			return err
		}
	}
	what := fmt.Sprintf("SetDesired(%d): ", o.launch)
	r.add(row{Goal: "LAUNCH", What: what + "until all are in service", Unit: "s", OurRuns: l.all, Peers: before.all})
	r.add(row{Goal: "LAUNCH", What: what + "until the first is in service", Unit: "ms",
		OurRuns: l.first, Peers: before.first})
	r.add(row{Goal: "LAUNCH", What: what + "CPU of the leader for each", Unit: "µs", OurRuns: l.cpu, Peers: before.cpu})
	r.add(row{Goal: "LAUNCH", What: what + "log entries for each", OurRuns: l.entries, Peers: before.entries})
	r.add(row{Goal: "LAUNCH", What: what + "live heap of the leader", Unit: "MiB", OurRuns: l.heap, Peers: before.heap})
	r.add(row{Goal: "LAUNCH", What: what + "resident memory of the leader", Unit: "MiB",
		OurRuns: l.resident, Peers: before.resident})
	r.add(row{Goal: "LAUNCH", What: "then SetDesired(0): until all are gone", Unit: "s", OurRuns: l.gone, Peers: before.gone})
	r.add(row{Goal: "LAUNCH", What: "then SetDesired(0): CPU of the leader for each", Unit: "µs",
		OurRuns: l.removalCPU, Peers: before.removalCPU})
	return nil
}

// launches has one element for each run.
type launches struct {
	all, first       []float64 // s, ms
	cpu, entries     []float64 // µs and number for each instance
	heap, resident   []float64 // MiB after the launch
	gone, removalCPU []float64 // s, and µs for each instance, of the scale-in that follows
}

func (l *launches) run(ctx context.Context, o options, dir string) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	size := int32(o.launch)
	if err := createGroups(ctx, t.conns[0], 1, simGroup(size)); err != nil {
		return err
	}
	entries, err := commitIndex(ctx, t.leader)
	if err != nil {
		return err
	}
	cpu, err := cpuTime(t.leader.Pid())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	start := time.Now()
	if _, err := t.groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{
		Name: parent + "/groups/g0", DesiredCapacity: proto.Int32(size),
	}); err != nil {
		return err
	}
	serves := func(c *pb.Group_Counts) bool { return c.GetInService() > 0 }
	if err := untilCounts(ctx, t.groups, "g0", serves); err != nil {
		return err
	}
	l.first = append(l.first, milliseconds(time.Since(start)))
	if err := untilInService(ctx, t.groups, "g0", size); err != nil {
		return err
	}
	l.all = append(l.all, time.Since(start).Seconds())
	cpuAfter, err := cpuTime(t.leader.Pid())
	if err != nil {
		return err
	}
	var memory idleNode
	if err := errors.Join(collectGarbage(ctx, t.leader), memory.takeMemory(ctx, t.leader)); err != nil {
		return err
	}
	l.heap, l.resident = append(l.heap, memory.heap/(1<<20)), append(l.resident, memory.resident/(1<<20))
	entriesAfter, err := commitIndex(ctx, t.leader)
	l.cpu = append(l.cpu, 1e6*(cpuAfter-cpu).Seconds()/float64(size))
	l.entries = append(l.entries, float64(entriesAfter-entries)/float64(size))
	if err != nil {
		return err
	}
	return l.scaleIn(ctx, t, size)
}

// scaleIn measures the removal of all instances.
func (l *launches) scaleIn(ctx context.Context, t *testbed, size int32) error {
	cpu, err := cpuTime(t.leader.Pid())
	if err != nil {
		return err
	}
	start := time.Now()
	if _, err := t.groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{
		Name: parent + "/groups/g0", DesiredCapacity: proto.Int32(0),
	}); err != nil {
		return err
	}
	if err := untilInService(ctx, t.groups, "g0", 0); err != nil {
		return err
	}
	l.gone = append(l.gone, time.Since(start).Seconds())
	cpuAfter, err := cpuTime(t.leader.Pid())
	l.removalCPU = append(l.removalCPU, 1e6*(cpuAfter-cpu).Seconds()/float64(size))
	return err
}

// untilInService waits until the group has exactly count instances, all in service.
func untilInService(ctx context.Context, client pb.GroupServiceClient, group string, count int32) error {
	complete := func(c *pb.Group_Counts) bool { return c.GetInService() == count && c.GetTotal() == count }
	if err := untilCounts(ctx, client, group, complete); err != nil {
		return fmt.Errorf("%s does not get %d instances: %w", group, count, err)
	}
	return nil
}

// untilCounts waits until the counts of the group's instances satisfy the condition.
func untilCounts(
	ctx context.Context, client pb.GroupServiceClient, group string, satisfied func(*pb.Group_Counts) bool,
) error {
	request := &pb.GetGroupRequest{Name: parent + "/groups/" + group, Consistency: pb.Consistency_STALE}
	for {
		g, err := client.GetGroup(ctx, request, grpc.WaitForReady(true))
		if err != nil {
			return err
		}
		if satisfied(g.GetCounts()) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("now %s: %w", g.GetCounts(), ctx.Err())
		case <-time.After(2 * time.Millisecond):
		}
	}
}

func commitIndex(ctx context.Context, n *nodes.Node) (int64, error) {
	var status struct {
		CommitIndex string `json:"commitIndex"`
	}
	if err := n.Get(ctx, "/v1/cluster", &status); err != nil {
		return 0, err
	}
	return strconv.ParseInt(status.CommitIndex, 10, 64)
}
