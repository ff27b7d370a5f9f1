package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	workWaitingGoal = "WORK-WAITING"
	busyInstances   = 1000
	busyGroup       = parent + "/groups/busy"
	// busyBatch is how many processes start together. All at once would starve the nodes on a small machine.
	busyBatch = 50
)

// busyFleet is a group of processes that ignore their stop signal. The benchmark answers their busy checks at their
// addresses, so that they need no memory for a server.
type busyFleet struct {
	*testbed
	size   int32
	window time.Duration
	server http.Server
	checks atomic.Int64
	isIdle atomic.Bool

	instances []*pb.Instance // as last read
}

// measureWorkWaiting measures what busy instances cost the leader: while they stay, while a scale-in waits for them, and
// while they finish. It also measures idle ones under a load rule. It runs only if it is named.
func measureWorkWaiting(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[workWaitingGoal] {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 12*time.Minute)
	defer cancel()
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	f := &busyFleet{testbed: t, size: int32(o.size(busyInstances)), window: o.window(idleWindow)}
	defer f.remove(context.WithoutCancel(ctx))
	if err := f.launch(ctx); err != nil {
		return err
	}
	if err := f.answerChecks(); err != nil {
		return err
	}
	if err := f.watch(ctx, r, "busy instances stay"); err != nil {
		return err
	}
	if err := f.watchWithLoad(ctx, r); err != nil {
		return err
	}
	toZero := &pb.SetDesiredCapacityRequest{Name: busyGroup, DesiredCapacity: proto.Int32(0)}
	if _, err := t.groups.SetDesiredCapacity(ctx, toZero); err != nil {
		return err
	}
	if err := f.watch(ctx, r, "busy instances wait to leave"); err != nil {
		return err
	}
	if _, err := t.groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: busyGroup, Force: true}); err != nil {
		return err
	}
	if err := f.until(ctx, f.size, func(i *pb.Instance) bool { return i.SignalTime != nil }); err != nil {
		return err
	}
	return f.watch(ctx, r, "busy instances finish")
}

// watchWithLoad reports the costs of idle workers that a load rule has asked. The rule keeps the size.
func (f *busyFleet) watchWithLoad(ctx context.Context, r *report) error {
	f.isIdle.Store(true)
	defer f.isIdle.Store(false)
	push := func(ctx context.Context) error {
		samples := []*pb.Sample{{Metric: "load", Value: 100 * float64(f.size)}}
		_, err := pb.NewMetricServiceClient(f.conns[0]).PutMetrics(ctx, &pb.PutMetricsRequest{Parent: busyGroup, Samples: samples})
		return err
	}
	if err := push(ctx); err != nil {
		return err
	}
	if err := f.addLoadRule(ctx, "busy"); err != nil {
		return err
	}
	pushing, stop := context.WithCancel(ctx)
	var pusher sync.WaitGroup
	pusher.Go(func() {
		for providers.Pause(pushing, 5*time.Second) == nil {
			_ = push(pushing) // missing samples show as missing checks
		}
	})
	err := f.watch(ctx, r, "idle workers have a load")
	stop()
	pusher.Wait()
	_, deleteErr := pb.NewRuleServiceClient(f.conns[0]).DeleteRule(ctx, &pb.DeleteRuleRequest{Name: busyGroup + "/rules/jobs"})
	return errors.Join(err, deleteErr)
}

func (f *busyFleet) launch(ctx context.Context) error {
	if _, err := pb.NewConfigurationServiceClient(f.conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: "busy", Configuration: &pb.Configuration{
			Provider: "local", Command: []string{"/bin/sh", "-c", "trap '' TERM; exec sleep 720"},
			Ports: []int32{workerPort}, StopTimeout: durationpb.New(time.Second),
		},
	}); err != nil {
		return err
	}
	g := &pb.Group{
		MaxSize:       &f.size,
		Configuration: &pb.Group_ConfigurationReference{Name: "busy"}, BusyCheck: &pb.BusyCheck{Http: "/busy"},
	}
	if err := retryFor(ctx, func() error { // until the cluster is bootstrapped
		_, err := f.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: "busy", Group: g})
		return err
	}); err != nil {
		return err
	}
	for size := int32(busyBatch); size <= f.size; size += busyBatch {
		if _, err := f.groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: busyGroup, DesiredCapacity: &size}); err != nil {
			return err
		}
		if err := f.until(ctx, size, func(i *pb.Instance) bool { return i.State == pb.Instance_IN_SERVICE }); err != nil {
			return err
		}
	}
	return nil
}

// until reads the instances until that many satisfy the condition.
func (f *busyFleet) until(ctx context.Context, count int32, satisfied func(*pb.Instance) bool) error {
	for providers.Pause(ctx, time.Second) == nil {
		page, err := pb.NewInstanceServiceClient(f.conns[0]).ListInstances(ctx, &pb.ListInstancesRequest{Parent: busyGroup, PageSize: f.size})
		if err != nil {
			return err
		}
		f.instances = slices.DeleteFunc(page.Instances, func(i *pb.Instance) bool { return !satisfied(i) })
		if len(f.instances) == int(count) {
			return nil
		}
	}
	return fmt.Errorf("only %d of %d instances got there: %w", len(f.instances), count, ctx.Err())
}

func (f *busyFleet) answerChecks() error {
	f.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		f.checks.Add(1)
		fmt.Fprint(w, !f.isIdle.Load())
	})
	for _, i := range f.instances {
		listener, err := net.Listen("tcp", net.JoinHostPort(i.Addresses[0], strconv.Itoa(workerPort)))
		if err != nil {
			return err
		}
		go func() { _ = f.server.Serve(listener) }() // ends when the server is closed
	}
	return nil
}

// watch lets the last change settle, and then reports the costs of one window.
func (f *busyFleet) watch(ctx context.Context, r *report, doing string) error {
	if err := providers.Pause(ctx, f.window/3); err != nil {
		return err
	}
	leader, err := f.Leader(ctx) // a busy machine may have caused an election
	if err != nil {
		return err
	}
	index, indexErr := commitIndex(ctx, leader)
	cpu, cpuErr := cpuTime(leader.Pid())
	f.checks.Store(0)
	if err := errors.Join(indexErr, cpuErr, providers.Pause(ctx, f.window)); err != nil {
		return err
	}
	cpuAfter, cpuErr := cpuTime(leader.Pid())
	indexAfter, indexErr := commitIndex(ctx, leader)
	g, err := f.groups.GetGroup(ctx, &pb.GetGroupRequest{Name: busyGroup})
	if err := errors.Join(indexErr, cpuErr, err); err != nil {
		return err
	}
	if left := g.Counts.GetTotal(); left != f.size {
		return fmt.Errorf("only %d of %d busy instances are left", left, f.size)
	}
	add := func(what, unit string, value float64) {
		what = fmt.Sprintf("%d %s: %s", f.size, doing, what)
		r.add(row{Goal: workWaitingGoal, What: what, Unit: unit, OurRuns: []float64{value}})
	}
	add("CPU of the leader, of one core", "%", 100*(cpuAfter-cpu).Seconds()/f.window.Seconds())
	add("log entries in "+f.window.String(), "", float64(indexAfter-index))
	add("checks in "+f.window.String(), "", float64(f.checks.Load()))
	return nil
}

// remove kills the processes.
func (f *busyFleet) remove(ctx context.Context) {
	defer f.server.Close()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if _, err := f.groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: busyGroup, Force: true, SkipHooks: true}); err == nil {
		_ = untilCounts(ctx, f.groups, "busy", func(c *pb.Group_Counts) bool { return c.GetTotal() == 0 }) // or the group is gone
	}
}
