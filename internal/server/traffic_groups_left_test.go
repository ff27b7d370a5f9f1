package server

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

func TestAGroupThatLeftAPoolTakesNoRequestsFromOthers(t *testing.T) {
	machine := fsm.NewMachine()
	start := func() *traffic {
		started := newTraffic(machine, map[string]*builtin.Edge{"edge": startEdge(t)})
		started.follow(fsm.Change{All: true}, machine.View())
		return started
	}
	drains := func(node *traffic) bool {
		return node.saved.Pools[savedName(plan.SetKey{Kind: plan.Pool, Provider: "edge", Name: "web"})][0].Drain
	}
	commitMember(t, machine, startTarget(t, "left"), nil) // its group names no pool
	running := start()
	if drains(running) {
		t.Error("the instance drains although no other group has the pool")
	}
	batch := machine.Begin(1, 2, nil)
	batch.Run(func(tx *fsm.Tx) error {
		site := &autoscaling.Group{Meta: autoscaling.Meta{UID: "s", Namespace: "default", ID: "site"}}
		site.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
		tx.PutGroup(site)
		return nil
	})
	entry, err := batch.Seal()
	if err != nil {
		t.Fatal(err)
	}
	machine.Apply(&raft.Log{Data: entry})
	running.follow(fsm.Change{Groups: []autoscaling.UID{"s"}}, machine.View())
	if !drains(running) || !drains(start()) {
		t.Error("the instance shares the requests of another group")
	}
}

func TestAGroupGivesUpItsPrefixesWhenItsDeletionStarts(t *testing.T) {
	key := plan.SetKey{Kind: plan.Pool, Provider: "edge", Name: "web"}
	groups := newPoolGroups()
	groups.reset(slices.Values([]plan.SetKey{key}))
	deleting := func(names ...string) (builtin.Group, bool) {
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "api"}}
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Hostnames: names}}
		groups.read(g.UID, g)
		g.State = autoscaling.GroupDeleting
		groups.read(g.UID, g)
		settings, namesPool := groups.byPool[key][g.UID]
		return settings, namesPool
	}
	if settings, _ := deleting("shop.test/api", "api.test"); !slices.Equal(settings.Ports[0].Hostnames, []string{"api.test"}) {
		t.Errorf("it keeps %+v", settings.Ports)
	}
	if settings, namesPool := deleting("shop.test/api"); namesPool {
		t.Errorf("without a name it stays in the pool: %+v", settings)
	}
}
