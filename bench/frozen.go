package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"google.golang.org/grpc"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	crowdWindow = 60 * time.Second
	burnMode    = "burn"
)

// measureFrozen measures the time from SIGSTOP of the leader to the next write that
// another node accepts, and the elections while four processes compete for each core.
func measureFrozen(ctx context.Context, o options, dir string, r *report) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	if err := createGroups(ctx, t.conns[0], 1, simGroup(0)); err != nil {
		return err
	}
	var took []float64
	for range o.repeat {
		d, err := t.freezeLeader(ctx)
		if err != nil {
			return err
		}
		took = append(took, d.Seconds())
	}
	r.add(row{
		Goal: "FROZEN-LEADER", What: "SIGSTOP of the leader to the next accepted write", Unit: "s",
		OurRuns: took,
	})

	before, err := t.leaderships(ctx)
	if err != nil {
		return err
	}
	window := o.window(crowdWindow)
	stop, err := burn(4 * runtime.NumCPU())
	defer stop()
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(window):
	}
	after, err := t.leaderships(ctx)
	if err != nil {
		return err
	}
	r.add(row{
		Goal: "FROZEN-LEADER", What: fmt.Sprintf("elections in %s beside %d busy processes", window, 4*runtime.NumCPU()),
		OurRuns: []float64{after - before},
	})
	return nil
}

// freezeLeader returns how long the cluster accepts no write after its leader has stopped to run.
func (t *testbed) freezeLeader(ctx context.Context) (time.Duration, error) {
	leader, err := t.Leader(ctx)
	if err != nil {
		return 0, err
	}
	var survivors []*grpc.ClientConn
	for _, n := range t.Followers(leader) {
		conns, err := dial(n.GRPC, 1)
		if err != nil {
			return 0, err
		}
		defer closeAll(conns)
		survivors = append(survivors, conns[0])
	}
	writes := 0
	write := func(ctx context.Context, conn *grpc.ClientConn) error {
		writes++
		update := &pb.Group{Name: parent + "/groups/g0", Labels: map[string]string{"write": fmt.Sprint(writes)}}
		_, err := pb.NewGroupServiceClient(conn).UpdateGroup(ctx, &pb.UpdateGroupRequest{Group: update})
		return err
	}
	for _, conn := range survivors { // open the connections
		if err := write(ctx, conn); err != nil {
			return 0, err
		}
	}
	if err := leader.Signal(syscall.SIGSTOP); err != nil {
		return 0, err
	}
	took, err := untilAccepted(ctx, survivors, write)
	if thaw := leader.Signal(syscall.SIGCONT); err == nil {
		err = thaw
	}
	if err != nil {
		return 0, err
	}
	ready, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return took, t.WaitReady(ready)
}

// leaderships returns how often a node of the cluster has become the leader.
func (t *testbed) leaderships(ctx context.Context) (total float64, err error) {
	for _, n := range t.Nodes {
		err := eachMetric(ctx, n, func(name string, value float64) {
			if name == "autoscaling_cluster_leaderships_total" {
				total += value
			}
		})
		if err != nil {
			return 0, err
		}
	}
	return total, nil
}

// burn starts processes that use all the CPU time that they get. They end when stop is called
// and when this process ends, however it does.
func burn(count int) (stop func(), err error) {
	var stops []func()
	stop = func() {
		for _, s := range stops {
			s()
		}
	}
	self, err := os.Executable()
	if err != nil {
		return stop, err
	}
	for range count {
		cmd := exec.Command(self, burnMode)
		if _, err := cmd.StdinPipe(); err != nil {
			return stop, err
		}
		if err := cmd.Start(); err != nil {
			return stop, err
		}
		stops = append(stops, func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	}
	return stop, nil
}

// burnUntilEOF is what such a process does.
func burnUntilEOF() {
	go func() {
		for {
		}
	}()
	_, _ = os.Stdin.Read(make([]byte, 1))
}
