package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// hostsFor returns the hosts that have room for instances of the version, without those that
// were tried; nil if the provider reports no hosts, and so chooses the places itself.
func hostsFor(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time,
	tried []autoscaling.Placement) *placement.Hosts {
	return findHosts(r, g, v, now, hostSearch{tried: tried})
}

// hostsForGrowth is hostsFor for launches that have to leave room for others.
func hostsForGrowth(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) *placement.Hosts {
	return findHosts(r, g, v, now, hostSearch{mustFit: true, grows: true})
}

// hostSearch is what hosts are wanted for.
type hostSearch struct {
	tried   []autoscaling.Placement
	job     *autoscaling.Instance // it may use what its lender takes, and the volumes that are lent to it
	mustFit bool                  // needs and kept room do not only steer it
	grows   bool                  // it leaves the second place
}

func (s hostSearch) demand(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) placement.Demand {
	demand := placement.DemandOf(&g.GroupSpec, &v.Template)
	demand.NeedMiB = needOf(r, g, v)
	demand.MustFit = s.mustFit
	return demand
}

func (s hostSearch) host(room *Room, h *autoscaling.Host) placement.Host {
	all, own := room.limits(h)
	claimed := room.claimOn(h).total()
	if s.grows {
		claimed = claimed.Plus(room.secondPlaceOn(h).size, 1)
	}
	return placement.Host{ID: h.ID, Capacity: h.Allocatable(), Taken: all, Claimed: claimed, Own: own.Instances, Tier: tierOf(h)}
}

func findHosts(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time,
	search hostSearch) *placement.Hosts {
	job, tried := search.job, search.tried
	found := placement.NewHosts(search.demand(r, g, v))
	found.Failures = int(g.LaunchFailures)
	found.HostMayBeBroken = hasStartedNoProgram(g.LastLaunchError)
	pin := DecideVolumes(r, g, v)
	var ended *autoscaling.Instance
	if job != nil {
		pin = decideJobVolumes(r, g, v, job)
		ended = lenderOf(r, job)
	}
	hasHosts := len(v.Template.HostSelector) > 0 || pin.Volume != "" || r.TakesHosts(v.Template.Provider)
	hasHosts = hasHosts || r.HostGroup(v.Template.Provider) != nil
	room := RoomFor(r, g)
	for h := range r.Hosts(v.Template.Provider) {
		hasHosts = hasHosts || !h.Missing
		keepsOff := job == nil && AwaitsReboot(g, h)
		if keepsOff || !pin.Allows(h) || h.Rests(now) || !g.MayRunOn(v, h) ||
			slices.ContainsFunc(tried, func(p autoscaling.Placement) bool { return p.Host == h.ID }) {
			continue
		}
		host := search.host(room, h)
		if ended != nil && ended.Provider == h.Provider && ended.Host == h.ID {
			host.Taken = host.Taken.Plus(ended.Taken(), -1)
		}
		if h.IsDegraded() {
			host.Most = 1
		}
		found.Add(h.Zone, host)
	}
	if !hasHosts {
		return nil
	}
	if !search.mustFit && needOf(r, g, v) > 0 && FreesRoom(r, g) {
		creditLeaving(r, g, found)
	}
	return found
}

// creditLeaving lets a launch that fits nowhere go where an instance of its group is about to give memory back.
func creditLeaving(r fsm.Reader, g *autoscaling.Group, hosts *placement.Hosts) {
	for i := range r.Instances(g.UID) {
		if i.State.LeavingForGood() {
			hosts.Credit(i)
		}
	}
}

// maxHostsNamed bounds the hosts that DescribeFullHosts names.
const maxHostsNamed = 3

// DescribeFullHosts returns why no host has room for an instance of the group, in the zones
// that the next launch may use; "" if one has, or if the provider has no hosts.
func DescribeFullHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	return describeFullHosts(r, g, ConfigurationOf(r, g), now)
}

func describeFullHosts(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) note.Note {
	if full := DescribeLackOfRoom(r, g, v, now); full != "" {
		return withHostProspect(r, g, v, now, full)
	}
	return ""
}

// DescribeLackOfRoom is DescribeFullHosts for a launch for which no host is bought.
func DescribeLackOfRoom(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
	now autoscaling.Time) note.Note {
	if v == nil {
		return ""
	}
	hosts := hostsFor(r, g, v, now, nil)
	if hosts == nil {
		return ""
	}
	zones := launchPlacements(r, g, v, now).zones
	if slices.ContainsFunc(zones, hosts.HaveRoom) {
		return ""
	}
	if pinned := describeVolumeWait(r, g, v, now); pinned != "" {
		return pinned
	}
	return describeHosts(r, v, zones, func(h *autoscaling.Host) note.Note { return obstacleOnHost(r, h, g, v, now) })
}

// describeHosts returns the obstacles of the first hosts in the zones.
func describeHosts(r fsm.Reader, v *autoscaling.ConfigurationVersion, zones []string,
	obstacle func(*autoscaling.Host) note.Note) note.Note {
	var why []any
	more := 0
	for h := range r.Hosts(v.Template.Provider) {
		switch {
		case !slices.ContainsFunc(zones, h.IsIn):
		case len(why) < maxHostsNamed:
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
func obstacleOnHost(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) note.Note {
	taken, own := RoomFor(r, g).limits(h)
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
	v := ConfigurationOf(r, g)
	if v == nil || !g.OnePerHost {
		return false
	}
	together := *g
	together.OnePerHost = false
	return slices.ContainsFunc(launchPlacements(r, g, v, now).zones, hostsFor(r, &together, v, now, nil).HaveRoom)
}

// HasFullZone reports whether one of the group's zones has no host to which an instance could move.
func HasFullZone(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	v := ConfigurationOf(r, g)
	if v == nil {
		return false
	}
	hosts := findHosts(r, g, v, now, hostSearch{mustFit: true})
	return slices.ContainsFunc(WithZones(r, g).Zones, func(z autoscaling.Zone) bool { return !hosts.HaveRoom(z.Name) })
}

// MakesRoom reports whether the next instance of the group fits on the host of this one, once it
// is gone.
func MakesRoom(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	h, v := r.Host(i.Provider, i.Host), ConfigurationOf(r, g)
	if h == nil || v == nil || v.Template.Provider != i.Provider || !DecideVolumes(r, g, v).Allows(h) || h.Rests(now) {
		return false
	}
	isInOtherZone := h.Zone != "" && !WithZones(r, g).HasZone(h.Zone)
	if isInOtherZone || AwaitsReboot(g, h) || !g.MayRunOn(v, h) {
		return false
	}
	taken, own := RoomFor(r, g).limits(h)
	hosts := placement.NewHosts(placement.DemandOf(&g.GroupSpec, &v.Template))
	hosts.Add(h.Zone, placement.Host{ID: h.ID, Capacity: h.Allocatable(), Taken: taken.Plus(i.Taken(), -1), Own: own.Instances - 1})
	return hosts.HaveRoom(h.Zone)
}

// leaveHost gives an instance without a machine another host of its zone, if its own is being
// drained, does not respond, or is not known, and there is one with room.
func leaveHost(tx *fsm.Tx, i *autoscaling.Instance) {
	h, g, v := tx.Host(i.Provider, i.Host), tx.Group(i.Group), tx.ConfigurationVersion(i.Configuration, i.Version)
	if h != nil && h.Drain == nil && !h.IsSilent() && !h.Missing || g == nil || v == nil || i.Origin == autoscaling.OriginAttached {
		return
	}
	if id, ok := hostsFor(tx.Reader, g, v, tx.Now(), nil).Take(i.Zone); ok {
		i.Host = id
		tryHost(tx, i.Provider, id)
	}
}

// BeginLaunch lets an INITIAL instance begin. From then on its machine may exist.
func BeginLaunch(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	leaveHost(tx, &c)
	if tx.Group(i.Group).MaxLaunchesPerHour > 0 { // other groups are not copied
		tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool { return logLaunch(g, i, tx.Now()) })
	}
	EnterState(tx, &c, autoscaling.Pending, "")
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
	if overlap := describeOverlap(r, h); overlap != "" {
		all = append(all, autoscaling.Condition{Type: autoscaling.HostNetworkOverlap, Reason: "SAME_ADDRESSES", Message: overlap})
	}
	if h.Unlimited != "" {
		all = append(all, autoscaling.Condition{
			Type: autoscaling.HostUnlimited, Reason: "NOT_SUPPORTED", Message: note.HostUnlimited(h.Unlimited),
		})
	}
	return all
}
