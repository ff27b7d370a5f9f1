package fsm

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// hostLoad is what live instances take of a host.
type hostLoad struct {
	all autoscaling.Resources
	// placed is the part of the instances that the service made there, newest the latest decision
	// to make one. Attached machines were there before.
	placed autoscaling.Resources
	newest autoscaling.Time
}

func (c *check) addToHost(i *autoscaling.Instance) {
	if i.Taken() == (autoscaling.Resources{}) {
		return
	}
	id := name(i.Provider, i.Host)
	load := c.loads[id]
	load.all = load.all.Plus(i.Taken(), 1)
	lendsPlace := i.Stopped && slices.ContainsFunc(i.Waits, func(w autoscaling.HookWait) bool { return w.Job != nil })
	if i.Origin != autoscaling.OriginAttached && !lendsPlace {
		load.placed = load.placed.Plus(i.Taken(), 1)
		load.newest = max(load.newest, i.CreateTime)
	}
	if c.loads == nil {
		c.loads = map[string]hostLoad{}
	}
	c.loads[id] = load
}

// hosts checks that no decision overbooks a host. Instances stay on a host that has shrunk, so
// the limit is ignored until an instance is placed there again.
func (c *check) hosts() {
	c.where = "hosts"
	for h := range c.Hosts("") {
		c.must(h.IllegalState() == "", "host %s/%s %s", h.Provider, h.ID, h.IllegalState())
	}
	c.must(len(c.loads) == c.st.hostUse.len(), "%d have instances, the index has %d", len(c.loads), c.st.hostUse.len())
	for _, id := range slices.Sorted(maps.Keys(c.loads)) {
		load := c.loads[id]
		indexed, _ := c.st.hostUse.get(id)
		c.must(indexed == load.all, "instances take %+v of %q, the index has %+v", load.all, id, indexed)
		if h, ok := c.st.hosts.get(id); ok && load.newest > h.UpdateTime {
			c.must(h.Allocatable().Hold(load.placed), "host %q has %+v for instances, and they take %+v", id, h.Allocatable(), load.placed)
		}
	}
}
