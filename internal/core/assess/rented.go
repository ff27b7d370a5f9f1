package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Rents reports whether the provider is known to rent machines: it has told what it offers.
func Rents(r fsm.Reader, provider string) bool {
	s := r.ProviderStore(provider)
	return s != nil && s.Catalog != nil
}

// IsRetired reports whether the version's provider no longer offers the instance type in the zone.
func IsRetired(r fsm.Reader, v *autoscaling.ConfigurationVersion, zone, instanceType string) bool {
	return r.Catalog(v.Template.Provider).Type(instanceType, zone).Retired
}

// RecordedMachines returns the machines that the state knows at a provider, with or without an instance, each as the
// orphan that it would be. It reads all instances.
func RecordedMachines(r fsm.Reader, provider string) (machines []autoscaling.Orphan) {
	for o := range r.Orphans() {
		if o.Provider == provider {
			m := *o
			m.RemoveAfter = 0
			machines = append(machines, m)
		}
	}
	if hold := r.Hold(); hold != nil && hold.Foreign { // its instances are those of another cluster
		return machines
	}
	for g := range r.LiveGroups() {
		for i := range r.InstancesAndJobs(g.UID) {
			if i.Provider == provider && i.MachineID != "" {
				machines = append(machines, autoscaling.Orphan{
					Provider: provider, Instance: i.ID, MachineID: i.MachineID, InstanceType: i.InstanceType, Zone: i.Zone,
				})
			}
		}
	}
	return machines
}
