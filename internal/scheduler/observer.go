package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// observer repeatedly lists the machines of one compute provider's hosts and compares them
// with the state. A provider without hosts has one host without an id here. Before the first
// listing of a host in the term, no machine is made or removed there.
type observer struct {
	t        *term
	provider string
	compute  providers.Compute
	kick     chan struct{}
	answers  chan answer
	extras   sync.Map // the ids of the extra machines that are being removed
	joining  sync.Map // the ids of the instances for which joinHost runs

	mu      sync.Mutex
	waiting map[string][]func()    // by host: called after its next listing is compared
	changed map[string]bool        // hosts where something has changed since their last listing began
	watched map[string]bool        // hosts whose changes the provider notices
	shown   map[string]watchedHost // the hosts as of the last comparison
	// measuredSince is since when all hosts have answered each request for their usage; zero: one has not.
	measuredSince time.Time

	// The goroutine of run owns the rest.
	hosts     map[string]*watchedHost
	err       error     // of the last call for the hosts
	round     time.Time // when the latest listings began
	taken     bool      // a host was listed in this term
	inventory plan.Inventory
	judged    bool      // whether the provider can be reached is known
	down      note.Note // why it cannot; empty: it can
	told      time.Time // when a group was last told that it cannot
	toldUp    bool      // the groups were told that it can
	// lastReleased is the released machine that was inspected last, lookedAtReleased the time.
	lastReleased     string
	lookedAtReleased time.Time
	standIns         []autoscaling.UID // the groups that have some; only the confirmation of a restore adds any
}

const (
	failuresUntilDown = 2
	// listingShare bounds the time that listing and comparing may take: a twentieth.
	listingShare = 20
	// earlyShare is listingShare for hosts where something has changed: a quarter.
	earlyShare = 4
	// restInterval is the number of intervals between listings of watched hosts at rest.
	restInterval = 5
	tellEvery    = 10 * time.Second
)

func newObserver(t *term, provider string, c providers.Compute) *observer {
	_, doubts := c.(providers.Finder)
	return &observer{
		t: t, provider: provider, compute: c, kick: make(chan struct{}, 1), answers: make(chan answer),
		waiting: map[string][]func(){}, changed: map[string]bool{}, watched: map[string]bool{}, hosts: map[string]*watchedHost{},
		inventory: plan.Inventory{Provider: provider, Lag: t.Limits.VisibilityLag, Doubts: doubts},
		standIns:  withStandIns(t.State.View()),
	}
}

// afterListing runs fn once a listing of the host that began after this call has been
// compared, and asks for one.
func (o *observer) afterListing(host string, fn func()) {
	o.mu.Lock()
	o.waiting[host] = append(o.waiting[host], fn)
	o.mu.Unlock()
	o.listSoon()
}

// listSoon ends the pause before the next listing.
func (o *observer) listSoon() {
	select {
	case o.kick <- struct{}{}:
	default:
	}
}

func (o *observer) run(ctx context.Context) {
	o.t.inherit(o.provider, o.compute)
	o.reportContact()
	for ctx.Err() == nil {
		answers := o.list(ctx)
		began := time.Now()
		o.compare(ctx, answers)
		o.t.ports.keep(ctx, o.provider)
		pause := max(o.t.Limits.ObserveInterval, o.pauseAfter(time.Since(began), listingShare))
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-o.kick:
			// At most ten listings per interval, even if many calls time out.
			_ = providers.Pause(ctx, o.t.Limits.ObserveInterval/10)
		}
		timer.Stop()
	}
}

// compare compares the listings with the state and reports what follows.
func (o *observer) compare(ctx context.Context, answers []answer) {
	if ctx.Err() != nil {
		return
	}
	o.recordTakesHosts(ctx)
	answers = o.accept(ctx, answers)
	o.recordMeasuresMemory(ctx)
	o.judge()
	o.tell()
	o.loseHosts(ctx)
	o.fenceHosts(ctx)
	o.blockDrains()
	o.removeHosts()
	o.joinHosts(ctx)
	o.reportContact()
	if len(answers) == 0 {
		o.show()
		return
	}
	now := o.t.State.View()
	listing := plan.Listing{Whole: len(answers) == len(o.hosts), Now: now}
	for _, a := range answers {
		listing.Hosts = append(listing.Hosts, plan.HostListing{
			Host: a.host.id, Machines: a.listing.Machines, Before: a.before, Began: a.began.Sub(o.t.began),
		})
	}
	o.removeExtras(ctx, &listing)
	facts, strangers := o.inventory.Compare(listing)
	releasesCalls := func(a answer) bool { return len(a.waiting) > 0 || !o.host(a.host.id).listed }
	if slices.ContainsFunc(answers, releasesCalls) { // they must know what became of calls whose answers were lost
		o.t.reporter.await(ctx, facts)
	} else {
		o.t.reporter.all(facts)
	}
	asking, cancel := context.WithTimeout(ctx, o.t.callTimeout(o.compute))
	defer cancel()
	o.t.reporter.all(o.confirmLosses(asking))
	o.orphans(asking, &listing, strangers)
	o.dropStandIns(asking, &listing)
	for _, a := range answers {
		for _, fn := range a.waiting {
			fn()
		}
	}
	if !o.taken {
		o.taken = true
		o.t.log.Info("provider taken over", "provider", o.provider, "machines", o.inventory.Len())
	}
	o.show()
	o.t.post(o.resume)
	o.lookAtReleased(ctx, now)
}

// resume lets the lanes of the hosts that respond continue.
func (o *observer) resume(ctx context.Context) {
	for key, l := range o.t.lanes {
		if h := o.host(key.host); key.provider == o.provider && h.responds() {
			l.breaker.listed()
			l.staff(ctx)
		}
		if key.provider == o.provider && l.isObsolete() {
			delete(o.t.lanes, key)
		}
	}
}

// judge finds out whether the provider counts as unreachable: none of its hosts responds.
func (o *observer) judge() {
	if o.err == nil && len(o.hosts) == 0 { // its groups lack capacity instead
		o.judged, o.down = true, ""
		return
	}
	err := o.err
	for _, id := range slices.Sorted(maps.Keys(o.hosts)) {
		switch h := o.hosts[id]; {
		case o.err != nil:
		case h.listed && !h.isDown():
			o.judged, o.down = true, ""
			return
		case !h.isDown():
			return // it may still respond
		case err == nil:
			err = h.err
		}
	}
	if message := note.ProviderUnreachable(o.provider, err); message != o.down {
		o.judged, o.down = true, message
		o.t.log.Warn("provider unreachable", "provider", o.provider, "error", err)
	}
}

// tell reports on the provider's groups whether it can be reached. While it cannot, new groups are told
// in each round. A recovery waits until the last report of the outage is tellEvery old, and so is in the state.
func (o *observer) tell() {
	if !o.judged || o.down == "" && (o.toldUp || time.Since(o.told) < tellEvery) {
		return
	}
	v := o.t.State.View()
	for g := range v.Groups("") {
		told := toldDown(g, o.provider)
		switch {
		case told != "" && (o.down == "" || assess.ProviderOf(v.Reader, g) != o.provider):
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordProviderUp(tx, g.UID) }})
		case o.down != "" && told != o.down && assess.ProviderOf(v.Reader, g) == o.provider:
			message := o.down
			o.told = time.Now()
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordProviderDown(tx, g.UID, o.provider, message) }})
		}
	}
	o.toldUp = o.down == "" // nothing to report until it fails again
}

// toldDown returns the message of the group's condition about the provider, if any.
func toldDown(g *autoscaling.Group, provider string) note.Note {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionProviderDown && c.Reason == provider {
			return c.Message
		}
	}
	return ""
}
