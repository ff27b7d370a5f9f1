package inspect

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// hostVolumes has the volumes that engines have reported, by host and name.
type hostVolumes map[string]map[string]*providers.Volume

// follows reports whether the launch has to run on the host of the volume.
func (l *launchCheck) follows(name string) bool {
	writesAlone := l.group.Exclusive && l.writable[name]
	return writesAlone || l.group.Shares(name)
}

// decide returns the fact that follows from the volumes' decision, or nil if the launch is in the right place. Without
// listings, only the records count.
func (l *launchCheck) decide(listings volumes.Listings) plan.Fact {
	own := l.Reader.Host(l.i.Provider, l.i.Host)
	if own == nil {
		return nil
	}
	launch := &volumes.Launch{
		Instance: l.i, Host: own, HasMachine: l.m.Action != plan.Ensure, Listings: listings,
		ObstacleOn: func(h *autoscaling.Host) note.Note { return admission.ObstacleToMove(l.Reader, l.i, h, l.Now) },
	}
	for _, name := range l.names {
		if l.writable[name] && !l.follows(name) {
			launch.Private = append(launch.Private, name)
		}
	}
	followed := storage.FollowedVolumes(l.Reader, l.group, l.version, l.i.ID)
	switch d := volumes.Decide(volumes.Request{Volumes: followed, Launch: launch}); {
	case d.Err != nil:
		return l.retry(d.Err)
	case d.Kind == volumes.Wait:
		return l.wait(d.Why)
	case d.Kind == volumes.Refuse:
		return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) { lifecycle.RefuseLaunch(tx, i, d.Why) })
	case d.Kind == volumes.OnHost && d.Host.ID != own.ID:
		return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) {
			lifecycle.MoveToVolume(tx, i, tx.Host(d.Host.Provider, d.Host.ID))
		})
	}
	return nil
}

// IsHere implements volumes.Listings.
func (l *launchCheck) IsHere(name string) bool { return l.here[name] != nil }

// Displaced implements volumes.Listings. A volume's host is recorded by its name alone, so the other namespace has
// moved the record.
func (l *launchCheck) Displaced(name string) *autoscaling.Host {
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
	return admission.Reaches(l.Reader, l.group, l.version, h)
}

// Holders implements volumes.Listings. It omits a volume that is plainly another group's. A silent host counts if a
// group is known to have mounted the volume on it.
func (l *launchCheck) Holders(name string) (all, allowed []*autoscaling.Host, err error) {
	for h := range l.Reader.Hosts(l.i.Provider) {
		if h.Missing || h.IsBought() {
			continue
		}
		if l.listings[h.ID] == nil && !h.IsSilent() {
			if l.listings[h.ID], err = l.volumesOn(h.ID); err != nil {
				return nil, nil, err
			}
		}
		volume := l.listings[h.ID][name]
		owner := l.ownerOf(name, h.ID, volume)
		mayHaveIt := h.IsSilent() && owner != nil
		if volume == nil && !mayHaveIt {
			continue
		}
		if l.isForeign(owner, h) {
			continue
		}
		all = append(all, h)
		if l.reaches(h) {
			allowed = append(allowed, h)
		}
	}
	return all, allowed, nil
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
	last = storage.LastServed(l.Reader, l.group)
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
