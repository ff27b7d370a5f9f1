package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Instance explains why the instance exists, its current state, what happens next
// and, if it is leaving or has left, why.
func Instance(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) Explanation {
	t := newExplainer(r, r.Group(i.Group), now)
	t.origin(i)
	t.history(i)
	t.leaving(i)
	t.removalDeadline(i)
	t.currentState(i)
	t.boughtHost(i)
	t.problems(i)
	t.memoryKills(i)
	t.next(i)
	return Explanation{
		Resource:   autoscaling.InstanceResource(t.group.Namespace, t.group.ID, i.ID),
		Summary:    t.summary(i),
		Statements: t.statements,
	}
}

// summary describes the instance in one sentence.
func (t *explainer) summary(i *autoscaling.Instance) string {
	s := fmt.Sprintf("%s has been %s since %s", i.ID, i.State, formatTime(i.StateTime))
	if late, _ := t.overdue(i); late {
		s += " and is past its deadline"
	}
	switch {
	case i.State == autoscaling.Parking && i.Leaving != 0:
		s += ": " + withReason(t.activityName(i.Leaving)+" moves it to the warm pool", t.choiceReason(i.Leaving, i.ID))
	case i.State == autoscaling.Warmed:
		s += ": it waits in the warm pool until the group needs capacity"
	case i.Leaving != 0 && !i.State.Final():
		s += ": " + withReason(t.activityName(i.Leaving)+" removes it", t.choiceReason(i.Leaving, i.ID))
	case i.Leaving != 0:
		s += ": " + withReason(t.activityName(i.Leaving)+" removed it", t.choiceReason(i.Leaving, i.ID))
	case i.Failure().String() != "":
		s += ": its launch failed: " + i.Failure().String()
		if i.LastWords() != "" {
			s += "; " + i.LastWords().String()
		}
	case i.Restarts():
		s += ": backup " + string(i.StoppedFor) + " stops it and starts it again"
	case i.Moving != 0:
		s += ": " + t.activityName(i.Moving) + " moves it"
	case i.Activity != 0:
		s += ": " + withReason(t.activityName(i.Activity)+" added it", t.causeOf(i.Activity))
	}
	return s + "."
}

// origin explains why the instance exists.
func (t *explainer) origin(i *autoscaling.Instance) {
	verb := "launched"
	if i.Origin == autoscaling.OriginAttached {
		verb = "machine " + i.MachineID + " was attached"
	}
	if i.Activity == 0 {
		t.add(Origin, fmt.Sprintf("%s at %s by an unknown activity", verb, formatTime(i.CreateTime)), i.CreateTime)
	} else {
		s := fmt.Sprintf("%s at %s by %s", verb, formatTime(i.CreateTime), t.activityName(i.Activity))
		if i.Resumed() {
			s = fmt.Sprintf("launched at %s, and taken out of the warm pool by %s", formatTime(i.CreateTime), t.activityName(i.Activity))
		}
		t.add(Origin, withReason(s, t.causeOf(i.Activity)), i.CreateTime, t.linksOf(i.Activity)...)
		t.add(Origin, t.requestedBy(i.Activity), 0, t.linksOf(i.Activity)...)
		t.decision(Origin, i.Activity)
	}
	if i.Replaces != "" {
		t.add(Origin, fmt.Sprintf("it replaces instance %s, which is removed once this one serves", i.Replaces), 0, t.instanceLink(i.Replaces))
	}
	t.madeFrom(i)
}

func (t *explainer) madeFrom(i *autoscaling.Instance) {
	var links []Link
	s := "configuration " + string(i.Configuration)
	if c := t.Configuration(i.Configuration); c != nil && c.Deleted { // its id may name another one
		s = "the deleted configuration " + c.ID
	} else if c != nil {
		s = "configuration " + c.ID
		links = append(links, t.configurationLink(c))
	}
	s = fmt.Sprintf("it uses %s, version %d, at provider %s in zone %s", s, i.Version, i.Provider, i.Zone)
	if i.Origin == autoscaling.OriginAttached {
		s = fmt.Sprintf("its machine was created outside the service, at provider %s", i.Provider)
		if !i.Entrusted {
			s += ", and is not entrusted to it: the machine lives on when the instance leaves"
		}
	} else if i.InstanceType != "" {
		s += ", with type " + i.InstanceType
	}
	if n := len(i.Tried()); n > 0 {
		s += fmt.Sprintf("; %s had no room", countOf(n, "earlier placement"))
	}
	t.add(Origin, s, 0, links...)
}

// history adds the events that matter beyond the transitions, which the timeline
// has.
func (t *explainer) history(i *autoscaling.Instance) {
	served := false
	for e := range i.Timeline.All() {
		switch {
		case e.State != autoscaling.InService || e.Step != autoscaling.StepNone:
		case !served:
			served = true
			t.add(History, fmt.Sprintf("it entered service at %s, %s after its launch was requested",
				formatTime(e.Time), formatDuration(e.Time.Sub(i.CreateTime))), e.Time)
		case e.Message != "":
			t.add(History, e.Message.String(), e.Time)
		}
	}
	for n := range i.Waits {
		if w := &i.Waits[n]; !w.Open() {
			t.add(History, fmt.Sprintf("hook %s held it for %s; the result was %s, %s",
				w.Hook, formatDuration(w.EndTime.Sub(w.StartTime)), w.Result, describeResult(w)), w.EndTime, t.hookLink(w.Hook))
		}
	}
	if i.Released {
		t.add(History, fmt.Sprintf("machine %s has lost the cluster's tag and lives on", i.MachineID), 0)
	}
}

// describeResult returns how the result of a wait came about.
func describeResult(w *autoscaling.HookWait) string {
	switch w.EndedBy {
	case "deadline":
		return "because the deadline passed"
	case "machine":
		return "because the machine ended"
	case "removal":
		return "because the instance was removed"
	case "another hook":
		return "because another hook decided"
	case "skip_hooks":
		return "because the group is being deleted with skip_hooks"
	case "":
		return "set by an unnamed caller"
	}
	return "set by " + w.EndedBy
}

// leaving explains why the instance left or is about to.
func (t *explainer) leaving(i *autoscaling.Instance) {
	if i.Failure().String() != "" {
		t.add(End, "its launch failed: "+i.Failure().String(), 0)
		t.add(End, i.LastWords().String(), 0)
	}
	if i.Leaving == 0 {
		return
	}
	s := t.activityName(i.Leaving) + " removes it from the group"
	if i.State.Final() {
		s = t.activityName(i.Leaving) + " removed it from the group"
	} else if i.State == autoscaling.Parking {
		s = t.activityName(i.Leaving) + " moves it to the warm pool"
	}
	t.add(End, withReason(s, t.causeOf(i.Leaving)), 0, t.linksOf(i.Leaving)...)
	t.add(End, t.requestedBy(i.Leaving), 0, t.linksOf(i.Leaving)...)
	t.decision(End, i.Leaving)
	if why := t.choiceReason(i.Leaving, i.ID); why != "" {
		t.add(End, "reason for choosing this instance: "+why, 0)
	}
	if i.UnhealthyReason() != "" {
		t.add(End, fmt.Sprintf("it became unhealthy at %s (source: %s): %s",
			formatTime(i.UnhealthySince()), i.UnhealthySource(), i.UnhealthyReason()), i.UnhealthySince())
	}
	if i.LoweredDesired {
		t.add(End, "its removal lowered the desired capacity, so it is not replaced", 0)
	}
	for other := range t.Instances(i.Group) {
		if other.Replaces == i.ID {
			t.add(End, fmt.Sprintf("instance %s replaces it", other.ID), 0, t.instanceLink(other.ID))
		}
	}
}
