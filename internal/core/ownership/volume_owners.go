package ownership

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// The recorded owner of a volume wins, whether or not its group exists.

// bindsToForeignData reports whether one of the groups could start only with that host's volume, whose owner the caller
// may not edit. Any other group goes to another host.
func bindsToForeignData(tx *fsm.Tx, groups []*autoscaling.Group, m Mount) bool {
	owner := tx.VolumeOwner(m.Provider, m.ID, m.Host)
	home := tx.VolumeHome(m.Provider, m.ID)
	host := tx.Host(m.Provider, m.Host)
	if owner == nil || host == nil || admission.VolumeState(tx.Reader, home) != volumes.Bound {
		return false
	}
	follows := func(g *autoscaling.Group) bool {
		writesAlone := g.Exclusive && m.Writable
		return writesAlone || g.Shares(m.ID)
	}
	return home.IsOn(host) && slices.ContainsFunc(groups, follows) && !tx.Rights.Edits(groupOf(tx.Reader, owner))
}

// contested returns the names of the wanted volumes that one of the groups has, too. A group has no say about a name
// if it would mount the caller's volume of that name, and may not.
func (p Policy) contested(tx *fsm.Tx, groups []*autoscaling.Group, wanted map[Volume]bool) (names []Name) {
	p.eachMount(tx.Reader, groups, func(m Mount) {
		if wanted[m.Volume] && !slices.Contains(names, m.Name) {
			names = append(names, m.Name)
		}
	})
	cached := p.newUses(tx.Reader).policy
	return slices.DeleteFunc(names, func(name Name) bool {
		return !slices.ContainsFunc(groups, func(g *autoscaling.Group) bool {
			isOther := func(m Mount) bool { return m.Name != name || !wanted[m.Volume] }
			mounts := slices.DeleteFunc(cached.Mounts(tx.Reader, g), isOther)
			return len(mounts) > 0 && !slices.ContainsFunc(mounts, func(m Mount) bool { return p.isBarred(tx, g, m) })
		})
	})
}

// isBarred reports whether the volume is the caller's, and the group may not even read it.
func (p Policy) isBarred(tx *fsm.Tx, g *autoscaling.Group, m Mount) bool {
	owner := tx.VolumeOwner(m.Provider, m.ID, m.Host)
	isCallers := owner != nil && tx.Rights.Edits(groupOf(tx.Reader, owner))
	return isCallers && !p.MayMount(tx.Reader, g, owner, false)
}
