package backups

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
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

// isHomeOf reports whether the volume has the record's data, or has taken its place.
func isHomeOf(home *autoscaling.VolumeHome, b autoscaling.BackupRecord) bool {
	names := autoscaling.BackupSummary{Volume: home.Name}
	if home.Mount.Namespace == b.Key.Namespace {
		names.Group = home.Mount.Group
		names.Path = home.Mount.Path
		if home.Within != "" {
			names.Below = home.Below
			names.Within = home.Within
		}
	}
	return home.ID == IDOf(b.Key) || shareName(names, b.Newest)
}

// homesOf returns the records that say where the data is. A volume that its group has left counts only without a
// successor.
func (x Index) homesOf(b autoscaling.BackupRecord) []*autoscaling.VolumeHome {
	var current, left []*autoscaling.VolumeHome
	for _, home := range x.homes {
		switch {
		case !isHomeOf(home, b):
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

func (l Listings) locateNeed(r fsm.Reader, n Need) place {
	names := n.nameKey()
	names.Volume = cmp.Or(n.Name, n.Record.Newest.Volume)
	return l.locate(r, n.Homes, names)
}

// locate believes a record that names a host, since other hosts can only have older copies. Without one it looks for the
// key's volume, and for its group and path.
func (l Listings) locate(r fsm.Reader, homes []*autoscaling.VolumeHome, key autoscaling.BackupKey) place {
	mount := autoscaling.VolumeMount{Namespace: key.Namespace, Group: key.Group, Path: key.Path}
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
		hasIt := slices.Contains(listing.Volumes, key.Volume) || slices.Contains(listing.Mounts, mount)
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

// Lack reports whether no host has the volume of one of the index's records.
func (l Listings) Lack(x Index, b autoscaling.BackupRecord) bool {
	names := PathKey(x.namespace, b.Newest.Group, b.Newest.Path)
	names.Volume = b.Newest.Volume
	return l.locate(x.r, x.homesOf(b), names).host == nil
}
