package explain

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// KindBusyCheckFailing is the finding of a busy check that answers neither busy nor idle.
const KindBusyCheckFailing = "BUSY_CHECK_FAILING"

const (
	// maxNamedBusy bounds the instances that an explanation or a finding names.
	maxNamedBusy = 10
	// busyFailureShown is how long a failed check is reported if no later one has worked.
	busyFailureShown = time.Hour
)

// AddBusy says which of the instances are busy or finishing, and counts them in the overview if there is one.
// last returns answers without asking for them.
func (e *Explanation) AddBusy(instances iter.Seq[*autoscaling.Instance], last disruption.Answers, now autoscaling.Time) {
	var lines []string
	finishing := 0
	for i := range instances {
		line := describeBusy(i, last(i), now)
		if line == "" {
			continue
		}
		lines = append(lines, line)
		if i.IsFinishing() {
			finishing++
		}
	}
	if len(e.Overview) > 0 {
		e.say(countBusy(len(lines)-finishing, finishing))
	}
	if more := len(lines) - maxNamedBusy; more > 1 {
		lines = append(lines[:maxNamedBusy], fmt.Sprintf("%d more instances are busy or finishing", more))
	}
	for _, line := range lines {
		e.Statements = append(e.Statements, Statement{Topic: Present, Text: sentence(line)})
	}
}

func countBusy(busy, finishing int) string {
	var parts []string
	if busy == 1 {
		parts = append(parts, "1 instance is busy")
	} else if busy > 1 {
		parts = append(parts, fmt.Sprintf("%d instances are busy", busy))
	}
	if finishing == 1 {
		parts = append(parts, "1 old instance is finishing its task")
	} else if finishing > 1 {
		parts = append(parts, fmt.Sprintf("%d old instances are finishing their tasks", finishing))
	}
	return strings.Join(parts, ", and ")
}

func describeBusy(i *autoscaling.Instance, answer autoscaling.BusyAnswer, now autoscaling.Time) string {
	duration := answer.Time.Sub(answer.Since).Round(time.Second)
	switch {
	case i.IsFinishing() && i.Finish().SignalTime != 0:
		return fmt.Sprintf("instance %s has been finishing its task for %s, and is killed at %s at the latest",
			i.ID, now.Sub(i.Finish().SignalTime).Round(time.Second), formatTime(i.Finish().KillTime()))
	case now.Sub(answer.Time) > 2*time.Minute: // nothing waits for it
		return ""
	case answer.State == autoscaling.Busy && duration == 0:
		return fmt.Sprintf("instance %s is busy", i.ID)
	case answer.State == autoscaling.Busy:
		return fmt.Sprintf("instance %s has been busy for at least %s", i.ID, duration)
	case answer.State == autoscaling.BusyUnknown && duration == 0:
		return fmt.Sprintf("instance %s counts as busy, because its check has failed: %s", i.ID, answer.Message)
	case answer.State == autoscaling.BusyUnknown:
		return fmt.Sprintf("instance %s counts as busy, because its check has failed for %s: %s", i.ID, duration, answer.Message)
	}
	return ""
}

// BusyFindings returns the groups whose busy checks fail. last returns answers without asking for them.
func BusyFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], last disruption.Answers, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	for g := range groups {
		if g.AnyBusyCheck() != nil && !isGoing(g) {
			f.failingBusyCheck(g, last)
		}
	}
	return f.sorted()
}

// failingBusyCheck adds a notice for a failed check, and a warning once that lets a scale-in take the instance.
// A finishing instance need not answer.
func (f *finder) failingBusyCheck(g *autoscaling.Group, last disruption.Answers) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindBusyCheckFailing, Severity: Notice, Resource: name, Group: name,
		Problem: fmt.Sprintf("the busy check of group %s fails", g.ID),
		Next:    "such an instance counts as busy; after 5 minutes a scale-in sends it the stop signal nevertheless",
		Advice:  "correct busyCheck or the program, and try it", Command: asctl(g.Namespace, "instance list", g.ID, "--check-busy"),
	}
	oldest := f.now.Add(-busyFailureShown)
	workedTime := oldest
	for i := range f.Instances(g.UID) {
		switch answer := last(i); {
		case answer.State != autoscaling.BusyUnknown:
			workedTime = max(workedTime, answer.Time)
		case i.State == autoscaling.InService && answer.Time > oldest && found.Severity == Notice:
			found.Since = answer.Since
			found.Cause = fmt.Sprintf("instance %s: %s", i.ID, answer.Message)
			if disruption.IsSilent(answer) {
				found.Severity = Warning
			}
		}
	}
	for a := range f.recent(g) {
		n := slices.IndexFunc(a.Victims, func(v autoscaling.Victim) bool { return mentions(v.Why, note.BusyFails("")) })
		if n >= 0 && a.StartTime >= workedTime && found.Severity == Notice {
			found.Severity = Warning
			found.Since = a.StartTime.Add(-disruption.BusyFailureLimit)
			found.Cause = fmt.Sprintf("instance %s was removed, because %s", a.Victims[n].Instance, a.Victims[n].Why)
		}
	}
	if found.Cause != "" {
		f.add(found)
	}
}

// busySurplus adds a scale-in that has long waited for idle instances.
func (f *finder) busySurplus(g *autoscaling.Group) {
	n := slices.IndexFunc(g.Conditions, func(c autoscaling.Condition) bool { return c.Reason == upkeep.ReasonBusy })
	if n < 0 {
		return
	}
	if v, isHeld := f.heldSurplus(g, false); isHeld {
		f.addStall(g, stall{
			kind: KindScaleInHeld, since: g.BusySurplusSince, why: g.Conditions[n].Message,
			problem:  fmt.Sprintf("group %s stays above its desired capacity of %d", g.ID, g.Desired),
			fallback: remedyForHold(f.Reader, v),
		})
	}
}

// remedyForFinishing returns what ends the wait for the group's finishing instances, if it has any.
func (f *finder) remedyForFinishing(g *autoscaling.Group) remedy {
	if f.Counts(g.UID).Usage.Finishing == 0 {
		return remedy{}
	}
	var ids []string
	for i := range f.Instances(g.UID) {
		if i.IsFinishing() && len(ids) < maxNamedBusy {
			ids = append(ids, string(i.ID))
		}
	}
	return remedy{
		"wait for the tasks of the finishing instances (" + strings.Join(ids, ", ") + "), or kill one with its task",
		asctl(g.Namespace, "instance remove", g.ID+"/"+ids[0], "--force"),
	}
}

// busyTimeFinding returns the finding of instances that were killed at their maxBusyTime.
func (w endWords) busyTimeFinding(end autoscaling.ForcedEnd) Finding {
	return Finding{
		Kind: KindStopTimedOut,
		Problem: fmt.Sprintf("the maxBusyTime of %s has killed %s of group %s, the last at %s: %s",
			end.Timeout, countOf(end.Count, "instance"), w.g.ID, formatTime(end.LastTime), end.Instance),
		Cause:   "the task took longer, the program takes further tasks after its stop signal, or its busy check fails",
		Next:    "what the program was doing is lost",
		Advice:  "raise maxBusyTime above the longest task, and let the program exit after its task on SIGTERM",
		Command: asctl(w.g.Namespace, "group update", w.g.ID, "--max-busy-time", min(4*end.Timeout, autoscaling.LongestBusyTime).String()),
	}
}
