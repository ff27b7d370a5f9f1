package plan

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// AddressAssignment returns the fact that gives the instance a free address of the offer, or fails its launch if there
// is none. It returns nil for an offer without a pool. The writer chooses, so no two instances get one address.
func (m Machine) AddressAssignment(offer providers.AddressOffer) Fact {
	if !offer.Pool.IsValid() {
		return nil
	}
	return func(tx *fsm.Tx) {
		i := lifecycle.LiveInstance(tx, m.Instance.Group, m.Instance.ID)
		if i == nil || i.Step != autoscaling.StepCreate || len(i.Addresses) > 0 {
			return
		}
		held := heldAddresses(tx.Reader, i.Provider)
		for ip := range offer.Pool.For(string(i.ID)) {
			address := ip.String()
			isTaken := held[address] || offer.Taken[address] || len(tx.InstancesAt(address)) > 0
			if !isTaken {
				c := *i
				c.Addresses = []string{address}
				lifecycle.PutInstance(tx, &c)
				return
			}
		}
		m.LaunchFailure(fmt.Errorf(phrase.AddressesUsedUp, offer.Pool))(tx)
	}
}

// heldAddresses returns those of the provider's live instances. Unlike the index by address, it has those whose machine
// has stopped and is not deleted yet, and those of released machines, which the provider may no longer see.
func heldAddresses(r fsm.Reader, provider string) map[string]bool {
	held := map[string]bool{}
	for g := range r.LiveGroups() {
		for i := range r.Instances(g.UID) {
			if i.Provider == provider && len(i.Addresses) > 0 {
				held[i.Addresses[0]] = true
			}
		}
	}
	for m := range r.AllReleased() {
		if m.Provider == provider && len(m.Addresses) > 0 {
			held[m.Addresses[0]] = true
		}
	}
	return held
}
