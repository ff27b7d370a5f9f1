package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
)

// overdue reports whether the instance is past its deadline, and since when.
func (t *explainer) overdue(i *autoscaling.Instance) (bool, autoscaling.Time) {
	late, since := upkeep.OverdueSince(t.group, i, t.now)
	return late, since
}

// currentState describes the current state. Its meaning comes from the lifecycle, so
// every state has one.
func (t *explainer) currentState(i *autoscaling.Instance) {
	row := i.State.Row()
	t.add(Present, fmt.Sprintf("it has been %s since %s: %s", i.State, formatTime(i.StateTime), row.Meaning), i.StateTime)
	if i.State.Final() {
		return
	}
	if i.Step != autoscaling.StepNone {
		s := "its current step is " + i.Step.String() + ": " + cmp.Or(t.hostStep(i), stepWork[i.Step])
		if i.StatusReason != "" {
			s += "; latest status: " + i.StatusReason.String()
		}
		if i.AwaitsChecks() && i.HealthMessage() != "" {
			s += "; latest failure: " + i.HealthMessage().String()
		}
		t.add(Present, s, 0)
	} else if i.StatusReason != "" {
		t.add(Present, "latest status: "+i.StatusReason.String(), 0)
	}
	if i.Moving != 0 {
		t.add(Present, withReason(t.activityName(i.Moving)+" moves it", t.causeOf(i.Moving)), 0, t.linksOf(i.Moving)...)
	}
	t.add(Present, describeWarm(i), 0)
	t.add(Present, describeAttachments(i), 0)
	t.add(Present, describeNaming(t.group, i), 0)
	t.add(Present, describeKept(t.group, i), 0)
	switch {
	case i.State != autoscaling.InService:
	case t.now < i.GraceUntil:
		t.add(Present, "failed checks of balancers and the probe are ignored until its grace period ends at "+formatTime(i.GraceUntil), i.GraceUntil)
	case i.Health == autoscaling.HealthHealthy:
		t.add(Present, "it is healthy", 0)
	}
	switch end := i.ProtectionEnd(); {
	case !i.Protected:
	case end == autoscaling.Never:
		t.add(Present, "it is protected from scale-in", 0)
	case end == i.JobsUntil():
		t.add(Present, "it is protected from scale-in while a job runs in it", 0)
	case i.OnlySelfProtected:
		t.add(Present, "it has protected itself from scale-in until "+formatTime(end), end)
	default:
		t.add(Present, "it is protected from scale-in until "+formatTime(end), end)
	}
	switch opening := t.group.MaintenanceWindow.OpenFrom(i.LifetimeUntil); {
	case i.LifetimeUntil == 0 || i.State != autoscaling.InService:
	case t.isTooOld(i):
		t.add(Present, "it has reached its maximum lifetime at "+formatTime(i.LifetimeUntil), i.LifetimeUntil)
	case t.now >= i.LifetimeUntil:
		v := disruption.NewDecider(t.Reader, t.group, t.now, nil).Decide(i, disruption.Age)
		t.add(Next, "it has reached its maximum lifetime, and is not replaced yet: "+describeHold(t.Reader, v), v.End)
	case opening > i.LifetimeUntil:
		t.add(Next, "it reaches its maximum lifetime at "+formatTime(i.LifetimeUntil)+
			" and is replaced in the maintenance window that opens at "+formatTime(opening), opening)
	default:
		t.add(Next, "it reaches its maximum lifetime at "+formatTime(i.LifetimeUntil)+" and is then replaced", i.LifetimeUntil)
	}
}

// stepWork describes the work of each step.
var stepWork = map[autoscaling.Step]string{
	autoscaling.StepCreate:   "its machine is created, or an attached one is accepted",
	autoscaling.StepAllow:    "its address is added to the access lists",
	autoscaling.StepStart:    "its machine is started",
	autoscaling.StepRegister: "it is registered with the load balancers",
	autoscaling.StepCheck:    "its health checks must pass",
	autoscaling.StepDrain:    "it gets no new traffic, and its open requests finish",
	autoscaling.StepStop:     "its machine is stopped",
	autoscaling.StepRevoke:   "its address is removed from the access lists",
	autoscaling.StepDelete:   "its machine is deleted",
	autoscaling.StepHooks:    "lifecycle hooks hold the instance",
	autoscaling.StepRelease:  "its machine loses the cluster's tag",
	autoscaling.StepPark:     "its machine is parked",
	autoscaling.StepBackup:   "its machine stays stopped while a backup reads its volumes",
}

var attachmentNames = map[autoscaling.AttachmentState]string{
	autoscaling.AttachmentAdding:   "being added",
	autoscaling.AttachmentActive:   "active",
	autoscaling.AttachmentDraining: "draining",
	autoscaling.AttachmentRemoving: "being removed",
}

// describeAttachments lists the pools and access lists to which the instance is, or is being,
// added or removed.
func describeAttachments(i *autoscaling.Instance) string {
	var parts []string
	for _, l := range i.AccessLists {
		if how := attachmentNames[l.State]; how != "" {
			parts = append(parts, fmt.Sprintf("access list %s/%s (%s)", l.Provider, l.List, how))
		}
	}
	for _, b := range i.Balancers {
		if how := attachmentNames[b.State]; how != "" {
			if b.State == autoscaling.AttachmentActive && b.Checked && !b.Healthy {
				how = "active, unhealthy"
			}
			parts = append(parts, fmt.Sprintf("pool %s/%s (%s)", b.Provider, b.Pool, how))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "it is registered with " + joinWords(parts)
}

// problems describes what is wrong with the instance or delays it.
func (t *explainer) problems(i *autoscaling.Instance) {
	if i.State.Final() {
		return
	}
	if late, since := t.overdue(i); late {
		t.add(Problem, "its deadline passed at "+formatTime(since), since)
	}
	if i.Health == autoscaling.HealthUnhealthy && i.Leaving == 0 {
		s := fmt.Sprintf("it has been unhealthy since %s (source: %s)", formatTime(i.UnhealthySince()), i.UnhealthySource())
		t.add(Problem, withReason(s, i.UnhealthyReason().String()), i.UnhealthySince())
	}
	t.replacement(i)
	t.hostProblem(i)
	if i.MissingSince() != 0 {
		t.add(Problem, "the provider has not listed its machine since "+formatTime(i.MissingSince()), i.MissingSince())
	}
	if i.Attempts > 0 {
		t.add(Problem, fmt.Sprintf("%s has failed %s", i.Step, countOf(i.Attempts, "time")), 0)
	}
	if i.State == autoscaling.Initial {
		t.launchDelay(i)
	}
}

// hostProblem describes what is wrong with the instance's host.
func (t *explainer) hostProblem(i *autoscaling.Instance) {
	h := t.Host(i.Provider, i.Host)
	switch {
	case h == nil:
	case storage.WaitsForFence(t.Reader, h, i) && t.group.FailsOver():
		t.add(Problem, fmt.Sprintf("its host is lost, and its group %s: it stays until 'asctl host lost %s/%s --fenced'",
			storage.WhyTwoMightHarm(t.Reader, i).String(), h.Provider, h.ID), h.LostSince)
	case storage.WaitsForFence(t.Reader, h, i):
		t.add(Problem, fmt.Sprintf("its host is lost; replace_unknown is off, so that it stays until 'asctl host lost %s/%s --fenced'",
			h.Provider, h.ID), h.LostSince)
	case storage.NeedsConfirmation(t.Reader, h, i) && storage.WhyTwoMightHarm(t.Reader, i) != "":
		t.add(Problem, fmt.Sprintf("no health check confirms the loss of its host, and its group %s: it stays until "+
			"'asctl host lost %s/%s'", storage.WhyTwoMightHarm(t.Reader, i).String(), h.Provider, h.ID), h.LostSince)
	case h.IsSilent():
		t.add(Problem, withReason("its host does not show what its machine does", h.Problem.String()), h.UnreachableSince)
	case h.Missing:
		t.add(Problem, fmt.Sprintf("provider %s no longer reports its host %s", h.Provider, h.ID), h.UpdateTime)
	}
}

// launchDelay explains why the launch of an INITIAL instance does not begin.
func (t *explainer) launchDelay(i *autoscaling.Instance) {
	if o := upkeep.WhyNotBegun(t.Reader, t.group, i, t.now, upkeep.SurveyOf(t.Reader, t.group, t.now)); o != nil {
		t.add(Problem, "its launch is delayed: "+o.Why.String(), o.Wake)
	}
}

// next describes what happens next, which party is responsible for it, and the deadlines.
func (t *explainer) next(i *autoscaling.Instance) {
	row := i.State.Row()
	if i.State.Final() {
		end := i.EndTime.Add(upkeep.RetainInstances)
		t.add(Next, "its record is kept until "+formatTime(end), end)
		return
	}
	isToLeave := i.Health == autoscaling.HealthUnhealthy || i.RemovalDeadline() != nil
	if i.State != autoscaling.InService || !isToLeave {
		t.add(Next, fmt.Sprintf("%s (responsible: %s)", strings.TrimPrefix(cmp.Or(t.hostStep(i), i.NextStep()), "none: "), row.Owner), 0)
	}
	if t.now < i.RetryTime {
		t.add(Next, fmt.Sprintf("%s is attempted again at %s", i.Step, formatTime(i.RetryTime)), i.RetryTime)
	}
	for n := range i.Waits {
		if w := &i.Waits[n]; w.Open() && w.Job != nil {
			t.add(Next, fmt.Sprintf("hook %s holds it: %s", w.Hook, describeJobWait(t.Reader, w)), 0, t.hookLink(w.Hook))
		} else if w.Open() {
			t.add(Next, fmt.Sprintf("hook %s holds it until the hook is completed; at %s the result becomes %s",
				w.Hook, formatTime(w.Deadline), w.DefaultResult), w.Deadline, t.hookLink(w.Hook))
		}
	}
	if deadline := assess.DeadlineOf(t.group, i); t.now < deadline && row.Deadline != "" && i.Step != autoscaling.StepHooks {
		t.add(Next, fmt.Sprintf("its deadline is %s (%s)", formatTime(deadline), row.Deadline), deadline)
	}
	t.requestableExits(row)
}

// requestableExits lists the transitions that callers can request.
func (t *explainer) requestableExits(row *autoscaling.Row) {
	var ways []string
	for n, e := range row.Exits {
		listed := func(before autoscaling.Exit) bool { return before.To == e.To && !before.Auto }
		isForBackup := row.State == autoscaling.InService && e.To == autoscaling.Pending // nobody asks that of an instance
		if e.Auto || isForBackup || slices.ContainsFunc(row.Exits[:n], listed) {
			continue
		}
		var when []string
		for _, same := range row.Exits[n:] {
			if same.To == e.To && !same.Auto {
				when = append(when, same.When)
			}
		}
		ways = append(ways, fmt.Sprintf("%s (%s)", e.To, strings.Join(when, "; ")))
	}
	if len(ways) > 0 && t.group.HostGroup == nil {
		t.add(Next, "on request it can become "+joinWords(ways), 0)
	}
}
