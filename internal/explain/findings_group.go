package explain

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// Kinds of findings besides the names of conditions.
const (
	KindGroupPaused       = "GROUP_PAUSED"
	KindGroupDeleting     = "GROUP_DELETING"
	KindProcessSuspended  = "PROCESS_SUSPENDED"
	KindHookWaiting       = "LIFECYCLE_HOOK_WAITING"
	KindUnhealthyKept     = "UNHEALTHY_KEPT"
	KindMachineMissing    = "MACHINE_MISSING"
	KindInstanceOverdue   = string(autoscaling.ConditionInstanceOverdue)
	KindDeadLetters       = "DEAD_LETTERS"
	KindTargetDisabled    = "NOTIFICATION_TARGET_DISABLED"
	KindTargetFailing     = "NOTIFICATION_TARGET_FAILING"
	KindTargetFull        = "NOTIFICATION_TARGET_FULL"
	KindTargetMissing     = "NOTIFICATION_TARGET_MISSING"
	KindOrphan            = "ORPHANED_MACHINE"
	KindMachineUnrecorded = "UNRECORDED_MACHINE"
	KindHostSilent        = "HOST_UNREACHABLE"
	KindHostUnknown       = "HOST_UNKNOWN"
	KindNothingServes     = "NOTHING_IN_SERVICE"
	KindOutdated          = "INSTANCES_OUTDATED"
	KindAlarmBlind        = "ALARM_WITHOUT_DATA"
	KindTimeAhead         = "TIME_AHEAD"
	KindTimeBehind        = "TIME_BEHIND"
)

// conditions adds the group's conditions. Overdue instances are found one by one
// instead, and a hold is a finding of the cluster.
func (f *finder) conditions(g *autoscaling.Group) {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionInstanceOverdue || c.Type == autoscaling.ConditionRestored || assess.AwaitsRoom(c) {
			continue
		}
		f.add(f.condition(g, c))
	}
}

// pausedOrSuspended adds what callers have paused or suspended, and notifications without
// a target.
func (f *finder) pausedOrSuspended(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	if g.State == autoscaling.GroupPaused {
		cause := cmp.Or(describeTimedPause(g.TimedPause), "a caller paused the group")
		f.add(Finding{
			Kind: KindGroupPaused, Severity: Notice, Resource: name, Group: name, Problem: "the group is paused",
			Cause: cause, Next: "running work finishes; nothing new starts until the group is resumed",
			Command: asctl(g.Namespace, "group", "resume", g.ID),
		})
	}
	for _, p := range g.Suspended {
		f.add(Finding{
			Kind: KindProcessSuspended, Severity: Notice, Resource: name, Group: name,
			Problem: fmt.Sprintf("the process %s is suspended: %s", p, suspendedEffects[p]),
			Cause:   "a caller suspended the process", Next: "the process stays suspended until it is resumed",
			Command: asctl(g.Namespace, "group", "resume-processes", g.ID, string(p)),
		})
	}
	for n := range f.Notifications(g.UID) {
		f.missingTarget(g, autoscaling.NotificationResource(g.Namespace, g.ID, n.ID), n.Target)
	}
	for h := range f.LifecycleHooks(g.UID) {
		f.missingTarget(g, autoscaling.LifecycleHookResource(g.Namespace, g.ID, h.ID), h.NotificationTarget)
		f.failedHookJob(g, h)
	}
}

// missingTarget adds a finding if the notification target of the resource does not
// exist.
func (f *finder) missingTarget(g *autoscaling.Group, resource, target string) {
	if target == "" || f.NotificationTargetByID(g.Namespace, target) != nil {
		return
	}
	f.add(Finding{
		Kind: KindTargetMissing, Severity: Error, Resource: resource, Group: autoscaling.GroupResource(g.Namespace, g.ID),
		Problem: "notification target " + target + " does not exist",
		Cause:   "the target was deleted or never created", Next: "no notices are sent until it exists",
		Command: asctl(g.Namespace, "notification-target", "create", target, "--url", "URL"),
	})
}

// deleting adds the progress of a deletion.
func (f *finder) deleting(g *autoscaling.Group) {
	if g.State != autoscaling.GroupDeleting {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindGroupDeleting, Severity: Notice, Resource: name, Group: name, Problem: "the group is being deleted",
		Next: "the deletion waits for these instances: " + blockersOf(f.Reader, g),
	}
	if a := f.Activity(g.DeleteActivity); a != nil {
		found.Since, found.Cause = a.StartTime, withReason(fmt.Sprintf("activity %d", a.ID), a.Cause.String())
	}
	waits := func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionDeletionWaiting }
	if slices.ContainsFunc(g.Conditions, waits) {
		found.Command = asctl(g.Namespace, "group", "delete", g.ID, "--force", "--skip-hooks")
	}
	f.add(found)
}
