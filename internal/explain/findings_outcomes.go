package explain

import (
	"fmt"
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// The findings about the requests and tasks that instances have ended.
const (
	KindInstanceFailing     = "INSTANCE_FAILING"
	KindTasksFailing        = "TASKS_FAILING"
	KindTaskCountsMalformed = "TASK_COUNTS_MALFORMED"
)

// youngVersion is how long after its deploy a version is suspected of failures.
const youngVersion = time.Hour

// OutcomeFindings returns the groups whose tasks fail or cannot be counted, and those with an instance that fails alone.
func OutcomeFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], last disruption.Answers,
	failures func(autoscaling.UID) outcome.Report, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	for g := range groups {
		if isGoing(g) {
			continue
		}
		report := failures(g.UID)
		f.failingTasks(g, report.Tasks)
		f.failingInstance(g, report.Outlier)
		f.malformedCounts(g, last)
	}
	return f.sorted()
}

func (f *finder) failingTasks(g *autoscaling.Group, tasks outcome.Counts) {
	if tasks.Failed == 0 {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	f.add(Finding{
		Kind: KindTasksFailing, Severity: Warning, Resource: name, Group: name,
		Problem: fmt.Sprintf("%d of the last %d tasks of group %s failed", tasks.Failed, tasks.Ended, g.ID),
		Next:    "the workers go on taking tasks",
		Advice:  rollbackAdvice(g, f.now),
		Command: f.groupLogsCommand(g, "--tail", "20"),
	})
}

// rollbackAdvice suggests a rollback if the group's version was deployed within youngVersion; else "". It does so even if the
// previous version failed too: that may have been an outage, which hid the new version's own failures.
func rollbackAdvice(g *autoscaling.Group, now autoscaling.Time) string {
	f := g.Refresh
	if !f.Is(autoscaling.RefreshSuccessful) || f.Source.Digest == f.Target.Digest || now.Sub(f.EndTime) > youngVersion {
		return ""
	}
	return fmt.Sprintf("if the failures began with %s, which was deployed at %s, `%s` returns to %s",
		f.Target, formatTime(f.EndTime), asctl(g.Namespace, "group rollback", g.ID), f.Source)
}

// failingInstance reports the instance that is being replaced for its failures, or else an outlier, which may be nil.
func (f *finder) failingInstance(g *autoscaling.Group, o *outcome.Outlier) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{Kind: KindInstanceFailing, Severity: Warning, Resource: name, Group: name}
	var i *autoscaling.Instance
	if last := g.FailingInstance; last != nil {
		i = f.Instance(g.UID, last.Instance)
	}
	switch {
	case i != nil && i.State == autoscaling.InService && g.IsFailing(i):
		found.Since = g.FailingInstance.StartTime
		found.Problem = fmt.Sprintf("instance %s of group %s fails alone: %s", i.ID, g.ID, g.FailingInstance.Reason)
		found.Next = "it gets no more requests, and is replaced"
		found.Command = asctl(g.Namespace, "activity list", g.ID)
		if !disruption.Decide(f.Reader, g, i, disruption.Silence, f.now).MayGo() {
			found.Next = "it gets no more requests, and is replaced when its protection ends"
			found.Command = asctl(g.Namespace, "instance unprotect", g.ID+"/"+string(i.ID))
		} else if g.LaunchFailures > 0 {
			found.Cause = "its successor has failed to launch: " + g.LastLaunchError.String()
		}
	case o != nil && !upkeep.FailingDue(f.Reader, g, o, f.now):
		found.Problem = fmt.Sprintf("instance %s of group %s fails alone: %s", o.Instance, g.ID, o.Describe())
		found.Next = "AS does not replace it, because " + upkeep.WhyOutlierStays(f.Reader, g, o, f.now)
		found.Advice = "read its log, and remove it if it is broken"
		found.Command = asctl(g.Namespace, "instance logs", g.ID+"/"+string(o.Instance), "--tail", "20")
	default:
		return
	}
	f.add(found)
}

func (f *finder) malformedCounts(g *autoscaling.Group, last disruption.Answers) {
	if !g.AnyBusyCheck().IsAsked() {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for i := range f.Instances(g.UID) {
		if remark := last(i).Remark; remark != "" {
			f.add(Finding{
				Kind: KindTaskCountsMalformed, Severity: Warning, Resource: name, Group: name,
				Problem: fmt.Sprintf("the busy check of instance %s of group %s prints a malformed count of tasks", i.ID, g.ID),
				Cause:   remark,
				Next:    "its answers count, but its failed tasks judge no deploy",
				Advice:  "print the instance's totals as `as-tasks: ENDED FAILED`, where ENDED includes FAILED",
			})
			return
		}
	}
}
