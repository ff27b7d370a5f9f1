package backups

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// Listing is what a host has answered. It omits the copies that a move has marked.
type Listing struct {
	Provider, Host string
	Volumes        []string
	Mounts         []autoscaling.VolumeMount // at which groups get one of them without naming it
}

// Listings are those of the hosts that have responded.
type Listings []Listing

// place is where the data of a key is. Without a host it is missing.
type place struct {
	host     *autoscaling.Host
	isSilent bool // so the host may have it, and may be writing it
}

// HomesOf returns the records that say where the key's data is. A volume that its group has left counts only without a
// successor.
func HomesOf(r fsm.Reader, key autoscaling.BackupKey) []*autoscaling.VolumeHome {
	var current, left []*autoscaling.VolumeHome
	for home := range r.VolumeHomes() {
		switch {
		case home.Name != key.Volume && home.Mount != mountOf(key), !lifecycle.VolumeState(r, home).HasData():
		case home.Left:
			left = append(left, home)
		default:
			current = append(current, home)
		}
	}
	if len(current) == 0 {
		return left
	}
	return current
}

func mountOf(key autoscaling.BackupKey) autoscaling.VolumeMount {
	return autoscaling.VolumeMount{Namespace: key.Namespace, Group: key.Group, Path: key.Path}
}

// locate believes a record that names a host, since other hosts can only have older copies.
func (l Listings) locate(r fsm.Reader, key autoscaling.BackupKey) place {
	homes := HomesOf(r, key)
	for _, home := range homes {
		if found := l.locateHome(r, home); found.host != nil {
			return found
		}
	}
	if len(homes) > 0 {
		return place{}
	}
	for _, listing := range l {
		owner := r.VolumeOwner(listing.Provider, key.Volume, listing.Host)
		isNamesake := owner != nil && owner.Namespace != key.Namespace
		hasIt := slices.Contains(listing.Volumes, key.Volume) || slices.Contains(listing.Mounts, mountOf(key))
		if hasIt && !isNamesake {
			return place{host: r.Host(listing.Provider, listing.Host)}
		}
	}
	return place{}
}

func (l Listings) locateHome(r fsm.Reader, home *autoscaling.VolumeHome) place {
	h := r.Host(home.Provider, home.Host)
	if h == nil || h.Fenced || !home.IsOn(h) {
		return place{}
	}
	n := slices.IndexFunc(l, func(listing Listing) bool { return listing.Provider == h.Provider && listing.Host == h.ID })
	switch {
	case n < 0:
		return place{host: h, isSilent: true}
	case home.Move != nil, slices.Contains(l[n].Volumes, home.Name):
		return place{host: h}
	}
	return place{}
}

// IsMissing reports whether a group that needs the record's volume waits for its restore.
func (l Listings) IsMissing(r fsm.Reader, b autoscaling.BackupRecord) bool {
	return IsAwaited(b) && l.locate(r, b.Key).host == nil
}
