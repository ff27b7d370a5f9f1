package server

import (
	"bytes"
	"context"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/sys/bubble"
)

// restarted is one start of a node's traffic, whose place in the cluster the test sets.
type restarted struct {
	*traffic
	start            cluster.Start
	caughtUp, leader atomic.Bool
	stop             func()
}

func (r *restarted) Start() (cluster.Start, bool) { return r.start, true }
func (r *restarted) CaughtUp() bool               { return r.caughtUp.Load() }
func (r *restarted) HasOtherLeader() bool         { return r.leader.Load() }

func restart(t *testing.T, dir string, start cluster.Start, state *fsm.Machine) *restarted {
	t.Helper()
	settings := &builtin.Settings{Pools: map[string]builtin.PoolConfig{"web": {Listen: "127.0.0.1:0", Mode: builtin.ModeHTTP}}}
	edge, err := settings.Open(providers.Dependencies{Name: "edge", Metrics: prometheus.NewRegistry(), PoolConnections: 10})
	if err != nil {
		t.Fatal(err)
	}
	r := &restarted{traffic: newTraffic(state, map[string]*builtin.Edge{"edge": edge.(*builtin.Edge)}), start: start}
	r.node, r.file = r, newTargetFile(dir, hclog.NewNullLogger())
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	r.stop = func() { cancel(); running.Wait() }
	t.Cleanup(r.stop)
	return r
}

// want checks the address of the pool's one target after a while; "" is none.
func (r *restarted) want(t *testing.T, after time.Duration, address string) {
	t.Helper()
	time.Sleep(after)
	var got []string
	for _, target := range r.edges["edge"].Server.Targets("web") {
		got = append(got, target.Address)
	}
	if strings.Join(got, " ") != address {
		t.Errorf("the pool has the targets %q, want %q", got, address)
	}
}

func stateWith(t *testing.T, address string, hold *autoscaling.Hold) *fsm.Machine {
	m := fsm.NewMachine()
	commitMember(t, m, netip.MustParseAddrPort(address+":80"), hold)
	return m
}

const savedAddress, stateAddress = "127.0.0.2", "127.0.0.3"

// savedDirectory returns the data directory of a node whose first start has served savedAddress.
func savedDirectory(t *testing.T) string {
	dir := t.TempDir()
	r := restart(t, dir, cluster.Start{Directory: "d", Number: 1}, stateWith(t, savedAddress, nil))
	r.caughtUp.Store(true)
	r.want(t, time.Second, savedAddress)
	r.stop()
	return dir
}

func TestNodeWithoutALeaderServesItsSavedTargets(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		dir := savedDirectory(t)
		brief := restart(t, dir, cluster.Start{Directory: "d", Number: 2}, stateWith(t, stateAddress, nil))
		brief.want(t, time.Second, "")
		brief.stop()
		r := restart(t, dir, cluster.Start{Directory: "d", Number: 3}, stateWith(t, stateAddress, nil))
		r.leader.Store(true)
		r.want(t, time.Minute, "") // it is about to catch up
		r.leader.Store(false)
		r.want(t, time.Second, savedAddress)
		r.caughtUp.Store(true)
		r.want(t, time.Second, stateAddress)
		r.machine.Reset() // its data is set aside
		r.want(t, time.Second, stateAddress)
	})
}

func TestUnusableSavedTargetsAreIgnored(t *testing.T) {
	second := cluster.Start{Directory: "d", Number: 2}
	same := func(b []byte) []byte { return b }
	for name, test := range map[string]struct {
		start  cluster.Start
		change func([]byte) []byte
	}{
		"another directory":          {cluster.Start{Directory: "e", Number: 2}, same},
		"an older version ran since": {cluster.Start{Directory: "d", Number: 3}, same},
		"empty":                      {second, func([]byte) []byte { return nil }},
		"cut off":                    {second, func(b []byte) []byte { return b[:len(b)-9] }},
		"a changed address":          {second, func(b []byte) []byte { return bytes.Replace(b, []byte("0.0.2"), []byte("0.0.9"), 1) }},
		"another format":             {second, func(b []byte) []byte { return bytes.Replace(b, []byte(" 1 "), []byte(" 2 "), 1) }},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				dir := savedDirectory(t)
				content, err := os.ReadFile(dir + "/pool-targets")
				if err != nil || os.WriteFile(dir+"/pool-targets", test.change(content), 0o600) != nil {
					t.Fatalf("the file was not changed: %v", err)
				}
				r := restart(t, dir, test.start, stateWith(t, stateAddress, nil))
				r.want(t, time.Minute, "")
				r.caughtUp.Store(true)
				r.want(t, time.Second, stateAddress)
			})
		})
	}
}

func TestNodeThatStartsDuringARestoreServesTheNewerTargets(t *testing.T) {
	for hold, want := range map[*autoscaling.Hold]string{
		{StateTime: 1}:                      savedAddress,
		{StateTime: 1 << 60}:                stateAddress,
		{StateTime: 1 << 60, Foreign: true}: savedAddress,
	} {
		bubble.Test(t, func(t *testing.T) {
			r := restart(t, savedDirectory(t), cluster.Start{Directory: "d", Number: 2}, stateWith(t, stateAddress, hold))
			r.caughtUp.Store(true)
			r.want(t, time.Second, want)
		})
	}
}

func TestNodeThatSetItsDataAsideFollowsOnlyANewerState(t *testing.T) {
	for now, want := range map[autoscaling.Time]string{
		5:  savedAddress, // it gets its own log again
		20: stateAddress, // the cluster was recovered from a node with a shorter log
	} {
		bubble.Test(t, func(t *testing.T) {
			state := fsm.NewMachine()
			for range 3 {
				commitMemberAt(t, state, 10, netip.MustParseAddrPort(savedAddress+":80"), nil)
			}
			r := restart(t, t.TempDir(), cluster.Start{Directory: "d", Number: 1}, state)
			r.caughtUp.Store(true)
			r.want(t, time.Second, savedAddress)
			state.Reset()
			commitMemberAt(t, state, now, netip.MustParseAddrPort(stateAddress+":80"), nil)
			r.want(t, time.Second, want)
		})
	}
}
