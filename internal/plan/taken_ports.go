package plan

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// relayLag bounds how long a relay can be out of date before the state shows a problem with its host.
const relayLag = 5 * time.Minute

// TakenPorts returns the ports of its host that a new machine must avoid, in order; none if the engine may choose any.
// A relay keeps its targets while the leader cannot reach it, so a port that another namespace has had may still get
// that namespace's connections. The ports that the machine's own namespace uses are listed beside those.
func TakenPorts(r fsm.Reader, launch *autoscaling.Instance) []uint16 {
	h := r.Host(launch.Provider, launch.Host)
	if h == nil || !h.SharedAddress || launch.ID.IsJob() || !r.HasServiceNames("") {
		return nil
	}
	namespace := r.Group(launch.Group).Namespace
	var ports []uint16
	hasForeign := false
	for _, i := range recentInstances(r, h, relaysCurrentAt(r, launch.CreateTime)) {
		isForeign := r.Group(i.Group).Namespace != namespace
		for _, e := range i.Endpoints() {
			if address, err := netip.ParseAddrPort(e.Address); err == nil {
				ports = append(ports, address.Port())
				hasForeign = hasForeign || isForeign
			}
		}
	}
	if !hasForeign {
		return nil
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// relaysCurrentAt returns a time before now. No relay leads to an instance that had ended by then.
func relaysCurrentAt(r fsm.Reader, now autoscaling.Time) autoscaling.Time {
	for h := range r.Hosts("") {
		if !h.Fenced {
			now = autoscaling.Earliest(now, h.UnreachableSince)
		}
	}
	for g := range r.NamedGroups("") {
		for _, c := range g.Conditions {
			if c.Type == autoscaling.ConditionRelayFailing {
				now = autoscaling.Earliest(now, c.Time)
			}
		}
	}
	return now.Add(-relayLag)
}

// recentInstances returns the instances that the host has, or has had since that time.
func recentInstances(r fsm.Reader, h *autoscaling.Host, since autoscaling.Time) []*autoscaling.Instance {
	found := slices.Collect(r.InstancesOnHost(h.Provider, h.ID))
	for _, groups := range []iter.Seq[*autoscaling.Group]{r.Groups(""), r.DeletedGroups("", "")} {
		for g := range groups {
			for i := range r.FinalInstances(g.UID) { // the newest first
				if i.EndTime < since {
					break
				}
				if i.Provider == h.Provider && i.Host == h.ID {
					found = append(found, i)
				}
			}
		}
	}
	return found
}
