package plan

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
)

// hostVolumes has the volumes that engines have reported, by host and name.
type hostVolumes map[string]map[string]*providers.Volume

// follows reports whether the launch has to run on the host of the volume.
func (l *launchCheck) follows(name string) bool {
	writesAlone := l.group.Exclusive && l.writable[name]
	return writesAlone || l.group.Shares(name)
}

// followData keeps a group from starting on an empty volume while its data is elsewhere. It moves the launch
// to the one host that has the data, or lets it wait. It returns nil if the launch is in the right place.
func (l *launchCheck) followData() Fact {
	own := l.Reader.Host(l.i.Provider, l.i.Host)
	if own == nil {
		return nil
	}
	listings := hostVolumes{own.ID: l.here}
	var target *autoscaling.Host
	var decisive string // the volume that is on target
	for _, name := range l.listed {
		holder, instead := l.findData(name, own, listings)
		switch {
		case instead != nil:
			return instead
		case holder == nil:
			continue
		case target != nil && target != holder:
			return l.wait(note.VolumeStays(name, holder.ID, note.VolumeHostExcluded()))
		}
		target = holder
		decisive = name
	}
	if target == nil && !l.group.Exclusive {
		var err error
		target, decisive, err = l.findOwnData(listings)
		if err != nil {
			return l.retry(err)
		}
	}
	if target == nil || target == own {
		return nil
	}
	return l.moveTo(target, decisive)
}

// moveTo returns the fact that takes the launch to the host of a volume, or why that cannot be.
func (l *launchCheck) moveTo(target *autoscaling.Host, decisive string) Fact {
	if l.m.Action != Ensure { // its machine is elsewhere
		why := note.VolumeStays(decisive, target.ID)
		return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) { lifecycle.RefuseLaunch(tx, i, why) })
	}
	if slices.ContainsFunc(l.i.Tried(), func(p autoscaling.Placement) bool { return p.Host == target.ID }) {
		why := note.VolumeStays(decisive, target.ID, l.i.StatusReason) // which says why the launch has left it
		return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) { lifecycle.RefuseLaunch(tx, i, why) })
	}
	if obstacle := lifecycle.ObstacleToMove(l.Reader, l.i, target, l.Now); obstacle != "" {
		return l.wait(note.VolumeStays(decisive, target.ID, obstacle))
	}
	return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) {
		lifecycle.MoveToVolume(tx, i, tx.Host(target.Provider, target.ID))
	})
}

// findData returns the host on which the volume needs the launch, nil if any will do, or what to do instead of it.
func (l *launchCheck) findData(name string, own *autoscaling.Host, listings hostVolumes) (*autoscaling.Host, Fact) {
	home := l.Reader.VolumeHome(own.Provider, name)
	if !l.follows(name) {
		return nil, nil
	}
	isTied := l.isTied(name, own)
	_, isMounted := l.writable[name]
	mustStay := slices.ContainsFunc(l.listed, func(other string) bool { return l.isTied(other, own) })
	switch {
	case home == nil:
	case lifecycle.IsVolumeTaken(l.Reader, l.group, home):
		return nil, l.wait(lifecycle.DescribeRival(l.Reader, l.group, home))
	case home.Released && home.IsOn(own) && lifecycle.Binds(l.Reader, home, l.i.ID):
		return own, nil
	case home.Released:
		return nil, nil
	case isTied && !isMounted:
		return own, nil
	case mustStay && l.here[name] != nil:
		if left := l.leftForLeftover(name); left != nil {
			return nil, l.wait(note.VolumeOnSeveralHosts(nameHosts([]*autoscaling.Host{left, own}), name))
		}
		return own, nil
	}
	holders, err := l.holders(name, listings)
	reached := slices.DeleteFunc(slices.Clone(holders), func(h *autoscaling.Host) bool { return !l.reaches(h) })
	switch {
	case err != nil:
		return nil, l.retry(err)
	case len(holders) == 0 && isTied && l.group.Shares(name): // other groups follow its record
		return own, nil
	case len(holders) == 0:
		return nil, nil
	case isTied: // the others may be outdated copies
		return nil, l.wait(note.VolumeMissing(name, own.ID, nameHosts(holders)))
	case len(holders) == 1:
		return holders[0], nil
	case len(reached) == 1:
		return reached[0], nil
	}
	return nil, l.wait(note.VolumeOnSeveralHosts(nameHosts(holders), name))
}

// isTied reports whether the volume holds the group on the host.
func (l *launchCheck) isTied(name string, h *autoscaling.Host) bool {
	home := l.Reader.VolumeHome(h.Provider, name)
	if home == nil || !l.follows(name) {
		return false
	}
	return home.IsOn(h) && !home.Released && !lifecycle.IsTentative(l.Reader, home)
}

// leftForLeftover returns a host with the group's own volume, if the one here is what another namespace has left
// behind. A volume's host is recorded by its name alone, so that namespace has moved the record.
func (l *launchCheck) leftForLeftover(name string) *autoscaling.Host {
	owner := l.Reader.VolumeOwner(l.i.Provider, name, l.i.Host)
	if owner == nil || owner.Namespace == l.group.Namespace || l.Policy.StillNames(l.Reader, owner) {
		return nil
	}
	for h := range l.Reader.Hosts(l.i.Provider) {
		if other := l.Reader.VolumeOwner(h.Provider, name, h.ID); other != nil && other.Is(l.group) {
			return h
		}
	}
	return nil
}

func (l *launchCheck) reaches(h *autoscaling.Host) bool {
	return lifecycle.Reaches(l.Reader, l.group, l.version, h)
}

// holders returns the hosts that have the volume, unless it is plainly another group's there. A silent host counts if a
// group is known to have mounted the volume on it.
func (l *launchCheck) holders(name string, listings hostVolumes) (holders []*autoscaling.Host, err error) {
	for h := range l.Reader.Hosts(l.i.Provider) {
		if h.Missing || h.IsBought() {
			continue
		}
		if listings[h.ID] == nil && !h.IsSilent() {
			if listings[h.ID], err = l.volumesOn(h.ID); err != nil {
				return nil, err
			}
		}
		volume := listings[h.ID][name]
		owner := l.ownerOf(name, h.ID, volume)
		mayHaveIt := h.IsSilent() && owner != nil
		if volume == nil && !mayHaveIt {
			continue
		}
		if !l.isForeign(owner, h) {
			holders = append(holders, h)
		}
	}
	return holders, nil
}

// isForeign reports whether the volume only has the same name: the group may not mount it, or its editors keep it
// apart from the group that uses it.
func (l *launchCheck) isForeign(owner *autoscaling.VolumeOwner, h *autoscaling.Host) bool {
	if owner == nil || owner.Is(l.group) {
		return false
	}
	g := l.Reader.GroupByID(owner.Namespace, owner.Group)
	if g != nil && g.Namespace == l.group.Namespace && g.Shares(owner.Name) && l.group.Shares(owner.Name) {
		return false
	}
	isKeptApart := !l.reaches(h) && l.Policy.StillNames(l.Reader, owner)
	return isKeptApart || !l.Policy.MayMount(l.Reader, l.group, owner, l.writable[owner.Name])
}

// maxHostsNamed bounds the hosts in a message.
const maxHostsNamed = 10

func nameHosts(hosts []*autoscaling.Host) string {
	var ids []string
	for _, h := range hosts[:min(len(hosts), maxHostsNamed)] {
		ids = append(ids, h.ID)
	}
	if len(hosts) > maxHostsNamed {
		ids = append(ids, "and others")
	}
	return strings.Join(ids, ", ")
}

// dataLeftBehind returns a writable volume that the launch creates, and another host on which the group has had it. It
// asks no engine, because a large group would ask all of them for each launch.
func (l *launchCheck) dataLeftBehind() (volume, host string) {
	for _, name := range l.names {
		if !l.writable[name] || l.here[name] != nil || l.hereErr != nil || l.group.Shares(name) {
			continue
		}
		for h := range l.Reader.Hosts(l.i.Provider) {
			owner := l.Reader.VolumeOwner(h.Provider, name, h.ID)
			if h.ID != l.i.Host && owner != nil && owner.Is(l.group) {
				return name, h.ID
			}
		}
	}
	return "", ""
}

// removedVolume returns a volume that the launch creates although the group follows it, and its last instance wrote
// it on the same host, as after `docker volume prune`, and that instance.
func (l *launchCheck) removedVolume() (volume string, last *autoscaling.Instance) {
	isNew := func(name string) bool { return l.writable[name] && l.follows(name) && l.here[name] == nil }
	if !slices.ContainsFunc(l.names, isNew) {
		return "", nil
	}
	last = lifecycle.LastServed(l.Reader, l.group)
	if last == nil || last.Provider != l.i.Provider || last.Host != l.i.Host {
		return "", nil
	}
	for _, name := range l.Reader.ConfigurationVersion(last.Configuration, last.Version).WritableVolumes() {
		if isNew(name) {
			return name, last
		}
	}
	return "", nil
}
