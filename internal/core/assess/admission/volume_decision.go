package admission

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// VolumeState returns the state of a record, which may be nil.
func VolumeState(r fsm.Reader, home *autoscaling.VolumeHome) volumes.State {
	if home == nil {
		return volumes.Unrecorded
	}
	return volumes.StateOf(home, r.Host(home.Provider, home.Host))
}

// DecideVolumes returns where the volumes let the group run the version, which may be nil.
func DecideVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) volumes.Decision {
	if v == nil {
		return volumes.Decision{}
	}
	return volumes.Decide(VolumeRequest(r, g, v))
}

// VolumeRequest returns what the state knows for DecideVolumes.
func VolumeRequest(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) volumes.Request {
	req := volumes.Request{
		FixedOnly: whyFixedOnly(r, g, v) != "", Dropped: storage.DroppedVolumes(r, g, v), GoesBack: g.Refresh.GoesBack(),
	}
	if !g.FollowsVolumes() {
		return req
	}
	req.Volumes = storage.FollowedVolumes(r, g, v, "")
	req.CanStayOn = func(h *autoscaling.Host) bool { return canStayOn(r, g, v, h) }
	req.Preferred = func() (*autoscaling.Host, string) {
		if home := homeOfCompanion(r, g, v); home != nil {
			return r.Host(home.Provider, home.Host), home.Name
		}
		return cmp.Or(lastHost(r, g, v), ownHostForImage(r, g, v)), ""
	}
	return req
}

// VolumeHolding returns a volume that keeps the instance on its host through a drain, or nil.
func VolumeHolding(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) *autoscaling.VolumeHome {
	return DecideVolumes(r, g, r.ConfigurationVersion(i.Configuration, i.Version)).HoldingOn(i.Provider, i.Host)
}

// VolumesKeeping returns the volumes for which groups need the host, also without an instance. A fenced host has none.
func VolumesKeeping(r fsm.Reader, h *autoscaling.Host) (homes []*autoscaling.VolumeHome) {
	for home := range r.VolumeHomes() {
		isHere := home.Provider == h.Provider && home.IsOn(h) && !h.Fenced
		if isHere && holdsAGroup(r, home) {
			homes = append(homes, home)
		}
	}
	return homes
}

func holdsAGroup(r fsm.Reader, home *autoscaling.VolumeHome) bool {
	groups := storage.UsersOf(r, home)
	if heir := storage.HeirOf(r, home); heir != nil {
		groups = append(groups, heir)
	}
	for _, g := range groups {
		for _, v := range storage.VersionsInUse(r, g) {
			if slices.Contains(DecideVolumes(r, g, v).Holding, home) {
				return true
			}
		}
	}
	return false
}

func canStayOn(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	if !h.IsOpen() || h.IsDegraded() {
		return false
	}
	all, own := limitsOn(r, g, h)
	fits := h.Allocatable().Hold(all.Plus(own, -1).Plus(placement.DemandOf(&g.GroupSpec, &v.Template).Size, 1))
	return fits && isInZones(r, g, h) && g.MayRunOn(v, h)
}

func isInZones(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) bool {
	return h.Zone == "" || assess.WithZones(r, g).HasZone(h.Zone)
}

// ZonesFor returns the zones in which the version can launch. With other zones than its volume's, a backoff there
// would look like a lack of capacity.
func ZonesFor(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []autoscaling.Zone {
	d := DecideVolumes(r, g, v)
	h := d.Host
	if h == nil && len(d.Holding) > 0 {
		h = r.Host(d.Holding[0].Provider, d.Holding[0].Host)
	}
	if h != nil && h.Zone != "" && isInZones(r, g, h) {
		return []autoscaling.Zone{{Name: h.Zone}}
	}
	return assess.WithZones(r, g).Zones
}

// describeVolumeWait returns why the volumes leave no host for the version, given that there is none; "": they do not.
func describeVolumeWait(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
	now autoscaling.Time) note.Note {
	d := DecideVolumes(r, g, v)
	switch {
	case d.Volume == "" || d.Kind != volumes.OnHost:
		return d.Why
	case !isInZones(r, g, d.Host):
		return note.VolumeStays(d.Volume, d.Host.ID, note.VolumeHostExcluded())
	case assess.AwaitsReboot(g, d.Host):
		return note.VolumeStays(d.Volume, d.Host.ID, note.HostIsCordoned(d.Host.ID))
	}
	uncordoned := *d.Host
	uncordoned.Cordoned = false
	return note.VolumeStays(d.Volume, d.Host.ID, obstacleOnHost(r, &uncordoned, g, v, now))
}

// IsForcedOut reports whether only a forced drain lets the volume's heir start without it.
func IsForcedOut(r fsm.Reader, home *autoscaling.VolumeHome) bool {
	return VolumeState(r, home) == volumes.Bound && storage.HeirOf(r, home) != nil && !holdsAGroup(r, home)
}

// ownHostForImage returns a host that is not rented, for a group whose image is known to declare a volume; or nil.
func ownHostForImage(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Host {
	if r.HostGroup(v.Template.Provider) == nil || len(storage.InheritedHomes(r, g, v)) == 0 {
		return nil
	}
	for h := range r.Hosts(v.Template.Provider) {
		if !h.IsBought() && canStayOn(r, g, v, h) && !storage.KeepsFailingOn(r, g, v, h) {
			return h
		}
	}
	return nil
}

// lastHost returns the fixed host on which an exclusive group has served last, if that can take the version; or nil.
// It may have volumes that bind nothing, but that a rollback gets again.
func lastHost(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Host {
	if !g.Exclusive || v == nil {
		return nil
	}
	last := storage.LastServed(r, g)
	if last == nil || last.Provider != v.Template.Provider {
		return nil
	}
	h := r.Host(last.Provider, last.Host)
	if h == nil || h.IsBought() || !canStayOn(r, g, v, h) || storage.KeepsFailingOn(r, g, v, h) {
		return nil
	}
	return h
}

// homeOfCompanion returns a record that leads a group without a host to where a companion is, or nil. It is only a
// preference: that host has to be able to take the launch, and the launch still follows data that is found elsewhere.
func homeOfCompanion(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.VolumeHome {
	if len(g.SharedVolumes) == 0 || v == nil {
		return nil
	}
	for _, other := range storage.CompanionsOf(r, g, v.Template.Provider) {
		for _, home := range storage.VolumeHomes(r, other, assess.ConfigurationOf(r, other)) {
			if home.Released || storage.IsVolumeTaken(r, other, home) {
				continue
			}
			isUsed := VolumeState(r, home).HasData() || len(storage.SharersOnHost(r, home, "")) > 0
			if h := r.Host(home.Provider, home.Host); isUsed && h != nil && home.IsOn(h) && canStayOn(r, g, v, h) {
				return home
			}
		}
	}
	return nil
}

// HostsOfSharedVolume returns the hosts on which the volume would be in use if g shared it, in order: that of its
// record, and those on which g or a group that lists it has it mounted. g may be newer than the state.
func HostsOfSharedVolume(r fsm.Reader, g *autoscaling.Group, provider, volume string) (hosts []string) {
	if home := r.VolumeHome(provider, volume); home != nil && holdsAGroup(r, home) {
		hosts = append(hosts, home.Host)
	}
	for _, sharer := range append(storage.SharersOf(r, g.Namespace, provider, volume), g) {
		hosts = append(hosts, storage.HostsMounting(r, sharer, provider, volume)...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
