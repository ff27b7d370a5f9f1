package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
)

// instances adds the instances of a group that are late, held by hooks, or
// unhealthy but not replaced.
func (f *finder) instances(g *autoscaling.Group) {
	t := newExplainer(f.Reader, g, f.now)
	found := map[string]int{}
	var more []Finding // the first of each kind that is not named
	add := func(finding Finding) {
		finding.Group = autoscaling.GroupResource(g.Namespace, g.ID)
		found[finding.Kind]++
		switch n := found[finding.Kind]; {
		case n <= maxListed:
			f.add(finding)
		case n == maxListed+1:
			more = append(more, finding)
		}
	}
	kept := upkeep.WhyUnhealthyStay(f.Reader, g, f.now)
	endpoints := f.unreachable
	if f.endpoints != nil {
		endpoints = f.endpoints
	}
	for i := range f.Instances(g.UID) {
		f.instance(t, i, kept[i.ID], add)
		f.failing(g, i, add)
		endpoints(g, i, add)
	}
	f.allFailing(g)
	for _, m := range more {
		rest := Finding{
			Kind: m.Kind, Severity: m.Severity, Resource: m.Group, Group: m.Group,
			Problem: describeOthers(found[m.Kind]-maxListed, m.Kind) + ", in addition to those listed", Next: "the same as for those listed",
			Command: asctl(g.Namespace, "instance", "list", g.ID),
		}
		if m.Kind == KindHookWaiting {
			rest.Command = asctl(g.Namespace, "hook", "pending", g.ID)
		}
		f.add(rest)
	}
}

// describeOthers describes the n instances of a kind that are not listed.
func describeOthers(n int, kind string) string {
	if kind == KindHookWaiting {
		return countOf(n, "more instance") + " held by hooks"
	}
	return countOf(n, "more instance") + " " + map[string]string{
		KindInstanceOverdue:  "past their deadline",
		KindMachineMissing:   "with a machine that the provider does not list",
		KindMachineUnlisted:  "with a machine that the provider has never shown",
		KindUnhealthyKept:    "unhealthy but not replaced",
		KindStepFailing:      "with a step that keeps failing",
		KindCheckFailing:     "failing a check",
		KindEndpointUnusable: "without a usable endpoint",
	}[kind]
}

// instance adds the findings of one instance. keptBy is its obstacle if it is unhealthy and stays.
func (f *finder) instance(t *explainer, i *autoscaling.Instance, keptBy *assess.Obstacle, add func(Finding)) {
	g := t.group
	name := func() string { return autoscaling.InstanceResource(g.Namespace, g.ID, i.ID) } // few instances need it
	if i.AwaitsListing() {
		add(unlistedMachine(g, i))
	} else if late, since := t.overdue(i); late {
		remedy, _ := platformCause(i.StatusReason.String())
		add(Finding{
			Kind: KindInstanceOverdue, Severity: Error, Resource: name(),
			Problem: fmt.Sprintf("instance %s is past its deadline %s", i.ID, describePosition(i)),
			Cause:   i.StatusReason.String(), Next: f.afterLate(g, i), Since: i.StateTime, Deadline: since,
			Advice: remedy.advice, Command: cmp.Or(remedy.command, f.helpfulCommand(g, i)),
		})
	} else if stepKeepsFailing(i) {
		add(f.stepFailing(g, i))
	}
	if i.MissingSince() != 0 {
		add(Finding{
			Kind: KindMachineMissing, Severity: Warning, Resource: name(),
			Problem: fmt.Sprintf("the provider does not list the machine of instance %s", i.ID),
			Cause:   "the machine no longer exists, or the provider's listing is outdated",
			Next:    "the instance is replaced if the next listing lacks its machine too", Since: i.MissingSince(),
		})
	}
	if keptBy.Is(^assess.ByDeletion) && !t.takesItsTurn(keptBy) {
		add(Finding{
			Kind: KindUnhealthyKept, Severity: Warning, Resource: name(),
			Problem: withReason(fmt.Sprintf("instance %s is unhealthy", i.ID), i.UnhealthyReason().String()),
			Cause:   describeStay(keptBy, whyKept(f.Reader, i, keptBy, f.now)),
			Next:    "the instance stays until that changes or its checks pass", Since: i.UnhealthySince(),
			Command: f.replaceCommand(g, i, keptBy),
		})
	}
	for n := range i.Waits {
		if w := &i.Waits[n]; w.Open() {
			add(f.refineHookWait(f.hookWaiting(g, i, w), g, i, w))
		}
	}
}

// describePosition names the step of an instance, or its state if that has no steps.
func describePosition(i *autoscaling.Instance) string {
	if i.Step == autoscaling.StepNone {
		return "in " + i.State.String()
	}
	return fmt.Sprintf("at %s, in %s", i.Step, i.State)
}

// afterLate describes what the service does about an instance that is late.
func (f *finder) afterLate(g *autoscaling.Group, i *autoscaling.Instance) string {
	deadline := assess.DeadlineOf(g, i)
	switch {
	case f.now < i.RetryTime:
		return fmt.Sprintf("the service attempts %s again at %s, and repeats it until it succeeds", i.Step, formatTime(i.RetryTime))
	case f.now < deadline:
		return fmt.Sprintf("the service repeats %s until it succeeds", i.Step)
	}
	return fmt.Sprintf("the leader acts on the deadline, %s, as soon as it can write", formatTime(deadline))
}

// helpfulCommand returns a command that helps: a request that moves the instance out of
// its state, or a change of the leader.
func (f *finder) helpfulCommand(g *autoscaling.Group, i *autoscaling.Instance) string {
	switch {
	case i.Step == autoscaling.StepHooks:
		for n := range i.Waits {
			if w := &i.Waits[n]; w.Open() {
				return completeCommand(g, i, w)
			}
		}
	case assess.DrainsHost(i):
		return asctl("default", "host describe", g.HostGroup.Provider+"/"+string(i.ID))
	case i.State.Launching():
		return asctl(g.Namespace, "instance", "remove", g.ID+"/"+string(i.ID))
	case i.Attempts > 0: // the leader does its part
		return f.inspectCommand(g, i)
	}
	return asctl("default", "cluster", "transfer-leadership")
}

// hookWaiting describes a hook that holds an instance. It omits the token, which the
// command does not need.
func (f *finder) hookWaiting(g *autoscaling.Group, i *autoscaling.Instance, w *autoscaling.HookWait) Finding {
	return Finding{
		Kind: KindHookWaiting, Severity: Notice, Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID),
		Problem: fmt.Sprintf("hook %s holds instance %s in %s", w.Hook, i.ID, i.State),
		Cause:   "the program behind the hook has not completed it",
		Next: fmt.Sprintf("at %s the result becomes %s; heartbeats can extend this to %s at most",
			formatTime(w.Deadline), w.DefaultResult, formatTime(w.LastDeadline)),
		Command: completeCommand(g, i, w),
		Since:   w.StartTime, Deadline: w.Deadline,
	}
}

func completeCommand(g *autoscaling.Group, i *autoscaling.Instance, w *autoscaling.HookWait) string {
	return asctl(g.Namespace, "hook", "complete", g.ID, "--instance", string(i.ID), "--hook", w.Hook, "--result", "CONTINUE")
}
