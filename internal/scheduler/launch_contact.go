package scheduler

import (
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/reports"
)

// reportContact reports which successors the provider has lost contact with, and which it has seen running again. It
// follows each listing, also one that has failed. Before the term's first one, it counts all as lost that a listing may
// revive: they may have frozen while no node led.
func (o *observer) reportContact(hasTriedListing bool) {
	reporter, isReporter := o.compute.(providers.ProblemReporter)
	sighter, isSighter := o.compute.(providers.Sighter)
	if !isReporter || !isSighter {
		return
	}
	isUnknown := !hasTriedListing && providers.Revives(o.compute)
	r := o.t.State.View().Reader
	platform := o.t.Operations.Platform
	for g := range r.Groups("") {
		for i := range r.ReplacingInstances(g.UID) {
			contact := reports.Contact{
				Group:    g.UID,
				Instance: i.ID,
				IsLost:   isUnknown || reporter.IsUnreachable(i.MachineID),
				IsSeen:   !sighter.LastSighting(i.MachineID).Until.IsZero(),
			}
			if i.Provider == o.provider && contact.IsNews(r, platform, i) {
				o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordContact(tx, platform, contact) }})
			}
		}
	}
}
