package scheduler

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// findOtherWriter returns why the machine of an exclusive group must not be created yet, or "". The state lets the
// group have one record at a time, but does not know the machines that a restore has forgotten or abandoned. So all
// hosts that respond are asked.
func (l *lane) findOtherWriter(ctx context.Context, v fsm.View, i *autoscaling.Instance) note.Note {
	g := v.Group(i.Group)
	if !g.Exclusive {
		return ""
	}
	hosts := []string{i.Host}
	for h := range v.Hosts(i.Provider) {
		if h.ID != i.Host && !h.Missing && !h.IsSilent() {
			hosts = append(hosts, h.ID)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, l.t.Limits.CallTimeout)
	defer cancel()
	for _, host := range hosts {
		listing, err := l.compute.List(ctx, host, l.t.fence.Cluster)
		if err != nil {
			return note.Text(err.Error())
		}
		for _, m := range listing.Machines {
			isOther := m.Group == autoscaling.GroupResource(g.Namespace, g.ID) && m.Instance != string(i.ID)
			mayRun := m.State == providers.MachineRunning || m.State == providers.MachineBuilding
			if isOther && mayRun {
				return note.ExclusiveUnrecorded(m.Clean().ID, host)
			}
		}
	}
	return ""
}
