package upkeep

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// Forecast returns the capacity that the group's predictive rules will ask for within the lead time; 0: unknown.
type Forecast func(group autoscaling.UID, lead time.Duration) int32

// leavePatience is how long the room of a leaving instance counts as free. No host is bought for so short a time.
const leavePatience = 2 * time.Minute

// failingHostAge is until which age a host stays while launches fail on it. Another one would have the same image.
const failingHostAge = 6 * time.Hour

// drainRetryPause is how long a host stays after a drain has moved instances in vain.
const drainRetryPause = 24 * time.Hour

// census translates the state into the input of a host group's decision.
type census struct {
	hostplan.Input
	r    fsm.Reader
	room *admission.Room
	byID map[string]*hostplan.Host
	// pinned are the hosts whose Keeper is an instance that cannot move, unless a refresh is about to move it.
	pinned []*hostplan.Host
}

func takeCensus(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, forecast Forecast) census {
	market := admission.MarketOf(r, g, now)
	c := census{r: r, room: admission.RoomFor(r, g, now), byID: map[string]*hostplan.Host{}, Input: hostplan.Input{
		Now: now, Settings: g.HostGroup, Offers: market.Offers, Balanced: g.ZonePolicy != autoscaling.ZonePriority,
		MayBuy: int(market.Room), MayRelease: int(r.Counts(g.UID).Serving - g.Min),
	}}
	c.addHosts(g)
	lead := assess.LaunchTime(r, g)
	for other := range r.Groups("") {
		expected := int32(0)
		if forecast != nil && mayLaunch(r, other) && !other.DemandSize.IsYoung(now) {
			expected = min(forecast(other.UID, lead), other.Max)
		}
		if expected+other.Desired+r.Counts(other.UID).InstancesAndJobs() == 0 {
			continue
		}
		if w := c.addGroup(other); w != nil {
			w.Expected = c.instancesFor(other, expected-other.Desired)
			w.ExpectsGrowth = expected > assess.GrowthThreshold(r, other)
		}
	}
	return c
}

func (c *census) addHosts(g *autoscaling.Group) {
	for h := range c.r.Hosts(g.HostGroup.Provider) {
		if !h.IsBought() {
			c.Hosts = append(c.Hosts, hostplan.Host{Shape: admission.ShapeOf(h), ID: h.ID, Closed: c.closure(h) != ""})
		}
	}
	for i := range c.r.Instances(g.UID) {
		switch h := assess.HostOf(c.r, i); {
		case !assess.IsStaying(i):
		case h != nil:
			c.Hosts = append(c.Hosts, c.boughtHost(g, i, h))
		case !i.Replacing(): // the room of a replacement is for the instances of another host
			c.Hosts = append(c.Hosts, hostplan.Host{Shape: admission.ShapeOf(admission.FutureHost(c.r, i)), Kind: hostplan.Coming})
		}
	}
	for n := range c.Hosts {
		if h := &c.Hosts[n]; h.Kind != hostplan.Coming {
			c.byID[h.ID] = h
			h.Load = c.room.On(c.r.Host(g.HostGroup.Provider, h.ID))
		}
	}
}

func (c *census) boughtHost(g *autoscaling.Group, i *autoscaling.Instance, h *autoscaling.Host) hostplan.Host {
	closure := c.closure(h)
	host := hostplan.Host{
		Shape: admission.ShapeOf(h), ID: h.ID, Kind: hostplan.Bought, Closed: closure != "",
		PaidUntil: c.r.Catalog(i.Provider).PaidUntil(i, c.Now), Verdict: verdictOf(h),
	}
	isOccupied := c.r.StayingOnHost(h.Provider, h.ID) > 0
	hold := disruption.Decide(c.r, g, i, disruption.GiveBack, c.Now)
	switch moving := moves.From(c.r, h); {
	case moving != nil:
		host.Keeper = note.MoveKeepsHost(moving.Name)
	case !hold.MayGo():
		host.Keeper = hold.Why()
	case host.Closed && isOccupied && !h.Rests(c.Now):
		host.Keeper = closure
	case admission.FailsLately(h, c.Now) && c.Now.Sub(i.CreateTime) < failingHostAge:
		host.Keeper = note.HostDegraded(h.ID, h.LaunchFailures, h.LaunchError)
	case g.State != autoscaling.GroupActive:
		host.Keeper = note.GroupPaused(g.ID)
	case assess.Suspends(g, autoscaling.ProcessTerminate):
		host.Keeper = note.TheProcessIsSuspended(autoscaling.ProcessTerminate)
	case g.Refresh.Runs() || c.r.Counts(g.UID).Replacing > 0:
		host.Busy = note.HostsAreReplaced()
	}
	return host
}

// closure returns why the host would take no instances even if its host group wanted that.
func (c *census) closure(h *autoscaling.Host) note.Note {
	switch {
	case h.Missing || h.IsSilent():
		return note.HostIsSilent(h.ID)
	case h.Cordoned && !h.Bought.Emptying:
		return note.HostIsCordoned(h.ID)
	case h.Rests(c.Now):
		return note.HostRests(h.ID, h.RetryTime)
	}
	return ""
}

// addGroup adds the group's instances and jobs. It returns the workload of its launches; nil: they go to another provider.
func (c *census) addGroup(g *autoscaling.Group) *hostplan.Workload {
	w := c.addWorkload(g, assess.ConfigurationOf(c.r, g))
	isKnown := func(h *autoscaling.Host) bool { return h.Provider == c.Settings.Provider }
	if w == nil && !g.Refresh.Runs() && !slices.ContainsFunc(slices.Collect(c.r.HostsOfGroup(g.UID)), isKnown) {
		return nil
	}
	replaced := assess.BeingReplaced(c.r, g.UID)
	immobile := replace.ObstacleToLaunchFirst(c.r, g, c.Now).Note()
	if immobile == "" && g.Refresh.Runs() {
		immobile = note.IsDeploying()
	}
	decider := disruption.NewDecider(c.r, g, c.Now, nil)
	displaced, expired := 0, 0
	for i := range c.r.Instances(g.UID) {
		moves := assess.IsStaying(i) && !i.Warm && !replaced[i.ID]
		if i.Provider == c.Settings.Provider {
			c.addInstance(g, i, w, moves, immobile)
		}
		if i.Provider == c.Settings.Provider && moves {
			c.awaitWindow(g, i, decider.Opening(disruption.GiveBack))
		}
		if moves && c.isDisplaced(g, i) {
			displaced++
		} else if moves && decider.IsExpired(i) {
			expired = 1 // they can take turns
		}
	}
	if len(replaced) > 0 && displaced+expired == 0 {
		c.freeReplaced(g, replaced)
	}
	c.addJobs(g)
	for _, s := range g.StandIns {
		if h := c.byID[s.Host]; h != nil {
			h.Keeper = note.MachineUnrecorded(s.MachineID)
		}
	}
	if mayLaunch(c.r, g) {
		c.addSurge(g)
	}
	if w != nil && mayLaunch(c.r, g) {
		c.addMissing(g, w, displaced)
		c.addExpired(g, w, min(expired, int(replace.SurgeAhead(c.r, g))))
	}
	c.addReservation(g, w)
	return w
}

// addMissing adds the instances that the group lacks, and those that need another host. Those that have kept their room are
// counted there.
func (c *census) addMissing(g *autoscaling.Group, w *hostplan.Workload, displaced int) {
	missing := c.instancesFor(g, rentedCapacity(g, c.Now)-assess.StandingCapacity(c.r, g.UID)+c.r.Counts(g.UID).ToLaunch)
	if missing+displaced == 0 {
		return
	}
	beforeGrowth := min(missing+displaced, int(admission.InstancesBeforeGrowth(c.r, g)))
	w.Repairs = min(beforeGrowth, int(admission.InstancesAtOnce(c.r, g)))
	w.Pending = beforeGrowth - w.Repairs
	w.Growth = missing + displaced - beforeGrowth
	for place, size := range admission.FreedRoom(c.r, g) {
		if h := c.byID[place.Host]; h != nil && beforeGrowth > 0 { // these launches stand for it
			h.Load.Kept = h.Load.Kept.Plus(size, -1)
		}
	}
	places := admission.UnusedPlaces(c.r, g, c.Settings.Provider)
	for _, id := range slices.Sorted(maps.Keys(places)) {
		unused := places[id]
		h := c.byID[id]
		if h == nil || int(unused.Instances) > w.Repairs || !h.Readmits(w, unused) {
			continue
		}
		h.Taken = h.Taken.Plus(unused, 1)
		h.Load.Kept.Limits = h.Load.Kept.Limits.Plus(unused, -1)
		h.Keeper = cmp.Or(h.Keeper, note.HostNeededBy(w.Group))
		w.Repairs -= int(unused.Instances)
	}
}

func (c *census) addExpired(g *autoscaling.Group, w *hostplan.Workload, n int) {
	if n > 0 && admission.ReplacementStart(c.r, g, c.Now, disruption.Age).IsGrowth() {
		w.Growth += n
		return
	}
	w.Pending += n
}

// addReservation counts what a group that runs only on own hosts has reserved, so that hosts are rented for others.
// The pending launch of any other group has that effect. w may be nil.
func (c *census) addReservation(g *autoscaling.Group, w *hostplan.Workload) {
	if g.Reservation == nil || w == nil || !w.FixedOnly || c.byID[g.Reservation.Host] == nil {
		return
	}
	h := c.byID[g.Reservation.Host]
	unused := admission.UnusedReservation(c.r, g, c.r.Host(c.Settings.Provider, h.ID))
	h.Taken = h.Taken.Plus(unused, 1)
	w.Repairs = max(0, w.Repairs-int(unused.Instances))
}

// rentedCapacity returns the desired capacity that hosts are rented for. A young demand size may be a burst, which would
// be over before its host arrives.
func rentedCapacity(g *autoscaling.Group, now autoscaling.Time) int32 {
	if g.DemandSize.IsYoung(now) {
		return min(g.Desired, max(g.DemandSize.RaisedFrom, g.Min))
	}
	return g.Desired
}

func (c *census) addWorkload(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *hostplan.Workload {
	if v == nil || v.Template.Provider != c.Settings.Provider || g.State == autoscaling.GroupDeleted {
		return nil
	}
	w := admission.WorkloadOf(c.r, c.Settings, g, v)
	c.Workloads = append(c.Workloads, w)
	return w
}

// addInstance adds an instance to its host. With moves, a drain would launch a replacement of the workload, or nil.
func (c *census) addInstance(g *autoscaling.Group, i *autoscaling.Instance, w *hostplan.Workload, moves bool, immobile note.Note) {
	h := c.byID[i.Host]
	yields := i.Warm && g.State == autoscaling.GroupActive && !assess.Suspends(g, autoscaling.ProcessTerminate)
	if h == nil {
		return
	}
	if yields || c.leavesSoon(i) {
		h.Load = c.room.Without(h.Load, i)
		return
	}
	h.Taken = h.Taken.Plus(i.Taken(), 1)
	if moves && w != nil {
		h.Movable = append(h.Movable, w)
	} else if w != nil && w.OnePerHost { // it needs no other place, but keeps its group out of this one
		h.Movable = append(h.Movable, &hostplan.Workload{Group: w.Group})
	}
	if hold := disruption.Decide(c.r, g, i, disruption.GiveBack, c.Now); !hold.MayGo() {
		immobile = hold.Why()
	} else if i.State == autoscaling.Standby {
		immobile = note.IsOnStandby()
	} else if c.movedInVain(i) || c.movedBack(i) {
		h.Keeper = note.HostNeededBy(g.Namespace + "/" + g.ID)
	}
	if immobile != "" && h.Keeper == "" && assess.IsStaying(i) {
		h.Keeper = note.HostKeptBy(i.ID, g.Namespace+"/"+g.ID, immobile)
		if !g.Refresh.Runs() {
			c.pinned = append(c.pinned, h)
		}
	}
}

// awaitWindow delays the drain of the instance's host until the opening. A drain that has begun goes on.
func (c *census) awaitWindow(g *autoscaling.Group, i *autoscaling.Instance, opening autoscaling.Time) {
	if h := c.byID[i.Host]; h != nil && h.Busy == "" && c.Now < opening {
		h.Busy = note.HostKeptBy(i.ID, g.Namespace+"/"+g.ID, note.AwaitsWindow(opening))
	}
}

// movedInVain reports whether the instance has left a host within a day whose drain was then given up. It may have
// taken the room that another one needed, and would do so again on its way back.
func (c *census) movedInVain(i *autoscaling.Instance) bool {
	old := c.r.Instance(i.Group, i.Replaces)
	if old == nil || c.Now.Sub(i.CreateTime) > drainRetryPause {
		return false
	}
	h := c.r.Host(old.Provider, old.Host)
	return h.IsBought() && h.OpenSince >= i.CreateTime
}

// movedBack reports whether zone rebalancing has put the instance on a rented host that was reopened within a day, as
// after a cancelled drain. That restores the placement with which the drain failed, so the next one would fail, too.
func (c *census) movedBack(i *autoscaling.Instance) bool {
	if i.Replaces == "" {
		return false
	}
	h := c.r.Host(i.Provider, i.Host)
	if !h.IsBought() || i.CreateTime < h.OpenSince || c.Now.Sub(h.OpenSince) > drainRetryPause {
		return false
	}
	machine := c.r.Instance(h.Bought.Group, autoscaling.InstanceID(h.ID))
	wasReopened := machine != nil && h.OpenSince > machine.StateTime
	if !wasReopened {
		return false
	}
	a := c.r.Activity(i.Activity)
	return a != nil && a.Kind == autoscaling.Rebalance
}

// freeReplaced counts the CPU and memory of instances as free while their replacements start, so that no host is rented
// for the time of a move. It frees nothing if further moves of the group would take that capacity again.
func (c *census) freeReplaced(g *autoscaling.Group, replaced map[autoscaling.InstanceID]bool) {
	if g.Refresh.Runs() {
		return
	}
	if shouldRebalance(g) {
		if zones := replace.ZoneBalanceOf(c.r, g); zones.Uneven() != "" {
			return
		}
	}
	for i := range c.r.ReplacingInstances(g.UID) {
		if !replaced[i.Replaces] || c.Now.Sub(i.CreateTime) >= leavePatience {
			continue
		}
		old := c.r.Instance(g.UID, i.Replaces)
		if h := c.byID[old.Host]; h != nil && old.Provider == c.Settings.Provider && !h.Emptying {
			freed := old.Taken()
			freed.Instances = 0 // the host is not vacant before the instance has left
			h.Taken = h.Taken.Plus(freed, -1)
			h.Load = c.room.Without(h.Load, old)
		}
	}
}

func (c *census) leavesSoon(i *autoscaling.Instance) bool {
	return i.State.LeavingForGood() && c.Now.Sub(i.StateTime) < leavePatience && !disruption.MayBeBusy(c.r.Group(i.Group), i)
}

// isDisplaced reports whether the instance needs another host. Those on a needless one do not: they can stay.
func (c *census) isDisplaced(g *autoscaling.Group, i *autoscaling.Instance) bool {
	h := c.r.Host(i.Provider, i.Host)
	isDrained := disruption.Drains(c.r, g, h, i, c.Now) && !h.Bought.Emptying && i.State != autoscaling.Standby
	return isDrained || i.HostLost
}

func (c *census) addJobs(g *autoscaling.Group) {
	for j := range c.r.Jobs(g.UID) {
		h := c.byID[j.Host]
		if h != nil && j.Provider == c.Settings.Provider {
			h.Busy = note.HostRunsJob(j.ID)
			if !c.leavesSoon(j) {
				h.Taken = h.Taken.Plus(j.Taken(), 1)
			} else {
				h.Load = c.room.Without(h.Load, j)
			}
		}
		if j.State != autoscaling.Initial || admission.RoomInQuota(c.r, g) == 0 {
			continue
		}
		if admission.IsForOwnHosts(c.r, j) {
			continue
		}
		if w := c.addWorkload(g, c.r.ConfigurationVersion(j.Configuration, j.Version)); w != nil {
			w.Group, w.OnePerHost, w.Pending = w.Group+" (job)", false, 1
		}
	}
}

// addSurge adds the next wave of a refresh, whose version may have another size.
func (c *census) addSurge(g *autoscaling.Group) {
	if !g.Refresh.Runs() || g.Refresh.Is(autoscaling.RefreshBaking) || describeFreeze(g) != "" {
		return
	}
	if w := c.addWorkload(g, assess.ConfigurationOf(c.r, versions.AtRefreshGoal(g))); w != nil {
		left := g.Refresh.Remaining - c.r.Counts(g.UID).Replacing
		w.Pending = c.instancesFor(g, min(replace.SurgeAhead(c.r, g), left))
	}
}

// instancesFor returns how many instances the group would launch for the capacity.
func (c *census) instancesFor(g *autoscaling.Group, capacity int32) int {
	if admission.BarrierOf(c.r, g).Is(assess.ByFailedPreDeploy) {
		return 0
	}
	n := min(admission.InstancesFor(c.r, g, max(0, capacity)), admission.RoomInQuota(c.r, g))
	return int(admission.AllowedLaunches(c.r, g, n))
}

func mayLaunch(r fsm.Reader, g *autoscaling.Group) bool {
	return admission.ObstacleOf(r, g, 0, ^assess.Halts) == nil
}
