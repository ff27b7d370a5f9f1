package haproxy

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestErrorsSayWhatIsWrong(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	target := providers.TargetSet{Index: 1, Targets: []providers.Target{dead(t, "i-1")}}
	check := func(b *Balancer, pool string, class providers.Class, words string) {
		t.Helper()
		_, err := b.CheckPool(t.Context(), pool)
		contracttest.WantError(t, err, class, words)
		contracttest.WantError(t, b.SetTargets(t.Context(), term(1), pool, target), class, words)
	}
	check(b, "missing", providers.NotFound, "has no backend nowhere")
	check(b, "static", providers.Failed, "dynamic load balancing")
	b.pools["http"].ServerOptions = "colour blue"
	check(b, "http", providers.Failed, "unknown keyword 'colour'")

	user := balancerOf(t, p)
	user.processes[0].address = p.directory + "/user.sock"
	check(user, "http", providers.Unauthorized, "Permission denied")

	nobody := balancerOf(t, p)
	nobody.processes[0].address = p.directory + "/none.sock"
	check(nobody, "http", providers.Unavailable, "no such file")
}

func TestDeposedLeaderOfAnotherNodeIsRefused(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	old, next := balancerOf(t, p), balancerOf(t, p)
	a, b := backend(t, "i-1", nil), backend(t, "i-2", nil)
	set(t, old, 3, a)
	set(t, next, 4, b)
	err := old.SetTargets(t.Context(), term(3), "http", providers.TargetSet{Index: 9, Targets: []providers.Target{a}})
	contracttest.WantError(t, err, providers.StaleEpoch, "epoch 3 is stale: a leader of epoch 4 has made a call")
	awaitTraffic(t, p, "i-2")
	restored := providers.Fence{Cluster: "test", Incarnation: "second", Epoch: 1}
	err = old.SetTargets(t.Context(), restored, "http", providers.TargetSet{Index: 1, Targets: []providers.Target{a}})
	if err != nil {
		t.Errorf("a leader of a new incarnation: %v", err)
	}
	awaitTraffic(t, p, "i-1")
}

func TestSettingsAreChecked(t *testing.T) {
	s := Settings{
		Sockets: []string{"unix:relative.sock", "tcp:host", "/run/haproxy.sock"},
		Pools: map[string]Pool{
			"a": {Backend: "be", Port: 70000, SlowStart: -1, ServerOptions: "check; disable server x"},
			"b": {Backend: "be"}, "C": {Backend: "be c"},
		},
	}
	var all []string
	for _, err := range s.Validate(1) {
		all = append(all, err.Error())
	}
	want := []string{
		`sockets: "unix:relative.sock" must be`, `sockets: "tcp:host" must be`, `sockets: "/run/haproxy.sock" must be`,
		"pools.C: the name must be 1 to 63 lower-case letters", "pools.C.backend: ", "pools.a.port: ", "pools.a.slow-start: ",
		"pools.a.server-options: ", `pools.b.backend: "be" already belongs to pool a`,
	}
	for n, words := range want {
		if n >= len(all) || !strings.HasPrefix(all[n], words) {
			t.Fatalf("mistakes\n%s\nwant %q as number %d", strings.Join(all, "\n"), words, n+1)
		}
	}
	if errs := (&Settings{}).Validate(1); len(errs) != 1 || errs[0].Error() != "sockets: required" {
		t.Errorf("mistakes %v", errs)
	}
}

func TestTargetWithoutAPortKeepsNoOtherOut(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	set(t, b, 1, backend(t, "i-1", nil))
	targets := []providers.Target{{Instance: "i-2", Address: "127.0.0.1", Weight: 1}, backend(t, "i-3", nil)}
	err := b.SetTargets(t.Context(), term(1), "http", providers.TargetSet{Index: 2, Targets: targets})
	contracttest.WantRejected(t, err, []string{"i-2"}, "i-3")
	awaitTraffic(t, p, "i-3")
}
