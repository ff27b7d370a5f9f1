package removals

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// listHosts returns a step in which the provider lists the hosts.
func listHosts(ids ...string) func(*world) {
	return func(w *world) {
		var hosts []autoscaling.Host
		for _, id := range ids {
			capacity := autoscaling.Resources{CPUMillis: 8000, MemoryMiB: 16000}
			hosts = append(hosts, autoscaling.Host{Provider: "sim", ID: id, Store: "store-" + id, Capacity: capacity})
		}
		for h := range w.View().Hosts("sim") {
			if h.IsBought() {
				hosts = append(hosts, *h)
			}
		}
		w.Write(func(tx *fsm.Tx) { reports.RecordHosts(tx, "sim", hosts) })
	}
}

var (
	oneHost  = listHosts("h1")
	twoHosts = listHosts("h1", "h2")
)

var drains = []cause{
	{name: "drain", before: oneHost, prepare: twoHosts, begin: drain(control.DrainHostRequest{}, 0), launchesFirst: true},
	{name: "drain with a deadline in 10m", before: oneHost, prepare: twoHosts, begin: drain(control.DrainHostRequest{}, 10*time.Minute)},
}

var givingWay = []cause{{
	name:     "giving way",
	remark:   "Two instances fill the only host. The other one has a protection without expiry throughout.",
	before:   oneHost,
	template: func(t *autoscaling.Template) { t.CPUMillis = 4000 },
	edits:    []edit{func(g *autoscaling.GroupSpec) { g.Desired = 2 }},
	prepare:  rebalancing.prepare,
	begin: func(w *world) {
		spec := autoscaling.DefaultGroupSpec()
		spec.Max = 1
		if err := w.createGroup("site", autoscaling.Template{Provider: "sim", Image: "v1", CPUMillis: 1000}, spec); err != nil {
			panic(err)
		}
		wake := control.SetDesiredCapacityRequest{Name: groupName("site"), Desired: 1}
		w.act("another group needs its first instance", call(w.Ops.SetDesiredCapacity, wake))
	},
}}

var forcedDrains = []cause{
	{name: "forced drain", before: oneHost, prepare: twoHosts, begin: drain(control.DrainHostRequest{Force: true}, 0), launchesFirst: true},
	{name: "drain forced in 10m", before: oneHost, prepare: twoHosts, begin: drain(control.DrainHostRequest{Force: true}, 10*time.Minute)},
}

var reboots = []cause{
	{name: "reboot", before: oneHost, prepare: twoHosts, begin: drain(control.DrainHostRequest{ForReboot: true}, 0), launchesFirst: true},
	{name: "reboot of the only host", before: oneHost, begin: drain(control.DrainHostRequest{ForReboot: true}, 0)},
}

// drain drains h1. A timeout of 0 sets no deadline.
func drain(req control.DrainHostRequest, timeout time.Duration) func(*world) {
	return func(w *world) {
		req.Name = control.HostName{Provider: "sim", ID: "h1"}
		if timeout > 0 {
			req.Deadline = w.Now.Add(timeout)
		}
		w.act("a user drains its host", call(w.Ops.DrainHost, req))
		if !req.ForReboot {
			return
		}
		w.watch = func() {
			d := explain.RebootDrainOf(w.View().Reader, w.View().Host("sim", "h1"), w.Now, w.answers())
			w.track("reboot", fmt.Sprintf("%d pending, %d staying", len(d.Pending), len(d.Staying)))
		}
	}
}

const onlyProtections = "A host group has no jobs and no busy check, and is not single-use."

var rentedHosts = []cause{
	onRentedHost(cause{name: "unused host", begin: addOwnHost, launchesFirst: true}),
	onRentedHost(cause{name: "host above maxSize", begin: forbidHosts}),
	onRentedHost(cause{name: "deleted host group", begin: deleteGroup("hosts", false)}),
	onRentedHost(cause{name: "host group deleted with --skip-hooks", begin: deleteGroup("hosts", true)}),
	onRentedHost(cause{name: "unused host that is held itself", remark: onlyProtections, begin: addOwnHost, holdsHost: true}),
	onRentedHost(cause{name: "host above maxSize that is held itself", remark: onlyProtections, begin: forbidHosts, holdsHost: true}),
}

// onRentedHost puts the instance of web on a host of the group hosts. There is no other host at the start.
func onRentedHost(c cause) cause {
	c.before = createHostGroup
	c.template = func(t *autoscaling.Template) {
		t.CPUMillis = 500
		t.MemoryMiB = 512
	}
	c.prepare = func(w *world) {
		id := w.held.Host
		if c.holdsHost {
			w.holdNewest("hosts")
		}
		w.watch = func() { w.track("host "+id, describeRented(w.View().Host("sim", id))) }
	}
	return c
}

func createHostGroup(w *world) {
	w.Platform.Compute["cloud"] = nil
	w.Write(func(tx *fsm.Tx) {
		reports.RecordTakesHosts(tx, "sim", true)
		reports.RecordProviderStore(tx, "cloud", "store")
		reports.RecordCatalog(tx, "cloud", autoscaling.Catalog{Currency: "EUR", Types: []autoscaling.MachineType{
			{Name: autoscaling.DefaultMachineType, CPUMillis: 2000, MemoryMiB: 4000, HourlyPrice: 0.05},
		}})
	})
	spec := autoscaling.DefaultGroupSpec()
	spec.Max = 1
	spec.HostGroup = &autoscaling.HostGroup{Provider: "sim", ScaleInAfter: 5 * time.Minute}
	if err := w.createGroup("hosts", autoscaling.Template{Provider: "cloud"}, spec); err != nil {
		panic(err)
	}
}

func describeRented(h *autoscaling.Host) string {
	switch {
	case h == nil:
		return "given back"
	case h.Fenced:
		return "fenced"
	case h.Drain == nil:
		return join("stays", h.Bought.Stays.String())
	case h.Drain.Force:
		return "is drained with force"
	case h.Bought.Leaving:
		return "is drained, and leaves"
	}
	return join("is drained", h.Bought.Stays.String())
}

func addOwnHost(w *world) {
	w.say("> a user adds a host with enough capacity")
	oneHost(w)
}

func forbidHosts(w *world) {
	addOwnHost(w)
	w.act("the user sets the host group's maxSize to 0", w.editGroup("hosts", func(g *autoscaling.GroupSpec) {
		g.Desired = 0
		g.Max = 0
	}))
}
