package assess

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// HasAccessListIn reports whether one of the instance's access lists is in one of the
// states.
func HasAccessListIn(i *autoscaling.Instance, states ...autoscaling.AttachmentState) bool {
	for _, l := range i.AccessLists {
		if slices.Contains(states, l.State) {
			return true
		}
	}
	return false
}

// HasBalancerIn reports whether one of the instance's balancers is in one of the
// states.
func HasBalancerIn(i *autoscaling.Instance, states ...autoscaling.AttachmentState) bool {
	for _, b := range i.Balancers {
		if slices.Contains(states, b.State) {
			return true
		}
	}
	return false
}

// IsAttached reports whether the instance's address may be in an access list or a pool.
func IsAttached(i *autoscaling.Instance) bool {
	return HasAccessListIn(i, autoscaling.AttachmentAdding, autoscaling.AttachmentActive, autoscaling.AttachmentRemoving) ||
		HasBalancerIn(i, autoscaling.AttachmentAdding, autoscaling.AttachmentActive, autoscaling.AttachmentDraining,
			autoscaling.AttachmentRemoving)
}

// AccessListNames returns the names of the instance's access lists.
func AccessListNames(i *autoscaling.Instance) note.Note {
	names := make([]string, 0, len(i.AccessLists))
	for _, l := range i.AccessLists {
		names = append(names, l.Provider+"/"+l.List)
	}
	return note.Text(strings.Join(names, ", "))
}

// PoolNames returns the names of the instance's pools.
func PoolNames(i *autoscaling.Instance) note.Note {
	names := make([]string, 0, len(i.Balancers))
	for _, b := range i.Balancers {
		names = append(names, b.Provider+"/"+b.Pool)
	}
	return note.Text(strings.Join(names, ", "))
}

// FollowsAccessLists reports whether instances in the state follow changes of their group's access
// lists although they do not serve. They may stay in these states for long.
func FollowsAccessLists(s autoscaling.InstanceState) bool {
	switch s {
	case autoscaling.PendingWait, autoscaling.PendingProceed, autoscaling.Standby, autoscaling.TerminatingWait:
		return true
	default:
		return false
	}
}
