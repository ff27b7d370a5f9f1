package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// check verifies every CheckInterval that the pools and lists of each group exist
// and respond, and that hosts are prepared for its machines. It reports problems as a condition of the group. Each pool and list
// is checked once per round, even if several groups use it.
func (t *term) check(ctx context.Context) {
	if t.Checks == nil {
		return
	}
	t.checkGroups(ctx)
	for providers.Pause(ctx, t.Limits.CheckInterval) == nil {
		t.checkGroups(ctx)
	}
}

func (t *term) checkGroups(ctx context.Context) {
	view := t.State.View()
	problems := map[plan.SetKey]note.Note{}
	ask := func(key plan.SetKey) note.Note {
		problem, asked := problems[key]
		if !asked {
			problem = t.checkSet(ctx, key)
			problems[key] = problem
		}
		return problem
	}
	for g := range view.Groups("") {
		if ctx.Err() != nil {
			return
		}
		var found []any
		for _, b := range g.Balancers {
			if p := ask(plan.SetKey{Kind: plan.Pool, Provider: b.Provider, Name: b.Pool}); p != "" {
				found = append(found, note.PoolProblem(b.Provider, b.Pool, p))
			}
		}
		for _, l := range g.AccessLists {
			if p := ask(plan.SetKey{Kind: plan.List, Provider: l.Provider, Name: l.List}); p != "" {
				found = append(found, note.ListProblem(l.Provider, l.List, p))
			}
		}
		if v := assess.ConfigurationOf(view.Reader, g); v != nil {
			found = append(found, t.preparer.problems(g, v)...)
		}
		if len(found) > 0 || assess.HasCondition(g, autoscaling.ConditionDependencyMissing) {
			message := note.Note("")
			if len(found) > 0 {
				message = note.All(found...)
			}
			t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordDependencies(tx, g.UID, message) }})
		}
	}
}

func (t *term) checkSet(ctx context.Context, key plan.SetKey) note.Note {
	ctx, cancel := context.WithTimeout(ctx, t.Limits.CallTimeout)
	defer cancel()
	if key.Kind == plan.Pool {
		return t.Checks.CheckPool(ctx, key.Provider, key.Name).Problem
	}
	return t.Checks.CheckList(ctx, key.Provider, key.Name).Problem
}

// sweepEvery is the time between full sweeps. sweepAtOnce is the most records that
// one function of the writer deletes.
const (
	sweepEvery  = time.Hour
	sweepAtOnce = 500
)

// sweep deletes records that are too old or exceed their limits: requests, ended
// activities, final instances, deleted groups and configurations, images, dead letters and samples. It also
// has all lists and pools written again every RewriteEvery, in case another
// program changed them.
func (t *term) sweep(ctx context.Context) {
	hourly := time.Now()
	t.updateAccounts(ctx)
	for providers.Pause(ctx, t.Limits.RewriteEvery) == nil {
		t.post(t.rewrite)
		all := time.Since(hourly) >= sweepEvery
		if all {
			hourly = time.Now()
		}
		t.sweepRequests(ctx)
		view := t.State.View()
		if len(upkeep.DueConfigurations(view.Reader, 1)) > 0 {
			t.sweepSome(ctx, func(tx *fsm.Tx) int { return upkeep.SweepConfigurations(tx, sweepAtOnce) })
		}
		if len(upkeep.ImageChanges(view.Reader, t.Now(), 1)) > 0 {
			t.sweepSome(ctx, func(tx *fsm.Tx) int { return upkeep.SweepImages(tx, sweepAtOnce) })
		}
		if all {
			t.updateAccounts(ctx)
			for g := range view.Groups("") {
				t.sweepGroup(ctx, g.UID)
			}
			for g := range view.DeletedGroups("", "") {
				t.sweepGroup(ctx, g.UID)
			}
			for target := range view.NotificationTargets("") {
				t.sweepSome(ctx, func(tx *fsm.Tx) int { return upkeep.SweepTarget(tx, target.UID, sweepAtOnce) })
			}
		}
		t.Samples.Forget(func(uid autoscaling.UID) bool {
			g := view.Group(uid)
			return g != nil && g.State != autoscaling.GroupDeleted
		})
	}
}

func (t *term) sweepRequests(ctx context.Context) {
	for r := range t.State.View().Requests() { // the oldest first
		if t.Now() < r.Time.Add(upkeep.RetainRequests) {
			return
		}
		break
	}
	t.sweepSome(ctx, func(tx *fsm.Tx) int { return upkeep.SweepRequests(tx, sweepAtOnce) })
}

func (t *term) sweepGroup(ctx context.Context, group autoscaling.UID) {
	t.sweepSome(ctx, func(tx *fsm.Tx) int { return upkeep.SweepGroup(tx, group, sweepAtOnce) })
}

// sweepSome calls work until it deletes fewer than sweepAtOnce records.
func (t *term) sweepSome(ctx context.Context, work func(tx *fsm.Tx) int) {
	for n := sweepAtOnce; n >= sweepAtOnce; {
		if err := t.record(ctx, func(tx *fsm.Tx) { n = work(tx) }); err != nil {
			if ctx.Err() == nil {
				t.complain("not swept", err)
			}
			return
		}
	}
}
