package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// activityName names an activity and its kind: "activity 42 (SCALE_OUT)".
func (t *explainer) activityName(id autoscaling.ActivityID) string {
	if a := t.Activity(id); a != nil {
		return fmt.Sprintf("activity %d (%s)", id, a.Kind)
	}
	return fmt.Sprintf("activity %d (no longer kept)", id)
}

// causeOf returns the cause of the activity, or "" if the activity is no longer
// kept.
func (t *explainer) causeOf(id autoscaling.ActivityID) string {
	if a := t.Activity(id); a != nil {
		return a.Cause.String()
	}
	return ""
}

// linksOf returns links to an activity and to its source: the task or caller, and
// the rule.
func (t *explainer) linksOf(id autoscaling.ActivityID) []Link {
	links := []Link{t.activityLink(id)}
	a := t.Activity(id)
	if a == nil {
		return links
	}
	for _, ari := range []string{a.Trigger.Source, a.Trigger.Rule} {
		if l, ok := linkOfARI(ari); ok {
			links = append(links, l)
		}
	}
	if p := a.Trigger.Principal; p != "" {
		links = append(links, Link{Kind: "principal", Name: p})
	}
	return links
}

// requestedBy names the source of an activity. It returns "" if the activity is no
// longer kept.
func (t *explainer) requestedBy(id autoscaling.ActivityID) string {
	a := t.Activity(id)
	if a == nil {
		return ""
	}
	source, _ := linkOfARI(a.Trigger.Source)
	s := fmt.Sprintf("activity %d was requested by ", id)
	switch a.Trigger.Kind {
	case autoscaling.TriggerManual, autoscaling.TriggerCustom:
		s += cmp.Or(a.Trigger.Principal, "an unnamed caller")
		if a.Trigger.RequestID != "" {
			s += ", with request id " + a.Trigger.RequestID
		}
	case autoscaling.TriggerAlarm:
		s += "alarm task " + source.idOf()
	case autoscaling.TriggerScheduled:
		s += "scheduled task " + source.idOf()
	case autoscaling.TriggerRule:
		s += "the continuous rules"
	case autoscaling.TriggerTraffic:
		s += "scale to zero, which follows the requests at the built-in balancer"
	case autoscaling.TriggerHealthCheck:
		s += "a health check"
	default:
		s += "the service itself, to keep the group as configured"
	}
	if rule, ok := linkOfARI(a.Trigger.Rule); ok {
		s += ", through rule " + rule.idOf()
	}
	return s
}

// choiceReason returns why the activity removes this instance and no other. It is "" if
// there was no choice or the activity does not record it.
func (t *explainer) choiceReason(id autoscaling.ActivityID, i autoscaling.InstanceID) string {
	a := t.Activity(id)
	if a == nil {
		return ""
	}
	for _, v := range a.Victims {
		if v.Instance == i {
			return v.Why.String()
		}
	}
	return ""
}

// describeProgress counts the finished instances of an activity.
func describeProgress(a *autoscaling.Activity) string {
	if a.Kind == autoscaling.MoveVolume {
		return a.Message.String()
	}
	var parts []string
	if all := a.Launches + a.ToLaunch; all > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d added", a.LaunchesDone, all))
	}
	if n := a.LaunchesFailed + a.LaunchesCancelled; n > 0 {
		parts = append(parts, fmt.Sprintf("%d failed or cancelled", n))
	}
	if all := a.Removals + a.ToRemove; all > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d removed", a.RemovalsDone, all))
	}
	if a.RemovalsCancelled > 0 {
		parts = append(parts, fmt.Sprintf("%d kept", a.RemovalsCancelled))
	}
	if len(parts) == 0 {
		return "nothing started"
	}
	return joinWords(parts)
}
