package haproxy

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func manyTargets(n int) []providers.Target {
	targets := make([]providers.Target, n)
	for i := range targets {
		targets[i] = providers.Target{Instance: fmt.Sprintf("i-%017x", i), Address: "127.0.0.1", Port: 1, Weight: 1}
	}
	return targets
}

func TestAThousandServersAreRestored(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	set(t, b, 1, manyTargets(1000)...)
	p.kill()
	p.start(t)
	if got := readStatus(t, b); len(got) != 1000 {
		t.Errorf("%d targets after a restart, want 1000", len(got))
	}
	set(t, b, 1)
	if got := parseServers(p.run(t, "show servers state http")); len(got) != 0 {
		t.Errorf("%d servers are left", len(got))
	}
}

// BenchmarkRestore measures the time from the first look at a restarted HAProxy until it has its 1,000 servers.
func BenchmarkRestore(b *testing.B) {
	p := startProxy(b)
	balancer := balancerOf(b, p)
	balancer.pools["http"].ServerOptions = defaultOptions
	set(b, balancer, 1, manyTargets(1000)...)
	for b.Loop() {
		b.StopTimer()
		p.kill()
		p.start(b)
		b.StartTimer()
		if got := readStatus(b, balancer); len(got) != 1000 {
			b.Fatalf("%d targets", len(got))
		}
	}
}

// BenchmarkStatus measures one reading of a pool with 1,000 targets.
func BenchmarkStatus(b *testing.B) {
	p := startProxy(b)
	balancer := balancerOf(b, p)
	balancer.pools["http"].ServerOptions = defaultOptions
	set(b, balancer, 1, manyTargets(1000)...)
	for b.Loop() {
		readStatus(b, balancer)
	}
}
