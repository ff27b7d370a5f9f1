package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// leaveHost gives an instance without a machine another host of its zone, if its own is being
// drained, does not respond, or is not known, and there is one with room.
func leaveHost(tx *fsm.Tx, i *autoscaling.Instance) {
	h, g, v := tx.Host(i.Provider, i.Host), tx.Group(i.Group), tx.ConfigurationVersion(i.Configuration, i.Version)
	if h != nil && h.Drain == nil && !h.IsSilent() && !h.Missing || g == nil || v == nil || i.Origin == autoscaling.OriginAttached {
		return
	}
	if id, ok := admission.StartElsewhere(tx.Reader, i, tx.Now()).Hosts().Take(i.Zone); ok {
		i.Host = id
		tryHost(tx, i.Provider, id)
	}
}

// BeginLaunch lets an INITIAL instance begin. From then on its machine may exist.
func BeginLaunch(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	leaveHost(tx, &c)
	if tx.Group(i.Group).MaxLaunchesPerHour > 0 { // other groups are not copied
		tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool { return logLaunch(g, i, tx.Now()) })
	}
	EnterState(tx, &c, autoscaling.Pending, "")
}

// FinishHostRemoval deletes a host that is being removed, if it is empty.
func FinishHostRemoval(tx *fsm.Tx, provider, id string) {
	if h := tx.Host(provider, id); admission.HostRemovalDue(tx.Reader, h) {
		releaseForcedOut(tx, h)
		tx.DeleteHost(provider, id)
		EmitHost(tx, h, note.HostRemoved(id))
	}
}
