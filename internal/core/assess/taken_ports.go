package assess

import (
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// relayLag bounds how long a relay can be out of date before the state shows a problem with its host.
const relayLag = 5 * time.Minute

// TakenPorts returns the ports of its host that a new machine must avoid, in order; none if the engine may choose any.
// A relay keeps its targets while the leader cannot reach it, so a port that another namespace has had may still get
// that namespace's connections. The ports that the machine's own namespace uses are listed beside those.
func TakenPorts(r fsm.Reader, launch *autoscaling.Instance) []uint16 {
	own, foreign := recentPorts(r, launch, launch.CreateTime)
	if len(foreign) == 0 {
		return nil
	}
	ports := slices.Concat(own, foreign)
	slices.Sort(ports)
	return slices.Compact(ports)
}

// ForeignPort returns why a machine that was started again must not keep its ports, or "". Its engine has chosen them
// without knowing which ones are taken now.
func ForeignPort(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) note.Note {
	_, foreign := recentPorts(r, i, now)
	for _, e := range i.Endpoints() {
		if address, err := netip.ParseAddrPort(e.Address); err == nil && slices.Contains(foreign, address.Port()) {
			return note.EndpointForeign(e.Address)
		}
	}
	return ""
}

// recentPorts returns the ports of the instance's host to which a relay may lead, of its own namespace and of others.
func recentPorts(r fsm.Reader, of *autoscaling.Instance, now autoscaling.Time) (own, foreign []uint16) {
	h := r.Host(of.Provider, of.Host)
	if h == nil || !h.SharedAddress || of.ID.IsJob() || !r.HasServiceNames("") {
		return nil, nil
	}
	since := RelaysCurrentAt(r, now)
	for _, i := range recentInstances(r, h, since) {
		if r.Group(i.Group).Namespace == r.Group(of.Group).Namespace {
			own = append(own, PortsSince(i, since)...)
		} else {
			foreign = append(foreign, PortsSince(i, since)...)
		}
	}
	return own, foreign
}

// PortsSince returns the ports that the instance may have had since that time, the oldest first.
func PortsSince(i *autoscaling.Instance, since autoscaling.Time) (ports []uint16) {
	if former := i.FormerPorts; former != nil && former.Until >= since {
		ports = slices.Clone(former.Ports)
	}
	for _, e := range i.Endpoints() {
		if address, err := netip.ParseAddrPort(e.Address); err == nil {
			ports = append(ports, address.Port())
		}
	}
	return ports
}

// RelaysCurrentAt returns a time before now. No relay leads to an instance that had ended by then.
func RelaysCurrentAt(r fsm.Reader, now autoscaling.Time) autoscaling.Time {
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
