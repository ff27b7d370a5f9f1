package upkeep_test

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// serveOneClient has a client ask each second for a page, and then for a path that fails in all versions. The built-in balancer
// shuffles each round, and HAProxy draws an instance for each request.
func (w *deployWorld) serveOneClient() {
	w.perSecond = 2
	var round []autoscaling.InstanceID
	fails := true
	w.client = func(serving []*autoscaling.Instance) (*autoscaling.Instance, bool) {
		fails = !fails
		isLeft := func(i *autoscaling.Instance) bool { return slices.Contains(round, i.ID) }
		if w.witness == haproxy || !slices.ContainsFunc(serving, isLeft) {
			round = nil
			for _, i := range serving {
				round = append(round, i.ID)
			}
		}
		left := slices.DeleteFunc(slices.Clone(serving), func(i *autoscaling.Instance) bool { return !isLeft(i) })
		next := left[w.random.IntN(len(left))]
		round = slices.DeleteFunc(round, func(id autoscaling.InstanceID) bool { return id == next.ID })
		return next, fails
	}
}

func TestOneClientRollsBackAtMostOneGoodDeployInTwenty(t *testing.T) {
	tier.Long(t)
	for by, name := range map[witness]string{builtIn: "the built-in balancer", haproxy: "HAProxy"} {
		rolledBack := 0
		for seed := range uint64(500) {
			w := newDeployWorld(t, seed, by, "desired=1")
			w.serveOneClient()
			for range 10 + seed%20 {
				w.tick()
			}
			w.Exec("update-configuration web ports=80 image=v2")
			for w.tick(); w.Group("web").Refresh.Advances(); {
				w.tick()
			}
			if !w.Group("web").Refresh.Is(autoscaling.RefreshSuccessful) {
				rolledBack++
			}
		}
		t.Logf("behind %s, %d of 500 are rolled back", name, rolledBack)
		if rolledBack > 25 {
			t.Fail()
		}
	}
}
