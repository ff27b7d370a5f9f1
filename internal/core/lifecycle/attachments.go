package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// The functions of this file change how far an instance is into its access
// lists and pools. They replace the slices, which are shared with the old record.

// setLists moves the access lists that are in one of the from states to another state.
func setLists(i *autoscaling.Instance, to autoscaling.AttachmentState, from ...autoscaling.AttachmentState) {
	if !assess.HasAccessListIn(i, from...) {
		return
	}
	i.AccessLists = slices.Clone(i.AccessLists)
	for n := range i.AccessLists {
		if slices.Contains(from, i.AccessLists[n].State) {
			i.AccessLists[n].State = to
		}
	}
}

// setBalancers moves the balancers that are in one of the from states to another state.
func setBalancers(i *autoscaling.Instance, to autoscaling.AttachmentState, from ...autoscaling.AttachmentState) {
	if !assess.HasBalancerIn(i, from...) {
		return
	}
	i.Balancers = slices.Clone(i.Balancers)
	for n := range i.Balancers {
		if b := &i.Balancers[n]; slices.Contains(from, b.State) {
			b.State = to
			if to == autoscaling.AttachmentAdding {
				b.Healthy, b.Checked = false, false
			}
		}
	}
}

// MoveAccessList moves the instance's attachment to an access list to another state. It
// reports false if the attachment is not in state from.
func MoveAccessList(i *autoscaling.Instance, provider, list string, from, to autoscaling.AttachmentState) bool {
	for n, l := range i.AccessLists {
		if l.Provider == provider && l.List == list && l.State == from {
			i.AccessLists = slices.Clone(i.AccessLists)
			i.AccessLists[n].State = to
			return true
		}
	}
	return false
}

// ChangeBalancer calls change for each of the instance's attachments to a pool; there
// may be one for each port. change reports whether it changed the attachment,
// ChangeBalancer whether any was changed.
func ChangeBalancer(i *autoscaling.Instance, provider, pool string, change func(*autoscaling.BalancerAttachment) bool) bool {
	changed := false
	for n, b := range i.Balancers {
		if b.Provider != provider || b.Pool != pool || !change(&b) {
			continue
		}
		if !changed {
			i.Balancers = slices.Clone(i.Balancers)
			changed = true
		}
		i.Balancers[n] = b
	}
	return changed
}
