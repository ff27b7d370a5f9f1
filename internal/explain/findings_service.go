package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
)

// startPatience is how long the first instances of a group may take before it is wrong that
// none serves.
const startPatience = time.Minute

// serving adds an error if the group should have instances in service and has none that is
// healthy.
func (f *finder) serving(g *autoscaling.Group) {
	c := f.Counts(g.UID)
	if g.State != autoscaling.GroupActive || g.Desired == 0 || c.ByState[autoscaling.InService] > c.Unhealthy {
		return
	}
	starts := c.Live > c.Warm+c.WarmLeaving && g.LaunchFailures == 0 && !assess.HasCondition(g, autoscaling.ConditionBelowDesired) &&
		!assess.HasCondition(g, autoscaling.ConditionNoCapacity)
	for i := range f.Instances(g.UID) {
		if i.State == autoscaling.InService && i.Health != autoscaling.HealthUnhealthy {
			return
		}
		if i.Warm || g.ScalesToZero() && i.State.LeavingForGood() && i.Health != autoscaling.HealthUnhealthy {
			continue // parked, or left over from the last sleep
		}
		if assess.HasDoneTask(g, i) {
			continue
		}
		began := i.CreateTime
		if a := f.Activity(i.Activity); a != nil && i.Resumed() {
			began = a.StartTime
		}
		starts = starts && i.State.Launching() && f.now < began.Add(startPatience)
	}
	if starts || f.waitsAsPlanned(g) || f.isStoppedAsPlanned(g) {
		return
	}
	o := upkeep.WhyShort(f.Reader, g, f.now)
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindNothingServes, Severity: Error, Resource: name, Group: name, Cause: o.Note().String(),
		Problem: fmt.Sprintf("group %s has no healthy instance in service; its desired capacity is %d", g.ID, g.Desired),
		Next:    afterObstacle(o),
		Command: asctl(g.Namespace, "explain", "group", g.ID),
	}
	f.adviseOnOutage(&found, g)
	if o.Is(assess.ByPredecessor | assess.ByVolume) { // no condition shows it while the last instance counts
		f.adviseOnObstacle(&found, g, o.Why)
	}
	f.add(found)
}

// isStoppedAsPlanned reports whether a backup, a move or a restore has stopped the group, or has only just ended.
func (f *finder) isStoppedAsPlanned(g *autoscaling.Group) bool {
	for home := range f.VolumeHomes() {
		isOfGroup := func(id autoscaling.ActivityID) bool { return f.Activity(id) != nil && f.Activity(id).Group == g.UID }
		if home.Move != nil && slices.ContainsFunc(home.Move.Activities, isOfGroup) {
			return home.Move.Failures == 0
		}
	}
	i := assess.ReturningInstance(f.Reader, g)
	if i == nil {
		return false
	}
	if h := f.Host(i.Provider, i.Host); h != nil && h.IsSilent() {
		return false
	}
	lastStep, _ := i.Timeline.Last()
	return i.Step == autoscaling.StepBackup || i.Step == autoscaling.StepDrain || f.now < lastStep.Time.Add(startPatience)
}

// outdated adds a notice if instances are not what the group's configuration says.
func (f *finder) outdated(g *autoscaling.Group) {
	n := versions.OutdatedCount(f.Reader, g)
	if n == 0 || g.State == autoscaling.GroupDeleting || refreshExplainsOutdated(g) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindOutdated, Severity: Notice, Resource: name, Group: name,
		Problem: describeOutdated(f.Reader, g, n),
		Cause:   "a changed configuration applies only to new instances",
		Next:    "they stay until they are removed; each is then replaced by a new one",
		Advice:  "to replace them after each change, set `rollout.onChange` to REFRESH",
		Command: asctl(g.Namespace, "group", "refresh", g.ID, "--wait"),
	}
	if i := f.Instance(g.UID, versions.FirstOutdated(f.Reader, g)); i != nil && disruption.MayHaveTask(f.Reader, g, i) {
		found.Cause = "a deploy replaces no single-use instance that may have a task"
		found.Next = "each can still take its one task, and leaves after that or at maxInstanceLifetime"
		found.Advice = "remove those that have no task, if they must not take one"
		found.Command = asctl(g.Namespace, "instance", "list", g.ID)
	}
	f.add(found)
}

// blindAlarms adds the alarms that have had no data for too long.
func (f *finder) blindAlarms(g *autoscaling.Group) {
	for a := range f.AlarmTasks(g.UID) {
		if !isBlind(a) || awaitsFirstData(g, a, f.now) || g.IsAsleep() {
			continue
		}
		f.add(Finding{
			Kind: KindAlarmBlind, Severity: Warning, Resource: autoscaling.AlarmTaskResource(g.Namespace, g.ID, a.ID),
			Group:   autoscaling.GroupResource(g.Namespace, g.ID),
			Problem: "alarm task " + a.ID + " has not enough data", Cause: a.StateReason.String(),
			Next:    "its rules are not executed until it has data",
			Command: asctl(g.Namespace, "alarm-task", "get", g.ID+"/"+a.ID), Since: a.StateTime,
		})
	}
}

func isBlind(a *autoscaling.AlarmTask) bool {
	return !a.Disabled && a.State == autoscaling.AlarmInsufficientData
}

// awaitsFirstData reports whether a blind alarm may still be without data because new
// instances warm up.
func awaitsFirstData(g *autoscaling.Group, a *autoscaling.AlarmTask, now autoscaling.Time) bool {
	return now < a.StateTime.Add(a.Window()+assess.Warmup(g))
}
