package acme

import (
	"maps"
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestCertificatesAreForHostsWithoutPrefixesAndForRedirectedNames(t *testing.T) {
	inWorld(t, func(w *world) {
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "paths", Namespace: "shop", ID: "app"}}
		g.State = autoscaling.GroupActive
		b := autoscaling.BalancerRef{Pool: "paths", Hostnames: []string{"a.test/api"}, RedirectHostnames: []string{"b.test"}}
		g.Balancers = []autoscaling.BalancerRef{b}
		w.write(func(tx *fsm.Tx) {
			tx.PutGroup(g)
		})
		got := slices.Sorted(maps.Keys(hostnameUsers(w.machine.View(), b)))
		if !slices.Equal(got, []string{"a.test", "b.test"}) {
			w.t.Errorf("certificates are ordered for %q", got)
		}
	})
}
