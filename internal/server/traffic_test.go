package server

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/sys/bubble"
)

// startEdge runs a built-in balancer with the pool web until the test ends.
func startEdge(t *testing.T) *builtin.Edge {
	t.Helper()
	pool := builtin.PoolConfig{Listen: "127.0.0.1:0", Mode: builtin.ModeHTTP}
	settings := &builtin.Settings{Pools: map[string]builtin.PoolConfig{"web": pool}}
	opened, err := settings.Open(providers.Dependencies{
		Name: "edge", Logger: hclog.NewNullLogger(), Metrics: prometheus.NewRegistry(), PoolConnections: 10,
	})
	if err != nil {
		t.Fatal(err)
	}
	edge := opened.(*builtin.Edge)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = edge.Server.Run(ctx) // ends with ctx
	}()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
	return edge
}

// startTarget serves its name and returns where.
func startTarget(t *testing.T, name string) netip.AddrPort {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, name)
	}))
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String())
}

// commitMember commits a state in which the pool web has one member.
func commitMember(t *testing.T, m *fsm.Machine, member netip.AddrPort, hold *autoscaling.Hold) {
	t.Helper()
	commitMemberAt(t, m, 1, member, hold)
}

func commitMemberAt(t *testing.T, m *fsm.Machine, now autoscaling.Time, member netip.AddrPort, hold *autoscaling.Hold) {
	t.Helper()
	cluster := autoscaling.Cluster{ID: "c", Name: "main"}
	held := cluster
	held.Hold = hold
	batch := m.Begin(1, now, nil)
	for _, put := range []func(*fsm.Tx){
		func(tx *fsm.Tx) { tx.PutCluster(&cluster) },
		func(tx *fsm.Tx) {
			tx.PutGroup(&autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}})
			tx.PutInstance(&autoscaling.Instance{
				InstanceSpec: &autoscaling.InstanceSpec{Group: "g"},
				ID:           "i-1", State: autoscaling.InService, Addresses: []string{member.Addr().String()},
				Balancers: []autoscaling.BalancerAttachment{{
					Provider: "edge", Pool: "web", Port: int32(member.Port()), Weight: 1, State: autoscaling.AttachmentActive,
				}},
			})
		},
		func(tx *fsm.Tx) { tx.PutCluster(&held) },
	} {
		if err := batch.Run(func(tx *fsm.Tx) error { put(tx); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	entry, err := batch.Seal()
	if err != nil {
		t.Fatal(err)
	}
	if r := m.Apply(&raft.Log{Data: entry}).(fsm.Result); r.Err != nil || r.Skipped {
		t.Fatalf("%+v", r)
	}
}

// While a restored state is held, a pool keeps its members. A node that starts meanwhile has none and takes those of
// the state, unless they are another cluster's.
func TestPoolsKeepTheirMembersWhileTheStateIsHeld(t *testing.T) {
	machine, edge := fsm.NewMachine(), startEdge(t)
	serving := newTraffic(machine, map[string]*builtin.Edge{"edge": edge})
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	response := func() string {
		r, err := client.Get("http://" + edge.Server.Addr("web"))
		if err != nil {
			return err.Error()
		}
		defer r.Body.Close()
		text, _ := io.ReadAll(r.Body) // a part of it is wrong, too
		return string(text)
	}
	await := func(want string) {
		t.Helper()
		for end := time.Now().Add(10 * time.Second); response() != want; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("the pool responds %q, want %q", response(), want)
			}
		}
	}
	running, restored := startTarget(t, "running"), startTarget(t, "restored")
	commitMember(t, machine, running, nil)
	serving.follow(fsm.Change{All: true}, machine.View())
	await("running")

	for _, foreign := range []bool{false, true} {
		commitMember(t, machine, restored, &autoscaling.Hold{Foreign: foreign})
		serving.follow(fsm.Change{All: true}, machine.View())
		if r := response(); r != "running" {
			t.Errorf("the pool responds %q while the state is held", r)
		}
		started := newTraffic(machine, map[string]*builtin.Edge{"edge": startEdge(t)})
		started.follow(fsm.Change{All: true}, machine.View())
		if takes := len(started.parts) > 0; takes == foreign {
			t.Errorf("a node that starts takes the members: %v; they are another cluster's: %v", takes, foreign)
		}
	}
	commitMember(t, machine, restored, nil)
	serving.follow(fsm.Change{All: true}, machine.View())
	await("restored")
}

func TestPoolsThatChangeAllTheTimeAreUpdatedWithPauses(t *testing.T) {
	const ms = time.Millisecond
	for work, want := range map[time.Duration][]time.Duration{
		0:           {0, 5 * ms, 10 * ms},
		10 * ms:     {0, 50 * ms, 100 * ms},
		time.Second: {0, 1250 * ms, 2500 * ms},
	} {
		bubble.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			always := make(chan struct{})
			close(always)
			start := time.Now()
			var began []time.Duration
			followPaced(ctx, always, func() {
				began = append(began, time.Since(start))
				if time.Sleep(work); len(began) == len(want) {
					cancel()
				}
			})
			if !slices.Equal(began, want) {
				t.Errorf("updates of %s began at %v, want %v", work, began, want)
			}
		})
	}
}
