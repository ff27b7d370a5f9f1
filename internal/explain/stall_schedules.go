package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
)

// The findings about the last run of a scheduled task.
const (
	KindTaskNotRun       = "TASK_NOT_RUN"
	KindTaskAgainstAlarm = "TASK_AGAINST_ALARM"
)

// runToldFor is how long after its launch window a run can be a finding.
const runToldFor = 24 * time.Hour

// lastRuns adds the scheduled changes that did not happen, or that have worked against an alarm.
func (f *finder) lastRuns(g *autoscaling.Group) {
	for t := range f.ScheduledTasks(g.UID) {
		switch run := t.LastRun; {
		case run == nil, t.Disabled, t.Job != nil, f.now.Sub(run.Time) > t.LaunchWindow+runToldFor:
		case run.Outcome == autoscaling.RunRun:
			f.runAgainstAlarm(g, t)
		default:
			f.lostRun(g, t)
		}
	}
}

func taskFinding(g *autoscaling.Group, t *autoscaling.ScheduledTask, kind string) Finding {
	return Finding{
		Kind: kind, Severity: Warning, Since: t.LastRun.Time,
		Resource: autoscaling.ScheduledTaskResource(g.Namespace, g.ID, t.ID), Group: autoscaling.GroupResource(g.Namespace, g.ID),
	}
}

// runAgainstAlarm adds a run that has removed capacity for which an alarm was asking, and still is.
func (f *finder) runAgainstAlarm(g *autoscaling.Group, t *autoscaling.ScheduledTask) {
	alarm := control.GrowingAlarm(f.Reader, g)
	if alarm == nil {
		return
	}
	a := f.Activity(t.LastRun.Activity)
	if a == nil || a.To >= a.From || g.Desired >= min(a.From, g.Max) || alarm.StateTime > a.StartTime {
		return
	}
	found := taskFinding(g, t, KindTaskAgainstAlarm)
	found.Problem = fmt.Sprintf("scheduled task %s made group %s smaller, from %d to %d, while alarm task %s asked for more",
		t.ID, g.ID, a.From, a.To, alarm.ID)
	found.Cause = "a scheduled change applies whatever alarms say"
	found.Next = "the alarm adds capacity again, at the pace of its rule"
	found.Advice = "to have at least a size at that time, schedule `minSize` or use a window rule"
	found.Command = resizeByHand(g, a.From).command
	f.add(found)
}

// lostRun adds a run that was missed, has expired or was refused, as long as the group lacks its change.
func (f *finder) lostRun(g *autoscaling.Group, t *autoscaling.ScheduledTask) {
	run := t.LastRun
	found := taskFinding(g, t, KindTaskNotRun)
	found.Command = f.catchUpCommand(g, t)
	if why, _ := TaskObstacle(f.Reader, g, t); why != "" || found.Command == "" {
		return
	}
	refusal := f.Activity(run.Activity)
	changesNothing := refusal != nil && refusal.Reason == autoscaling.NoChange
	if changesNothing || isIntended(run.Reason) {
		if run.Outcome == autoscaling.RunRefused {
			return
		}
		found.Severity = Notice // a rule needed the capacity
	}
	found.Problem = fmt.Sprintf("the run of scheduled task %s at %s is %s", t.ID, formatTime(run.Time), run.Outcome)
	found.Cause = run.Reason.String()
	found.Next = "the run is not repeated"
	found.Advice = "make its change yourself, unless you have chosen other sizes since; a longer `launchWindow` lets a run start later"
	if run.Outcome == autoscaling.RunRefused {
		found.Advice = "remove the cause, and make its change yourself"
	}
	f.add(found)
}

// catchUpCommand returns the command that makes the change of the task's last run. It leaves out what the group has, and
// what has been decided anew since; "": nothing is left.
func (f *finder) catchUpCommand(g *autoscaling.Group, t *autoscaling.ScheduledTask) string {
	if t.UpdateTime > t.LastRun.Time.Add(t.LaunchWindow) {
		return "" // the task may no longer have the change of that run
	}
	moved := f.lastMove(g)
	hasMoved := moved.StartTime > t.LastRun.Time
	if t.Capacity == nil {
		if hasMoved {
			return ""
		}
		return asctl(g.Namespace, "rule execute", g.ID+"/"+t.Rule)
	}
	wanted := func(is int32, sizeOf func(*autoscaling.Capacity) *int32) int32 {
		for other := range f.ScheduledTasks(g.UID) {
			isLater := other.LastRun != nil && other.LastRun.Time > t.LastRun.Time
			if isLater && other.Capacity != nil && sizeOf(other.Capacity) != nil {
				return is
			}
		}
		return sizeOr(sizeOf(t.Capacity), is)
	}
	settings := g.Settings()
	least := wanted(settings.Min, func(c *autoscaling.Capacity) *int32 { return c.Min })
	most := wanted(settings.Max, func(c *autoscaling.Capacity) *int32 { return c.Max })
	desired := wanted(g.Desired, func(c *autoscaling.Capacity) *int32 { return c.Desired })
	least, most = f.boundsToCatchUp(g, t.LastRun.Time, least, most)
	var flags []string
	add := func(flag string, is, size int32) {
		if size != is {
			flags = append(flags, flag, formatSize(size))
		}
	}
	add("--min", settings.Min, least)
	add("--max", settings.Max, most)
	if !hasMoved && desired != g.Desired {
		add("--desired", g.Desired, min(max(desired, least), most))
	}
	if flags == nil {
		return ""
	}
	return asctl(g.Namespace, "group update", g.ID) + " " + strings.Join(flags, " ")
}

// boundsToCatchUp returns the bounds of a lost run, as far as they agree with those that the user has set since. Only an
// update that has moved the desired capacity to a bound leaves a record of that.
func (f *finder) boundsToCatchUp(g *autoscaling.Group, since autoscaling.Time, least, most int32) (int32, int32) {
	settings := g.Settings()
	for a := range f.recent(g) {
		isLaterUpdate := a.StartTime > since && control.MovedDesired(a) && mentions(a.Cause, note.GroupUpdated("", ""))
		switch {
		case !isLaterUpdate:
		case a.From < settings.Min && a.To >= settings.Min:
			least = settings.Min
		case a.From > settings.Max && a.To <= settings.Max:
			most = settings.Max
		}
	}
	if least == settings.Min {
		return least, max(least, most)
	}
	return min(least, most), most
}

// leftOver adds capacity that a scheduled minimum or a former window has brought, and that nothing takes away.
func (f *finder) leftOver(g *autoscaling.Group) {
	if g.Desired <= g.AutomaticMin() || control.FollowsLoadDown(f.Reader, g.UID) || control.GrowingAlarm(f.Reader, g) != nil {
		return
	}
	h := control.HandoverOf(f.Reader, g, f.now)
	wanted := max(g.AutomaticMin(), h.Scheduled)
	if h.IsTaken || wanted >= g.Desired {
		return
	}
	raiser, lastRun := f.scheduledMinimum(g)
	s := stall{kind: KindScaleInHeld, fallback: resizeByHand(g, wanted), isSurprising: true}
	switch {
	case raiser != nil && !f.isKeptByRule(g):
		s.why = note.Text("scheduled task " + raiser.ID + " raised min_size, and a lower min_size does not lower the desired capacity")
		s.fallback.advice = "let the task that lowers `minSize` set `desiredCapacity` too, or use a window rule in place of both"
	case !assess.HasActiveRule(f.Reader, g.UID) && control.WindowCapacity(f.Reader, g, maxRecent) > 0:
		s.why = note.Text("a window rule raised the desired capacity, and no longer acts")
		s.fallback.advice = "set the size yourself"
	default:
		return
	}
	s.since = max(lastRun, f.lastMove(g).StartTime)
	s.problem = fmt.Sprintf("group %s stays at %d, although its rules and schedules ask for %d", g.ID, g.Desired, wanted)
	f.addStall(g, s)
}

// scheduledMinimum returns the task whose min_size is why the group has its desired capacity, or nil, and when a task
// last set min_size.
func (f *finder) scheduledMinimum(g *autoscaling.Group) (raiser *autoscaling.ScheduledTask, lastRun autoscaling.Time) {
	for t := range f.ScheduledTasks(g.UID) {
		if t.Capacity == nil || t.Capacity.Min == nil {
			continue
		}
		if t.LastRun == nil {
			if f.isRenamedRaiser(g, t) {
				raiser = t
			}
			continue
		}
		lastRun = max(lastRun, t.LastRun.Time)
		if *t.Capacity.Min != g.Desired {
			continue
		}
		moved := f.lastMove(g)
		hasHeldRules := moved.Decision != nil && moved.To < moved.From
		if moved.ID == t.LastRun.Activity || moved.StartTime < t.LastRun.Time || hasHeldRules {
			raiser = t
		}
	}
	return raiser, lastRun
}

// isRenamedRaiser reports whether a task that is gone has raised the desired capacity to the min_size of t.
func (f *finder) isRenamedRaiser(g *autoscaling.Group, t *autoscaling.ScheduledTask) bool {
	moved := f.lastMove(g)
	for other := range f.ScheduledTasks(g.UID) {
		if moved.Trigger.Source == autoscaling.ScheduledTaskARI(f.ClusterName(), g.Namespace, g.ID, other.ID) {
			return false
		}
	}
	return moved.Trigger.Kind == autoscaling.TriggerScheduled && moved.To > moved.From && *t.Capacity.Min == g.Desired
}

// isKeptByRule reports whether an active rule may need the desired capacity.
func (f *finder) isKeptByRule(g *autoscaling.Group) bool {
	for rule := range f.Rules(g.UID) {
		appliesNow := rule.Window == nil || scaling.WindowIsOpen(rule.Window, f.now)
		if rule.IsActive() && appliesNow {
			return true
		}
	}
	return false
}
