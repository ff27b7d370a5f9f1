package scheduler

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

const (
	// maxBusyChecks bounds the checks at a time, and maxGroupBusyChecks those of one group, whose checks may all hang.
	maxBusyChecks      = 128
	maxGroupBusyChecks = 8
	// repeatPause follows an unchanged answer, which limits a group to 20 such checks a second.
	repeatPause = 400 * time.Millisecond
	// busyRepeatAge is the age from which reading an answer asks for the next.
	busyRepeatAge = disruption.BusyInterval / 2
	// busyReadAge is how long after a decision has read an answer it counts as waiting for the next.
	busyReadAge = 2 * disruption.BusyInterval
	// busyGap is the longest time without a check after which equal answers still count as a row.
	busyGap = 90 * time.Second
	// busySweepInterval is how often the answers of ended instances are dropped.
	busySweepInterval = time.Minute
)

// busyChecks has the answers of instances to their busy checks. It asks an instance only for as long as decisions read
// its answer, or watch wants it.
type busyChecks struct {
	t     *term
	slots chan struct{}

	mu        sync.Mutex
	instances map[autoscaling.InstanceID]*askedInstance
	queues    map[autoscaling.UID]*checkQueue
	sweepTime autoscaling.Time
	// busyTimes has the groups whose workers are watched, each with the time at which one was last busy.
	busyTimes map[autoscaling.UID]autoscaling.Time
}

type askedInstance struct {
	group    autoscaling.UID
	answer   autoscaling.BusyAnswer
	sample   metrics.Sample // the newest for the form metric
	isQueued bool
	hasGap   bool // the next answer starts a new row
	// awaitedSince is set while decisions have no use for the answer, and wait for the next.
	awaitedSince autoscaling.Time
	readTime     autoscaling.Time
	wantTime     autoscaling.Time // when a decision or watch last had a use for its answer
	repeatTime   autoscaling.Time // of its stop signal

	check   *autoscaling.BusyCheck // of which checkID was computed
	checkID autoscaling.CheckID
}

func (a *askedInstance) want(now autoscaling.Time) {
	a.hasGap = a.hasGap || now.Sub(a.wantTime) > busyGap
	a.wantTime = now
}

// isAging allows for a cluster's time that was set back.
func (a *askedInstance) isAging(now autoscaling.Time) bool {
	return now.Sub(a.answer.Time).Abs() >= busyRepeatAge
}

// read notes that a decision reads the answer, and returns the one that it may use.
func (a *askedInstance) read(now autoscaling.Time) autoscaling.BusyAnswer {
	if wasUnread := now.Sub(a.readTime) > busyReadAge; wasUnread && a.isAging(now) {
		a.awaitedSince = now
	}
	a.want(now)
	a.readTime = now
	// The check of a frozen worker may hang for longer than a scale-in waits.
	staysSilent := disruption.IsSilent(a.answer) && !a.hasGap && now.Sub(a.awaitedSince) >= disruption.FirstAnswerTimeout
	if a.awaitedSince != 0 && !staysSilent {
		return autoscaling.BusyAnswer{AskTime: a.awaitedSince}
	}
	return a.answer
}

// checkQueue has the instances of a group that are to be asked, in order.
type checkQueue struct {
	waiting []autoscaling.InstanceID
	workers int
}

func newBusyChecks(t *term) *busyChecks {
	return &busyChecks{
		t: t, slots: make(chan struct{}, maxBusyChecks),
		instances: map[autoscaling.InstanceID]*askedInstance{}, queues: map[autoscaling.UID]*checkQueue{},
		busyTimes: map[autoscaling.UID]autoscaling.Time{},
	}
}

// read implements disruption.Answers.
func (b *busyChecks) read(i *autoscaling.Instance) autoscaling.BusyAnswer {
	now := b.t.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	asked := b.entry(i, now)
	answer := asked.read(now)
	if asked.isAging(now) {
		b.enqueue(i.ID, asked)
	}
	return answer
}

// peek returns the answers of the group's instances, and asks nobody.
func (b *busyChecks) peek(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) map[autoscaling.InstanceID]judge.Answers {
	all := map[autoscaling.InstanceID]judge.Answers{}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range r.Instances(group) {
		if asked := b.instances[i.ID]; asked != nil {
			all[i.ID] = judge.Answers{Last: asked.answer, Fresh: new(*asked).read(now)}
		}
	}
	return all
}

// touch is entry for a reader of the answer. The caller holds mu.
func (b *busyChecks) touch(i *autoscaling.Instance, now autoscaling.Time) *askedInstance {
	asked := b.entry(i, now)
	asked.want(now)
	asked.readTime = now
	return asked
}

// entry returns what is known of the instance. The caller holds mu.
func (b *busyChecks) entry(i *autoscaling.Instance, now autoscaling.Time) *askedInstance {
	if now.Sub(b.sweepTime).Abs() >= busySweepInterval {
		b.sweepTime = now
		view := b.t.State.View()
		for id, asked := range b.instances {
			other := view.Instance(asked.group, id)
			hasEnded := other == nil || other.State.Final()
			if hasEnded && !asked.isQueued {
				delete(b.instances, id)
			}
		}
	}
	if b.instances[i.ID] == nil {
		b.instances[i.ID] = &askedInstance{group: i.Group}
	}
	return b.instances[i.ID]
}

// enqueue has the instance asked, unless that is under way. The caller holds mu.
func (b *busyChecks) enqueue(id autoscaling.InstanceID, asked *askedInstance) {
	if asked.isQueued {
		return
	}
	asked.isQueued = true
	if b.queues[asked.group] == nil {
		b.queues[asked.group] = &checkQueue{}
	}
	q := b.queues[asked.group]
	q.waiting = append(q.waiting, id)
	if q.workers < maxGroupBusyChecks {
		q.workers++
		b.t.post(func(ctx context.Context) { b.t.calls.Go(func() { b.work(ctx, asked.group) }) })
	}
}

// work asks the group's instances until none waits.
func (b *busyChecks) work(ctx context.Context, group autoscaling.UID) {
	for id := b.next(group); id != "" && ctx.Err() == nil; id = b.next(group) {
		b.repeatSignal(ctx, group, id)
		if isNews := b.record(id, b.ask(ctx, group, id)); isNews {
			b.t.post(func(context.Context) { b.t.mark(b.t.group(group)) })
			continue
		}
		_ = providers.Pause(ctx, repeatPause) // the loop ends with ctx
	}
}

// next takes an instance from the group's queue. If it returns "", the worker has to end.
func (b *busyChecks) next(group autoscaling.UID) autoscaling.InstanceID {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.queues[group]
	if len(q.waiting) > 0 {
		id := q.waiting[0]
		q.waiting = q.waiting[1:]
		return id
	}
	q.workers--
	if q.workers == 0 {
		delete(b.queues, group)
	}
	return ""
}

// record keeps the answer, and reports whether a decision may be waiting for it.
func (b *busyChecks) record(id autoscaling.InstanceID, answer autoscaling.BusyAnswer) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	asked := b.instances[id]
	isRead := answer.AskTime.Sub(asked.readTime) <= busyReadAge
	isNews := asked.awaitedSince != 0 || answer.State == autoscaling.Idle && isRead
	if _, isWatched := b.busyTimes[asked.group]; isWatched && answer.State == autoscaling.Busy {
		b.busyTimes[asked.group] = answer.Time
	}
	answer.Since = answer.Time
	if answer.State == asked.answer.State && answer.Check == asked.answer.Check && !asked.hasGap {
		answer.Since = min(asked.answer.Since, answer.Time)
	}
	asked.answer = answer
	asked.isQueued = false
	asked.hasGap = false
	asked.awaitedSince = 0
	return isNews || disruption.IsSilent(answer) && !isRead
}

// BusyAnswer returns the instance's last answer, if this node leads. It asks nothing.
func (s *Scheduler) BusyAnswer(i *autoscaling.Instance) autoscaling.BusyAnswer {
	t := s.current.Load()
	if t == nil || i.State.Final() {
		return autoscaling.BusyAnswer{}
	}
	t.answers.mu.Lock()
	defer t.answers.mu.Unlock()
	if asked := t.answers.instances[i.ID]; asked != nil {
		return asked.answer
	}
	return autoscaling.BusyAnswer{}
}

// CheckBusy asks the instances, and returns when all have answered, or when ctx or the term ends.
func (s *Scheduler) CheckBusy(ctx context.Context, instances []*autoscaling.Instance) {
	t := s.current.Load()
	if t == nil {
		return
	}
	b := t.answers
	now := t.Now()
	var entries []*askedInstance
	b.mu.Lock()
	for _, i := range instances {
		asked := b.touch(i, now)
		asked.awaitedSince = now
		b.enqueue(i.ID, asked)
		entries = append(entries, asked)
	}
	b.mu.Unlock()
	for len(entries) > 0 && s.current.Load() == t && providers.Pause(ctx, s.Limits.WaitInterval) == nil {
		b.mu.Lock()
		entries = slices.DeleteFunc(entries, func(asked *askedInstance) bool { return asked.awaitedSince == 0 })
		b.mu.Unlock()
	}
}
