package haproxy

import (
	"fmt"
	"net/http"
	"reflect"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestTrafficIsCounted(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	target := backend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/broken" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	for _, pool := range []string{"http", "tcp"} {
		if err := b.SetTargets(t.Context(), term(1), pool, providers.TargetSet{Index: 1, Targets: []providers.Target{target}}); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the target serves", func() bool {
			statuses, err := b.Status(t.Context(), pool)
			return err == nil && len(statuses) == 1 && statuses[0].Health == providers.TargetHealthy
		})
		before := trafficOf(t, b, pool)
		for _, path := range []string{"/", "/", "/broken"} {
			p.get(t, pool, path)
		}
		want := providers.Traffic{Process: p.socket(), Requests: before.Requests + 3, Errors: before.Errors, IsTCP: pool == "tcp"}
		if pool == "http" {
			want.Errors++
		}
		want.Awaited = map[string]int32{}
		want.Outcomes = map[string]autoscaling.TaskCounts{"i-1": {Ended: 3, Failed: int64(want.Errors - before.Errors)}}
		eventually(t, fmt.Sprintf("%s has %+v", pool, want), func() bool { // connections end a little later
			return reflect.DeepEqual(trafficOf(t, b, pool), want)
		})
	}
}

func TestProcessThatCannotBeReadIsSilent(t *testing.T) {
	tier.Real(t)
	first, second := startProxy(t), startProxy(t)
	b := balancerOf(t, first, second)
	second.kill()
	all, err := b.Traffic(t.Context(), "http")
	if err != nil || len(all) != 2 || all[0].Silent || !all[1].Silent || all[1].Process != second.socket() {
		t.Errorf("with one process: %+v, %v", all, err)
	}
	first.kill()
	if all, err := b.Traffic(t.Context(), "http"); err == nil {
		t.Errorf("with none: %+v", all)
	}
}

func trafficOf(t *testing.T, b *Balancer, pool string) providers.Traffic {
	t.Helper()
	all, err := b.Traffic(t.Context(), pool)
	if err != nil || len(all) != 1 {
		t.Fatalf("%v %v", all, err)
	}
	return all[0]
}
