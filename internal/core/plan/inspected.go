package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers"
)

// Inspected converts the result of a provider's Inspect to a status for the operations.
func Inspected(provider, machineID string, m providers.Machine, err error) assess.MachineStatus {
	if err != nil {
		s := assess.MachineStatus{Reason: autoscaling.DependencyMissing, Problem: note.MachineUnknown(provider, err)}
		switch providers.ClassOf(err) {
		case providers.NotFound:
			s.Reason, s.Problem = autoscaling.NotFound, note.MachineMissing(provider, machineID, err)
		case providers.Conflict:
			s.Reason, s.Problem = autoscaling.InUse, note.Text(err.Error())
		case providers.Unauthorized:
			s.Reason, s.Problem = autoscaling.PermissionDenied, note.Text(err.Error())
		}
		return s
	}
	return assess.MachineStatus{
		ID: m.ID, Zone: m.Zone, Host: m.Host, Addresses: m.Addresses, CreateTime: autoscaling.TimeOf(m.CreateTime),
		Running: m.State == providers.MachineRunning, Cluster: m.Cluster, Instance: autoscaling.InstanceID(m.Instance),
		Restricted: m.Restricted, Incarnation: autoscaling.UID(m.Incarnation),
	}
}
