package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	largeSourcesGoal = "LARGE-SOURCES"
	largeSources     = 100
	neighbour        = "namespaces/neighbour"
	// The bars. A rule with the default period is blind after that long.
	largeSourcesMemory = 1 << 30
	largeSourcesDelay  = 15 * time.Second
)

// measureLargeSources lets the rules of one namespace read large documents, while that of another follows a list in
// Redis. It runs only if it is named.
func measureLargeSources(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[largeSourcesGoal] {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	queue, stop, err := t.followRedis(ctx, dir)
	if err != nil {
		return err
	}
	defer stop()

	document := `{"jobs":[` + strings.Repeat(`{"a":0},`, 3_900_000/8) + `{}]}` // small objects take the most memory
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, document) }))
	defer server.Close()
	for n := range largeSources {
		source := &pb.MetricSource{Kind: &pb.MetricSource_HttpJson{HttpJson: &pb.HttpJsonSource{Url: server.URL, Jq: ".jobs | length"}}}
		if err := t.followSource(ctx, parent, fmt.Sprint("large-", n), source, "", 1); err != nil {
			return err
		}
	}

	var longest time.Duration
	for end := time.Now().Add(o.window(idleWindow)); time.Now().Before(end); {
		delay, err := t.timeOneTask(ctx, queue)
		if err != nil {
			return err
		}
		longest = max(longest, delay)
	}
	return t.reportLargeSources(ctx, r, longest)
}

// followRedis starts Redis, and a group in another namespace that follows its list jobs.
func (t *testbed) followRedis(ctx context.Context, dir string) (_ *redis.Client, stop func(), _ error) {
	reserved := httptest.NewServer(nil)
	address := reserved.Listener.Addr().String()
	reserved.Close()
	_, port, _ := strings.Cut(address, ":")
	server := exec.CommandContext(ctx, "redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--dir", dir)
	if err := server.Start(); err != nil {
		return nil, nil, err
	}
	client := redis.NewClient(&redis.Options{Addr: address})
	stop = func() { _ = errors.Join(client.Close(), server.Process.Kill(), server.Wait()) } // Wait reports the kill

	_, namespaceErr := pb.NewNamespaceServiceClient(t.conns[0]).CreateNamespace(ctx,
		&pb.CreateNamespaceRequest{NamespaceId: filepath.Base(neighbour), Namespace: &pb.Namespace{}})
	_, configurationErr := pb.NewConfigurationServiceClient(t.conns[0]).CreateConfiguration(ctx,
		&pb.CreateConfigurationRequest{Parent: neighbour, ConfigurationId: "sim", Configuration: &pb.Configuration{Provider: "sim"}})
	source := &pb.MetricSource{Kind: &pb.MetricSource_Redis{Redis: &pb.RedisSource{Url: "redis://" + address}}}
	if err := errors.Join(namespaceErr, configurationErr, t.followSource(ctx, neighbour, "queue", source, "LLEN jobs", 100)); err != nil {
		stop()
		return nil, nil, err
	}
	return client, stop, nil
}

// followSource creates an external source, and a group of the same id with one instance for each unit of its value.
func (t *testbed) followSource(ctx context.Context, namespace, id string, source *pb.MetricSource, query string, maxSize int32) error {
	source.External = true
	if err := retryFor(ctx, func() error { // until the cluster is bootstrapped
		_, err := pb.NewMetricSourceServiceClient(t.conns[0]).CreateMetricSource(ctx,
			&pb.CreateMetricSourceRequest{Parent: namespace, MetricSourceId: id, MetricSource: source})
		return err
	}); err != nil {
		return err
	}
	g, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{
		Parent: namespace, GroupId: id, Group: &pb.Group{MaxSize: &maxSize, Configuration: &pb.Group_ConfigurationReference{Name: "sim"}},
	})
	if err != nil {
		return err
	}
	load := &pb.LoadRule{Metric: &pb.Metric{Source: id, Query: query}, PerInstance: new(1.0)}
	_, err = pb.NewRuleServiceClient(t.conns[0]).CreateRule(ctx,
		&pb.CreateRuleRequest{Parent: g.Name, RuleId: "load", Rule: &pb.Rule{Kind: &pb.Rule_Load{Load: load}}})
	return err
}

// timeOneTask adds a task to the list, and returns how long the neighbour's group takes to grow for it.
func (t *testbed) timeOneTask(ctx context.Context, queue *redis.Client) (time.Duration, error) {
	start := time.Now()
	length, err := queue.RPush(ctx, "jobs", "task").Result()
	for err == nil {
		var g *pb.Group
		g, err = t.groups.GetGroup(ctx, &pb.GetGroupRequest{Name: neighbour + "/groups/queue"})
		if int64(g.GetDesiredCapacity()) >= length {
			return time.Since(start), nil
		}
		err = errors.Join(err, providers.Pause(ctx, 100*time.Millisecond))
	}
	return 0, err
}

func (t *testbed) reportLargeSources(ctx context.Context, r *report, delay time.Duration) error {
	peak, peakErr := peakMemory(t.leader.Pid())
	page, err := t.groups.ListGroups(ctx, &pb.ListGroupsRequest{Parent: parent, PageSize: largeSources})
	if err := errors.Join(peakErr, err); err != nil {
		return err
	}
	read := 0
	for _, g := range page.Groups {
		read += int(g.GetDesiredCapacity())
	}
	add := func(what, unit string, value float64) {
		r.add(row{Goal: largeSourcesGoal, What: "100 sources of 3.9 MB: " + what, Unit: unit, OurRuns: []float64{value}})
	}
	add("peak memory of the leader", "MiB", float64(peak>>20))
	add("longest time from a task in another namespace's Redis to its scale-out", "s", delay.Seconds())
	add("sources that never had a number", "", float64(largeSources-read))
	if peak >= largeSourcesMemory || delay >= largeSourcesDelay {
		return fmt.Errorf("the leader took %d MiB, and %s to follow Redis: the bars are 1 GiB and %s", peak>>20, delay, largeSourcesDelay)
	}
	return nil
}

// peakMemory returns the most resident memory that a process has had, in bytes.
func peakMemory(pid int) (uint64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kibibytes uint64
	_, err = fmt.Sscan(line, &kibibytes)
	return kibibytes << 10, err
}
