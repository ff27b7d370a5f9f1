package scheduler

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// The pauses between two counts of a namespace's clients. A count costs an exec for each name on each host.
const (
	clientsPause         = 10 * time.Second
	clientsPauseInChange = 2 * time.Second // while a group launches instances or is refreshed
)

// connectionWatch follows the connections to the groups of a namespace that have MaxConnections.
type connectionWatch struct {
	meters   map[autoscaling.UID]plan.ConnectionMeter
	verdicts map[autoscaling.UID]plan.ConnectionVerdict // nil: unknown before the term's first count
	counted  time.Time
	isBusy   bool // a count or a write is under way
}

// watchConnections records what the last count has shown, or starts the next one if it is due.
func (k *nameKeeper) watchConnections(ctx context.Context, view fsm.View, ns *namespaceNames) {
	w := &ns.connections
	if w.isBusy {
		return
	}
	var services []*autoscaling.Group
	for g := range view.NamedGroups(ns.id) {
		if g.MaxConnections > 0 {
			services = append(services, g)
		}
	}
	if len(services) == 0 {
		*w = connectionWatch{verdicts: map[autoscaling.UID]plan.ConnectionVerdict{}}
	}
	verdicts := w.verdicts
	pause := clientsPause
	var outdated []autoscaling.UID
	for g := range view.Groups(ns.id) {
		if verdicts != nil && !verdicts[g.UID].IsRecordedIn(g) {
			outdated = append(outdated, g.UID)
		}
		if c := view.Counts(g.UID); c.Capacity > c.Serving || g.Refresh.Runs() {
			pause = clientsPauseInChange
		}
	}
	switch {
	case len(outdated) > 0:
		w.isBusy = true
		record := func(tx *fsm.Tx) {
			for _, group := range outdated {
				reports.RecordConnections(tx, group, verdicts[group].MayRunOut, verdicts[group].Low)
			}
		}
		k.report(ns, record, func() { w.isBusy = false })
	case len(services) > 0 && ns.isDue(w.counted.Add(pause)):
		w.isBusy = true
		last := w.meters
		sites := ns.awaited()
		k.t.calls.Go(func() {
			next := k.measureConnections(ctx, sites, services, last)
			k.after(ns, func() { *w = next })
		})
	}
}

// measureConnections counts the clients of the services, and returns the watch that follows from their last meters.
func (k *nameKeeper) measureConnections(
	ctx context.Context, sites []*nameSite, services []*autoscaling.Group, last map[autoscaling.UID]plan.ConnectionMeter,
) connectionWatch {
	w := connectionWatch{
		meters: map[autoscaling.UID]plan.ConnectionMeter{}, verdicts: map[autoscaling.UID]plan.ConnectionVerdict{},
	}
	for _, g := range services {
		counts := k.countClients(ctx, sites, g)
		w.counted = time.Now()
		meter := last[g.UID]
		meter.Judge(k.t.State.View().Reader, g, counts, autoscaling.TimeOf(w.counted), w.verdicts)
		w.meters[g.UID] = meter
	}
	return w
}

// countClients returns the connections to the group by machine, without those on hosts that do not respond.
func (k *nameKeeper) countClients(ctx context.Context, sites []*nameSite, g *autoscaling.Group) map[string]int {
	ctx, cancel := context.WithTimeout(ctx, slowSite)
	defer cancel()
	bySite := make([]map[string]int, len(sites))
	var calls sync.WaitGroup
	for n, s := range sites {
		calls.Go(func() {
			keeper := k.keepers[s.at.Provider]
			var err error
			bySite[n], err = keeper.NameClients(ctx, s.at.Host, k.t.fence.Cluster, g.Namespace, g.ServiceNames)
			if err != nil {
				k.t.log.Debug("connections not counted", "group", g.ID, "host", s.at.Host, "error", err)
			}
		})
	}
	calls.Wait()
	all := map[string]int{}
	for _, counts := range bySite {
		for machine, count := range counts {
			all[machine] += count
		}
	}
	return all
}
