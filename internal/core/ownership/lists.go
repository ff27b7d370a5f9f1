package ownership

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func (p Policy) checkLists(tx *fsm.Tx, g, was *autoscaling.Group) error {
	for _, l := range g.AccessLists {
		switch name := (Name{l.Provider, l.List}); {
		case slices.Contains(was.AccessLists, l):
		case !Admits(p.Lists[name], g.Namespace):
			return notAdmitted("access_lists", "access list", name, g.Namespace)
		case tx.LimitedToGroups && isForeignList(tx, l, g.Namespace):
			return denied(tx, "join access list %s, which only other namespaces use; an editor of namespace %s may",
				name, g.Namespace)
		}
	}
	return nil
}

// isForeignList reports whether only other namespaces use the list, with a group that the caller may not edit.
func isForeignList(tx *fsm.Tx, l autoscaling.AccessListRef, namespace string) (foreign bool) {
	for other := range tx.Groups("") {
		switch {
		case !slices.Contains(other.AccessLists, l):
		case other.Namespace == namespace:
			return false
		case !tx.Rights.Edits(other):
			foreign = true
		}
	}
	return foreign
}
