package haproxy

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// readStatus is what the scheduler does about once a second.
func readStatus(t testing.TB, b *Balancer) map[string]providers.TargetStatus {
	t.Helper()
	all, err := b.Status(t.Context(), "http")
	if err != nil && providers.ClassOf(err) != providers.Unavailable {
		t.Fatal(err)
	}
	byName := map[string]providers.TargetStatus{}
	for _, s := range all {
		byName[s.Instance] = s
	}
	return byName
}

func TestRestartedProcessGetsItsServersAgain(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	set(t, b, 1, backend(t, "i-1", nil), backend(t, "i-2", nil))
	awaitTraffic(t, p, "i-1", "i-2")
	p.kill()
	if _, err := b.Status(t.Context(), "http"); providers.ClassOf(err) != providers.Unavailable {
		t.Errorf("status without a process: %v", err)
	}
	p.start(t)
	if got := p.traffic(t, "http"); len(got) > 0 {
		t.Fatalf("traffic goes to %v: haproxy has kept its servers, so this test shows nothing", got)
	}
	var lost []string
	ctx := providers.OnDifference(t.Context(), func(d providers.Difference) { lost = d.Missing })
	if got, err := b.Status(ctx, "http"); err != nil || len(got) != 2 {
		t.Errorf("the first status after the restart is %v, %v, want both targets", got, err)
	}
	if !slices.Equal(lost, []string{"i-1", "i-2"}) {
		t.Errorf("reported as lost: %v", lost)
	}
	awaitTraffic(t, p, "i-1", "i-2")
}

func TestNoTrafficBeforeACheckHasPassed(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	var healthy, checked, early atomic.Bool
	target := backend(t, "i-1", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/healthz":
			early.CompareAndSwap(false, !healthy.Load())
		case !healthy.Load():
			w.WriteHeader(http.StatusServiceUnavailable)
			checked.Store(true)
		}
	})
	enter := func(how string, change func()) {
		t.Helper()
		healthy.Store(false)
		checked.Store(false)
		change()
		eventually(t, "a check fails after "+how, func() bool { p.get(t, "http", "/"); return checked.Load() })
		eventually(t, "the target is unhealthy after "+how, func() bool {
			s := readStatus(t, b)["i-1"]
			return s.Health == providers.TargetUnhealthy && strings.Contains(s.Message, "503")
		})
		healthy.Store(true)
		awaitTraffic(t, p, "i-1")
		if early.Load() {
			t.Errorf("after %s the target gets traffic before a check has passed", how)
		}
	}
	enter("registration", func() { set(t, b, 1, target) })
	enter("a restart", func() { p.kill(); p.start(t); readStatus(t, b) })
	draining := target
	draining.Drain = true
	enter("a drain", func() { set(t, b, 1, draining); set(t, b, 1, target) })
	enter("removal", func() { set(t, b, 1); set(t, b, 1, target) })
}

func TestPoolThatBecameEmptyIsEmptiedEverywhere(t *testing.T) {
	tier.Real(t)
	first, second := startProxy(t), startProxy(t)
	b := balancerOf(t, first, second)
	set(t, b, 1, backend(t, "i-1", nil))
	awaitTraffic(t, second, "i-1")
	address := b.processes[1].address
	b.processes[1].address = "/unreachable"
	set(t, b, 1)
	b.processes[1].address = address
	if _, err := b.CheckPool(t.Context(), "http"); err != nil {
		t.Error(err)
	}
	if got := second.traffic(t, "http"); len(got) > 0 {
		t.Errorf("the process that is back sends traffic to %v", got)
	}
}

// A leader may die after any command. The next one continues with whatever is there.
func TestUnfinishedChangesAreFinished(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	target := backend(t, "i-1", nil)
	servers, err := serversOf([]providers.Target{target}, 0)
	if err != nil {
		t.Fatal(err)
	}
	backend := b.pools["http"].template(section{})
	adding, _ := backend.difference(nil, servers, false)
	for key, s := range servers {
		s.name = "as-i-1"
		servers[key] = s
	}
	leaving, deletion := backend.difference(servers, nil, false)
	epoch := uint64(0)
	for n := range adding {
		p.run(t, adding[:n+1]...)
		epoch++
		set(t, b, epoch, target)
		awaitTraffic(t, p, "i-1")
		set(t, b, epoch)
	}
	for n := range leaving {
		set(t, b, epoch, target)
		p.run(t, leaving[:n+1]...)
		epoch++
		set(t, b, epoch)
		if got := parseServers(p.run(t, "show servers state http")); len(got) != 0 {
			t.Errorf("after %q and an empty set there are %v", leaving[:n+1], got)
		}
	}
	if len(adding) < 4 || len(leaving) < 1 || len(deletion) < 2 {
		t.Errorf("steps %q, %q, %q: fewer than there were", adding, leaving, deletion)
	}
}

func TestDeadProcessDoesNotHoldTheOthers(t *testing.T) {
	tier.Real(t)
	for _, fault := range []struct {
		name        string
		break_, fix func(*testing.T, *proxy)
	}{
		{"killed", func(_ *testing.T, p *proxy) { p.kill() }, func(t *testing.T, p *proxy) { p.start(t) }},
		{
			"frozen",
			func(t *testing.T, p *proxy) { p.signal(t, syscall.SIGSTOP) },
			func(t *testing.T, p *proxy) { p.signal(t, syscall.SIGCONT) },
		},
	} {
		t.Run(fault.name, func(t *testing.T) {
			first, second := startProxy(t), startProxy(t)
			b := balancerOf(t, first, second)
			one, two := backend(t, "i-1", nil), backend(t, "i-2", nil)
			set(t, b, 1, one)
			awaitTraffic(t, first, "i-1")
			awaitTraffic(t, second, "i-1")
			fault.break_(t, second)
			set(t, b, 1, two)
			awaitTraffic(t, first, "i-2")
			eventually(t, "the target is healthy", func() bool {
				return readStatus(t, b)["i-2"].Health == providers.TargetHealthy
			})
			fault.fix(t, second)
			eventually(t, "the process that is back serves the set", func() bool {
				readStatus(t, b)
				return slices.Equal(second.traffic(t, "http"), []string{"i-2"})
			})
		})
	}
}

func TestServersOfOthersAreLeftAlone(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	other := backend(t, "other", nil)
	p.run(t, fmt.Sprintf("add server http/i-9 %s:%d weight 7", other.Address, other.Port))
	p.run(t, "set server http/i-9 state ready")
	set(t, b, 1, backend(t, "i-1", nil))
	awaitTraffic(t, p, "i-1", "other")
	if got := readStatus(t, b); len(got) != 1 {
		t.Errorf("status %v has servers of others", got)
	}
	set(t, b, 1)
	if got := p.traffic(t, "http"); !slices.Equal(got, []string{"other"}) {
		t.Errorf("traffic goes to %v, want the other server", got)
	}
	state := p.run(t, "show servers state http")
	for _, line := range []string{" foreign 127.0.0.1 2 0 0 ", " i-9 127.0.0.1 2 0 7 "} {
		if !strings.Contains(state, line) {
			t.Errorf("no %q in\n%s", line, state)
		}
	}
}

// openSlowRequest requests /slow and waits until a backend closes arrived. The channel gets the name
// of the instance that replies.
func openSlowRequest(t *testing.T, p *proxy, arrived <-chan struct{}) <-chan string {
	t.Helper()
	served := make(chan string, 1)
	go func() { served <- p.get(t, "http", "/slow") }()
	select {
	case <-arrived:
	case got := <-served:
		t.Fatalf("the slow request ended early, with a reply from %q", got)
	}
	return served
}

func TestOpenRequestsOfADrainingTargetAreCounted(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	arrived, release := make(chan struct{}), make(chan struct{})
	target := backend(t, "i-1", func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			close(arrived)
			<-release
		}
	})
	set(t, b, 1, target)
	awaitTraffic(t, p, "i-1")
	served := openSlowRequest(t, p, arrived)
	target.Drain = true
	next := backend(t, "next port", nil)
	next.Instance = "i-1"
	set(t, b, 1, target, next)
	awaitTraffic(t, p, "next port")
	// HAProxy still counts a request for a moment after the client has its reply.
	eventually(t, "only the slow request is open", func() bool { return readStatus(t, b)["i-1"].OpenRequests == 1 })
	close(release)
	if got := <-served; got != "i-1" {
		t.Errorf("the open request got its reply from %q", got)
	}
	eventually(t, "the target is drained", func() bool { return readStatus(t, b)["i-1"].OpenRequests == 0 })
}

func TestRemovalEndsOpenRequests(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	arrived := make(chan struct{})
	target := backend(t, "i-1", func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			close(arrived)
			<-r.Context().Done()
		}
	})
	set(t, b, 1, target)
	awaitTraffic(t, p, "i-1")
	served := openSlowRequest(t, p, arrived)
	moved := backend(t, "i-1", nil) // the same instance at another address
	set(t, b, 1, moved)
	if got := <-served; got != "" {
		t.Errorf("the request got a reply from %q", got)
	}
	awaitTraffic(t, p, "i-1")
	if got := serverAt(t, p, moved); got.mode != ready {
		t.Errorf("server %+v, want it at port %d", got, moved.Port)
	}
}

func serverAt(t *testing.T, p *proxy, at providers.Target) server {
	t.Helper()
	address, err := at.AddrPort(0)
	if err != nil {
		t.Fatal(err)
	}
	return parseServers(p.run(t, "show servers state http"))[target{at.Instance, address}]
}

func TestWeightsAndSlowStartReachHAProxy(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	b.pools["http"].SlowStart = time.Hour
	target := backend(t, "i-1", nil)
	target.Weight = 200
	set(t, b, 1, target)
	eventually(t, "the traffic of the server grows", func() bool {
		stat := p.run(t, "show stat http 4 -1")
		_, row, _ := strings.Cut(stat, "http,as-i-1,")
		columns := strings.Split(row, ",")
		return columns[15] == "UP" && columns[16] != "200"
	})
	target.Weight = 100
	set(t, b, 1, target)
	if got := serverAt(t, p, target); got.weight != 100 {
		t.Errorf("server %+v, want weight 100", got)
	}
}

// A leader that does not know yet that it was replaced reads the status first after a restart of HAProxy.
func TestNewLeaderTakesTheProcessBackFromAnOldOne(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	old, leader := balancerOf(t, p), balancerOf(t, p)
	set(t, old, 1, backend(t, "i-1", nil))
	set(t, leader, 2, backend(t, "i-2", nil))
	p.kill()
	p.start(t)
	if got := readStatus(t, old); len(got) != 1 {
		t.Fatalf("the old leader reads %v", got)
	}
	if got := readStatus(t, leader); len(got) != 1 || got["i-2"].Instance == "" {
		t.Errorf("the new leader reads %v, want its own target", got)
	}
}

// A leader freezes between reading the servers and changing them. Another one has set the pool when it wakes up.
func TestLateCommandsOfAnOldLeaderAreUndone(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	old, leader := balancerOf(t, p), balancerOf(t, p)
	set(t, old, 1, backend(t, "i-1", nil))
	old.processes[0].address = filepath.Join(p.directory, "slow.sock")
	slow, err := net.Listen("unix", old.processes[0].address)
	if err != nil {
		t.Fatal(err)
	}
	late := providers.TargetSet{Index: 2, Targets: []providers.Target{backend(t, "i-3", nil)}}
	result := make(chan error, 1)
	go func() { result <- old.SetTargets(t.Context(), term(1), "http", late) }()
	for n := range 3 { // the environment, the servers, the change
		from, err := slow.Accept()
		if err != nil {
			t.Fatal(err)
		}
		line, _ := bufio.NewReader(from).ReadString('\n')
		if n == 2 {
			set(t, leader, 2, backend(t, "i-2", nil))
		}
		_, _ = io.WriteString(from, p.run(t, strings.TrimSpace(line)))
		_ = from.Close()
	}
	_ = slow.Close() // the old leader reaches the process no more
	if err := <-result; err == nil {
		t.Error("the old leader has set the pool")
	}
	if got := readStatus(t, leader); len(got) != 1 || got["i-2"].Instance == "" {
		t.Errorf("the new leader reads %v, want its own target", got)
	}
}
