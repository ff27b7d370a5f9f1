package ownership

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A launch has no caller. So each change of a group's volumes or hosts leaves the caller's rights on the group, and
// launches are judged by those. Two groups share a volume if each one's editors could edit the other, or if an editor of
// both has brought them together.

// access is what a group does with a volume, or may do.
type access uint8

const (
	noAccess access = iota
	reads
	writes
)

func accessOf(writable bool) access {
	if writable {
		return writes
	}
	return reads
}

// party is a group as grants name it. It need not exist.
type party struct {
	namespace, id string
	rights        autoscaling.VolumeRights
}

func partyOf(g *autoscaling.Group) party {
	return party{g.Namespace, g.ID, *cmp.Or(g.VolumeRights, &autoscaling.VolumeRights{})}
}

// groupOf returns the owner's group, or one that has only its name.
func groupOf(r fsm.Reader, o *autoscaling.VolumeOwner) *autoscaling.Group {
	if g := r.GroupByID(o.Namespace, o.Group); g != nil {
		return g
	}
	return &autoscaling.Group{Meta: autoscaling.Meta{Namespace: o.Namespace, ID: o.Group}}
}

func (a party) is(b party) bool { return a.namespace == b.namespace && a.id == b.id }

// covers reports whether the editors of a could edit b.
func (a party) covers(b party) bool {
	isNeighbour := a.rights.Scope == autoscaling.ScopeNamespace && a.namespace == b.namespace
	return a.rights.Scope == autoscaling.ScopeCluster || isNeighbour
}

// needsShare reports whether the scopes alone keep the two from sharing a volume.
func (a party) needsShare(b party) bool { return !a.covers(b) || !b.covers(a) }

// narrowedTo returns the party without shares, and with at most the scope.
func (a party) narrowedTo(scope autoscaling.EditScope) party {
	a.rights = autoscaling.VolumeRights{Scope: max(a.rights.Scope, scope)}
	return a
}

// shared returns what a's Shares allow it beside b.
func (a party) shared(volume Name, b party) (most access) {
	for _, s := range a.rights.Shares {
		if s == shareWith(volume, b, accessOf(s.Writable)) {
			most = max(most, accessOf(s.Writable))
		}
	}
	return most
}

// allowed returns what a may do with a volume of b.
func (a party) allowed(volume Name, b party) access {
	agrees := b.covers(a) || b.shared(volume, a) != noAccess
	if a.covers(b) && agrees {
		return writes
	}
	return a.shared(volume, b)
}

func shareWith(volume Name, other party, a access) autoscaling.VolumeShare {
	return autoscaling.VolumeShare{
		Provider: volume.Provider, Volume: volume.ID, Namespace: other.namespace, Group: other.id, Writable: a == writes,
	}
}

// MayMount reports whether the group may mount the owner's volume.
func (p Policy) MayMount(r fsm.Reader, g *autoscaling.Group, owner *autoscaling.VolumeOwner, writable bool) bool {
	if !p.AccessControl || owner.Is(g) {
		return true
	}
	volume := Name{owner.Provider, owner.Name}
	return partyOf(g).allowed(volume, partyOf(groupOf(r, owner))) >= accessOf(writable)
}

// StillNames reports whether the owner exists, and has or may launch a machine with a volume of that name.
func (p Policy) StillNames(r fsm.Reader, owner *autoscaling.VolumeOwner) bool {
	g := r.GroupByID(owner.Namespace, owner.Group)
	return g != nil && p.newUses(r).of(g).mounts[Name{owner.Provider, owner.Name}] != nil
}

func scopeOf(tx *fsm.Tx) autoscaling.EditScope {
	switch {
	case editsAll(tx):
		return autoscaling.ScopeCluster
	case tx.LimitedToGroups:
		return autoscaling.ScopeGroup
	}
	return autoscaling.ScopeNamespace
}

// followRights notes what groups mount before a change. The result records the caller's rights on those of them that
// have got other volumes or hosts.
func (p Policy) followRights(tx *fsm.Tx, before []*autoscaling.Group) func(after []*autoscaling.Group) {
	if len(p.Volumes) == 0 {
		return func([]*autoscaling.Group) {}
	}
	index := p.newUses(tx.Reader)
	was := map[autoscaling.UID]*use{}
	for _, g := range before {
		was[g.UID] = index.of(g)
	}
	return func(after []*autoscaling.Group) {
		c := rightsChange{tx: tx, was: was, scope: scopeOf(tx)}
		c.edits = func(g *autoscaling.Group) bool { return editsAll(tx) || tx.Rights.Edits(g) }
		for _, g := range after {
			is := index.of(g)
			if !is.choosesAnew(was[g.UID]) {
				continue
			}
			if c.others == nil {
				c.others = index.partners(after, c.scope)
			}
			c.record(is)
		}
	}
}

// rightsChange is a caller's choice of volumes or hosts.
type rightsChange struct {
	tx     *fsm.Tx
	scope  autoscaling.EditScope
	edits  func(*autoscaling.Group) bool
	was    map[autoscaling.UID]*use // of the groups that change, which are the caller's own copies
	others []*use
}

// record narrows the group's scope to the caller's. It gives the group a share wherever it meets another one, if the
// caller edits both, or if they met before and were allowed to. All other shares end.
func (c *rightsChange) record(is *use) {
	was := c.was[is.group.UID]
	next := partyOf(is.group).narrowedTo(c.scope)
	for _, other := range c.others {
		partner := partyOf(other.group)
		if !next.needsShare(partner) || next.is(partner) {
			continue
		}
		for _, volume := range is.names() {
			wanted := is.meets(volume, other)
			if wanted == noAccess {
				continue
			}
			if c.edits(is.group) && c.edits(other.group) {
				c.shareBack(other, volume, next, other.meets(volume, is))
			} else {
				otherWas := cmp.Or(c.was[other.group.UID], other)
				wanted = min(wanted, was.meets(volume, otherWas), was.party.allowed(volume, otherWas.party))
			}
			if wanted != noAccess {
				next.rights.Shares = append(next.rights.Shares, shareWith(volume, partner, wanted))
			}
		}
	}
	is.group.VolumeRights = &next.rights
}

// shareBack lets the other group mount the volume on a host where the changed one comes first.
func (c *rightsChange) shareBack(other *use, volume Name, changed party, wanted access) {
	partner := partyOf(other.group)
	isDeleted := other.group.UID == ""
	if isDeleted || partner.covers(changed) || partner.shared(volume, changed) >= wanted {
		return
	}
	partner.rights.Shares = append(slices.Clone(partner.rights.Shares), shareWith(volume, changed, wanted))
	other.group.VolumeRights = &partner.rights
	if c.was[other.group.UID] == nil {
		c.tx.PutGroup(new(*other.group))
	}
}

// LacksRights reports whether the group has named its volumes before state level 4.
func (p Policy) LacksRights(r fsm.Reader, g *autoscaling.Group) bool {
	return g.VolumeRights == nil && p.namesVolumes(r, g)
}

// AdoptVolumes records the rights of a group that lacks them. Its editors are taken to be those of its namespace, and
// what it shares now stays shared. It owns each volume without an owner that it may have written.
func (p Policy) AdoptVolumes(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || g.State == autoscaling.GroupDeleted || !p.LacksRights(tx.Reader, g) {
		return
	}
	g = new(*g)
	index := p.newUses(tx.Reader)
	is := index.of(g)
	c := rightsChange{tx: tx, was: map[autoscaling.UID]*use{group: is}}
	c.edits = func(*autoscaling.Group) bool { return false }
	if p.AccessControl {
		c.scope = autoscaling.ScopeNamespace
	}
	c.others = index.partners([]*autoscaling.Group{g}, c.scope)
	c.record(is)
	tx.PutGroup(g)
	for _, m := range p.Mounts(tx.Reader, g) {
		h := tx.Host(m.Provider, m.Host)
		if h == nil || h.IsBought() || tx.VolumeOwner(m.Provider, m.ID, m.Host) != nil {
			continue
		}
		tx.PutVolumeOwner(&autoscaling.VolumeOwner{
			Provider: m.Provider, Name: m.ID, Host: m.Host, Namespace: g.Namespace, Group: g.ID,
		})
	}
}
