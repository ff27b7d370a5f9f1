package upkeep

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RentedMachines returns the cluster's machines that cost money, by provider, each as the orphan that it would be.
// Where a provider was not listed, they are those that the state knows.
func RentedMachines(r fsm.Reader, listed Listed) (machines []autoscaling.Orphan) {
	for s := range r.ProviderStores() {
		switch {
		case !assess.Rents(r, s.Provider):
		case listed.Complete[ListedHost{Provider: s.Provider}]:
			machines = append(machines, listed.machinesOf(r, s.Provider)...)
		default:
			machines = append(machines, assess.RecordedMachines(r, s.Provider)...)
		}
	}
	return machines
}

// machinesOf returns the listed machines of the provider, but for those that were released to their users.
func (l *Listed) machinesOf(r fsm.Reader, provider string) (machines []autoscaling.Orphan) {
	for _, id := range slices.Sorted(maps.Keys(l.Machines)) {
		if m := l.Machines[id]; m.Provider == provider && r.Released(provider, m.ID) == nil {
			machines = append(machines, autoscaling.Orphan{
				Provider: provider, Instance: id, MachineID: m.ID, InstanceType: m.Type, Zone: m.Zone,
			})
		}
	}
	return machines
}
