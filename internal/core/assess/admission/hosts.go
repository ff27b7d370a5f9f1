package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file answers questions about hosts: why one takes no instance, whether it would have room, and its conditions.

// MaxHostsNamed bounds the hosts that an obstacle names.
const MaxHostsNamed = 3

// describeHosts returns the obstacles of the first hosts in the zones.
func describeHosts(r fsm.Reader, v *autoscaling.ConfigurationVersion, zones []string,
	obstacle func(*autoscaling.Host) note.Note) note.Note {
	var why []any
	more := 0
	for h := range r.Hosts(v.Template.Provider) {
		switch {
		case !slices.ContainsFunc(zones, h.IsIn):
		case len(why) < MaxHostsNamed:
			why = append(why, obstacle(h))
		default:
			more++
		}
	}
	if len(why) == 0 {
		return note.NoHostInZones(v.Template.Provider)
	}
	if more > 0 {
		why = append(why, note.OtherHosts(more))
	}
	return note.HostsFull(note.All(why...), v.Template.MemoryMiB, v.Template.CPUMillis)
}

// obstacleOnHost returns why the host takes no instance of the group.
func obstacleOnHost(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time,
) note.Note {
	taken, own := limitsOn(r, g, h)
	need, limit := placement.DemandOf(&g.GroupSpec, &v.Template), h.Allocatable()
	used, _ := r.HostUse(g.UID, h.Provider, h.ID)
	after := used.Plus(need.Size, 1)
	switch {
	case h.Missing:
		return note.HostMissing(h.ID)
	case h.IsSilent():
		return note.HostIsSilent(h.ID)
	case h.Cordoned:
		return note.HostIsCordoned(h.ID)
	case h.IsBought() && whyFixedOnly(r, g, v) != "":
		return whyFixedOnly(r, g, v)
	case h.IsBroken():
		return h.LaunchError
	case now < h.RetryTime:
		return note.HostRests(h.ID, h.RetryTime)
	case !h.HasLabels(v.Template.HostSelector):
		return note.HostLacksLabels(h.ID)
	case g.CannotRunOn(v, h):
		return note.HostCannotRunImage(h.ID, h.Architecture)
	case need.OnePerHost && own.Instances > 0:
		return note.HostHasOne(h.ID)
	case limit.Hold(after) && !limit.Hold(taken.Plus(need.Size, 1)):
		return note.HostReserved(h.ID, reservingNeighbour(r, g, h))
	case !(autoscaling.Resources{MemoryMiB: limit.MemoryMiB}).Hold(after):
		return note.HostMemoryFree(h.ID, max(0, limit.MemoryMiB-used.MemoryMiB))
	case !(autoscaling.Resources{CPUMillis: limit.CPUMillis}).Hold(after):
		return note.HostCPUFree(h.ID, max(0, limit.CPUMillis-used.CPUMillis))
	}
	return note.HostHoldsMost(h.ID, used.Instances)
}

// OnlyAntiAffinityKeepsOut reports whether a host would have room for the group's next instance if the group allowed
// several on a host.
func OnlyAntiAffinityKeepsOut(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	v := assess.ConfigurationOf(r, g)
	if v == nil || !g.OnePerHost {
		return false
	}
	together := *g
	together.OnePerHost = false
	s := ReplacementStart(r, &together, now, disruption.Drain)
	return s.hasRoomOn(s.Hosts())
}

// HasFullZone reports whether one of the group's zones has no host to which an instance could move.
func HasFullZone(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return false
	}
	hosts := newStart(r, g, now, optionalMove).Hosts()
	return slices.ContainsFunc(assess.WithZones(r, g).Zones, func(z autoscaling.Zone) bool { return !hosts.HaveRoom(z.Name) })
}

// MakesRoom reports whether the limits of the group's next instance fit on the host of this one, once it is gone.
func MakesRoom(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	h, v := r.Host(i.Provider, i.Host), assess.ConfigurationOf(r, g)
	if h == nil || v == nil || v.Template.Provider != i.Provider || !DecideVolumes(r, g, v).Allows(h) || h.Rests(now) {
		return false
	}
	isInOtherZone := h.Zone != "" && !assess.WithZones(r, g).HasZone(h.Zone)
	if isInOtherZone || assess.AwaitsReboot(g, h) || !g.MayRunOn(v, h) {
		return false
	}
	taken, own := limitsOn(r, g, h)
	hosts := placement.NewHosts(placement.DemandOf(&g.GroupSpec, &v.Template))
	hosts.Add(h.Zone, placement.Host{ID: h.ID, Capacity: h.Allocatable(), Taken: taken.Plus(i.Taken(), -1), Own: own.Instances - 1})
	return hosts.HaveRoom(h.Zone)
}

// HostConditions returns what callers should know about the host beside its state.
func HostConditions(r fsm.Reader, h *autoscaling.Host) (all []autoscaling.Condition) {
	taken, _ := r.HostUse("", h.Provider, h.ID)
	if h.IsOvercommitted(taken) {
		all = append(all, autoscaling.Condition{Type: autoscaling.HostOvercommitted, Reason: "HOST_SHRANK", Message: note.HostHasShrunk()})
	}
	if h.Drain != nil && h.Drain.Blocked && taken.Instances+int64(len(VolumesKeeping(r, h))) > 0 {
		all = append(all, autoscaling.Condition{
			Type: autoscaling.HostDrainBlocked, Reason: "DEADLINE_PASSED", Message: note.DrainBlocked(h.Drain.Deadline, taken.Instances),
		})
	}
	if h.IsBroken() {
		all = append(all, autoscaling.Condition{Type: autoscaling.HostDegraded, Reason: "HOST_BROKEN", Message: h.LaunchError})
	} else if h.IsDegraded() {
		all = append(all, autoscaling.Condition{
			Type: autoscaling.HostDegraded, Reason: "LAUNCHES_FAIL", Message: note.HostDegraded(h.ID, h.LaunchFailures, h.LaunchError),
		})
	}
	if overlap := assess.DescribeOverlap(r, h); overlap != "" {
		all = append(all, autoscaling.Condition{Type: autoscaling.HostNetworkOverlap, Reason: "SAME_ADDRESSES", Message: overlap})
	}
	if h.Unlimited != "" {
		all = append(all, autoscaling.Condition{
			Type: autoscaling.HostUnlimited, Reason: "NOT_SUPPORTED", Message: note.HostUnlimited(h.Unlimited),
		})
	}
	return all
}

// HostRemovalDue reports whether FinishHostRemoval has something to write. It has nothing while the cluster's state
// is on hold, since that state may not know all machines on the host.
func HostRemovalDue(r fsm.Reader, h *autoscaling.Host) bool {
	if h == nil || !h.IsBeingRemoved() || r.Hold() != nil {
		return false
	}
	taken, _ := r.HostUse("", h.Provider, h.ID)
	return taken.Instances == 0 && len(VolumesKeeping(r, h)) == 0
}
