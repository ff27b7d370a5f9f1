package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/core/upkeep"
)

// BenchmarkHostGroupDecision measures what a host group does each second, with 100 hosts and 400 containers.
func BenchmarkHostGroupDecision(b *testing.B) {
	w := newHostWorld(b, 1)
	w.play("hourly; hosts max=200; web max=200 n=200; api max=200 n=200; 10m; ? web 200/200, api 200/200")
	r, hosts := w.view().Reader, w.named("hosts")
	b.ReportAllocs()
	for b.Loop() {
		if changes := upkeep.TendHosts(r, hosts, w.now, w.expect, false, nil); len(changes) > 0 {
			b.Fatalf("a group at rest needs %d changes", len(changes))
		}
	}
}
