package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// measureScale measures what depends on the number of instances: LARGE-LAUNCH, MEMORY, SNAPSHOT,
// FOLLOWER-RESTART, IDLE-CPU, PAGES, LONGEST-CHANGE, and how the costs grow from shape to shape.
func measureScale(ctx context.Context, o options, dir string, r *report) error {
	for _, s := range o.shapes {
		p := population{shape: s, report: r}
		if err := p.measure(ctx, o, filepath.Join(dir, fmt.Sprintf("%dx%d", s.Groups, s.Each))); err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	return nil
}

// population is a cluster with the groups and instances of a shape.
type population struct {
	shape
	*testbed
	report *report
	empty  float64 // live heap of a node without instances
}

func (p *population) measure(ctx context.Context, o options, dir string) (err error) {
	fmt.Fprintf(os.Stderr, "  %s\n", p.shape)
	if p.testbed, err = openTestbed(ctx, o, dir); err != nil {
		return err
	}
	defer func() {
		p.close()
		_ = os.RemoveAll(dir) // makes room for the next shape
	}()
	// The last group stays empty. Other callers change it meanwhile.
	if err := createGroups(ctx, p.conns[0], p.Groups+1, simGroup(int32(p.Each)+1)); err != nil {
		return err
	}
	before := idleNode{err: collectGarbage(ctx, p.leader)}
	if before.err == nil {
		before.err = before.takeMemory(ctx, p.leader)
	}
	if before.err != nil {
		return before.err
	}
	p.empty = before.heap
	for _, step := range []func(context.Context) error{
		func(ctx context.Context) error { return p.resize(ctx, "launch", int32(p.Each)) },
		p.change, p.read, p.snapshot, // a snapshot would disturb the rest
		func(ctx context.Context) error { return p.rest(ctx, o.rest, o.window(30*time.Second)) },
		p.restart,
		func(ctx context.Context) error { return p.resize(ctx, "removal", 0) },
	} {
		limited, cancel := context.WithTimeout(ctx, 20*time.Minute+o.rest)
		err := step(limited)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// cost records what something costs with this shape.
func (p *population) cost(what, unit string, value float64) {
	p.report.Costs = append(p.report.Costs, cost{p.shape, what, unit, value})
}

// goal adds a figure that is reported for this shape only.
func (p *population) goal(goal, what, unit string, value float64, with shape) {
	if p.shape == with {
		p.report.add(row{
			Goal: goal, What: fmt.Sprintf("%s, %s", what, p.shape), Unit: unit,
			OurRuns: []float64{value},
		})
	}
}

// million is the shape that most figures for big clusters are about.
var million = shape{10_000, 100}

// resize gives each group the number of instances.
func (p *population) resize(ctx context.Context, what string, to int32) error {
	longest := watchOthers(ctx, p.conns[1], fmt.Sprintf("g%d", p.Groups))
	before, err := cpuTime(p.leader.Pid())
	if err != nil {
		return err
	}
	garbageBefore, err := garbageTime(ctx, p.leader)
	if err != nil {
		return err
	}
	start := time.Now()
	err = p.setAll(ctx, to)
	took, waited := time.Since(start), longest()
	if err != nil {
		return err
	}
	after, err := cpuTime(p.leader.Pid())
	if err != nil {
		return err
	}
	garbage, err := garbageTime(ctx, p.leader)
	if err != nil {
		return err
	}
	held, err := longestFunction(ctx, p.leader, "autoscaling_cluster_function_seconds")
	if err != nil {
		return err
	}
	worked, err := longestFunction(ctx, p.leader, "autoscaling_cluster_function_cpu_seconds")
	if err != nil {
		return err
	}
	p.cost(what, "s", took.Seconds())
	p.cost(what+": CPU of the leader", "s", (after - before).Seconds())
	p.cost(what+": of that for garbage collections", "s", garbage-garbageBefore)
	p.cost(what+": longest call about another group", "ms", milliseconds(waited))
	p.cost(what+": longest change held the writer for less than", "ms", 1000*held)
	if to > 0 {
		p.goal("LARGE-LAUNCH", what, "s", took.Seconds(), million)
		p.goal("LARGE-LAUNCH", what, "s", took.Seconds(), shape{1, 100_000})
		p.judgeLaunch(what+": CPU of the leader", after-before)
	}
	if p.Groups == 1 {
		p.goal("LONGEST-CHANGE", what+": CPU time of the longest change, less than", "ms", 1000*worked, p.shape)
	}
	return nil
}

// judgeLaunch compares the CPU time for each of a million instances with that for each of 10,000, if this run has both.
func (p *population) judgeLaunch(what string, cpu time.Duration) {
	for _, small := range p.report.Costs {
		if small.What == what && small.shape == (shape{1, fleet}) && p.shape == million {
			p.report.add(row{
				Goal: "LARGE-LAUNCH", What: what + " for each of " + p.String(), Unit: "µs",
				OurRuns: []float64{1e6 * cpu.Seconds() / float64(p.instances())}, Peers: []float64{1e6 * small.Value / fleet},
			})
		}
	}
}

// setAll changes the groups in batches and waits until all have their instances.
func (p *population) setAll(ctx context.Context, to int32) error {
	for first := 0; first < p.Groups; first += batchSize {
		batch := &pb.BatchSetDesiredCapacityRequest{Parent: parent}
		for i := first; i < min(first+batchSize, p.Groups); i++ {
			batch.Requests = append(batch.Requests, &pb.SetDesiredCapacityRequest{
				Name: fmt.Sprintf("%s/groups/g%d", parent, i), DesiredCapacity: proto.Int32(to),
			})
		}
		if err := setBatch(ctx, p.groups, batch); err != nil {
			return err
		}
	}
	for i := range p.Groups {
		if err := untilInService(ctx, p.groups, fmt.Sprintf("g%d", i), to); err != nil {
			return err
		}
	}
	return nil
}

// rest measures the nodes while nothing happens. A million instances first rest for the long time.
func (p *population) rest(ctx context.Context, long, window time.Duration) error {
	if p.shape == million {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(long):
		}
	}
	follower := make(chan idleNode, 1)
	go func() { follower <- watchIdle(ctx, p.Followers(p.leader)[0], window) }()
	for _, n := range []struct {
		name string
		idle idleNode
	}{{"leader", watchIdle(ctx, p.leader, window)}, {"follower", <-follower}} {
		if n.idle.err != nil {
			return n.idle.err
		}
		p.cost("CPU of a "+n.name+" at rest", "%", 100*n.idle.cpu)
		p.cost("live heap of a "+n.name, "MiB", n.idle.heap/(1<<20))
		p.cost("live heap of a "+n.name+" for each instance", "B", (n.idle.heap-p.empty)/float64(p.instances()))
		p.cost("resident memory of a "+n.name, "MiB", n.idle.resident/(1<<20))
		p.goal("MEMORY", "resident memory of a "+n.name, "MiB", n.idle.resident/(1<<20), million)
		if n.name == "leader" {
			p.goal("IDLE-CPU", "CPU of a leader at rest, of one core", "%", 100*n.idle.cpu, shape{1, 100_000})
		}
	}
	return nil
}

// restart measures the time until a follower serves reads from its own state again after kill -9. Until
// then the leader serves them.
func (p *population) restart(ctx context.Context) error {
	follower := p.Followers(p.leader)[0]
	follower.Kill()
	start := time.Now()
	if err := follower.Start(); err != nil {
		return err
	}
	for follower.Get(ctx, "/readyz", nil) != nil {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(5 * time.Millisecond):
		}
	}
	took := time.Since(start).Seconds()
	p.cost("restart of a follower until it serves reads", "s", took)
	p.goal("FOLLOWER-RESTART", "restart of a follower until it serves reads", "s", took, million)
	return p.WaitReady(ctx)
}
