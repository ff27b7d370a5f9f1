package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// Doubt is a reason not to call a group ready.
type Doubt = readiness.Doubt

// How long a group with service names counts as starting, from when its first instance entered service. Nothing says
// whether a program will listen: a worker may have the image of a server.
const (
	relayTime         = time.Second      // a port is open, and the relays may still be getting it
	settleTime        = 10 * time.Second // it has no check
	portTime          = 15 * time.Second // all ports are closed
	addressedPortTime = time.Minute      // all ports are closed, and it should listen
)

// listingLag is how long after its start an instance may have ended without the state knowing it.
const listingLag = time.Minute

// Doubts returns what speaks against calling the group ready, the most serious first. needed is the capacity that makes it
// ready. unpassed may be nil.
func Doubts(r fsm.Reader, g *autoscaling.Group, needed int32, now autoscaling.Time, unpassed UnpassedChecks) []Doubt {
	if isGoing(g) {
		return nil
	}
	t := newExplainer(r, g, now)
	start := t.startDoubts()
	if len(start) == 0 {
		start = t.returnDoubts()
	}
	if len(start) == 0 {
		start = t.newCheckDoubts(unpassed)
	}
	return slices.Concat(
		t.backupDoubts(), t.firewallDoubts(), t.loopDoubts(needed), t.capacityDoubts(needed),
		t.poolDoubts(), t.portDoubts(), t.versionDoubts(), start,
	)
}

// serves reports whether the instance is in service and works, as far as anybody can tell.
func (t *explainer) serves(i *autoscaling.Instance) bool {
	if i.State != autoscaling.InService || i.Stopped || i.Health == autoscaling.HealthUnhealthy {
		return false
	}
	if assess.RunsAgainUnchecked(t.group, i) {
		return false
	}
	h := t.Host(i.Provider, i.Host)
	return h == nil || !h.IsSilent()
}

// servingCapacity does not count the machines whose ids are in ended.
func (t *explainer) servingCapacity(ended map[string]bool) (serving int32) {
	for i := range t.Instances(t.group.UID) {
		if t.serves(i) && !ended[i.MachineID] {
			serving += max(i.Weight, 1)
		}
	}
	return serving
}

// suffices reports whether the serving capacity will do. Under a backlog, some single-use instances are always starting.
func (t *explainer) suffices(serving, needed int32) bool {
	g := t.group
	isTurningOver := g.SingleUse && serving > 0 && g.LaunchFailures == 0 && !assess.TakesNoTasks(g)
	return serving >= needed || isTurningOver
}

// capacityDoubts says why less than the needed capacity serves.
func (t *explainer) capacityDoubts(needed int32) (doubts []Doubt) {
	g := t.group
	serving := t.servingCapacity(nil)
	if t.suffices(serving, needed) {
		return nil
	}
	hosts := t.silentHostsOfGroup()
	for _, h := range hosts[:min(len(hosts), maxListed)] {
		waiting := waitOfGroup(t.Reader, g, h)
		if len(waiting) == 0 && len(heldOn(t.Reader, g, h)) == 0 {
			continue // its instances are being replaced
		}
		d := Doubt{Code: readiness.HostSilent, Reason: "host " + h.ID + " does not respond: " + t.describeRecovery(h, waiting)}
		d.Since = cmp.Or(h.UnreachableSince, h.LostSince)
		if len(waiting) > 0 {
			d.Code = readiness.HostNeeded
		}
		d.Advice, d.Command = adviseOnSilence(t.Reader, h, waiting)
		doubts = append(doubts, d)
	}
	if len(doubts) > 0 {
		return doubts
	}
	reason := fmt.Sprintf("%d of the desired capacity of %d serves", serving, g.Desired)
	for i := range t.Instances(g.UID) {
		if i.State == autoscaling.InService && !i.Stopped && assess.RunsAgainUnchecked(g, i) {
			reason += fmt.Sprintf("; the machine of %s runs again, and has not been checked yet", i.ID)
			break
		}
	}
	return []Doubt{{Code: readiness.Short, Reason: reason}}
}

// versionDoubts names the first instance that stays although it has other content than the group's version.
func (t *explainer) versionDoubts() []Doubt {
	g := t.group
	leaveByThemselves := g.SingleUse && g.BusyCheck == nil && !g.Refresh.Governs()
	if g.Refresh.Runs() || leaveByThemselves || versions.OutdatedCount(t.Reader, g) == 0 {
		return nil
	}
	named, _ := assess.NamedVersion(t.Reader, g)
	for i := range t.Instances(g.UID) {
		v := t.ConfigurationVersion(i.Configuration, i.Version)
		if v == nil || v.Digest == named.Digest || i.Warm || i.IsSetAside() || !assess.IsStaying(i) {
			continue
		}
		d := Doubt{Code: readiness.Outdated, Command: asctl(g.Namespace, "group", "refresh", g.ID, "--wait"), Since: named.CreateTime}
		d.Reason = fmt.Sprintf("instance %s runs %s, not %s",
			i.ID, assess.RefOf(t.Reader, v), assess.RefOf(t.Reader, named))
		var causes []string
		if disruption.Decide(t.Reader, g, i, disruption.Deploy, t.now).ByProtection() {
			causes = append(causes, "it is protected")
			d.Command = asctl(g.Namespace, "instance", "unprotect", g.ID+"/"+string(i.ID)) + " && " + d.Command
		}
		if i.State == autoscaling.Standby {
			causes = append(causes, "it is on standby")
			d.Command = asctl(g.Namespace, "instance", "remove", g.ID+"/"+string(i.ID), "--wait")
		}
		if !g.RefreshesOnChange() {
			causes = append(causes, "`rollout.onChange` is not REFRESH")
		}
		d.Reason = withReason(d.Reason, strings.Join(causes, ", and "))
		return []Doubt{d}
	}
	return nil
}

// startDoubts covers the time in which an instance is in service before its names connect, and only to it.
func (t *explainer) startDoubts() []Doubt {
	g := t.group
	if len(g.ServiceNames) == 0 {
		return nil
	}
	for i := range t.Instances(g.UID) {
		if t.stillAnswers(i) {
			return []Doubt{{Code: readiness.Starting}}
		}
	}
	first := t.firstServing()
	if first == nil {
		return nil
	}
	names := nameStatusOf(t.Reader, g)
	isClosed := len(names.open) == 0 && len(names.closed) > 0
	isRefusing := isClosed && t.shouldListen(first)
	var wait time.Duration
	switch {
	case isRefusing:
		wait = addressedPortTime
	case !assess.IsWorker(g, first): // its launch has waited for a check, and then for a port
	case isClosed:
		wait = portTime
	case len(names.open) == 0:
		wait = settleTime
	default:
		wait = relayTime
	}
	switch age := t.now.Sub(first.StateTime); {
	case age < min(wait, settleTime): // too ordinary for a reason
		return []Doubt{{Code: readiness.Starting}}
	case age < wait:
		return []Doubt{{Code: readiness.Starting, Reason: "nothing listens on " + describePorts(names.closed) + " yet"}}
	case isRefusing:
		return []Doubt{{Code: readiness.PortClosed, Reason: names.describe(g)}}
	case age < min(settleTime, g.RolloutOrDefault().BakeTime) && !isChecked(g, first):
		return []Doubt{{Code: readiness.Unproven}}
	}
	return nil
}

// Unconfirmed returns the new instance that counts as working only because no listing has shown its end, or nil. A busy
// engine lists a container as running for seconds after its exit, so the host has to be asked about it.
func Unconfirmed(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *autoscaling.Instance {
	if len(g.ServiceNames) == 0 || isGoing(g) {
		return nil
	}
	first := newExplainer(r, g, now).firstServing()
	if first == nil || isChecked(g, first) || now.Sub(first.StateTime) > listingLag {
		return nil
	}
	return first
}

func (t *explainer) firstServing() (first *autoscaling.Instance) {
	for i := range t.Instances(t.group.UID) {
		isEarlier := first == nil || i.StateTime < first.StateTime
		if isEarlier && t.serves(i) {
			first = i
		}
	}
	return first
}

// stillAnswers reports whether the relays may still lead to an instance of another version, which is leaving.
func (t *explainer) stillAnswers(i *autoscaling.Instance) bool {
	if !i.Naming.Is(autoscaling.AttachmentDraining) {
		return false
	}
	v := assess.ConfigurationOf(t.Reader, t.group)
	return v != nil && !t.SameVersion(v, i.Configuration, i.Version)
}

// isChecked reports whether the instance had to do more than open a port. Servers such as gunicorn do that before they
// load the application.
func isChecked(g *autoscaling.Group, i *autoscaling.Instance) bool {
	hasPath := func(b autoscaling.BalancerRef) bool { return b.HealthPath != "" }
	probe := assess.ProbeOf(g, i)
	isProbed := probe != nil && probe.HTTPPath != ""
	return isProbed || i.Check != autoscaling.CheckNone || slices.ContainsFunc(g.Balancers, hasPath)
}
