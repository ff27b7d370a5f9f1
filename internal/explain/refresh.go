package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
)

// KindRefreshRunning is the finding about a refresh that has not ended.
const KindRefreshRunning = "REFRESH_RUNNING"

// KindRollbackIncomplete is the finding about an instance that a rollback has skipped.
const KindRollbackIncomplete = "ROLLBACK_INCOMPLETE"

// KindVersionFailing is the finding about a version on trial that has only failed.
const KindVersionFailing = "VERSION_FAILING"

// refresh describes the group's newest refresh.
func (t *explainer) refresh() {
	g, f := t.group, t.group.Refresh
	switch {
	case f == nil:
	case !f.Runs():
		s := fmt.Sprintf("%s ended %s at %s", refreshName(f), f.State, formatTime(f.EndTime))
		t.add(History, withReason(s, f.Message().String()), f.EndTime)
		if f.WatchWarning != "" {
			t.add(History, f.WatchWarning.String(), f.EndTime)
		}
		if trial := t.describeTrial(); trial != "" {
			t.add(History, trial, f.EndTime)
		}
	default:
		topic := Present
		if f.Is(autoscaling.RefreshRollingBack) {
			topic = Problem
		}
		t.add(topic, withReason(describeRefresh(f), f.Message().String()), f.StartTime)
		if f.Is(autoscaling.RefreshCanary) && !g.Exclusive {
			t.add(Present, "canaries run beside the instances that they replace, in addition to the desired capacity", 0)
		}
		t.add(Present, fmt.Sprintf("launches that are not part of the refresh use %s", f.LaunchVersion()), 0)
		t.watchedGroups()
		next, command := refreshNext(g)
		t.add(Next, withReason(next, command), g.RefreshWaitEnd())
	}
}

// describeTrial returns what AS does about a version on trial, or "". One that fails has a finding instead.
func (t *explainer) describeTrial() string {
	if f := t.group.Refresh; !f.IsOnTrial() || f.Trial == autoscaling.TrialFailing {
		return ""
	}
	return "version " + storage.DescribeTrial(t.Reader, t.group).String()
}

// watchedGroups says with what the running refresh compares the responses of other groups.
func (t *explainer) watchedGroups() {
	f := t.group.Refresh
	if f.Watch == nil || !f.Advances() {
		return
	}
	for _, id := range t.group.WatchedGroups() {
		s := fmt.Sprintf("the refresh cannot watch group %s, which was missing, not watched or without a balancer at first", id)
		for _, b := range f.Watch.Baselines {
			if b.Group == id {
				s = fmt.Sprintf("the refresh watches group %s, where %d of %d requests failed before", id, b.Errors, b.Requests)
			}
		}
		t.add(Present, s, 0)
	}
}

func refreshName(f *autoscaling.RefreshStatus) string {
	return fmt.Sprintf("refresh %d from %s to %s", f.ID, f.Source, f.Target)
}

func describeRefresh(f *autoscaling.RefreshStatus) string {
	s := fmt.Sprintf("%s is in state %s", refreshName(f), f.State)
	if total := f.Replaced + f.Remaining; total > 0 {
		s += fmt.Sprintf(", %d of %d replaced", f.Replaced, total)
	}
	if f.Skipped > 0 {
		s += fmt.Sprintf(", %d skipped", f.Skipped)
	}
	return s
}

// refreshNext returns what a running refresh does next, and the command that it waits for, if any.
func refreshNext(g *autoscaling.Group) (next, command string) {
	switch f, end := g.Refresh, g.RefreshWaitEnd(); {
	case f.FrozenTime != autoscaling.Never:
		return "the refresh continues when the group is not paused and REFRESH, LAUNCH and TERMINATE are not suspended", ""
	case f.AwaitsAlarm():
		return "the refresh starts when the alarm is OK or has had its time to settle, or when it is continued",
			asctl(g.Namespace, "group", "continue-refresh", g.ID)
	case f.Advances() && g.NeedsPreDeploy(f.Target.Digest):
		return "the refresh waits until its preDeploy job has ended", ""
	case f.Progress.SameCode(note.WatchConfirms("")):
		return "the refresh fails unless the errors of the watched group end", ""
	case end != autoscaling.Never && g.NeedsApproval():
		return "the refresh fails at " + formatTime(end) + " unless it is approved", asctl(g.Namespace, "group", "continue-refresh", g.ID)
	case end != autoscaling.Never:
		return "the wait of the refresh ends at " + formatTime(end), ""
	default:
		return fmt.Sprintf("the refresh replaces instances by ones of %s", f.Goal()), ""
	}
}

// refresh adds a running refresh. One that has failed is found by the condition NOT_ROLLED_OUT.
func (f *finder) refresh(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	if g.Refresh.Is(autoscaling.RefreshRolledBack) || g.Refresh.Is(autoscaling.RefreshFailed) {
		if id := versions.ChangedSecret(f.Reader, g, g.Refresh.EndTime); id != "" {
			f.add(Finding{
				Kind: "SECRET_NOT_RESTORED", Severity: Warning, Resource: name, Group: name, Since: g.Refresh.EndTime,
				Problem: "secret " + id + " has the value with which the refresh failed", Cause: g.Refresh.Cause.String(),
				Next: "every launch gets that value until the secret is set again", Command: asctl(g.Namespace, "secret", "set", id),
			})
		}
	}
	if !g.Refresh.Runs() {
		return
	}
	found := Finding{
		Kind: KindRefreshRunning, Severity: Notice, Resource: name, Group: name, Problem: describeRefresh(g.Refresh),
		Cause: g.Refresh.Message().String(), Since: g.Refresh.StartTime, Deadline: g.RefreshWaitEnd(),
	}
	found.Next, found.Command = refreshNext(g)
	if g.Refresh.Is(autoscaling.RefreshRollingBack) || found.Command != "" {
		found.Severity = Warning
	}
	if g.Refresh.FrozenTime != autoscaling.Never {
		found.Deadline = autoscaling.Never
	}
	f.add(found)
}

// failingTrial adds a version on trial that has had failures, and no success.
func (f *finder) failingTrial(g *autoscaling.Group) {
	if !g.Refresh.IsOnTrial() || g.Refresh.Trial != autoscaling.TrialFailing {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	f.add(Finding{
		Kind: KindVersionFailing, Severity: Error, Resource: name, Group: name, Since: g.Refresh.EndTime,
		Problem: fmt.Sprintf("version %s has failed all its requests or tasks in group %s", g.Refresh.Target, g.ID),
		Cause:   fmt.Sprintf("refresh %d ended before the version had work", g.Refresh.ID),
		Next:    "AS does not roll it back by itself",
		Advice:  fmt.Sprintf("return to %s, or deploy a fix", g.Refresh.Source),
		Command: asctl(g.Namespace, "group rollback", g.ID),
	})
}

// leftByRollback adds the first instances that still serve with the version which was rolled back.
func (f *finder) leftByRollback(g *autoscaling.Group) {
	if !g.Refresh.Is(autoscaling.RefreshRolledBack) || !g.Refresh.HoldsBack {
		return
	}
	left := versions.LeftByRollback(f.Reader, g)
	rollback := asctl(g.Namespace, "group rollback", g.ID)
	for _, i := range left[:min(len(left), maxListed)] {
		found := Finding{
			Kind: KindRollbackIncomplete, Severity: Warning, Since: g.Refresh.EndTime,
			Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID), Group: autoscaling.GroupResource(g.Namespace, g.ID),
			Problem: fmt.Sprintf("instance %s still runs %s, which was rolled back", i.ID, g.Refresh.Target),
			Cause:   "the rollback has skipped it", Next: "it serves until it is replaced", Command: rollback,
		}
		if v := disruption.Decide(f.Reader, g, i, disruption.Deploy, f.now); v.By(disruption.Protection) {
			r := remedyForHold(f.Reader, v)
			found.Cause = "it is protected, so the rollback has skipped it"
			found.Advice = r.advice + "; then run `" + rollback + "`"
			found.Command = r.command
		}
		f.add(found)
	}
}

// refreshExplainsOutdated reports whether the group's outdated instances are being replaced, or are held back on purpose.
func refreshExplainsOutdated(g *autoscaling.Group) bool {
	return g.Refresh.Runs() || assess.HasCondition(g, autoscaling.ConditionNotRolledOut)
}
