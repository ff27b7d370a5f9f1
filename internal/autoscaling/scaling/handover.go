package scaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// lastRunCounts is how long the size of a task without further runs is what the schedules ask for.
const lastRunCounts = 24 * time.Hour

// Handover is what a group's alarms and scheduled tasks make of the capacity that a window leaves.
type Handover struct {
	// IsTaken is set if one of them lowers desired by a rule, at its own pace.
	IsTaken bool
	// Scheduled is the desired capacity of the newest run that names one. A release stops there.
	Scheduled int32

	run autoscaling.Time // of Scheduled
}

// AddAlarm counts an alarm with one of its rules, which may be nil.
func (h *Handover) AddAlarm(a *autoscaling.AlarmTask, rule *autoscaling.Rule, desired int32) {
	if !a.Disabled && rule != nil && !rule.Disabled && alarmCanMove(a, rule, desired, -1) {
		h.IsTaken = true
	}
}

// AddTask counts a scheduled task with its rule, which may be nil.
func (h *Handover) AddTask(t *autoscaling.ScheduledTask, rule *autoscaling.Rule, desired int32, now autoscaling.Time) {
	if t.Disabled {
		return
	}
	hasRuns := t.NextRun != autoscaling.Never
	removes := rule != nil && !rule.Disabled && rule.Simple != nil && change(rule.Simple, desired) < 0
	if removes && hasRuns && t.Cron != "" {
		h.IsTaken = true
	}
	if t.Capacity == nil || t.Capacity.Desired == nil {
		return
	}
	size, run := *t.Capacity.Desired, autoscaling.Never
	switch {
	case hasRuns && t.NextRun <= now:
		run = t.NextRun
	case t.LastRun == nil, size > desired: // another party has overruled it
	case hasRuns, now.Sub(t.LastRun.Time) < lastRunCounts:
		run = t.LastRun.Time
	}
	if run > h.run {
		h.Scheduled = size
		h.run = run
	}
}

// FollowsLoadDown reports whether the rule is of a kind that lowers desired by itself.
func FollowsLoadDown(r *autoscaling.Rule) bool {
	tracksDown := r.TargetTracking != nil && !r.TargetTracking.DisableScaleIn
	return r.Load != nil || tracksDown
}
