package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// dropDuplicateHosts deletes the added hosts that the saved cluster has, perhaps under other names.
func dropDuplicateHosts(tx *fsm.Tx, saved fsm.View) {
	theirs := slices.Collect(saved.Hosts(""))
	for _, own := range slices.Collect(tx.Hosts("")) {
		hasEngine := func(h *autoscaling.Host) bool { return h.IsAdded() && h.Store == own.Store }
		if own.IsAdded() && slices.ContainsFunc(theirs, hasEngine) {
			tx.DeleteHost(own.Provider, own.ID)
		}
	}
}

// fenceRemovedHosts lets restored instances end whose hosts were removed since. No listing would ever show that their
// machines are gone. Such a host has a record until it is empty again, without a way to reach it.
func fenceRemovedHosts(tx *fsm.Tx, saved fsm.View) {
	for h := range saved.Hosts("") {
		taken, _ := saved.HostUse("", h.Provider, h.ID)
		if h.IsAdded() && taken.Instances > 0 && tx.Host(h.Provider, h.ID) == nil {
			tx.PutHost(&autoscaling.Host{
				Provider: h.Provider, ID: h.ID, Zone: h.Zone, UpdateTime: tx.Now(), Missing: true, Cordoned: true,
				LostSince: tx.Now(), Fenced: true, Drain: &autoscaling.HostDrain{StartTime: tx.Now(), Remove: true},
			})
		}
	}
}
