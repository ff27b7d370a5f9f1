package scheduler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// workerInterval is how often a worker is asked while there is load, or while its check fails.
	workerInterval = time.Minute
	// firstAnswerInterval is how often it is asked while the group waits for a first answer.
	firstAnswerInterval = 2 * time.Second
)

// note remembers whether the group's workers are watched. It is called when the group has changed.
func (b *busyChecks) note(v fsm.View, group autoscaling.UID) {
	isWatched := assess.WatchesWorkers(v.Reader, v.Group(group))
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, was := b.busyTimes[group]; !isWatched {
		delete(b.busyTimes, group)
	} else if !was {
		b.busyTimes[group] = b.t.Now() // nothing is known of the time before
	}
}

// watch asks the workers of the watched groups until ctx ends.
func (b *busyChecks) watch(ctx context.Context) {
	for providers.Pause(ctx, firstAnswerInterval) == nil {
		b.mu.Lock()
		groups := slices.Collect(maps.Keys(b.busyTimes))
		b.mu.Unlock()
		for _, group := range groups {
			b.askDue(group)
		}
	}
}

// askDue queues the workers that have waited longest, and only the share of one turn, so that a check for which a
// decision waits finds a short queue.
func (b *busyChecks) askDue(group autoscaling.UID) {
	hasLoad := b.t.Progress(group).Load > 0
	r := b.t.State.View().Reader
	g := r.Group(group)
	now := b.t.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	var due []autoscaling.InstanceID
	for i := range r.Instances(group) {
		if !disruption.MayBeBusy(g, i) || !g.BusyCheckOf(i).IsAsked() || i.IsFinishing() {
			continue
		}
		asked := b.entry(i, now)
		pause, isWanted := asked.pause(r, g, i, hasLoad)
		if !isWanted && b.t.outcomes.countsTasks(i.ID) {
			pause, isWanted = idlePause(r, g), true
		}
		if !isWanted {
			continue
		}
		asked.want(now)
		if !asked.isQueued && now.Sub(asked.answer.AskTime).Abs() >= pause {
			due = append(due, i.ID)
		}
	}
	slices.SortStableFunc(due, func(x, y autoscaling.InstanceID) int {
		return cmp.Compare(b.instances[x].answer.AskTime, b.instances[y].answer.AskTime)
	})
	share := maxGroupBusyChecks + int(r.Counts(group).Live)/int(workerInterval/firstAnswerInterval)
	if q := b.queues[group]; q != nil {
		share = max(0, share-len(q.waiting))
	}
	for _, id := range due[:min(share, len(due))] {
		b.enqueue(id, b.instances[id])
	}
}

// pause returns the least time between two checks of the worker, or false if nothing needs its answer.
func (a *askedInstance) pause(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, hasLoad bool) (time.Duration, bool) {
	if check := g.BusyCheckOf(i); check != a.check {
		a.check = check
		a.checkID = g.CheckIDOf(r.ConfigurationVersion(i.Configuration, i.Version))
	}
	isRecorded := g.Answered(a.checkID) != nil
	awaitsFirst := a.checkID != "" && !isRecorded
	keepsFailing := a.answer.Check == a.checkID && disruption.IsSilent(a.answer)
	if (awaitsFirst || g.SilentReplacement.Awaits(i)) && !keepsFailing {
		return 0, true
	}
	return workerInterval, hasLoad || a.answer.State == autoscaling.BusyUnknown || a.answer.State == ""
}

// askForTasks asks a worker again and again, unless it has answered without totals. Unlike read, it does not make an aging
// answer pass for one that a removal has asked for.
func (b *busyChecks) askForTasks(i *autoscaling.Instance) {
	now := b.t.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	asked := b.entry(i, now)
	hasAnswered := asked.answer.State == autoscaling.Busy || asked.answer.State == autoscaling.Idle
	if hasAnswered && !b.t.outcomes.countsTasks(i.ID) {
		return
	}
	asked.want(now)
	if asked.isAging(now) {
		b.enqueue(i.ID, asked)
	}
}

// idlePause returns the time between two checks of a worker that counts its tasks, while there is no load. Short tasks may
// never show as load, so the last workers are asked several times within idle_after.
func idlePause(r fsm.Reader, g *autoscaling.Group) time.Duration {
	pause := workerInterval
	for rule := range r.Rules(g.UID) {
		if rule.Load != nil && g.Min == 0 && r.Counts(g.UID).Live <= maxGroupBusyChecks {
			pause = min(pause, rule.Load.IdleAfter/3)
		}
	}
	return pause
}

// Progress returns what this node has seen of the group's load and workers, if it leads. Any goroutine may call it.
func (s *Scheduler) Progress(group autoscaling.UID) (p autoscaling.Progress) {
	t := s.current.Load()
	if t == nil {
		return p
	}
	t.rules.read(group, func(evaluated *plan.Rules) {
		if evaluated != nil {
			p = evaluated.Progress()
		}
	})
	t.answers.mu.Lock()
	defer t.answers.mu.Unlock()
	p.BusyTime = t.answers.busyTimes[group]
	return p
}
