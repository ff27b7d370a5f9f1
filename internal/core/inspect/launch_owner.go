package inspect

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// ownerOf returns whose a host's volume is, or nil. volume is nil if the engine has not reported it. A kept volume
// is of the group that wrote it. Without a record, the owner is a group whose container mounts the volume, or the
// exclusive group that did so last.
func (l *launchCheck) ownerOf(name, host string, volume *providers.Volume) *autoscaling.VolumeOwner {
	if volume != nil && volume.Kept != nil {
		if owner := l.ownedByResource(volume.Kept.Group, name, host); owner != nil {
			return owner
		}
	}
	if owner := l.Reader.VolumeOwner(l.i.Provider, name, host); owner != nil || volume == nil {
		return owner
	}
	for _, u := range volume.Users {
		if u.Cluster != string(l.Reader.Cluster().ID) {
			continue
		}
		if owner := l.ownedByResource(u.Group, name, host); owner != nil {
			return owner
		}
	}
	home := l.Reader.VolumeHome(l.i.Provider, name)
	if home == nil || home.Host != host || !admission.VolumeState(l.Reader, home).HasData() {
		return nil
	}
	if g := l.Reader.Group(home.Group); g != nil {
		return l.ownedBy(g, name, host)
	}
	return nil
}

// ownedByResource returns nil unless group is the full name of a group.
func (l *launchCheck) ownedByResource(group, name, host string) *autoscaling.VolumeOwner {
	namespace, id, ok := strings.Cut(strings.TrimPrefix(group, "namespaces/"), "/groups/")
	if !ok {
		return nil
	}
	return &autoscaling.VolumeOwner{Provider: l.i.Provider, Name: name, Host: host, Namespace: namespace, Group: id}
}

func (l *launchCheck) ownedBy(g *autoscaling.Group, name, host string) *autoscaling.VolumeOwner {
	return &autoscaling.VolumeOwner{Provider: l.i.Provider, Name: name, Host: host, Namespace: g.Namespace, Group: g.ID}
}

// ownerHere returns the owner of the volume that the launch would mount. A volume that does not exist has none, unless
// a launch of its recorded owner is about to create it.
func (l *launchCheck) ownerHere(r fsm.Reader, name string) *autoscaling.VolumeOwner {
	owner := l.ownerOf(name, l.i.Host, l.here[name])
	mayExist := l.here[name] != nil || l.hereErr != nil
	if owner == nil || mayExist {
		return owner
	}
	if g := r.GroupByID(owner.Namespace, owner.Group); g != nil {
		for i := range r.InstancesAndJobs(g.UID) {
			if i.Provider != l.i.Provider || i.Host != l.i.Host {
				continue
			}
			if _, mounts := l.Policy.VolumesOf(r.ConfigurationVersion(i.Configuration, i.Version))[name]; mounts {
				return owner
			}
		}
	}
	return nil
}

// refuseForeignVolume takes the launch to another host, or fails it, if its group may not mount a volume here.
func (l *launchCheck) refuseForeignVolume() plan.Fact {
	if l.hereErr != nil && l.Policy.AccessControl {
		return l.retry(l.hereErr) // only the engine knows some owners
	}
	for _, name := range l.names {
		owner := l.ownerHere(l.Reader, name)
		if owner == nil || l.Policy.MayMount(l.Reader, l.group, owner, l.writable[name]) {
			continue
		}
		why, hasMachine := note.VolumeNotShared(name, l.i.Host), l.m.Action != plan.Ensure
		return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) {
			if hasMachine || !lifecycle.TryNextPlacement(tx, i, why) {
				lifecycle.RefuseLaunch(tx, i, why)
			}
		})
	}
	return nil
}

// newOwners returns the records to write before the launch mounts its volumes. It takes a volume that has no owner, and
// one that it writes and that its owner has given up. r may be newer than the check: a changed record stays as it is.
func (l *launchCheck) newOwners(r fsm.Reader) (changed []*autoscaling.VolumeOwner) {
	h := r.Host(l.i.Provider, l.i.Host)
	if h == nil {
		return nil
	}
	for _, name := range l.names {
		recorded := r.VolumeOwner(h.Provider, name, h.ID)
		if recorded != l.Reader.VolumeOwner(h.Provider, name, h.ID) {
			continue
		}
		owner := l.ownerHere(r, name)
		isGivenUp := owner != nil && !owner.Is(l.group) && l.writable[name] && !l.Policy.StillNames(r, owner)
		if owner == nil || isGivenUp {
			owner = l.ownedBy(l.group, name, h.ID)
		}
		isEmpty := h.IsBought() && !l.writable[name] // no group writes a volume of a rented host
		isRecorded := recorded != nil && *recorded == *owner
		if !isRecorded && !isEmpty {
			changed = append(changed, owner)
		}
	}
	return changed
}

// recordUse returns the fact that the group uses the volumes of this host, or nil if the state has it. The writer takes
// one such fact at a time, so two launches cannot both find a volume without an owner.
func (l *launchCheck) recordUse() plan.Fact {
	if len(l.newOwners(l.Reader)) == 0 && storage.AreVolumesConfirmed(l.Reader, l.group, l.i) {
		return nil
	}
	frozen := *l
	frozen.LaunchCheck = new(*l.LaunchCheck) // the next effect changes it
	return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) {
		for _, owner := range frozen.newOwners(tx.Reader) {
			tx.PutVolumeOwner(owner)
		}
		if len(frozen.newOwners(frozen.Reader)) == 0 { // else the next check may find that another group came first
			lifecycle.ConfirmVolumes(tx, tx.Group(i.Group), i)
		}
	})
}
