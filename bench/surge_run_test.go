package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const surgeManifest = `
kind: Configuration
metadata: {name: %[1]s}
spec:
  provider: web
  command: [gunicorn, --preload, --threads, "%[8]d", --pythonpath, %[2]q, --bind, "${AS_ADDRESS}:8080", surge]
  providerConfig: {expand: true}
  ports: [8080]
  cpuMillis: %[3]d
  stopTimeout: 2s
  env: {PYTHONDONTWRITEBYTECODE: "1", CPU_SECONDS: "%[4]g", DATABASE: %[6]q, POSTGRES: %[9]q}
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: %[5]d
  maxSize: 40%[7]s
  configuration: %[1]s
  balancers: [{provider: edge, pool: web, hostnames: [%[1]s.test], healthPath: /up}]
  rollout: {onChange: refresh}
---`

const surgeRule = `
kind: Rule
metadata: {name: cpu, group: %s}
spec:
  targetTracking: {metric: {source: provider, name: cpu_utilization}, target: 80}
---`

// surgeHAProxy takes the host and port to listen on, and the lines of the servers.
const surgeHAProxy = `defaults
	mode http
	timeout connect 1s
	timeout client 1m
	timeout server 1m
	timeout queue 1s
listen web
	bind %s:%s
	balance leastconn
	option httpchk GET /up
%s`

const timelineStep = 2 * time.Second

// surgeRun is a cluster whose groups have gone through their cases.
type surgeRun struct {
	*clusterRun
	start time.Time // of the cases
}

func runSurge(t *testing.T, bin string, groups []*surgeGroup) *surgeRun {
	var names []string
	for _, g := range groups {
		names = append(names, g.name)
	}
	ctx, cluster := startClusterRun(t, bin, "off", names)
	r := &surgeRun{clusterRun: cluster}
	var manifest strings.Builder
	for _, g := range groups {
		manifest.WriteString(r.manifest(g))
	}
	r.apply(manifest.String(), "--wait")
	for _, g := range groups {
		g.balancers = r.balancersOf(g)
	}

	r.start = time.Now().Add(surgeLead)
	seed := rand.Uint64()
	var loads sync.WaitGroup
	defer loads.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var length time.Duration
	for _, g := range groups {
		length = max(length, g.length())
		loads.Go(func() { g.sendLoad(ctx, r.start, seed) })
	}
	for time.Since(r.start) < length {
		for _, g := range groups {
			r.readSize(g)
		}
		r.sleep(500 * time.Millisecond)
	}
	loads.Wait()
	return r
}

func (r *surgeRun) manifest(g *surgeGroup) string {
	source, err := filepath.Abs("testdata")
	r.must(err)
	cpuMillis := 500
	var cpuSeconds float64 // of a request
	if g.usesCPU {
		cpuMillis = 25
		cpuSeconds = 0.005 // all that the instance has in 200 ms
	}
	size := max(g.size, surgeStartSize)
	var warmup string
	if g.database != "" {
		size = databaseSize
		warmup = "\n  defaultWarmup: 30s" // a group whose instances all warm up does not shrink
	}
	threads := 1
	var dsn string
	if g.usesPostgres {
		threads = connectedThreads
		dsn = startPostgres(r.T)
	}
	manifest := fmt.Sprintf(surgeManifest, g.name, source, cpuMillis, cpuSeconds, size, g.database, warmup, threads, dsn)
	if g.hasRule {
		manifest += fmt.Sprintf(surgeRule, g.name)
	}
	return manifest
}

// balancersOf returns the addresses for the group's clients, once each has served a request.
func (r *surgeRun) balancersOf(g *surgeGroup) (addresses []string) {
	for _, n := range r.bed.Nodes {
		addresses = append(addresses, n.Balancer)
	}
	if g.maxconn > 0 {
		addresses = []string{r.startHAProxy(g)}
	}
	for _, address := range addresses {
		r.must(retryFor(r.Context(), func() error {
			return getOK(r.Context(), siteClient, "http://"+address+"/up", g.name+".test")
		}))
	}
	return addresses
}

func (r *surgeRun) startHAProxy(g *surgeGroup) (address string) {
	list, err := r.instances.ListInstances(r.Context(), &pb.ListInstancesRequest{Parent: g.resource()})
	r.must(err)
	var servers strings.Builder
	for i, instance := range list.GetInstances() {
		fmt.Fprintf(&servers, "\tserver s%d %s:8080 check maxconn %d\n", i, instance.GetAddresses()[0], g.maxconn)
	}
	proxy, err := startProxy(r.TempDir(), surgeHAProxy, []string{"haproxy", "-db", "-f"}, servers.String())
	r.must(err)
	r.Cleanup(proxy.stop)
	return proxy.address
}

func (g *surgeGroup) resource() string { return parent + "/groups/" + g.name }

func (r *surgeRun) readSize(g *surgeGroup) {
	group, err := r.groups.GetGroup(r.Context(), &pb.GetGroupRequest{Name: g.resource()})
	if err != nil {
		r.Logf("%s at %s: %v", g.name, time.Since(r.start).Round(time.Second), err) // such as during an election
		return
	}
	g.sizes = append(g.sizes, surgeSize{
		at: time.Since(r.start), desired: group.GetDesiredCapacity(), inService: group.GetCounts().GetInService(),
	})
}

// printTimeline counts a request in the step in which it was sent.
func (r *surgeRun) printTimeline(g *surgeGroup) {
	queued := r.metric(g, "balancer", "queued")
	cpu := r.metric(g, "provider", "cpu_utilization")
	fmt.Fprintf(r.Output(), "%s:\n   s  offered/s  served/s  desired  in service  queued  CPU %%\n", g.name)
	for at := -5 * timelineStep; at < g.length(); at += timelineStep {
		counts := g.count(at, at+timelineStep)
		size := g.sizeAt(at + timelineStep)
		fmt.Fprintf(r.Output(), "%4.0f  %9.1f  %8.1f  %7d  %10d  %6s  %5s\n", at.Seconds(),
			float64(counts.offered)/timelineStep.Seconds(), float64(counts.served)/timelineStep.Seconds(),
			size.desired, size.inService, queued[at], cpu[at])
	}
}

// metric returns the values of the steps that have one. An earlier server may lack the metric.
func (r *surgeRun) metric(g *surgeGroup, source, name string) map[time.Duration]string {
	response, err := r.metrics.QueryMetrics(r.Context(), &pb.QueryMetricsRequest{
		Parent: g.resource(), Source: source, Metric: name,
		StartTime: timestamppb.New(r.start.Add(-surgeLead)), Period: durationpb.New(timelineStep),
	})
	if err != nil {
		r.Logf("%s has no metric %s: %v", g.name, name, err)
	}
	values := make(map[time.Duration]string)
	for _, p := range response.GetPoints() {
		if p.Value != nil {
			values[p.GetTime().AsTime().Sub(r.start).Round(timelineStep)] = fmt.Sprintf("%.0f", p.GetValue())
		}
	}
	return values
}

func (r *surgeRun) printActivities(g *surgeGroup) {
	list, err := r.activities.ListActivities(r.Context(), &pb.ListActivitiesRequest{Parent: g.resource(), PageSize: 200})
	r.must(err)
	for _, a := range slices.Backward(list.GetActivities()) {
		fmt.Fprintf(r.Output(), "%4.0f  %s %d to %d, %s: %s\n", a.GetCreateTime().AsTime().Sub(r.start).Seconds(),
			a.GetKind(), a.GetFromCapacity(), a.GetToCapacity(), a.GetStatus(), a.GetCause())
	}
}
