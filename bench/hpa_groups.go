package main

import (
	"context"
	"fmt"
	"maps"
	"path"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// usageInterval is how often the providers of AS measure CPU.
	usageInterval = 2 * time.Second
	listInterval  = 250 * time.Millisecond
)

// providersFor returns simulated clouds, whose delay and default minUptime add up to the boot, and a source for each queue.
func (run *hpaRun) providersFor(url string) string {
	text := "providers:\n  compute:\n    sim: {type: sim, directory: {{.Shared}}/sim}\n"
	for kind, boot := range map[string]time.Duration{"queue": workerBoot, "cpu": serverBoot} {
		text += fmt.Sprintf("    %s: {type: sim, directory: {{.Shared}}/%[1]s, launch-delay: %s}\n", kind, boot-time.Second)
	}
	text += "  metric-source:\n"
	for _, c := range run.contenders {
		if c.isAS && c.load.isQueue() {
			text += fmt.Sprintf("    %s: {type: http-json, url: '%s/backlog?labelSelector=app=%[1]s', jq: .tasks}\n", c.id, url)
		}
	}
	return text
}

func (c *contender) groupName() string { return parent + "/groups/" + c.id }

func (run *hpaRun) createGroup(ctx context.Context, c *contender) error {
	if _, err := pb.NewConfigurationServiceClient(run.as.conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: c.id, Configuration: &pb.Configuration{Provider: c.load.kind},
	}); err != nil {
		return err
	}
	g := &pb.Group{
		MaxSize: new(int32(dayMaxSize)), DesiredCapacity: new(c.load.initialSize()),
		Configuration: &pb.Group_ConfigurationReference{Name: c.id},
	}
	if c.load.isQueue() {
		g.BusyCheck = &pb.BusyCheck{Metric: "busy"}
	}
	return retryFor(ctx, func() error { // until the cluster is bootstrapped
		_, err := run.as.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: c.id, Group: g})
		return err
	})
}

// rule adds what has no default to the scaler's settings. The ceiling is that of a provider's CPU.
func (c *contender) rule() *pb.Rule {
	if c.load.isQueue() {
		rule := &pb.LoadRule{Metric: &pb.Metric{Source: c.id}, PerInstance: new(1.0)}
		proto.Merge(rule, c.queue)
		return &pb.Rule{Kind: &pb.Rule_Load{Load: rule}}
	}
	rule := &pb.TargetTrackingRule{Metric: &pb.Metric{Name: "cpu"}, Target: new(float64(c.target)), Ceiling: new(100.0)}
	proto.Merge(rule, c.tracking)
	return &pb.Rule{Kind: &pb.Rule_TargetTracking{TargetTracking: rule}}
}

func (run *hpaRun) createRule(ctx context.Context, c *contender) error {
	request := &pb.CreateRuleRequest{Parent: c.groupName(), RuleId: c.load.kind, Rule: c.rule()}
	_, err := pb.NewRuleServiceClient(run.as.conns[0]).CreateRule(ctx, request)
	return err
}

// follow gives each instance of the group a stand-in, and pushes what those measure.
func (run *hpaRun) follow(c *contender) {
	listed := map[string]bool{}
	run.every(listInterval, func(ctx context.Context) error {
		request := &pb.ListInstancesRequest{Parent: c.groupName(), PageSize: 1000}
		page, err := pb.NewInstanceServiceClient(run.as.conns[0]).ListInstances(ctx, request)
		if err != nil {
			return run.excuse(err)
		}
		gone := listed
		listed = map[string]bool{}
		for _, i := range page.Instances {
			id := path.Base(i.Name)
			c.see(id, i.State >= pb.Instance_TERMINATING)
			listed[id] = true
			delete(gone, id)
		}
		for id := range gone {
			c.see(id, true)
		}
		return nil
	})
	if !c.load.isQueue() {
		run.every(usageInterval, func(ctx context.Context) error { return run.push(ctx, c, "cpu", 100, c.readCPU()) })
		return
	}
	var pushed map[string]float64
	var pushTime time.Time
	run.every(listInterval, func(ctx context.Context) error {
		answers := c.readBusy()
		if maps.Equal(answers, pushed) && time.Since(pushTime) < 15*time.Second {
			return nil
		}
		pushed = answers
		pushTime = time.Now()
		return run.push(ctx, c, "busy", 1, answers)
	})
}

func (run *hpaRun) push(ctx context.Context, c *contender, metric string, factor float64, values map[string]float64) error {
	if len(values) == 0 {
		return nil
	}
	request := &pb.PutMetricsRequest{Parent: c.groupName()}
	for id, value := range values {
		request.Samples = append(request.Samples, &pb.Sample{Metric: metric, Instance: id, Value: factor * value})
	}
	_, err := pb.NewMetricServiceClient(run.as.conns[0]).PutMetrics(ctx, request)
	return run.excuse(err)
}

// excuse lets a run go on through a change of leader, which a stall of the machine can cause.
func (run *hpaRun) excuse(err error) error {
	mostFailures := int64(10 * len(run.contenders))
	if err == nil || run.failedCalls.Add(1) <= mostFailures {
		return nil
	}
	return fmt.Errorf("%d calls to AS have failed, the last with: %w", mostFailures, err)
}
