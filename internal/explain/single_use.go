package explain

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about single-use groups.
const (
	KindTasksNotTaken      = "TASKS_NOT_TAKEN"
	KindLaunchLimitMissing = "LAUNCH_LIMIT_MISSING"
	KindFormerQueue        = "FORMER_QUEUE"
)

// singleUse adds instances that finish without a task, and a provider that has begun to bill since the group was applied.
func (f *finder) singleUse(g *autoscaling.Group) {
	if !g.SingleUse || isGoing(g) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	if assess.TakesNoTasks(g) && g.Desired > 0 {
		found := Finding{
			Kind: KindTasksNotTaken, Severity: Warning, Resource: name, Group: name,
			Problem: fmt.Sprintf("%d waves of instances of group %s in a row seem to have done no work", g.Uses().FutileWaves, g.ID),
			Next: "the pause between launches grows until the backlog falls; a new version or `" +
				asctl(g.Namespace, "group resume", g.ID) + "` ends it",
		}
		found.explainBy(launchFailure(f.Reader, g, note.NoTaskTaken()))
		f.add(found)
	}
	f.formerQueue(g)
	if v := assess.ConfigurationOf(f.Reader, g); admission.LacksLaunchLimit(f.Reader, &g.GroupSpec, v) {
		f.add(Finding{
			Kind: KindLaunchLimitMissing, Severity: Warning, Resource: name, Group: name,
			Problem: "single-use group " + g.ID + " has no maxLaunchesPerHour",
			Cause:   "provider " + v.Template.Provider + " bills for machines",
			Next:    "only backoffs limit what broken machines cost", Command: launchLimitCommand(g),
		})
	}
}

// formerQueue adds an old version's instance that counts as capacity for tasks that it may never take.
func (f *finder) formerQueue(g *autoscaling.Group) {
	const leastWait = 5 * time.Minute
	u := g.Uses()
	hasChanged := u.MetricsTime != autoscaling.Never
	isRecent := f.now.Sub(u.MetricsTime) < leastWait
	named, _ := assess.NamedVersion(f.Reader, g)
	if !hasChanged || isRecent || u.IsIdle || named == nil {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for i := range f.Reader.Instances(g.UID) {
		isOld := i.Configuration != named.Configuration || i.Version != named.Version
		isUncounted := disruption.MayReadFormerQueue(f.Reader, g, i) && disruption.MayHaveTask(f.Reader, g, i)
		if isOld && i.State == autoscaling.InService && isUncounted {
			f.add(Finding{
				Kind: KindFormerQueue, Severity: Warning, Resource: name, Group: name,
				Problem: fmt.Sprintf("tasks of group %s may wait for instance %s, which may read another queue", g.ID, i.ID),
				Cause:   "its version is from before a change of the load rule's metric",
				Next:    "it counts as capacity until it ends or reaches its lifetime",
				Advice:  "remove it if it has no task",
				Command: asctl(g.Namespace, "instance remove", g.ID+"/"+string(i.ID)),
			})
			return
		}
	}
}

func launchLimitCommand(g *autoscaling.Group) string {
	return asctl(g.Namespace, "group update", g.ID, "--max-launches-per-hour", "N")
}

// adviseOnLaunchLimit names what has used up the launches. A higher limit is the advice only if they have worked.
func (f *finder) adviseOnLaunchLimit(found *Finding, g *autoscaling.Group, why note.Note) {
	failed := presentFailure(f.Reader, g, f.now)
	if failed == nil && g.Uses().FutileWaves > 0 {
		failed = new(launchFailure(f.Reader, g, note.NoTaskTaken()))
	}
	limit := fraction.ReplaceAllString(why.String(), "")
	if failed != nil {
		found.explainBy(*failed)
		found.Problem += ": " + limit
		return
	}
	found.Cause = limit
	found.class = classObstacle
	found.Advice = "raise the limit if the work is worth its cost"
	found.Command = launchLimitCommand(g)
}

func endedBeforeService(f failure, _ []string) cause {
	return cause{
		sentence: f.withOutput(f.text), command: f.logsCommand(),
		advice: "a single-use machine that ends before its `minUptime` or its first health check counts as broken: " +
			"check how it starts in configuration " + f.configuration + ", or lower `minUptime` if tasks are that short",
	}
}

func noTaskTaken(f failure, _ []string) cause {
	return cause{
		sentence: f.text, command: f.logsCommand(),
		advice: "check that the program of configuration " + f.configuration + " reaches its queue and may take these tasks, " +
			"and that the rule's metric counts no others",
	}
}

// singleUse says how finished instances are replaced, and how much of the limit on launches is used.
func (t *explainer) singleUse() {
	g := t.group
	if isGoing(g) {
		return
	}
	if g.SingleUse {
		s := "each instance takes one task, and is replaced when it has finished"
		if assess.HasLoadRule(t.Reader, g.UID) {
			s = "each instance takes one task, and is replaced only if min_size or a newer sample asks for it"
		}
		if at := g.Uses().FinishTime; at != autoscaling.Never {
			s += "; the last one finished at " + formatTime(at)
		}
		t.add(Present, s, 0)
	}
	if limit := g.MaxLaunchesPerHour; limit > 0 {
		t.add(Present, fmt.Sprintf("it has used %d of its maxLaunchesPerHour of %d", g.LaunchLog.Count(t.now), limit), 0)
	}
}

// SingleUseWarnings returns what a single-use group can cost with a version, which may be nil, and what hides broken machines.
func SingleUseWarnings(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (warnings []string) {
	if !g.SingleUse || v == nil || !assess.Rents(r, v.Template.Provider) {
		return nil
	}
	if g.MinUptime == nil {
		warnings = append(warnings, "without a minUptime, a broken machine that powers off at once counts as finished, also as a canary")
	}
	if g.MaxLaunchesPerHour == 0 {
		return append(warnings, "set maxLaunchesPerHour if provider "+v.Template.Provider+" bills for machines; it names no prices")
	}
	if !admission.Bills(r, v.Template.Provider) {
		return warnings
	}
	// Each machine is paid while it runs, and for at most one period more.
	c := r.Catalog(v.Template.Provider)
	hours := float64(g.Max) + float64(g.MaxLaunchesPerHour)*c.BillingPeriod.Hours()
	cost := fmt.Sprintf("%.1f machine hours an hour", hours)
	if price := highestPrice(c, v); price > 0 {
		cost = autoscaling.DescribePrice(math.Round(hours*price*1e4)/1e4, c.Currency)
	}
	s := fmt.Sprintf("with maxLaunchesPerHour %d and maxSize %d, it can cost %s", g.MaxLaunchesPerHour, g.Max, cost)
	if c.BillingPeriod > 0 {
		s += fmt.Sprintf(": each launch is billed for at least %g minutes", c.BillingPeriod.Minutes())
	}
	return append(warnings, s)
}

// highestPrice returns the highest hourly price of the version's types in any zone; 0: none is known.
func highestPrice(c autoscaling.Catalog, v *autoscaling.ConfigurationVersion) (price float64) {
	types := v.Template.InstanceTypes
	if len(types) == 0 {
		types = []autoscaling.InstanceType{{Type: autoscaling.DefaultMachineType}}
	}
	for _, offered := range c.Types {
		if slices.ContainsFunc(types, func(t autoscaling.InstanceType) bool { return t.Type == offered.Name }) {
			price = max(price, offered.HourlyPrice)
		}
	}
	return price
}
