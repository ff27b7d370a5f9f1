package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// ForgetMachinesRequest says that the machines of a compute provider are lost.
type ForgetMachinesRequest struct {
	Caller
	Provider string
	// Machines is how many instances have a machine at the provider; see CountMachines.
	Machines int
}

// CountMachines returns how many instances that are not final have a machine at the
// provider. It reads all instances, so it is called with a View and not in the writer.
func CountMachines(v fsm.View, provider string) int {
	n := 0
	for g := range v.LiveGroups() {
		for i := range v.InstancesAndJobs(g.UID) {
			if i.Provider == provider && i.MachineID != "" {
				n++
			}
		}
	}
	return n
}

// Forgotten is the result of ForgetMachines.
type Forgotten struct {
	Instances  int  // not final, with a machine at the provider
	Configured bool // whether the provider is configured
}

// ForgetMachines gives up the store that a provider kept its machines in. The
// provider's next listing decides: machines that it lists are kept, others are lost and
// replaced. A caller that is wrong about the loss therefore loses nothing. A provider
// that is no longer configured lists nothing, so its machines are lost: the next passes over
// their groups end them.
func (o Operations) ForgetMachines(tx *fsm.Tx, req ForgetMachinesRequest) (Forgotten, error) {
	f := Forgotten{Instances: req.Machines, Configured: o.Platform.HasCompute(req.Provider)}
	var unreachable []*autoscaling.Orphan // no listing will show that they are gone
	for orphan := range tx.Orphans() {
		if orphan.Provider == req.Provider && !f.Configured {
			unreachable = append(unreachable, orphan)
		}
	}
	if !f.Configured && f.Instances+len(unreachable) == 0 {
		return f, notFound("providers/" + req.Provider)
	}
	for _, orphan := range unreachable {
		tx.DeleteOrphan(orphan.Provider, orphan.Instance)
	}
	tx.PutProviderStore(&autoscaling.ProviderStore{Provider: req.Provider, Time: tx.Now(), Gone: !f.Configured})
	for h := range tx.Hosts(req.Provider) {
		forgotten := *h
		forgotten.Store = ""
		tx.PutHost(&forgotten)
	}
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventMachinesForgotten, Subject: req.Provider,
		Message: note.MachinesForgotten(req.name(), req.Provider, f.Instances),
	})
	return f, nil
}
