package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
)

// The adapt functions return a record with the times that it must have after
// replicated time was set back; the record itself if it has them.

// clampHistory adapts records whose only times are of things past.
func clampHistory[T any](c adaptClock, record *T) *T { return autoscaling.ClampSince(record, c.now) }

// limit makes the deadline at most the longest wait of its kind from now. It reports
// whether that changed it.
func (c adaptClock) limit(deadline *autoscaling.Time, longest time.Duration) bool {
	if latest := c.now.Add(longest); *deadline > latest {
		*deadline = latest
		return true
	}
	return false
}

// limitOrder lets an order last at most as long from now as it was given for. It reports whether that changed it.
func (c adaptClock) limitOrder(order *autoscaling.Order, given autoscaling.Order) bool {
	return c.limit(&order.EndTime, given.EndTime.Sub(given.StartTime))
}

func adaptGroup(c adaptClock, was *autoscaling.Group) *autoscaling.Group {
	clamped := autoscaling.ClampSince(was, c.now)
	g, changed := *clamped, clamped != was
	changed = c.limit(&g.CooldownUntil, c.longestCooldown(was)) || changed
	changed = c.limit(&g.RebalanceTime, replace.RebalancePause) || changed
	changed = c.limit(&g.WarmRetryTime, placement.BackoffMax) || changed
	list := make([]autoscaling.Backoff, len(g.Backoffs))
	for n, b := range g.Backoffs {
		changed = c.limit(&b.Until, placement.LaunchDelay(&b, g.UID)) || changed
		list[n] = b
	}
	g.StandIns = slices.Clone(g.StandIns)
	for n := range g.StandIns {
		changed = c.limit(&g.StandIns[n].DrainUntil, longestDrain(was)) || changed
	}
	if was.Override != nil {
		g.Override = new(*g.Override)
		changed = c.limitOrder(&g.Override.Order, was.Override.Order) || changed
	}
	if was.TimedPause != nil {
		g.TimedPause = new(*g.TimedPause)
		changed = c.limitOrder(g.TimedPause, *was.TimedPause) || changed
	}
	if g.Latency != nil {
		g.Latency = new(*g.Latency)
		changed = c.limit(&g.Latency.Belief.WaitUntil, g.Latency.Belief.Wait) || changed
	}
	if !changed {
		return was
	}
	if len(list) > 0 {
		g.Backoffs = list
	}
	return &g
}

// longestCooldown returns the longest cooldown that an activity of the group may start.
func (c adaptClock) longestCooldown(g *autoscaling.Group) time.Duration {
	longest := g.DefaultCooldown
	for r := range c.Rules(g.UID) {
		longest = max(longest, scaling.Propose(r, scaling.InputOf(g)).Cooldown)
	}
	return longest
}

// adaptScheduledTask continues the schedule from now. A run that is due stays due, and
// a task with a single run that has run does not run again. After a restore, missed runs
// of a schedule are left out, and so is the single run of a job.
func adaptScheduledTask(c adaptClock, was *autoscaling.ScheduledTask) *autoscaling.ScheduledTask {
	t := *was
	if t.RetryTime > c.now {
		t.RetryTime = 0
	}
	if isDue := t.NextRun != 0 && t.NextRun <= c.now; isDue && c.late > 0 && t.Job != nil {
		t.LastRun = &autoscaling.LastRun{Time: t.NextRun, Outcome: autoscaling.RunMissed, Reason: note.JobMayHaveRun()}
		t.NextRun = 0
	}
	g := c.Group(t.Group)
	if !t.Disabled && g != nil && g.State != autoscaling.GroupDeleting && g.State != autoscaling.GroupDeleted {
		ran := t.Cron == "" && t.LastRun != nil && t.LastRun.Outcome == autoscaling.RunRun
		if next, err := scaling.NextRun(&t, c.now); err == nil && !ran && (t.NextRun == 0 || t.NextRun > c.now || c.late > 0 && t.Cron != "") {
			t.NextRun = next
		}
	}
	if t.NextRun == was.NextRun && t.RetryTime == was.RetryTime {
		return was
	}
	return &t
}

func adaptInstance(c adaptClock, was *autoscaling.Instance) *autoscaling.Instance {
	clamped := autoscaling.ClampSince(was, c.now)
	i, changed := *clamped, clamped != was
	g := c.Group(i.Group)
	waits := make([]autoscaling.HookWait, len(i.Waits))
	for n, w := range i.Waits {
		next, last := w.Timeouts()
		changed = c.limit(&w.Deadline, next) || changed
		changed = c.limit(&w.LastDeadline, last) || changed
		waits[n] = w
	}
	if len(waits) > 0 {
		i.Waits = waits
	}
	if i.Step == autoscaling.StepHooks && assess.HasOpenWait(&i) {
		first := assess.EarliestWaitDeadline(&i)
		changed, i.Deadline = changed || first != i.Deadline, first
	} else {
		changed = c.limit(&i.Deadline, longestStep(g, &i)) || changed
	}
	changed = c.limit(&i.LaunchDeadline, assess.LaunchTimeout(g.For(&i))) || changed
	changed = c.limit(&i.RetryTime, assess.MaxEffectRetry) || changed
	changed = c.limit(&i.ProtectedUntil, autoscaling.MaxProtection) || changed
	changed = c.limit(&i.SelfProtectedUntil, autoscaling.MaxProtection) || changed
	if until := i.JobsUntil(); c.limit(&until, autoscaling.MaxProtection) {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.JobsUntil = until })
		changed = true
	}
	if i.InstanceSpec != nil && i.IsBackup() {
		if run := *i.Job.Backup; c.limit(&run.StopDeadline, assess.MaxBackupStop) {
			i.ChangeJob(func(job *autoscaling.Job) { job.Backup = &run })
			changed = true
		}
	}
	if i.InstanceSpec != nil && i.Job != nil && i.Job.Hook != nil {
		if run := *i.Job.Hook; c.limit(&run.PlaceBy, autoscaling.MaxHeartbeatTimeout) {
			i.ChangeJob(func(job *autoscaling.Job) { job.Hook = &run })
			changed = true
		}
	}
	if g != nil {
		changed = c.limit(&i.GraceUntil, g.For(&i).HealthCheck.GracePeriod) || changed
		changed = c.limit(&i.WarmUntil, assess.LongestWarmup(c.Reader, g.For(&i))) || changed
		if i.LifetimeUntil != 0 && i.LifetimeUntil > assess.LifetimeEnd(g, &i) {
			i.LifetimeUntil, changed = assess.LifetimeEnd(g, &i), true
		}
	}
	if !changed {
		return was
	}
	return &i
}

// longestStep returns the longest that the instance may take for a step without hooks.
func longestStep(g *autoscaling.Group, i *autoscaling.Instance) time.Duration {
	longest := max(assess.LaunchTimeout(g.For(i)), assess.LongestStop(i),
		assess.RemovalPatience, assess.DeregisterPatience)
	if i.Step == autoscaling.StepBackup {
		return assess.MaxBackupStop
	}
	for _, b := range i.Balancers {
		longest = max(longest, assess.DrainTimeout(b))
	}
	return longest
}

func adaptTarget(c adaptClock, was *autoscaling.NotificationTarget) *autoscaling.NotificationTarget {
	if was.Webhook == nil {
		return was
	}
	t, w, changed := *was, *was.Webhook, false
	w.Secrets = slices.Clone(w.Secrets)
	for n := range w.Secrets {
		changed = c.limit(&w.Secrets[n].ExpireTime, autoscaling.SecretOverlap) || changed
	}
	if !changed {
		return was
	}
	t.Webhook = &w
	return &t
}

func adaptDelivery(c adaptClock, was *autoscaling.Delivery) *autoscaling.Delivery {
	clamped := autoscaling.ClampSince(was, c.now)
	d, changed := *clamped, clamped != was
	patience := autoscaling.DeliveryPatience
	if d.IsTest() {
		patience = autoscaling.TestPatience
	}
	changed = c.limit(&d.GiveUp, patience) || changed
	changed = c.limit(&d.NextTime, autoscaling.RedeliveryDelay(d.Target, d.ID, d.Attempts)) || changed
	if d.NextTime > d.GiveUp {
		d.NextTime, changed = d.GiveUp, true
	}
	if !changed {
		return was
	}
	return &d
}

func adaptOrphan(c adaptClock, was *autoscaling.Orphan) *autoscaling.Orphan {
	if was.RemoveAfter == autoscaling.Never { // a caller decides about the machine
		return clampHistory(c, was)
	}
	quarantine := was.RemoveAfter.Sub(was.FirstSeen)
	clamped := autoscaling.ClampSince(was, c.now)
	o, changed := *clamped, clamped != was
	changed = c.limit(&o.RemoveAfter, quarantine) || changed
	if !changed {
		return was
	}
	return &o
}

// adaptHost keeps the time from the start of a drain to its deadline.
func adaptHost(c adaptClock, was *autoscaling.Host) *autoscaling.Host {
	clamped := autoscaling.ClampSince(was, c.now)
	h := *clamped
	if c.limit(&h.RetryTime, placement.BackoffMax) {
		clamped = &h
	}
	if was.Drain == nil || was.Drain.StartTime <= c.now {
		return clamped
	}
	d := *was.Drain
	if d.Deadline != 0 {
		c.limit(&d.Deadline, d.Deadline.Sub(d.StartTime))
	}
	d.StartTime = c.now
	h.Drain = &d
	return &h
}
