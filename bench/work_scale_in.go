package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	workScaleInGoal = "WORK-SCALE-IN"
	workerPort      = 8080
)

// scaleInCase is a group of processes that gets two long tasks, and three short ones once it has two instances.
type scaleInCase struct {
	id             string
	period, window time.Duration // of its load rule
	check          *pb.BusyCheck // nil: it has a long stopTimeout instead
	queue          taskQueue
	// seconds is the instance time from the first task's arrival to the last one's end.
	seconds float64
}

// measureWorkScaleIn measures the instance time with a busy check, beside that with a long stopTimeout: for a rule with
// a window of 60 s, and for one that scales in sooner. All groups run at the same time. It runs only if it is named.
func measureWorkScaleIn(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[workScaleInGoal] {
		return nil
	}
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	check := &pb.BusyCheck{Http: "/busy"}
	cases := []*scaleInCase{
		{id: "asks", period: autoscaling.DefaultRulePeriod, window: autoscaling.DefaultScaleInWindow, check: check},
		{id: "waits", period: autoscaling.DefaultRulePeriod, window: autoscaling.DefaultScaleInWindow},
		{id: "quick-asks", period: 5 * time.Second, window: 10 * time.Second, check: check},
		{id: "quick-waits", period: 5 * time.Second, window: 10 * time.Second},
	}
	var runs errgroup.Group
	for _, c := range cases {
		c.queue = taskQueue(filepath.Join(dir, c.id))
		runs.Go(func() error {
			defer deleteGroup(ctx, t.groups, c.name())
			if err := c.create(ctx, t); err != nil {
				return err
			}
			return c.run(ctx, o, t)
		})
	}
	if err := runs.Wait(); err != nil {
		return err
	}
	for n := 0; n < len(cases); n += 2 {
		what := fmt.Sprintf("instance time with a busy check, beside a long stopTimeout; scaleInWindow %s", cases[n].window)
		r.add(row{Goal: workScaleInGoal, What: what, Unit: "s", OurRuns: []float64{cases[n].seconds}, Peers: []float64{cases[n+1].seconds}})
	}
	return nil
}

func (c *scaleInCase) name() string { return parent + "/groups/" + c.id }

func (c *scaleInCase) create(ctx context.Context, t *testbed) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.Mkdir(string(c.queue), 0o700); err != nil {
		return err
	}
	configuration := &pb.Configuration{
		Provider: "local", Command: []string{program, workerMode}, Ports: []int32{workerPort},
		Env: map[string]string{"QUEUE": string(c.queue)},
	}
	if c.check == nil {
		configuration.StopTimeout = durationpb.New(10 * time.Minute)
	}
	if _, err := pb.NewConfigurationServiceClient(t.conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: c.id, Configuration: configuration,
	}); err != nil {
		return err
	}
	g := &pb.Group{MaxSize: proto.Int32(8), Configuration: &pb.Group_ConfigurationReference{Name: c.id}, BusyCheck: c.check}
	if err := retryFor(ctx, func() error { // until the cluster is bootstrapped
		_, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: c.id, Group: g})
		return err
	}); err != nil {
		return err
	}
	rule := &pb.LoadRule{
		Metric: &pb.Metric{Name: "tasks"}, PerInstance: proto.Float64(1),
		Period: durationpb.New(c.period), ScaleInWindow: durationpb.New(c.window),
	}
	_, err = pb.NewRuleServiceClient(t.conns[0]).CreateRule(ctx, &pb.CreateRuleRequest{
		Parent: c.name(), RuleId: "queue", Rule: &pb.Rule{Kind: &pb.Rule_Load{Load: rule}},
	})
	return err
}

func (c *scaleInCase) run(ctx context.Context, o options, t *testbed) error {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	if err := c.queue.add(2, o.window(150*time.Second)); err != nil {
		return err
	}
	if err := c.follow(ctx, t, func(_ int, counts *pb.Group_Counts) bool { return counts.GetInService() == 2 }); err != nil {
		return err
	}
	if err := c.queue.add(3, o.window(25*time.Second)); err != nil {
		return err
	}
	if err := c.follow(ctx, t, func(backlog int, _ *pb.Group_Counts) bool { return backlog == 0 }); err != nil {
		return fmt.Errorf("a task of group %s has not ended, and may have been cut: %w", c.id, err)
	}
	return nil
}

// follow pushes the backlog and adds up the instance time, until the condition holds.
func (c *scaleInCase) follow(ctx context.Context, t *testbed, isDone func(backlog int, counts *pb.Group_Counts) bool) error {
	for { // ends with ctx
		start := time.Now()
		tasks, err := os.ReadDir(string(c.queue))
		if err != nil {
			return err
		}
		g, err := t.groups.GetGroup(ctx, &pb.GetGroupRequest{Name: c.name()})
		if err != nil || isDone(len(tasks), g.Counts) {
			return err
		}
		if _, err := pb.NewMetricServiceClient(t.conns[0]).PutMetrics(ctx, &pb.PutMetricsRequest{
			Parent: c.name(), Samples: []*pb.Sample{{Metric: "tasks", Value: float64(len(tasks))}},
		}); err != nil {
			return err
		}
		if err := providers.Pause(ctx, time.Second/2); err != nil {
			return err
		}
		c.seconds += float64(g.Counts.GetTotal()) * time.Since(start).Seconds()
	}
}
