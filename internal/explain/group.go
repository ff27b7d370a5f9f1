package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Group explains why the group has its capacity, what it is doing, and what delays
// it. statuses are those of its continuous rules, which only the leader has.
func Group(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, statuses ...autoscaling.RuleStatus) Explanation {
	t := newExplainer(r, g, now)
	t.size(statuses)
	t.desired()
	t.recentActivities()
	t.capacity()
	t.add(Present, t.describeLaterTypes(), 0)
	for _, demotion := range t.describeDemotions() {
		t.add(Present, demotion, 0)
	}
	t.orders()
	t.boughtHosts()
	t.continuousRules(statuses)
	t.outdated()
	t.refresh()
	t.warmPool()
	t.singleUse()
	t.sleep()
	t.serviceNames()
	t.restraints()
	t.hostSilence()
	t.brokenHosts()
	t.forcedEnds()
	t.exclusiveWait()
	t.removalDeadlines()
	t.blindAlarms()
	t.activitiesInProgress()
	t.upcoming()
	t.deletion()
	t.obstacles()
	for n, s := range t.statements {
		t.statements[n].Text = splitChain(s.Text)
	}
	return Explanation{
		Resource:   autoscaling.GroupResource(g.Namespace, g.ID),
		Summary:    t.groupSummary(),
		Statements: t.statements,
		parts:      t.overviewParts(statuses),
	}
}

func (t *explainer) groupSummary() string {
	g, c := t.group, t.Counts(t.group.UID)
	s := fmt.Sprintf("%s is %s: %s in service, %d desired", g.ID, g.State, countOf(c.ByState[autoscaling.InService], "instance"), g.Desired)
	if g.IsAsleep() && g.State == autoscaling.GroupActive {
		s += ", asleep"
	}
	switch g.State {
	case autoscaling.GroupDeleting:
		s = fmt.Sprintf("%s is %s with %s left", g.ID, g.State, countOf(c.Live, "instance"))
	case autoscaling.GroupDeleted:
		s = fmt.Sprintf("%s has been %s since %s", g.ID, g.State, formatTime(g.DeleteTime))
	}
	if n := len(g.Conditions); n > 0 {
		names := make([]string, n)
		for i := range names {
			names[i] = string(g.Conditions[i].Type)
		}
		s += ", " + joinWords(names)
	}
	return s + "."
}

// maxSearched bounds how many activities are examined to find the one that set
// desired.
const maxSearched = 1000

// desired names the activity that set the desired capacity.
func (t *explainer) desired() {
	g, n := t.group, 0
	if g.State == autoscaling.GroupDeleted || g.HostGroup != nil {
		return
	}
	bounds := fmt.Sprintf("desired capacity is %d (min %d, max %d)", g.Desired, g.Min, g.Max)
	for a := range t.Activities(g.UID) {
		if n++; n > maxSearched {
			break
		}
		if !control.MovedDesired(a) {
			continue
		}
		if a.To == g.Desired {
			s := fmt.Sprintf("%s, set at %s by %s", bounds, formatTime(a.StartTime), t.activityName(a.ID))
			t.add(Origin, withReason(s, a.Cause.String()), a.StartTime, t.linksOf(a.ID)...)
			t.add(Origin, t.requestedBy(a.ID), 0, t.linksOf(a.ID)...)
			t.decision(Origin, a.ID)
			return
		}
		if !assess.DesiredFollows(t.Reader, g) { // nothing else moves it without an activity of its own
			since := "hooks that kept instances with ROLLBACK have raised it since"
			if g.Desired < a.To { // the mode was FOLLOWS then
				since = "it followed the capacity since"
			}
			if g.Desired < a.To && g.SingleUse {
				since = "instances that finished have lowered it since"
			}
			t.add(Origin, fmt.Sprintf("%s: %s set it to %d, and %s", bounds, t.activityName(a.ID), a.To, since), 0, t.linksOf(a.ID)...)
			return
		}
		break
	}
	if assess.DesiredFollows(t.Reader, g) {
		t.add(Origin, bounds+"; it follows the current capacity", 0)
		return
	}
	t.add(Origin, bounds+"; it was set with the group, or by an activity that is no longer kept", g.CreateTime)
}

// recentActivities describes the newest finished activity and the newest refusal.
func (t *explainer) recentActivities() {
	n := 0
	for a := range t.Activities(t.group.UID) {
		if n++; n > maxSearched {
			break
		}
		if a.Status != autoscaling.ActivityInProgress && a.Status != autoscaling.ActivityRejected {
			s := fmt.Sprintf("%s ended %s at %s, %s", t.activityName(a.ID), a.Status, formatTime(a.EndTime), describeProgress(a))
			t.add(History, withReason(s, a.Message.String()), a.EndTime, t.linksOf(a.ID)...)
			break
		}
	}
	if a := t.Activity(t.group.RefusalActivity); a != nil {
		s := fmt.Sprintf("%s was refused at %s (%s): %s", t.activityName(a.ID), formatTime(max(a.LastTime, a.StartTime)), a.Reason, a.Message.String())
		if a.Repeats > 1 { // the activity itself is the first
			s += "; " + countOf(a.Repeats-1, "more request") + " like it refused"
		}
		t.add(History, s, max(a.LastTime, a.StartTime), t.linksOf(a.ID)...)
	}
}

// capacity describes the current instances.
func (t *explainer) capacity() {
	g, c := t.group, t.Counts(t.group.UID)
	var states []string
	for _, row := range autoscaling.Lifecycle {
		if n := c.ByState[row.State]; n > 0 && !row.State.Final() {
			states = append(states, fmt.Sprintf("%d %s", n, row.State))
		}
	}
	s := fmt.Sprintf("its current capacity is %d", c.Capacity)
	if len(states) > 0 {
		s += "; instances: " + joinWords(states)
	}
	if c.Unhealthy > 0 {
		s += fmt.Sprintf("; %d unhealthy", c.Unhealthy)
	}
	if g.State != autoscaling.GroupDeleted {
		t.add(Present, s, 0)
	}
	switch g.State {
	case autoscaling.GroupPaused:
		t.add(Problem, "it is paused: running work finishes, and nothing new starts until it is resumed", 0)
	case autoscaling.GroupActive:
		isSettled := c.Capacity == g.Desired && c.Counted == c.ByState[autoscaling.InService] && len(g.Conditions) == 0
		if isSettled && !t.countsOnSilentHost() {
			t.add(Present, "it has its desired capacity, and no launch is running", 0)
		}
	}
}

// outdated describes the instances that are not what the group's configuration says.
func (t *explainer) outdated() {
	if refreshExplainsOutdated(t.group) {
		return
	}
	if n := versions.OutdatedCount(t.Reader, t.group); n > 0 && t.group.State != autoscaling.GroupDeleting {
		t.add(Present, describeOutdated(t.Reader, t.group, n)+"; each stays until it is removed, and is then replaced", 0)
	}
}

func describeOutdated(r fsm.Reader, g *autoscaling.Group, n int32) string {
	v := assess.ConfigurationOf(r, g)
	return fmt.Sprintf("%s outdated: new ones are made from configuration %s, version %d", countOf(n, "instance"), g.Configuration.ID, v.Version)
}

// blindAlarms names the alarms that cannot act, because they have no data.
func (t *explainer) blindAlarms() {
	for a := range t.AlarmTasks(t.group.UID) {
		if !isBlind(a) {
			continue
		}
		topic := Problem
		if awaitsFirstData(t.group, a, t.now) || t.group.IsAsleep() {
			topic = Present
		}
		s := fmt.Sprintf("alarm task %s has not had enough data since %s", a.ID, formatTime(a.StateTime))
		t.add(topic, withReason(s, a.StateReason.String()), a.StateTime, t.alarmLink(a.ID))
	}
}

// suspendedEffects describes what does not happen while a process is suspended.
var suspendedEffects = map[autoscaling.Process]string{
	autoscaling.ProcessLaunch:           "nothing is launched",
	autoscaling.ProcessTerminate:        "no instance is removed to scale in",
	autoscaling.ProcessHealthCheck:      "no instance is marked unhealthy",
	autoscaling.ProcessReplaceUnhealthy: "unhealthy instances are not replaced",
	autoscaling.ProcessAlarm:            "alarms do not execute rules",
	autoscaling.ProcessScheduled:        "scheduled tasks do not run",
	autoscaling.ProcessLoadBalancer:     "new instances are not registered with load balancers",
	autoscaling.ProcessZoneRebalance:    "instances are not rebalanced between zones",
	autoscaling.ProcessRefresh:          "instances are not refreshed",
}

// restraints describes what is wrong with the group, and what delays it.
func (t *explainer) restraints() {
	g := t.group
	for _, c := range g.Conditions {
		if assess.AwaitsRoom(c) {
			t.add(Next, c.Message.String(), c.Time)
			continue
		}
		t.add(Problem, withReason(fmt.Sprintf("%s since %s", c.Type, formatTime(c.Time)), c.Message.String()), c.Time)
		if w := wordsOfCondition(t.Reader, g, c); w.next != "" {
			t.add(Next, fmt.Sprintf("%s: %s", c.Type, w.next), 0)
		}
	}
	for _, p := range g.Suspended {
		t.add(Problem, fmt.Sprintf("the process %s is suspended: %s", p, suspendedEffects[p]), 0)
	}
	if t.now < g.CooldownUntil && t.cooldownApplies() {
		refused := "rules that alarms execute"
		if g.CooldownScope == autoscaling.CooldownAll {
			refused = "scaling activities"
		}
		s := fmt.Sprintf("a cooldown refuses %s until %s", refused, formatTime(g.CooldownUntil))
		if g.CooldownCause != "" {
			s += ", because " + g.CooldownCause.String()
		}
		t.add(Present, s, g.CooldownUntil)
	}
	for _, b := range g.Backoffs {
		if t.now < b.Until {
			what := "launches"
			if b.Type != "" {
				what += " of type " + b.Type
			}
			s := fmt.Sprintf("%s at provider %s in zone %s are delayed until %s after %s",
				what, b.Provider, b.Zone, formatTime(b.Until), countOf(b.Failures, "failure"))
			t.add(Problem, withReason(s, b.Error.String()), b.Until)
		}
	}
}

// activitiesInProgress describes the running activities.
func (t *explainer) activitiesInProgress() {
	for a := range t.RunningActivities(t.group.UID) {
		s := fmt.Sprintf("%s has been running since %s, %s", t.activityName(a.ID), formatTime(a.StartTime), describeProgress(a))
		t.add(Next, withReason(s, a.Cause.String()), a.StartTime, t.linksOf(a.ID)...)
	}
}

// upcoming names the scheduled task that runs next.
func (t *explainer) upcoming() {
	if t.group.State != autoscaling.GroupActive || assess.Suspends(t.group, autoscaling.ProcessScheduled) {
		return
	}
	var first *autoscaling.ScheduledTask
	for s := range t.ScheduledTasks(t.group.UID) {
		if wake := control.ScheduledTaskWake(s); wake != 0 && (first == nil || wake < control.ScheduledTaskWake(first)) {
			first = s
		}
	}
	if first != nil {
		when := control.ScheduledTaskWake(first)
		t.add(Next, fmt.Sprintf("scheduled task %s runs next, at %s", first.ID, formatTime(when)), when, t.taskLink(first.ID))
	}
}

// deletion describes the progress of a deletion.
func (t *explainer) deletion() {
	g := t.group
	switch g.State {
	case autoscaling.GroupDeleting:
		s := "it is being deleted by " + t.activityName(g.DeleteActivity)
		t.add(End, withReason(s, t.causeOf(g.DeleteActivity)), 0, t.linksOf(g.DeleteActivity)...)
		if blockers := blockersOf(t.Reader, g); blockers != "" {
			t.add(Next, "the deletion waits for these instances: "+blockers, 0)
		}
	case autoscaling.GroupDeleted:
		s := fmt.Sprintf("it was deleted at %s by %s", formatTime(g.DeleteTime), t.activityName(g.DeleteActivity))
		t.add(End, withReason(s, t.causeOf(g.DeleteActivity)), g.DeleteTime, t.linksOf(g.DeleteActivity)...)
		end := g.DeleteTime.Add(upkeep.RetainActivities)
		t.add(Next, "its record is kept until "+formatTime(end), end)
	}
}

// blockersOf counts the remaining instances of a group that is being deleted, by
// state.
func blockersOf(r fsm.Reader, g *autoscaling.Group) string {
	by := r.Counts(g.UID).ByState
	var parts []string
	for _, row := range autoscaling.Lifecycle {
		if n := by[row.State]; n > 0 && !row.State.Final() {
			parts = append(parts, fmt.Sprintf("%d %s", n, row.State))
		}
	}
	return joinWords(parts)
}
