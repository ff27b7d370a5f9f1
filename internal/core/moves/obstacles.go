package moves

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// host returns the source or the target, or nil if it is gone with its data.
func (m *Move) host(r fsm.Reader, id string) *autoscaling.Host {
	store := m.TargetStore
	if id == m.Source {
		store = m.Homes[0].Store
	}
	h := r.Host(m.Provider, id)
	if h == nil || h.Fenced {
		return nil
	}
	if store != "" && store != h.Store {
		return nil
	}
	return h
}

// Silence returns why the source or the target cannot be called, or "".
func (m *Move) Silence(r fsm.Reader, id string) note.Note {
	switch h := m.host(r, id); {
	case h == nil:
		return note.MoveHostGone(id)
	case h.Missing:
		return note.HostMissing(id)
	case h.IsSilent():
		return note.HostIsSilent(id)
	}
	return ""
}

// Obstacle returns why the volumes cannot be copied, or their groups could not run on the target; "": there is none.
func (m *Move) Obstacle(r fsm.Reader) note.Note {
	if why := m.Silence(r, m.Source); why != "" && !m.IsRestore() {
		return why
	}
	if why := m.Silence(r, m.Target); why != "" || m.isInPlace() {
		return why
	}
	target := m.host(r, m.Target)
	if target.Cordoned {
		return note.HostIsCordoned(target.ID)
	}
	taken := m.takenOn(r, target)
	for _, g := range m.Groups(r) {
		v := assess.ConfigurationOf(r, g)
		if v == nil {
			continue
		}
		if !admission.Reaches(r, g, v, target) {
			return note.MoveExcluded(g.ID, target.ID)
		}
		taken = taken.Plus(stillNeeded(r, g, target), 1)
		if !target.Allocatable().Hold(taken) {
			return note.MoveLacksRoom(target.ID, g.ID)
		}
	}
	return ""
}

// takenOn returns what is in use or reserved on the host, and what the groups of earlier moves are going to use there.
func (m *Move) takenOn(r fsm.Reader, h *autoscaling.Host) autoscaling.Resources {
	taken, _ := r.HostUse("", h.Provider, h.ID)
	own := m.Groups(r)
	for g := range r.Groups("") {
		if !slices.Contains(own, g) {
			taken = taken.Plus(admission.UnusedReservation(r, g, h), 1)
		}
	}
	for _, other := range All(r) {
		isEarlier := len(m.Activities) == 0 || other.ID() < m.ID()
		if !isEarlier || other.Provider != h.Provider || other.Target != h.ID {
			continue
		}
		for _, g := range other.Groups(r) {
			taken = taken.Plus(stillNeeded(r, g, h), 1).Plus(admission.UnusedReservation(r, g, h), -1)
		}
	}
	return taken
}

// stillNeeded returns what the group needs on the host besides what its launches have there.
func stillNeeded(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) (needed autoscaling.Resources) {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return needed
	}
	_, own := r.HostUse(g.UID, h.Provider, h.ID)
	return needed.Plus(placement.DemandOf(&g.GroupSpec, &v.Template).Size, int64(g.Desired)).Plus(own, -1)
}
