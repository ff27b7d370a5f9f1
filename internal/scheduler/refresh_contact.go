package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// sightings returns what this leader sees of the machines of the group's instances in service.
func (t *term) sightings(r fsm.Reader, g *groupState, now autoscaling.Time) map[autoscaling.InstanceID]judge.Sighting {
	all := map[autoscaling.InstanceID]judge.Sighting{}
	for i := range r.Instances(g.uid) {
		if i.State == autoscaling.InService {
			seen := t.sighting(g, i, now)
			seen.PassesCheck = t.passesCheck(i)
			all[i.ID] = seen
		}
	}
	return all
}

// passesCheck leaves out the pools whose status cannot be read. The state keeps their last results.
func (t *term) passesCheck(i *autoscaling.Instance) bool {
	isUnread := func(b autoscaling.BalancerAttachment) bool {
		s := t.sets[plan.SetKey{Kind: plan.Pool, Provider: b.Provider, Name: b.Pool}]
		return s == nil || !s.hasStatus
	}
	checked := *i
	checked.Balancers = slices.DeleteFunc(slices.Clone(i.Balancers), isUnread)
	return upkeep.PassesCheck(t.State.View().Reader, t.Operations.Platform, &checked)
}

// askedListing is the listing of a host that a refresh has asked for.
type askedListing struct {
	pending bool
	after   autoscaling.Time // the last good one began after that time, and what it showed is in the state
}

// askForListings has the hosts of the instances listed, and then makes a pass over the group. A Sighter keeps its own pace.
func (t *term) askForListings(g *groupState, unseen []*autoscaling.Instance, now autoscaling.Time) {
	for _, i := range unseen {
		o := t.observed[i.Provider]
		key := laneKey{provider: i.Provider, host: i.Host}
		if o == nil || g.listings[key].pending {
			continue
		}
		if _, ok := o.compute.(providers.Sighter); ok {
			continue
		}
		g.listings[key] = askedListing{pending: true, after: g.listings[key].after}
		o.afterListing(i.Host, func() {
			t.post(func(context.Context) {
				g.listings[key] = askedListing{after: now}
				t.mark(g)
			})
		})
	}
}

func (t *term) sighting(g *groupState, i *autoscaling.Instance, now autoscaling.Time) judge.Sighting {
	o := t.observed[i.Provider]
	if o == nil {
		return judge.Sighting{}
	}
	if sighter, ok := o.compute.(providers.Sighter); ok {
		seen := sighter.LastSighting(i.MachineID)
		return judge.Sighting{Until: clusterTime(seen.Until, now), Since: clusterTime(seen.Since, now)}
	}
	if h := o.host(i.Host); h.responds() {
		return judge.Sighting{Until: g.listings[laneKey{provider: i.Provider, host: i.Host}].after}
	}
	return judge.Sighting{}
}

// clusterTime converts a time of this node's clock. The zero time becomes Never.
func clusterTime(local time.Time, now autoscaling.Time) autoscaling.Time {
	if local.IsZero() {
		return autoscaling.Never
	}
	return now.Add(-time.Since(local))
}
