package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// VolumeState returns the state of a record, which may be nil.
func VolumeState(r fsm.Reader, home *autoscaling.VolumeHome) volumes.State {
	if home == nil {
		return volumes.Unrecorded
	}
	return volumes.StateOf(home, r.Host(home.Provider, home.Host))
}

// FollowedVolumes describes the volumes that the group follows with the version, which may be nil. The launch except
// does not count as running.
func FollowedVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
	except autoscaling.InstanceID) (followed []volumes.Volume) {
	for _, name := range g.FollowedVolumes(v) {
		volume := recordedVolume(r, r.VolumeHome(v.Template.Provider, name), except)
		volume.Name = name
		volume.Shared = g.Shares(name)
		volume.Mounted, _ = v.Mounts(name)
		if volume.Home != nil && !volume.Shared && isExclusiveLaunch(r, g.UID, except) {
			volume.HasReaders = len(SharersOnHost(r, volume.Home, except)) > 0
		}
		if volume.Home != nil && IsVolumeTaken(r, g, volume.Home) {
			volume.Rival = DescribeRival(r, g, volume.Home)
		}
		followed = append(followed, volume)
	}
	for _, home := range inheritedHomes(r, g, v) {
		volume := recordedVolume(r, home, except)
		volume.Inherited = true
		volume.Rival = describeNamer(r, g, home)
		followed = append(followed, volume)
	}
	return followed
}

// isExclusiveLaunch reports whether the instance or job is a launch of a group that is exclusive already. A group that
// is only becoming so has its data where its machines are, whatever the records say.
func isExclusiveLaunch(r fsm.Reader, group autoscaling.UID, id autoscaling.InstanceID) bool {
	if id == "" {
		return false
	}
	i := r.Instance(group, id)
	return i != nil && i.State.Launching() && r.Group(group).Exclusive
}

func recordedVolume(r fsm.Reader, home *autoscaling.VolumeHome, except autoscaling.InstanceID) volumes.Volume {
	if home == nil {
		return volumes.Volume{State: volumes.Unrecorded}
	}
	h := r.Host(home.Provider, home.Host)
	return volumes.Volume{
		Name: home.Name, State: volumes.StateOf(home, h), Home: home, Host: h,
		Occupied: home.Released && len(SharersOnHost(r, home, except)) > 0,
		Lent:     h != nil && isLentTo(r, home, except),
	}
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
		FixedOnly: whyFixedOnly(r, g, v) != "", Dropped: droppedVolumes(r, g, v), GoesBack: g.Refresh.GoesBack(),
	}
	if !g.FollowsVolumes() {
		return req
	}
	req.Volumes = FollowedVolumes(r, g, v, "")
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
	groups := usersOf(r, home)
	if heir := HeirOf(r, home); heir != nil {
		groups = append(groups, heir)
	}
	for _, g := range groups {
		for _, v := range VersionsInUse(r, g) {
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
	return h.Zone == "" || WithZones(r, g).HasZone(h.Zone)
}

// zonesFor returns the zones in which the version can launch. With other zones than its volume's, a backoff there
// would look like a lack of capacity.
func zonesFor(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []autoscaling.Zone {
	d := DecideVolumes(r, g, v)
	h := d.Host
	if h == nil && len(d.Holding) > 0 {
		h = r.Host(d.Holding[0].Provider, d.Holding[0].Host)
	}
	if h != nil && h.Zone != "" && isInZones(r, g, h) {
		return []autoscaling.Zone{{Name: h.Zone}}
	}
	return WithZones(r, g).Zones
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
	case AwaitsReboot(g, d.Host):
		return note.VolumeStays(d.Volume, d.Host.ID, note.HostIsCordoned(d.Host.ID))
	}
	uncordoned := *d.Host
	uncordoned.Cordoned = false
	return note.VolumeStays(d.Volume, d.Host.ID, obstacleOnHost(r, &uncordoned, g, v, now))
}
