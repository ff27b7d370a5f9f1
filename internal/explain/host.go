package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// maxBlockers is how many instances DrainBlockers names.
const maxBlockers = 10

// DrainBlockers returns why instances stay on a host that is being drained, one sentence for
// each. Instances that are on their way out are left out, unless a hook or a task holds them.
func DrainBlockers(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time) (blockers []string) {
	if h.Drain == nil {
		return nil
	}
	var g *autoscaling.Group
	var leaving map[autoscaling.InstanceID]bool
	var kept upkeep.Kept
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		if g == nil || g.UID != i.Group { // the instances come by group
			g = r.Group(i.Group)
			leaving = assess.BeingReplaced(r, g.UID)
			kept = upkeep.WhyWornStay(r, g, now)
		}
		hold := disruption.Decide(r, g, i, disruption.Drain, now)
		why := cmp.Or(hookBlocker(g, i), taskBlocker(g, i))
		// Any other leaves, or it is replaced when it serves.
		if (i.State == autoscaling.Standby || i.State == autoscaling.InService) && !leaving[i.ID] {
			why = cmp.Or(instanceBlocker(r, h, hold, now), groupBlocker(kept[i.ID]))
		}
		if why == "" && hold.By(disruption.SingleUse) {
			why = describeHold(r, hold)
		}
		if home := admission.VolumeHolding(r, g, i); home != nil && i.Counted() {
			why = describeHolding(r, g, home)
		}
		if why == "" {
			continue
		}
		blockers = append(blockers, fmt.Sprintf("Instance %s/%s stays: %s.", g.ID, i.ID, why))
		if len(blockers) == maxBlockers {
			break
		}
	}
	for g := range r.Groups("") {
		if why := VolumeBlocker(r, g, h.Provider, h.ID); why != "" && r.Counts(g.UID).Capacity == 0 {
			blockers = append(blockers, fmt.Sprintf("Group %s stays: %s.", g.ID, why))
		}
	}
	for _, j := range r.JobsOnHost(h.Provider, h.ID) {
		if assess.IsStaying(j) && len(blockers) < maxBlockers {
			blockers = append(blockers, fmt.Sprintf("Job %s/%s stays until it ends or is cancelled.", r.Group(j.Group).ID, j.ID))
		}
	}
	return blockers
}

// HostProblem returns why the host does not respond, and what keeps the service from replacing its
// instances; "" if it responds.
func HostProblem(h *autoscaling.Host) string {
	if h.Problem == "" {
		return ""
	}
	problem := sentence(h.Problem.String())
	switch {
	case h.Unconfirmed:
		return problem + " Its instances are replaced on other hosts. No health check confirms the loss, so groups wait " +
			"for `asctl host lost` if they write a volume or have max_size 1, and for --fenced if replace_unknown is off. " +
			"With failover, neither max_size 1 nor exclusive makes a group without data wait."
	case h.LostSince != 0:
		return problem + " Its instances are replaced on other hosts."
	case h.Doubt != "":
		return problem + " Its instances are not replaced: " + h.Doubt.String() + "."
	}
	return problem
}

// hookBlocker returns which hook holds the instance. A forced drain waits for hooks too.
func hookBlocker(g *autoscaling.Group, i *autoscaling.Instance) string {
	for n := range i.Waits {
		if w := &i.Waits[n]; w.Open() && w.Job != nil {
			return fmt.Sprintf("hook %s holds it until its job ends, or until `%s`", w.Hook, completeCommand(g, i, w))
		} else if w.Open() {
			return fmt.Sprintf("hook %s holds it until %s, or until `%s`", w.Hook, formatTime(w.Deadline), completeCommand(g, i, w))
		}
	}
	return ""
}

// taskBlocker returns how long a finishing instance may stay.
func taskBlocker(g *autoscaling.Group, i *autoscaling.Instance) string {
	if !i.IsFinishing() || i.Finish().SignalTime == 0 {
		return ""
	}
	return fmt.Sprintf("it may finish its task until %s, or until `%s`",
		formatTime(i.Finish().KillTime()), asctl(g.Namespace, "instance remove", g.ID+"/"+string(i.ID), "--force"))
}

// instanceBlocker returns why the instance stays whatever its group does.
func instanceBlocker(r fsm.Reader, h *autoscaling.Host, hold disruption.Verdict, now autoscaling.Time) string {
	switch i := hold.Instance(); {
	case h.Drain.Forces(now):
		return ""
	case i.State == autoscaling.Standby && h.Drain.Force:
		return "it is on standby, and is removed at " + formatTime(h.Drain.Deadline)
	case i.State == autoscaling.Standby:
		return "it is on standby; put it back into service, or remove it"
	}
	return describeHold(r, hold)
}

// groupBlocker words the obstacle of an instance on a drained host; "": there is none, or it only waits for its turn.
func groupBlocker(o *assess.Obstacle) string {
	switch {
	case o.Is(assess.LackOfHosts):
		return "there is no room elsewhere: " + o.Why.String()
	case o.Is(assess.ByTurn | assess.ByReplacement):
		return ""
	}
	return o.Note().String()
}

// VolumeBlocker returns which volume keeps the group on the host, even without an instance; "" if none does.
func VolumeBlocker(r fsm.Reader, g *autoscaling.Group, provider, host string) string {
	if home := admission.DecideVolumes(r, g, assess.ConfigurationOf(r, g)).HoldingOn(provider, host); home != nil {
		return describeHolding(r, g, home)
	}
	return ""
}
