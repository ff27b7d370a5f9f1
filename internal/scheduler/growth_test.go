package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
)

// neighbours is a fixture with several services on the same hosts.
type neighbours struct{ *fixture }

func withNeighbours(t *testing.T, hosts simHosts, test func(neighbours)) {
	bubble.Test(t, func(t *testing.T) {
		n := neighbours{hosted(t, hosts)}
		n.lead()
		defer n.resign()
		time.Sleep(n.scheduler.Limits.TakeoverGrace + time.Second)
		test(n)
	})
}

func twoHostsIn(zones string) simHosts {
	return simHosts{"h1": {Zone: zones[:1], MemoryMiB: 1024}, "h2": {Zone: zones[1:], MemoryMiB: 1024}}
}

// service creates a group with a configuration of its own, and waits for its minimum.
func (n neighbours) service(id string, least, cpuMillis int32, change func(*autoscaling.GroupSpec)) autoscaling.UID {
	n.must(func(tx *fsm.Tx) error {
		_, _, err := n.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id}, Template: autoscaling.Template{Provider: "sim", CPUMillis: cpuMillis},
		})
		return err
	})
	g := n.group(id, least, func(s *autoscaling.GroupSpec) {
		s.Min = least
		s.Configuration.ID = id
		s.Rollout = &autoscaling.Rollout{OnChange: true, Canaries: 1, MaxErrorPercent: 100}
		if change != nil {
			change(s)
		}
	})
	n.serves(g, int(least))
	return g
}

func asSite(s *autoscaling.GroupSpec) {
	s.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80, Weight: 1}}
}

func (n neighbours) needs(group autoscaling.UID, mib int32) {
	n.must(func(tx *fsm.Tx) error {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			g.MemoryNeed = &autoscaling.MemoryNeed{MiB: mib, FirstDayMiB: mib, Provider: "sim", Time: tx.Now()}
			return true
		})
		return nil
	})
}

// serves waits until the group has so many instances, all in service, and checks that it stays so.
func (n neighbours) serves(g autoscaling.UID, count int) {
	n.t.Helper()
	isSo := func() bool { return n.inState(g, autoscaling.InService) == count && len(n.instances(g)) == count }
	n.eventually(5*time.Minute, fmt.Sprint(count, " in service"), isSo)
	time.Sleep(6 * time.Second)
	n.eventually(0, fmt.Sprint("still ", count, " in service"), isSo)
}

func (n neighbours) wantOnHosts(g autoscaling.UID, want string) {
	n.t.Helper()
	found := map[string]int{}
	for _, i := range n.instances(g) {
		found[i.Host]++
	}
	if got := fmt.Sprint(found); got != want {
		n.t.Errorf("the instances are on %s, want %s", got, want)
	}
}

func (n neighbours) wantRefusal(g autoscaling.UID, want string) {
	n.t.Helper()
	if got := n.condition(g, autoscaling.ConditionNoCapacity); got != want {
		n.t.Errorf("NO_CAPACITY says %q, want %q", got, want)
	}
}

// crash ends the machine of the group's first instance, and waits until its record is final.
func (n neighbours) crash(g autoscaling.UID) {
	n.t.Helper()
	id := n.instances(g)[0].ID
	kill(n.t, n.cloud.(*simtest.Cloud), id)
	n.eventually(5*time.Minute, "the crash is noticed", func() bool { return n.View().Instance(g, id).State.Final() })
}

// deploy rolls out a new version, and returns the fewest instances in service and the most live ones meanwhile.
func (n neighbours) deploy(id string, g autoscaling.UID) (fewest, most int) {
	n.t.Helper()
	fewest = len(n.instances(g))
	since := n.View().Group(g).Refresh
	n.newVersion(id)
	n.eventually(10*time.Minute, "the deploy succeeds", func() bool {
		fewest = min(fewest, n.inState(g, autoscaling.InService))
		most = max(most, int(n.View().Counts(g).Counted))
		f := n.View().Group(g).Refresh
		return f != since && f.Is(autoscaling.RefreshSuccessful)
	})
	return fewest, most
}

// cacheAndWorkers has a cache on h1 that leaves room for two workers. Five fit on h2.
func (n neighbours) cacheAndWorkers() (cache, workers autoscaling.UID) {
	cache = n.service("cache", 1, 0, nil)
	n.needs(cache, 656)
	workers = n.service("workers", 2, 0, func(s *autoscaling.GroupSpec) {
		s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 110}
	})
	n.needs(workers, 173)
	return cache, workers
}

func TestGrowthFitsBesideWhatOthersNeed(t *testing.T) {
	for _, zones := range []string{"aa", "ab"} {
		withNeighbours(t, twoHostsIn(zones), func(n neighbours) {
			cache, workers := n.cacheAndWorkers()
			n.setDesired("workers", 6)
			n.serves(workers, 6)
			n.wantOnHosts(workers, "map[h1:2 h2:4]")

			n.setDesired("workers", 8)
			n.serves(workers, 7)
			n.wantOnHosts(workers, "map[h1:2 h2:5]")
			n.wantRefusal(workers, "1 missing: host h1 lacks 151 MiB of memory; host h2 lacks 14 MiB of memory; an instance needs "+
				"173 MiB of memory, as measured; to set the size yourself, give the group a memoryReservationMib")

			n.needs(cache, 400)
			n.serves(workers, 8)
			n.wantRefusal(workers, "")
		})
	}
}

func TestRefusedGrowthHoldsUpNothingElseOfItsGroup(t *testing.T) {
	withNeighbours(t, twoHostsIn("aa"), func(n neighbours) {
		cache, workers := n.cacheAndWorkers()
		n.setDesired("workers", 10)
		n.serves(workers, 7)
		n.crash(workers)
		n.serves(workers, 7)
		if fewest, most := n.deploy("workers", workers); fewest < 5 || most > 7 {
			n.t.Errorf("the deploy had from %d to %d instances", fewest, most)
		}
		n.serves(workers, 7)
		n.needs(cache, 900)
		n.setDesired("workers", 2)
		n.serves(workers, 2)
		n.setDesired("workers", 10) // what it had before the scale-in no longer counts
		n.eventually(time.Minute, "h2 is full", func() bool { return n.condition(workers, autoscaling.ConditionNoCapacity) != "" })
		if all := len(n.instances(workers)); all > 6 {
			n.t.Errorf("the workers are %d again", all)
		}
	})
}

func TestUpgradeOnOverfullHostsStrandsNothing(t *testing.T) {
	withNeighbours(t, twoHostsIn("aa"), func(n neighbours) {
		site := n.service("site", 1, 0, asSite)
		sleeper := n.service("sleeper", 0, 0, asSite)
		workers := n.service("workers", 1, 0, nil)
		n.setDesired("workers", 6)
		n.serves(workers, 6)
		before := slices.Concat(n.instances(site), n.instances(workers))

		n.must(func(tx *fsm.Tx) error { // a state from before level 7 does not say what has served
			for _, g := range slices.Collect(tx.Groups("")) {
				old := *g
				old.Served = nil
				tx.PutGroup(&old)
			}
			return nil
		})
		for _, g := range []autoscaling.UID{site, sleeper, workers} {
			n.needs(g, 500)
		}
		time.Sleep(time.Minute)
		for _, i := range before {
			if now := n.View().Instance(i.Group, i.ID); now.State != autoscaling.InService {
				n.t.Errorf("%s is %s", i.ID, now.State)
			}
		}
		n.crash(site)
		n.serves(site, 1)
		n.setDesired("sleeper", 1)
		n.serves(sleeper, 1)
		notes := n.View().Activity(n.instances(sleeper)[0].Activity).Notes
		if !strings.HasPrefix(fmt.Sprint(notes), "[warning: no host has enough free memory: an instance starts on host h") {
			n.t.Errorf("the wake says %v", notes)
		}
		if fewest, _ := n.deploy("site", site); fewest != 1 {
			n.t.Error("the site was down during its deploy")
		}
	})
}

func TestGrowthLeavesThePlaceOfAGroupThatRestarts(t *testing.T) {
	withNeighbours(t, simHosts{"h1": {Zone: "a", CPUMillis: 2000}}, func(n neighbours) {
		api := n.service("api", 1, 500, nil)
		workers := n.service("workers", 1, 500, nil)
		n.setDesired("workers", 10)
		n.serves(workers, 3)
		n.eventually(10*time.Minute, "a crash loop leaves the place empty", func() bool {
			if n.inState(api, autoscaling.InService) == 1 {
				n.crash(api)
			}
			return len(n.instances(api)) == 0 || n.inState(api, autoscaling.Initial) == 1
		})
		n.serves(api, 1)
		n.serves(workers, 3)
	})
}

func TestGrowthLeavesASecondPlaceForTheDeployOfASite(t *testing.T) {
	withNeighbours(t, simHosts{"h1": {Zone: "a", CPUMillis: 2000}, "h2": {Zone: "a", CPUMillis: 1000}}, func(n neighbours) {
		site := n.service("site", 1, 500, asSite)
		n.service("blog", 1, 250, asSite)
		workers := n.service("workers", 1, 250, nil)
		n.setDesired("workers", 10)
		n.serves(workers, 7)
		if fewest, _ := n.deploy("site", site); fewest != 1 {
			n.t.Error("the site was down during its deploy")
		}
		n.serves(workers, 7)
	})
}
