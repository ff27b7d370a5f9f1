package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
)

// holdShared returns what a group with shared volumes does instead of starting without their data, if it is not
// exclusive. Only its first start waits for a writer that does not list the volume, which may be the program that the
// group is to replace. Later ones warn: a stranger's container must not keep a group from repairing itself.
func (l *launchCheck) holdShared() Fact {
	if l.hereErr != nil {
		return l.retry(l.hereErr)
	}
	if instead := l.followData(); instead != nil {
		return instead
	}
	volume, writer := l.otherWriter(l.group.Shares)
	if writer != nil && lifecycle.LastServed(l.Reader, l.group) == nil {
		return l.wait(note.VolumeHasStranger(writer.Name, volume, l.i.Host))
	}
	return nil
}

// isPartner reports whether the container is of another group that lists the volume, as the launch's group does.
func (l *launchCheck) isPartner(u providers.VolumeUser, volume string) bool {
	if !l.group.Shares(volume) || u.Cluster != string(l.Reader.Cluster().ID) {
		return false
	}
	var g *autoscaling.Group
	if owner := l.ownedByResource(u.Group, volume, l.i.Host); owner != nil {
		g = l.Reader.GroupByID(owner.Namespace, owner.Group)
	} else if i := l.Reader.FindInstance(autoscaling.InstanceID(u.Instance)); i != nil { // an adopted machine
		g = l.Reader.Group(i.Group)
	}
	return g != nil && g.UID != l.group.UID && g.Namespace == l.group.Namespace && g.Shares(volume)
}

// joinSharers takes the launch to the host of a shared volume, which another launch has chosen since this one was
// placed. It returns nil if the launch is there.
func (l *launchCheck) joinSharers() Fact {
	home := lifecycle.SharedVolumeElsewhere(l.Reader, l.group, l.i)
	if home == nil {
		return nil
	}
	h := l.Reader.Host(home.Provider, home.Host)
	switch {
	case lifecycle.IsVolumeTaken(l.Reader, l.group, home):
		return l.wait(lifecycle.DescribeRival(l.Reader, l.group, home))
	case h == nil || !home.IsOn(h):
		return l.wait(note.VolumeStays(home.Name, home.Host, note.VolumeHostChanged()))
	}
	there := *l.i
	there.Host = h.ID
	if lifecycle.SharedVolumeElsewhere(l.Reader, l.group, &there) != nil {
		return l.wait(note.VolumeStays(home.Name, home.Host, note.VolumeHostExcluded()))
	}
	return l.moveTo(h, home.Name)
}

// findOwnData returns the one host with another volume that the group writes, and that volume; or nil. It is for a
// launch that is about to choose the host of new shared volumes, and would tie the group to a host without its data.
func (l *launchCheck) findOwnData(listings hostVolumes) (*autoscaling.Host, string, error) {
	for _, name := range l.group.SharedVolumes {
		home := l.Reader.VolumeHome(l.i.Provider, name)
		if home == nil || home.Released || !lifecycle.IsTentative(l.Reader, home) {
			return nil, "", nil
		}
	}
	for _, name := range l.names {
		if !l.writable[name] || l.follows(name) {
			continue
		}
		holders, err := l.holders(name, listings)
		if err != nil {
			return nil, "", err
		}
		if len(holders) == 1 && l.reaches(holders[0]) {
			return holders[0], name, nil
		}
	}
	return nil, "", nil
}
