package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func (f *fixture) cordon(id string, on bool) {
	f.t.Helper()
	change := f.ops.UncordonHost
	if on {
		change = f.ops.CordonHost
	}
	f.must(func(tx *fsm.Tx) error {
		_, err := change(tx, control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}})
		return err
	})
}

func TestLostInstancesAreReplacedAFewAtATimeWhereNothingServesFirst(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		room := simHosts{"h1": {Zone: "default", Instances: 30}, "h2": {Zone: "default", Instances: 30}, "h3": {Zone: "default", Instances: 30}}
		cloud, err := simtest.New(sim.Settings{Seed: 1, Store: "store", LaunchDelay: 3 * time.Second, Hosts: room})
		if err != nil {
			t.Fatal(err)
		}
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		web := f.group("web", 18, func(s *autoscaling.GroupSpec) { s.Max = 30 })
		f.eventually(time.Minute, "18 in service", func() bool { return f.inState(web, autoscaling.InService) == 18 })
		f.cordon("h2", true)
		f.cordon("h3", true)
		alone := f.group("alone", 6, nil) // after web, which looks for room first
		f.eventually(time.Minute, "six on h1", func() bool { return f.inState(alone, autoscaling.InService) == 6 })
		f.cordon("h2", false)
		f.cordon("h3", false)
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		cloud.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		f.loseHost("h1", false)
		f.eventually(3*time.Minute, "all serve elsewhere", func() bool {
			starting := map[string]int{}
			for _, g := range []autoscaling.UID{web, alone} {
				for i := range f.View().ReplacingInstances(g) {
					starting[i.Host]++
				}
			}
			if starting["h2"] > 2 || starting["h3"] > 2 {
				t.Fatalf("%v start at a time", starting)
			}
			serves := len(f.on(alone, "h2")) + len(f.on(alone, "h3"))
			if serves == 0 && f.View().Counts(web).Replacing > 0 {
				t.Fatal("a group that serves goes first")
			}
			return serves == 6 && len(f.on(web, "h2"))+len(f.on(web, "h3")) == 18
		})
	})
}

// A host may be lost again and again. At some point a person has to say what became of the machines.
func TestNoMoreThanMaxSizeInstancesWaitForLostHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{
			"h1": {Zone: "default", Instances: 9}, "h2": {Zone: "default", Instances: 9}, "h3": {Zone: "default", Instances: 9}, "h4": {Zone: "default", Instances: 9},
		})
		f := hostedBy(t, cloud)
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.Max = 1 })
		lose := func(id string) {
			f.eventually(time.Minute, "it serves on "+id, func() bool { return len(f.on(g, id)) == 1 })
			time.Sleep(f.scheduler.Limits.TakeoverGrace)
			cloud.SwitchOff(id, true)
			f.eventually(time.Minute, id+" is silent", func() bool { return f.hostIs(id).IsSilent() })
			f.loseHost(id, false)
		}
		lose("h1")
		lose("h2")
		time.Sleep(time.Hour)
		if len(f.on(g, "h3")) != 0 {
			t.Error("another one was launched")
		}
		for _, i := range f.on(g, "h2") {
			why := ""
			for _, s := range explain.Instance(f.View().Reader, i, f.Now()).Statements {
				why += s.Text + "\n"
			}
			if !strings.Contains(why, "not replaced: more than max_size instances wait for lost hosts") {
				t.Error(why)
			}
		}
		f.loseHost("h1", true)
		f.eventually(time.Minute, "it serves on h3", func() bool { return len(f.on(g, "h3")) == 1 })
	})
}

// After a listing that took long, the next one is long in coming.
func TestMissingMachineIsConfirmedSoonWhereListingsAreSlow(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}})
		f := hostedBy(t, &slowHost{Cloud: cloud, id: "h1", delay: time.Second})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		time.Sleep(time.Minute)
		gone := f.instances(g)[0].ID
		if ok, err := cloud.Vanish(string(gone)); !ok || err != nil {
			t.Fatal(ok, err)
		}
		f.eventually(12*time.Second, "it is replaced", func() bool {
			return f.View().Instance(g, gone).State.Final() && f.inState(g, autoscaling.InService) == 2
		})
	})
}
