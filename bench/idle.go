package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const (
	idleGroups = 10_000
	idleWindow = time.Minute // has several rounds of the groups' own checks
)

// measureIdle measures what groups without instances cost: the CPU time of a leader at rest
// (IDLE-CPU), their memory with an alarm each (IDLE-ALARMS), and pages of them (PAGES).
func measureIdle(ctx context.Context, o options, dir string, r *report) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	groups, window := o.size(idleGroups), o.window(idleWindow)
	empty := watchIdle(ctx, t.leader, window)
	if empty.err != nil {
		return empty.err
	}
	r.add(row{
		Goal: "IDLE-CPU", What: "CPU of a leader at rest without groups, of one core", Unit: "%",
		OurRuns: []float64{100 * empty.cpu},
	})

	var pages []float64 // of the first 1,000 groups, and of all
	for _, count := range []int{1000, groups} {
		if err := createGroups(ctx, t.conns[0], count, simGroup(10)); err != nil {
			return err
		}
		page, err := timed(func() error {
			_, err := t.groups.ListGroups(ctx, &pb.ListGroupsRequest{Parent: parent, PageSize: 100})
			return err
		})
		if err != nil {
			return err
		}
		pages = append(pages, page)
	}
	what := fmt.Sprintf("page of %d groups", groups)
	r.add(row{Goal: "PAGES", What: what, Unit: "ms", OurRuns: pages[1:], Peers: pages[:1]})

	full := watchIdle(ctx, t.leader, window)
	if full.err != nil {
		return full.err
	}
	what = fmt.Sprintf("CPU of a leader at rest with %d groups, of one core", groups)
	r.add(row{Goal: "IDLE-CPU", What: what, Unit: "%", OurRuns: []float64{100 * full.cpu}})

	if err := t.addAlarms(ctx, groups); err != nil {
		return err
	}
	alarmed := watchIdle(ctx, t.leader, window)
	if alarmed.err != nil {
		return alarmed.err
	}
	perGroup := func(bytes float64) []float64 { return []float64{bytes / float64(groups) / 1024} }
	r.add(row{
		Goal: "IDLE-ALARMS", What: "live heap of the leader for an idle group with an alarm", Unit: "KiB",
		OurRuns: perGroup(alarmed.heap - empty.heap),
	})
	r.add(row{
		Goal: "IDLE-ALARMS", What: "resident memory of the leader for an idle group with an alarm", Unit: "KiB",
		OurRuns: perGroup(alarmed.resident - empty.resident),
	})
	r.add(row{
		Goal: "IDLE-ALARMS", What: fmt.Sprintf("CPU of a leader at rest with %d alarms, of one core", groups), Unit: "%",
		OurRuns: []float64{100 * alarmed.cpu},
	})
	return nil
}

// addAlarms gives each of the groups a rule and an alarm.
func (t *testbed) addAlarms(ctx context.Context, groups int) error {
	return concurrently(groups, func(i int) error { return t.addAlarm(ctx, fmt.Sprintf("g%d", i)) })
}

// addAlarm gives the group the rule "add", which adds an instance, and an alarm for it that
// any sample of "load" above 80 sets off.
func (t *testbed) addAlarm(ctx context.Context, group string) error {
	name := parent + "/groups/" + group
	rule := &pb.SimpleRule{AdjustmentType: pb.Rule_CHANGE_IN_CAPACITY, Adjustment: proto.Int32(1)}
	_, err := pb.NewRuleServiceClient(t.conns[0]).CreateRule(ctx, &pb.CreateRuleRequest{
		Parent: name, RuleId: "add", Rule: &pb.Rule{Kind: &pb.Rule_Simple{Simple: rule}},
	})
	if err != nil {
		return err
	}
	alarm := &pb.AlarmTask{
		Metric: &pb.Metric{Name: "load", Statistic: pb.Metric_MAXIMUM}, Period: durationpb.New(time.Minute),
		Comparison: pb.AlarmTask_GREATER_THAN, Threshold: proto.Float64(80), Rules: []string{"add"},
	}
	_, err = pb.NewAlarmTaskServiceClient(t.conns[0]).CreateAlarmTask(ctx, &pb.CreateAlarmTaskRequest{
		Parent: name, AlarmTaskId: "busy", AlarmTask: alarm,
	})
	return err
}

// idleNode is what a node uses while nothing happens.
type idleNode struct {
	cpu            float64 // share of one core
	heap, resident float64 // bytes, the lowest use
	err            error
}

// watchIdle lets the node settle and then watches it for the time. It reads the metrics only
// before and after that: with ten thousand groups, the response takes longer than all else at rest.
func watchIdle(ctx context.Context, n *nodes.Node, window time.Duration) (idle idleNode) {
	if idle.err = errors.Join(settle(ctx, n), idle.takeMemory(ctx, n)); idle.err != nil {
		return idle
	}
	before, err := cpuTime(n.Pid())
	if err != nil {
		return idleNode{err: err}
	}
	start := time.Now()
	select {
	case <-ctx.Done():
		return idleNode{err: ctx.Err()}
	case <-time.After(window):
	}
	after, err := cpuTime(n.Pid())
	idle.cpu = (after - before).Seconds() / time.Since(start).Seconds()
	idle.err = errors.Join(err, idle.takeMemory(ctx, n))
	return idle
}

// settle waits until the node has returned the memory that it no longer needs to the system.
func settle(ctx context.Context, n *nodes.Node) error {
	if err := collectGarbage(ctx, n); err != nil {
		return err
	}
	for before, now := uint64(math.MaxUint64), uint64(0); ; before = now {
		var err error
		if now, err = residentMemory(n.Pid()); err != nil || now > before/100*99 {
			return err
		}
		pause := 10 * time.Second
		if now > 512<<20 {
			pause = 50 * time.Second // a large node returns memory after half a minute of rest
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

func (i *idleNode) takeMemory(ctx context.Context, n *nodes.Node) error {
	err := eachMetric(ctx, n, func(name string, value float64) {
		switch name {
		case "go_memstats_heap_alloc_bytes":
			i.heap = lower(i.heap, value)
		case "process_resident_memory_bytes":
			i.resident = lower(i.resident, value)
		}
	})
	if err == nil && (i.heap == 0 || i.resident == 0) {
		err = fmt.Errorf("%s/metrics does not show the memory in use", n.HTTP)
	}
	return err
}

// lower returns the lower value; before is 0 if there was none.
func lower(before, now float64) float64 {
	if before == 0 {
		return now
	}
	return min(before, now)
}

// collectGarbage makes the node collect its garbage, which Go would do every two minutes.
func collectGarbage(ctx context.Context, n *nodes.Node) error {
	return fetch(ctx, http.DefaultClient, http.MethodGet, "http://"+profiles(n)+"/debug/pprof/heap?gc=1", nil)
}

// garbageTime returns the CPU time that the node has used for garbage collections, in seconds.
func garbageTime(ctx context.Context, n *nodes.Node) (seconds float64, err error) {
	err = eachMetric(ctx, n, func(name string, value float64) {
		if name == "go_cpu_classes_gc_total_cpu_seconds_total" {
			seconds = value
		}
	})
	return seconds, err
}

// eachMetric calls each with all metrics of the node, in their order.
func eachMetric(ctx context.Context, n *nodes.Node, each func(name string, value float64)) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+"/metrics", nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		name, text, _ := strings.Cut(lines.Text(), " ")
		if value, err := strconv.ParseFloat(text, 64); err == nil { // comments have none
			each(name, value)
		}
	}
	return lines.Err()
}
