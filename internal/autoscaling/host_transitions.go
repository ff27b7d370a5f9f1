package autoscaling

import "cmp"

// This file has the transitions of a host. Its record holds two states that change apart: whether it takes instances,
// and whether it responds. DESIGN.md draws both. The caller changes its own copy, sets UpdateTime and puts it.

// Cordon keeps new instances away. The cordon is the caller's from now on, so new demand does not end it.
func (h *Host) Cordon() {
	if h.Bought.Emptying {
		h.CancelDrain()
	}
	h.Cordoned = true
}

// Uncordon lets the host take instances again, and ends its drain.
func (h *Host) Uncordon(now Time) {
	h.CancelDrain()
	if h.Cordoned {
		h.OpenSince = now
	}
	h.Cordoned = false
}

// BeginDrain cordons the host, and has its instances replaced on others. It replaces a drain that is under way.
func (h *Host) BeginDrain(d HostDrain) {
	h.Cordon()
	if h.Drain == nil || *h.Drain != d {
		h.Drain = &d
	}
}

// CancelDrain leaves the remaining instances where they are. The host stays cordoned.
func (h *Host) CancelDrain() {
	if h.Bought.Emptying {
		h.Bought = BoughtHost{Group: h.Bought.Group, Leaving: h.Bought.Leaving}
	}
	h.Drain = nil
}

// BeginEmptying drains a rented host that is unused. Its host group uncordons it if demand returns.
func (h *Host) BeginEmptying(now Time) {
	h.BeginDrain(HostDrain{StartTime: now, Reason: "all on it fits elsewhere"})
	h.Bought.Emptying = true
}

// BeginLeaving drains a rented host whose machine is being deleted. That drain is never cancelled.
func (h *Host) BeginLeaving(d HostDrain) {
	h.BeginDrain(d)
	h.Bought = BoughtHost{Group: h.Bought.Group, Leaving: true}
}

// ForceDrain lets no instance stay on a host that is being drained after the deadline.
func (h *Host) ForceDrain(deadline Time) {
	d := *h.Drain
	d.Force = true
	d.Blocked = false
	d.Deadline = deadline
	h.Drain = &d
}

// Lose has the instances of a host that does not respond replaced on others.
func (h *Host) Lose(now Time) {
	h.LostSince = cmp.Or(h.LostSince, now)
	h.Doubt = ""
	h.Unconfirmed = false
}

// PresumeLost is Lose for a host whose loss nothing confirms. Lose confirms it later.
func (h *Host) PresumeLost(now Time) {
	if h.LostSince == 0 {
		h.Lose(now)
		h.Unconfirmed = true
	}
}

// Fence records that the host is lost, and that none of its machines runs.
func (h *Host) Fence(now Time) {
	h.Lose(now)
	h.Fenced = true
}

// IllegalState returns what no sequence of transitions leads to, or "".
func (h *Host) IllegalState() string {
	isGivenBack := h.Bought.Emptying || h.Bought.Leaving
	switch {
	case h.Drain != nil && !h.Cordoned:
		return "is drained, but not cordoned"
	case isGivenBack && !h.IsBought():
		return "is given back, but has no host group"
	case isGivenBack && h.Drain == nil:
		return "is given back, but not drained"
	case h.Fenced && h.LostSince == 0:
		return "is fenced, but not lost"
	case h.Unconfirmed && h.LostSince == 0:
		return "is not lost, but that is unconfirmed"
	case h.Unconfirmed && h.Fenced:
		return "is fenced, but its loss is unconfirmed"
	case h.Doubt != "" && h.LostSince != 0:
		return "is lost, but that is in doubt"
	}
	return ""
}
