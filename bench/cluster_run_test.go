package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// clusterRun is a cluster of three real nodes whose groups run processes behind the built-in balancer.
type clusterRun struct {
	*testing.T
	bed         *testbed
	bin         string // the directory of asserver and asctl
	interrupted <-chan struct{}
	// These ask a node that began as a follower.
	groups     pb.GroupServiceClient
	rules      pb.RuleServiceClient
	instances  pb.InstanceServiceClient
	activities pb.ActivityServiceClient
	metrics    pb.MetricServiceClient
}

// startClusterRun takes the process provider's setting cgroups, and the groups to delete when the test ends. The
// context ends on an interrupt.
func startClusterRun(t *testing.T, bin, cgroups string, groups []string) (context.Context, *clusterRun) {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM) // instances outlive their nodes
	t.Cleanup(stop)
	const settings = `{type: process, directory: "{{.Shared}}/instances", address-pool: 127.79.%d.0/24, cgroups: %q}`
	provider := fmt.Sprintf(settings, rand.N(256), cgroups)
	o := options{asserver: filepath.Join(bin, "asserver"), providers: fmt.Sprintf(webProviders, provider)}
	r := &clusterRun{T: t, bin: bin, interrupted: ctx.Done()}
	var err error
	r.bed, err = openTestbed(ctx, o, t.TempDir())
	r.must(err)
	t.Cleanup(r.bed.close)
	conns, err := dial(r.bed.Followers(r.bed.leader)[0].GRPC, 1)
	r.must(err)
	t.Cleanup(func() { closeAll(conns) })
	r.groups = pb.NewGroupServiceClient(conns[0])
	r.rules = pb.NewRuleServiceClient(conns[0])
	r.instances = pb.NewInstanceServiceClient(conns[0])
	r.activities = pb.NewActivityServiceClient(conns[0])
	r.metrics = pb.NewMetricServiceClient(conns[0])
	t.Cleanup(func() { r.deleteGroups(groups) })
	t.Log("AS_ADDR=" + strings.Join(r.bed.GRPCAddresses(), ","))
	return ctx, r
}

func (r *clusterRun) deleteGroups(names []string) {
	var deletions sync.WaitGroup
	for _, name := range names {
		deletions.Go(func() { deleteGroup(context.Background(), r.groups, parent+"/groups/"+name) })
	}
	deletions.Wait()
}

func (r *clusterRun) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *clusterRun) asctl(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.Context(), filepath.Join(r.bin, "asctl"), args...)
	cmd.Env = append(os.Environ(), "AS_ADDR="+strings.Join(r.bed.GRPCAddresses(), ","))
	return cmd
}

func (r *clusterRun) apply(manifest string, flags ...string) {
	r.must(retryFor(r.Context(), func() error { // until the cluster has a leader
		cmd := r.asctl(append([]string{"apply", "-f", "-"}, flags...)...)
		cmd.Stdin = strings.NewReader(manifest)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}))
}

func (r *clusterRun) sleep(d time.Duration) {
	select {
	case <-r.interrupted:
		r.Fatal("interrupted")
	case <-time.After(d):
	}
}
