package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// VolumeHomes returns the records of the volumes that the group follows with the version, which may be nil.
func VolumeHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (homes []*autoscaling.VolumeHome) {
	if !g.FollowsVolumes() {
		return nil
	}
	for _, name := range g.FollowedVolumes(v) {
		if home := r.VolumeHome(v.Template.Provider, name); home != nil {
			homes = append(homes, home)
		}
	}
	return homes
}

// RecordVolumes records the host of an instance or job under the names of the volumes that its group follows. A new
// host is tentative until a machine writes the volume there, or ConfirmVolumes is called.
func RecordVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	for _, home := range changedHomes(tx.Reader, g, i, false) {
		tx.PutVolumeHome(home)
	}
}

// ConfirmVolumes ties the group to the host of its launch, because the engines know of no data elsewhere.
func ConfirmVolumes(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	for _, home := range changedHomes(tx.Reader, g, i, true) {
		tx.PutVolumeHome(home)
	}
}

// AreVolumesConfirmed reports whether ConfirmVolumes has nothing to write.
func AreVolumesConfirmed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(changedHomes(r, g, i, true)) == 0
}

func changedHomes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance,
	checked bool) (changed []*autoscaling.VolumeHome) {
	if g == nil || !g.FollowsVolumes() {
		return nil
	}
	h := r.Host(i.Provider, i.Host)
	if h == nil || SharedVolumeElsewhere(r, g, i) != nil {
		return nil
	}
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	for _, name := range g.FollowedVolumes(v) {
		was := cmp.Or(r.VolumeHome(i.Provider, name), &autoscaling.VolumeHome{})
		home := autoscaling.VolumeHome{Provider: i.Provider, Name: name, Host: h.ID, Store: h.Store}
		nameUser(r, g, &home, was)
		// A reader may have created an empty volume, which is the data only after a release.
		mounts, writes := v.Mounts(name)
		startsAnew := mounts && was.Released
		showsData := writes || startsAnew
		// A release lasts until the group has moved, or serves again on a host that it need not leave.
		switch {
		case was.IsOn(h) && !IsTentative(r, was):
			hasSettled := i.State == autoscaling.InService && !h.Cordoned
			home.Released = was.Released && !hasSettled
		case i.MachineID != "" && showsData:
			wasReleasedHere := was.Released && was.IsOn(h)
			home.Released = wasReleasedHere && h.Cordoned
		case was.Released, !checked:
			home.Store = ""
			home.Released = was.Released
		}
		if home != *was && !IsVolumeTaken(r, g, was) {
			changed = append(changed, &home)
		}
	}
	return changed
}

// IsTentative reports whether the record only reserves the volume's name. It says nothing about the data then.
func IsTentative(r fsm.Reader, home *autoscaling.VolumeHome) bool {
	h := r.Host(home.Provider, home.Host)
	hasNeverResponded := h != nil && h.Store == ""
	return home.Store == "" && !hasNeverResponded
}

// RecordRunningVolumes is RecordVolumes for the machines that a group has when it becomes exclusive or lists other
// volumes. It may have written on any host until now, so older records that no group follows become tentative.
func RecordRunningVolumes(tx *fsm.Tx, was, g *autoscaling.Group) {
	isUnchanged := g.Exclusive == was.Exclusive && slices.Equal(g.SharedVolumes, was.SharedVolumes)
	if isUnchanged || !g.FollowsVolumes() {
		return
	}
	for _, home := range VolumeHomes(tx.Reader, g, ConfigurationOf(tx.Reader, g)) {
		// Below level 4, a launch would not know what a silent host has.
		if IsVolumeTaken(tx.Reader, g, home) || !tx.HasLevel(4) {
			continue
		}
		next := *home
		if !isVolumeInUse(tx.Reader, home) {
			next.Store = ""
		}
		if g.Shares(home.Name) {
			next.Namespace = g.Namespace
		}
		tx.PutVolumeHome(&next)
	}
	for i := range tx.InstancesAndJobs(g.UID) {
		// A machine that leaves may have one of several copies of a shared volume.
		if len(g.SharedVolumes) == 0 || IsStaying(i) {
			RecordVolumes(tx, g, i)
		}
	}
}

// RecordListedVolumes is RecordVolumes for a machine that is newer than the restored state. If it mounts a shared
// volume on another host than the state knows, the group's shared volumes have moved there since.
func RecordListedVolumes(tx *fsm.Tx, g *autoscaling.Group, m ListedMachine) {
	v := ConfigurationOf(tx.Reader, g)
	if v == nil || v.Template.Provider != m.Provider {
		return
	}
	mountsShared := slices.ContainsFunc(g.SharedVolumes, func(name string) bool {
		mounts, _ := v.Mounts(name)
		return mounts
	})
	for _, home := range VolumeHomes(tx.Reader, g, v) {
		hasMoved := mountsShared && g.Shares(home.Name) && home.Host != m.Host
		if h := tx.Host(m.Provider, m.Host); h != nil && hasMoved && !IsVolumeTaken(tx.Reader, g, home) {
			moved := *home
			moved.Host = h.ID
			moved.Store = h.Store
			tx.PutVolumeHome(&moved)
		}
	}
	RecordVolumes(tx, g, &autoscaling.Instance{InstanceSpec: newSpec(tx, g, v), Host: m.Host, MachineID: m.ID})
}

// FailLaunchWithoutVolume gives up a restored launch on a host that the group has left since. It would serve old data.
func FailLaunchWithoutVolume(tx *fsm.Tx, g *autoscaling.Group) {
	if !g.FollowsVolumes() {
		return
	}
	for _, i := range slices.Collect(tx.Instances(g.UID)) {
		for _, home := range VolumeHomes(tx.Reader, g, tx.ConfigurationVersion(i.Configuration, i.Version)) {
			if IsFirstLaunch(i) && home.Host != i.Host {
				FailBlockedLaunch(tx, i, note.VolumeStays(home.Name, home.Host))
				break
			}
		}
	}
}

// VersionsInUse returns the versions that the group launches, is about to, or has machines of. Some may be nil.
func VersionsInUse(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	versions := []*autoscaling.ConfigurationVersion{ConfigurationOf(r, g), ConfigurationOf(r, AtRefreshGoal(g))}
	for i := range r.InstancesAndJobs(g.UID) {
		versions = append(versions, r.ConfigurationVersion(i.Configuration, i.Version))
	}
	return versions
}

// IsVolumeTaken reports whether another group keeps g from the volume; see RivalOf.
func IsVolumeTaken(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	return RivalOf(r, g, home) != nil
}

func isVolumeInUse(r fsm.Reader, home *autoscaling.VolumeHome) bool { return len(usersOf(r, home)) > 0 }

// VolumeHolding returns a volume that keeps the instance on its host through any drain, or nil.
func VolumeHolding(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) *autoscaling.VolumeHome {
	for _, home := range VolumeHomes(r, g, r.ConfigurationVersion(i.Configuration, i.Version)) {
		if home.Host == i.Host && KeepsOnHost(r, home) {
			return home
		}
	}
	return nil
}

// VolumesKeeping returns the volumes for which groups need the host, also without an instance. A fenced host has none.
func VolumesKeeping(r fsm.Reader, h *autoscaling.Host) (homes []*autoscaling.VolumeHome) {
	for home := range r.VolumeHomes() {
		isHere := home.Provider == h.Provider && home.IsOn(h) && !h.Fenced
		if isHere && KeepsOnHost(r, home) && isVolumeInUse(r, home) {
			homes = append(homes, home)
		}
	}
	return homes
}

// volumePin is what the volumes of a version leave of the choice of a host. The zero value leaves all of it.
type volumePin struct {
	homes     []*autoscaling.VolumeHome
	taken     *autoscaling.VolumeHome // by another group, so that no host is left
	fixedOnly bool                    // a bought host would take the volume with it
	last      *autoscaling.Host       // without homes, the only host that is left; see lastHost
}

// pinOf keeps a released volume, too, as long as its host can take the launch: nobody wants to lose data for nothing.
func pinOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (p volumePin) {
	p.fixedOnly = whyFixedOnly(r, g, v) != ""
	for _, home := range VolumeHomes(r, g, v) {
		if IsVolumeTaken(r, g, home) {
			p.taken = home
		}
		if Binds(r, home, "") {
			p.homes = append(p.homes, home)
		}
	}
	for _, home := range VolumeHomes(r, g, v) {
		if len(p.homes) == 0 && !IsTentative(r, home) && canStayWith(r, g, v, home) {
			p.homes = append(p.homes, home)
		}
	}
	if len(p.homes) > 0 {
		return p
	}
	if home := homeOfCompanion(r, g, v); home != nil {
		p.homes = append(p.homes, home)
		return p
	}
	p.last = lastHost(r, g, v)
	return p
}

// canStayWith reports whether the volume's host can take the version once the group's instance is gone.
func canStayWith(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, home *autoscaling.VolumeHome) bool {
	h := r.Host(home.Provider, home.Host)
	return h != nil && home.IsOn(h) && canStayOn(r, g, v, h)
}

func canStayOn(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	if !h.IsOpen() || h.IsDegraded() {
		return false
	}
	all, own := r.HostUse(g.UID, h.Provider, h.ID)
	fits := h.Allocatable().Hold(all.Plus(own, -1).Plus(placement.DemandOf(&g.GroupSpec, &v.Template).Size, 1))
	return fits && isInZones(r, g, h) && g.MayRunOn(v, h)
}

func isInZones(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) bool {
	return h.Zone == "" || WithZones(r, g).HasZone(h.Zone)
}

// allows reports whether a launch may go to the host. A cordon does not keep a group from its volume: where an
// instance may stay, its successor may start.
func (p volumePin) allows(h *autoscaling.Host) bool {
	switch {
	case p.taken != nil, p.fixedOnly && h.IsBought():
		return false
	case p.last != nil:
		return h.ID == p.last.ID
	case len(p.homes) == 0:
		return h.IsOpen()
	}
	elsewhere := slices.ContainsFunc(p.homes, func(home *autoscaling.VolumeHome) bool { return !home.IsOn(h) })
	return !elsewhere && !h.Missing && !h.IsSilent()
}

// zonesFor returns the zones in which the version can launch. With other zones than its volume's, a backoff there
// would look like a lack of capacity.
func zonesFor(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []autoscaling.Zone {
	pin := pinOf(r, g, v)
	if pin.last != nil && pin.last.Zone != "" {
		return []autoscaling.Zone{{Name: pin.last.Zone}}
	}
	for _, home := range pin.homes {
		if h := r.Host(home.Provider, home.Host); h != nil && h.Zone != "" && isInZones(r, g, h) {
			return []autoscaling.Zone{{Name: h.Zone}}
		}
	}
	return WithZones(r, g).Zones
}

// describePin returns why the volumes leave no host for the version, given that there is none; "": it has no volumes.
func describePin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) note.Note {
	p := pinOf(r, g, v)
	switch {
	case p.taken != nil:
		return DescribeRival(r, g, p.taken)
	case len(p.homes) == 0:
		return ""
	}
	home := p.homes[0]
	h := r.Host(home.Provider, home.Host)
	apart := slices.ContainsFunc(p.homes, func(other *autoscaling.VolumeHome) bool { return other.Host != home.Host })
	switch {
	case h == nil || !home.IsOn(h):
		return note.VolumeStays(home.Name, home.Host, note.VolumeHostChanged())
	case apart || !isInZones(r, g, h):
		return note.VolumeStays(home.Name, home.Host, note.VolumeHostExcluded())
	}
	uncordoned := *h
	uncordoned.Cordoned = false
	return note.VolumeStays(home.Name, home.Host, obstacleOnHost(r, &uncordoned, g, v, now))
}
