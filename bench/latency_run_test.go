package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// latencyRun is a cluster that serves sites.
type latencyRun struct {
	*testing.T
	bed         *testbed
	bin         string // the directory of asserver and asctl
	sites       []*site
	interrupted <-chan struct{}
	// These ask a node that began as a follower.
	groups pb.GroupServiceClient
	rules  pb.RuleServiceClient
}

func startLatencyRun(t *testing.T, bin string, sites []*site) *latencyRun {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM) // instances outlive their nodes
	t.Cleanup(stop)
	provider := fmt.Sprintf(`{type: process, directory: "{{.Shared}}/instances", address-pool: 127.79.%d.0/24}`,
		rand.N(256))
	o := options{asserver: filepath.Join(bin, "asserver"), providers: fmt.Sprintf(webProviders, provider)}
	r := &latencyRun{T: t, bin: bin, sites: sites, interrupted: ctx.Done()}
	var err error
	r.bed, err = openTestbed(ctx, o, t.TempDir())
	r.must(err)
	t.Cleanup(r.bed.close)
	conns, err := dial(r.bed.Followers(r.bed.leader)[0].GRPC, 1)
	r.must(err)
	t.Cleanup(func() { closeAll(conns) })
	r.groups, r.rules = pb.NewGroupServiceClient(conns[0]), pb.NewRuleServiceClient(conns[0])
	t.Cleanup(r.deleteSites)
	t.Log("AS_ADDR=" + strings.Join(r.bed.GRPCAddresses(), ","))

	var groups, rules strings.Builder
	for _, s := range sites {
		groups.WriteString(r.configuration(s.name, s.cost))
		fmt.Fprintf(&groups, siteGroup, s.name, s.start)
		if !s.isFixed {
			fmt.Fprintf(&rules, siteRule, s.name, siteObjective)
		}
	}
	r.apply(groups.String(), "--wait")
	r.apply(rules.String())
	for _, s := range sites {
		s.startLoad(ctx, r.bed.Nodes)
		t.Cleanup(s.stopLoad)
	}
	return r
}

func (r *latencyRun) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *latencyRun) deleteSites() {
	var deletions sync.WaitGroup
	for _, s := range r.sites {
		deletions.Go(func() { deleteGroup(context.Background(), r.groups, parent+"/groups/"+s.name) })
	}
	deletions.Wait()
}

func (r *latencyRun) configuration(name string, cost float64) string {
	source, err := filepath.Abs("testdata")
	r.must(err)
	return fmt.Sprintf(siteConfiguration, name, source, cost)
}

func (r *latencyRun) asctl(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.Context(), filepath.Join(r.bin, "asctl"), args...)
	cmd.Env = append(os.Environ(), "AS_ADDR="+strings.Join(r.bed.GRPCAddresses(), ","))
	return cmd
}

func (r *latencyRun) apply(manifest string, flags ...string) {
	r.must(retryFor(r.Context(), func() error { // until the cluster has the state level
		cmd := r.asctl(append([]string{"apply", "-f", "-"}, flags...)...)
		cmd.Stdin = strings.NewReader(manifest)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}))
}

func (r *latencyRun) sleep(d time.Duration) {
	select {
	case <-r.interrupted:
		r.Fatal("interrupted")
	case <-time.After(d):
	}
}

func (r *latencyRun) ruleStatus(s *site) *pb.Rule_Status {
	rule, err := r.rules.GetRule(r.Context(), &pb.GetRuleRequest{Name: parent + "/groups/" + s.name + "/rules/fast"})
	r.must(err)
	return rule.GetStatus()
}

// record ends the site's minute, and prints it.
func (r *latencyRun) record(s *site) {
	m := s.takeCounts()
	group, err := r.groups.GetGroup(r.Context(), &pb.GetGroupRequest{Name: parent + "/groups/" + s.name})
	r.must(err)
	m.size = group.GetDesiredCapacity()
	m.notFromLoad = slices.ContainsFunc(group.GetConditions(), func(c *pb.Condition) bool {
		return c.GetType() == notFromLoad && c.GetStatus() == pb.Condition_TRUE
	})
	if !s.isFixed {
		status := r.ruleStatus(s)
		m.target, m.belief = status.GetLearnedTarget(), status.GetBelief()
	}
	s.minutes = append(s.minutes, m)
	line := fmt.Sprintf("%2d min  %-11s size %2d  slow %5.1f %%  failed %4.0f of %4.0f  %s",
		len(s.minutes), s.name, m.size, slowPercent(m), m.failed, m.requests, m.belief)
	if m.notFromLoad {
		line += "; " + notFromLoad
	}
	fmt.Fprintln(r.Output(), line)
}
