package scheduler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// An instance may pass its health checks and still fail its work. This file keeps, in the leader's memory, how many requests or
// tasks each instance has ended and how many of them failed: its "series" of outcomes. Package outcome uses the series to find
// an outlier, an instance that fails more than its peers, and to compare a refresh's new instances with the old ones. Requests
// are counted by each process of a load balancer, and tasks by the instance, which tells them in its answer to the busy check.

// outcomes has the series of all groups. Its sources report running totals, and it keeps the increases between two readings.
type outcomes struct {
	// requestTotals has the last totals that each balancer process has reported, by instance. Only measureTraffic uses it.
	requestTotals map[poolProcess]map[string]outcome.Counts

	mu         sync.Mutex
	groups     map[groupKind]*groupOutcomes
	taskTotals map[autoscaling.InstanceID]outcome.Counts
	modes      map[poolKey]poolMode // of the pools that have been read
	sweepTime  autoscaling.Time
}

type poolMode struct{ isTCP, countsOutcomes bool }

type groupKind struct {
	group autoscaling.UID
	kind  outcome.Kind
}

type groupOutcomes struct {
	series map[autoscaling.InstanceID]outcome.Series
	// endTime and failureTime are those of the last readings that had an outcome, and a failure.
	endTime, failureTime autoscaling.Time
	report               outcome.Report
}

func newOutcomes() *outcomes {
	return &outcomes{
		requestTotals: map[poolProcess]map[string]outcome.Counts{},
		modes:         map[poolKey]poolMode{},
		groups:        map[groupKind]*groupOutcomes{},
		taskTotals:    map[autoscaling.InstanceID]outcome.Counts{},
	}
}

// endedBetween returns the increase from the totals was to the totals is. If a count has fallen, or more have failed than ended,
// the counters were reset in between, and all of the new totals are the increase.
func endedBetween(was, is outcome.Counts) outcome.Counts {
	more := outcome.Counts{Ended: is.Ended - was.Ended, Failed: is.Failed - was.Failed}
	if more.Failed < 0 || more.Ended < more.Failed {
		return is
	}
	return more
}

// addRequests records the increases in a reading of all pools. It skips instances that are leaving, since stopping them fails
// their open requests. The first totals of a balancer process may include old failures. They count only in an instance's first
// reading, which stands for its whole life; in a later one they would pass for recent.
func (o *outcomes) addRequests(r fsm.Reader, pools map[poolKey]reading, now autoscaling.Time) {
	type increases struct {
		known, first outcome.Counts // by whether the process had been read before
		isSticky     bool
		awaited      int64
	}
	round := map[string]increases{}
	modes := map[poolKey]poolMode{}
	for key, pool := range pools {
		for name, process := range pool.processes {
			if !process.Silent {
				modes[key] = poolMode{modes[key].isTCP || process.IsTCP, modes[key].countsOutcomes || process.Outcomes != nil}
			}
			if process.Outcomes == nil {
				continue
			}
			was, isKnown := o.requestTotals[poolProcess{key, name}]
			o.requestTotals[poolProcess{key, name}] = process.Outcomes
			for id, is := range process.Outcomes {
				sum := round[id]
				if isKnown {
					sum.known = sum.known.Plus(endedBetween(was[id], is))
				} else {
					sum.first = sum.first.Plus(is)
				}
				sum.isSticky = sum.isSticky || process.IsSticky
				round[id] = sum
			}
			for id, open := range process.Awaited {
				sum := round[id]
				sum.awaited += int64(open)
				round[id] = sum
			}
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.Copy(o.modes, modes)
	for id, sum := range round {
		i := r.FindInstance(autoscaling.InstanceID(id))
		if i == nil || !i.State.Staying() {
			continue
		}
		g := o.of(i.Group, outcome.Requests)
		if _, wasRead := g.series[i.ID]; !wasRead {
			sum.known = sum.known.Plus(sum.first)
		}
		s := g.add(i, sum.known, now)
		s.IsSticky = sum.isSticky
		s.Awaited = sum.awaited
		g.series[i.ID] = s
	}
}

// addTasks takes the totals of an instance's busy check.
func (o *outcomes) addTasks(i *autoscaling.Instance, totals outcome.Counts, now autoscaling.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.of(i.Group, outcome.Tasks).add(i, endedBetween(o.taskTotals[i.ID], totals), now)
	o.taskTotals[i.ID] = totals
}

// of returns the outcomes of a group, for a change. The caller holds mu.
func (o *outcomes) of(group autoscaling.UID, kind outcome.Kind) *groupOutcomes {
	key := groupKind{group, kind}
	if o.groups[key] == nil {
		o.groups[key] = &groupOutcomes{series: map[autoscaling.InstanceID]outcome.Series{}}
	}
	return o.groups[key]
}

func (g *groupOutcomes) add(i *autoscaling.Instance, more outcome.Counts, now autoscaling.Time) outcome.Series {
	g.series[i.ID] = g.series[i.ID].With(i, more, now)
	if more.Ended > 0 {
		g.endTime = now
	}
	if more.Failed > 0 {
		g.failureTime = now
	}
	return g.series[i.ID]
}

// judge renews the reports of the groups that have lately had a failure, and returns those that need a pass: for
// an outlier that is to be replaced, or for outcomes of a version on trial.
func (o *outcomes) judge(r fsm.Reader, now autoscaling.Time) (due []autoscaling.UID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sweep(r, now)
	for key, g := range o.groups {
		g.report = outcome.Report{}
		group := r.Group(key.group)
		if group == nil {
			continue
		}
		if now.Sub(g.failureTime) <= outcome.TaskWindow {
			g.report = upkeep.ReportOutcomes(r, group, maps.Values(g.series), key.kind, now)
		}
		hasNews := group.Refresh.IsOnTrial() && now.Sub(g.endTime) < outcome.Window
		if hasNews || upkeep.FailingDue(r, group, g.report.Outlier, now) {
			due = append(due, key.group)
		}
	}
	return due
}

// sweep drops the series of instances that have ended, except during a refresh of their group, which compares the new instances
// with those that it has replaced. The caller holds mu.
func (o *outcomes) sweep(r fsm.Reader, now autoscaling.Time) {
	if now.Sub(o.sweepTime).Abs() < outcome.Window {
		return
	}
	o.sweepTime = now
	for key, g := range o.groups {
		if group := r.Group(key.group); group != nil && group.Refresh.Advances() {
			continue
		}
		for id := range g.series {
			if i := r.Instance(key.group, id); i == nil || i.State.Final() {
				delete(g.series, id)
				delete(o.taskTotals, id)
			}
		}
		if len(g.series) == 0 {
			delete(o.groups, key)
		}
	}
}

// series returns those of a group's instances in any order, also of those that have lately left.
func (o *outcomes) series(group autoscaling.UID, kind outcome.Kind) []outcome.Series {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Values(o.read(group, kind).series))
}

// read returns the outcomes of a group, which may be empty. The caller holds mu.
func (o *outcomes) read(group autoscaling.UID, kind outcome.Kind) groupOutcomes {
	if g := o.groups[groupKind{group, kind}]; g != nil {
		return *g
	}
	return groupOutcomes{}
}

// seesOnlyConnections reports whether the group has pools, and all were in TCP mode at the last reading.
func (o *outcomes) seesOnlyConnections(g *autoscaling.Group) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	isHTTP := func(b autoscaling.BalancerRef) bool { return !o.modes[poolKey{b.Provider, b.Pool}].isTCP }
	return len(g.Balancers) > 0 && !slices.ContainsFunc(g.Balancers, isHTTP)
}

// countsRequests reports whether an HTTP pool of the group counts the outcomes of each instance.
func (o *outcomes) countsRequests(g *autoscaling.Group) bool {
	return slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool {
		mode, _ := o.modeOf(poolKey{b.Provider, b.Pool})
		return mode.countsOutcomes && !mode.isTCP
	})
}

func (o *outcomes) modeOf(pool poolKey) (mode poolMode, isKnown bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	mode, isKnown = o.modes[pool]
	return mode, isKnown
}

// countsTasks reports whether the instance's busy check has had totals.
func (o *outcomes) countsTasks(id autoscaling.InstanceID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, isKnown := o.taskTotals[id]
	return isKnown
}

// lastTask returns when a busy check of the group has last shown that a task has ended.
func (o *outcomes) lastTask(group autoscaling.UID) autoscaling.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.read(group, outcome.Tasks).endTime
}

func (o *outcomes) report(group autoscaling.UID) outcome.Report {
	o.mu.Lock()
	defer o.mu.Unlock()
	report := o.read(group, outcome.Tasks).report
	report.Outlier = cmp.Or(o.read(group, outcome.Requests).report.Outlier, report.Outlier)
	return report
}

// judgeOutcomes takes a reading of all pools, and has a pass made over each group that needs one.
func (t *term) judgeOutcomes(pools map[poolKey]reading) {
	r := t.State.View().Reader
	now := t.Now()
	t.outcomes.addRequests(r, pools, now)
	for _, group := range t.outcomes.judge(r, now) {
		t.post(func(context.Context) { t.mark(t.group(group)) })
	}
}

// Failures returns what the outcomes of the group's instances say, if this node leads.
func (s *Scheduler) Failures(group autoscaling.UID) outcome.Report {
	if t := s.current.Load(); t != nil {
		return t.outcomes.report(group)
	}
	return outcome.Report{}
}
