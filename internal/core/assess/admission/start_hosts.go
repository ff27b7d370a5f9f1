package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// This file finds the hosts on which a launch (a Start) may place its instance. A host must be allowed by the version and the
// group's volumes, and have room for two things: the instance's resource limits, and its need, the memory that AS expects it to
// use. Start.beside says how much memory counts as taken by others. A need is only an estimate, so some urgent launches
// (Start.anyway) start where only the limits fit, if no host has the memory.

// Hosts returns the hosts that take the launch; nil if the provider reports no hosts, and so chooses the places itself.
// If none has room and the launch may start anyway, it returns hosts that lack memory. Use those for one launch only: they
// check only limits, so a lack of memory would not stop further launches.
func (s Start) Hosts() *placement.Hosts {
	found := s.hostsBeside()
	if s.anyway == never || s.hasRoomOn(found) {
		return found
	}
	relaxed, mayStart := s.relaxed()
	if !mayStart || len(s.finishingHosts()) > 0 {
		return found
	}
	if y := s.yieldBeside(1, nil); y.isFound() && s.anyway == atOnce { // prefer a host on which others can leave for it
		there := relaxed
		there.accepts = func(h *autoscaling.Host) bool { return h.ID == y.Places[0].Host }
		if found = there.hostsBeside(); s.hasRoomOn(found) {
			return found
		}
	}
	return relaxed.hostsBeside()
}

func (s Start) zones() []string { return LaunchPlacements(s.r, s.g, s.v, s.now).Zones }

func (s Start) hasRoomOn(hosts *placement.Hosts) bool {
	return hosts == nil || slices.ContainsFunc(s.zones(), hosts.HaveRoom)
}

// Avoiding returns the same launch, barred from the hosts of the placements.
func (s Start) Avoiding(tried []autoscaling.Placement) Start {
	s.accepts = func(h *autoscaling.Host) bool {
		return !slices.ContainsFunc(tried, func(p autoscaling.Placement) bool { return p.Host == h.ID })
	}
	return s
}

func (s Start) demand() placement.Demand {
	demand := placement.DemandOf(&s.g.GroupSpec, &s.v.Template)
	demand.NeedMiB = needOf(s.r, s.g, s.v)
	demand.Beside = s.beside
	return demand
}

// hostsBeside returns the hosts on which the launch fits beside what s.beside counts, or nil if the provider has no hosts.
func (s Start) hostsBeside() *placement.Hosts {
	if !s.hasHosts() {
		return nil
	}
	found := placement.NewHosts(s.demand())
	found.Failures = int(s.g.LaunchFailures)
	found.HostMayBeBroken = assess.HasStartedNoProgram(s.g.LastLaunchError)
	room := RoomFor(s.r, s.g, s.now)
	for _, h := range s.eligibleHosts() {
		found.Add(h.Zone, s.host(room, h))
	}
	if s.beside < placement.BesideNeeds && needOf(s.r, s.g, s.v) > 0 && FreesRoom(s.r, s.g) {
		creditLeaving(s.r, s.g, found)
	}
	return found
}

func (s Start) hasHosts() bool {
	t := &s.v.Template
	for h := range s.r.Hosts(t.Provider) {
		if !h.Missing {
			return true
		}
	}
	return len(t.HostSelector) > 0 || s.r.TakesHosts(t.Provider) || s.r.HostGroup(t.Provider) != nil || s.pin().Volume != ""
}

// pin returns the hosts that the volumes of the launch allow.
func (s Start) pin() volumes.Decision {
	if s.job != nil {
		return decideJobVolumes(s.r, s.g, s.v, s.job)
	}
	return DecideVolumes(s.r, s.g, s.v)
}

// eligibleHosts returns the hosts that would take the launch if they had room.
func (s Start) eligibleHosts() (hosts []*autoscaling.Host) {
	pin := s.pin()
	for h := range s.r.Hosts(s.v.Template.Provider) {
		keepsOff := s.job == nil && assess.AwaitsReboot(s.g, h)
		isRefused := s.accepts != nil && !s.accepts(h)
		if !keepsOff && !isRefused && pin.Allows(h) && !h.Rests(s.now) && s.g.MayRunOn(s.v, h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// host returns the host's room as it counts for this launch. Growth must also leave the second place, the room in which a deploy
// starts its new instance first. A hook's job may use the room of the stopped instance that waits for it. A host on which
// launches keep failing gets one at a time.
func (s Start) host(room *Room, h *autoscaling.Host) placement.Host {
	host := room.host(h)
	if s.beside == placement.BesideAll {
		host.Load.SecondPlace = room.secondPlaceOn(h).size
	}
	if s.job != nil {
		if ended := lenderOf(s.r, s.job); ended != nil && ended.Provider == h.Provider && ended.Host == h.ID {
			room.shareOf(ended).addTo(&host, -1)
		}
	}
	if h.IsDegraded() {
		host.Most = 1
	}
	return host
}

// creditLeaving lets a launch that fits nowhere go where an instance of its group is about to give memory back.
func creditLeaving(r fsm.Reader, g *autoscaling.Group, hosts *placement.Hosts) {
	for i := range r.Instances(g.UID) {
		if i.State.LeavingForGood() {
			hosts.Credit(i)
		}
	}
}
