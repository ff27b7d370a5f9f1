package scheduler

import (
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// reportContact reports what the provider knows of successors, if its machines can stop unnoticed. It runs at the start of
// the term, and after each listing, also one that has failed.
func (o *observer) reportContact() {
	reporter, isReporter := o.compute.(providers.ProblemReporter)
	sighter, isSighter := o.compute.(providers.Sighter)
	if !isReporter || !isSighter || !sighter.StopsUnnoticed() {
		return
	}
	r := o.t.State.View().Reader
	platform := o.t.Operations.Platform
	for g := range r.Groups("") {
		for i := range r.ReplacingInstances(g.UID) {
			if i.Provider != o.provider {
				continue
			}
			contact := reports.Contact{
				Group:    g.UID,
				Instance: i.ID,
				IsLost:   reporter.IsUnreachable(i.MachineID),
				SeenTime: clusterTime(sighter.LastSighting(i.MachineID).Until, o.t.Now()),
			}
			if contact.IsNews(r, platform, i) {
				o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordContact(tx, platform, contact) }})
			}
		}
	}
}
