package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about host groups.
const (
	KindHostsAtMax      = "HOST_GROUP_AT_MAX"
	KindHostsNotJoining = "HOSTS_NOT_JOINING"
)

// ordinaryJoinTime is enough to boot a machine and install Docker.
const ordinaryJoinTime = 4 * time.Minute

// hostStepWork replaces stepWork and the next step for the instances of host groups.
var hostStepWork = map[autoscaling.Step]string{
	autoscaling.StepCheck: "it joins as a host when cloud-init has succeeded and its engine responds over SSH",
	autoscaling.StepDrain: "the instances on its host move to other hosts, and then its machine is deleted",
}

func (t *explainer) hostStep(i *autoscaling.Instance) string {
	if assess.AwaitsJoin(t.group, i) || assess.DrainsHost(i) {
		return hostStepWork[i.Step]
	}
	return ""
}

// boughtHosts describes each instance of a host group.
func (t *explainer) boughtHosts() {
	if t.group.HostGroup == nil {
		return
	}
	for i := range t.Instances(t.group.UID) {
		bought := fmt.Sprintf("host %s was ordered at %s", i.ID, formatTime(i.CreateTime))
		t.add(Origin, withReason(bought, t.causeOf(i.Activity)), i.CreateTime, t.instanceLink(i.ID))
		t.boughtHost(i)
	}
}

// boughtHost says what an instance of a host group costs, and why it stays.
func (t *explainer) boughtHost(i *autoscaling.Instance) {
	if t.group.HostGroup == nil || i.State.Final() {
		return
	}
	name := hostWithPrice(t.Reader, i)
	switch h := assess.HostOf(t.Reader, i); {
	case i.State.Launching():
		t.add(Next, withReason(name+" is on its way", i.HealthMessage().String()), 0)
	case h == nil:
		t.add(Next, name+" is being given back", 0)
	case h.Drain != nil:
		t.add(Next, withReason(name+" is being drained", h.Drain.Reason), 0)
		t.addAboutGuests(Problem, h, name+" is not empty yet", strings.Join(DrainBlockers(t.Reader, h, t.now), " "))
	default:
		t.addAboutGuests(Present, h, name+" stays", withReason(name+" stays", h.Bought.Stays.String()))
	}
}

// hostGroup adds the hosts that do not join, and a max_size that leaves other groups short.
func (f *finder) hostGroup(g *autoscaling.Group) {
	if g.HostGroup == nil || isGoing(g) {
		return
	}
	name, failure := autoscaling.GroupResource(g.Namespace, g.ID), note.Note("")
	if g.LaunchFailures > 0 {
		failure = g.LastLaunchError
	}
	for i := range f.Instances(g.UID) {
		if assess.AwaitsJoin(g, i) && f.now.Sub(i.CreateTime) > ordinaryJoinTime {
			failure = cmp.Or(i.HealthMessage(), failure)
		}
	}
	if failure != "" {
		found := Finding{
			Kind: KindHostsNotJoining, Severity: Warning, Resource: name, Group: name,
			Problem: "new machines of group " + g.ID + " do not become hosts", Cause: failure.String(),
			Next:    "each is deleted by its launch timeout; the image needs cloud-init, and the nodes must reach its SSH port",
			Command: asctl(g.Namespace, "activity list", g.ID),
		}
		if found.adviseOnPlatform(found.Cause) {
			found.Next = "the group tries again while hosts are needed"
		}
		f.add(found)
	}
	if assess.StandingCapacity(f.Reader, g.UID) >= g.Max && f.lacksHosts(g.HostGroup.Provider) {
		f.add(Finding{
			Kind: KindHostsAtMax, Severity: Warning, Resource: name, Group: name,
			Problem: "instances fit on no host, and group " + g.ID + " rents none", Cause: note.HostsAtMax(g.Max).String(),
			Next:    "they wait until capacity is free",
			Command: raiseMaxCommand(g, g.Max+1),
		})
	}
}

// lacksHosts reports whether another bought host would help a group of the provider.
func (f *finder) lacksHosts(provider string) bool {
	for g := range f.Groups("") {
		v := assess.ConfigurationOf(f.Reader, g)
		waits := v != nil && v.Template.Provider == provider && assess.HasCondition(g, autoscaling.ConditionNoCapacity)
		if waits && whyBuysNoHost(f.Reader, g, v) == "" {
			return true
		}
	}
	return false
}

// whyBuysNoHost returns why no host that the provider's host group can buy would take an instance of the version.
func whyBuysNoHost(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	hosts := *r.HostGroup(v.Template.Provider)
	hosts.Backoffs = nil
	offers := admission.MarketOf(r, &hosts, 0).Offers
	if len(offers) == 0 {
		return ""
	}
	w := admission.WorkloadOf(r, hosts.HostGroup, g, v)
	if rentsForNeed(r, g, v) {
		w.NeedMiB = max(1, w.NeedMiB) // it will be measured
		w = w.WithNeed()
	}
	return w.Obstacle(offers)
}

// rentsForNeed reports whether the group has a need or will get one.
func rentsForNeed(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	need, isUnmeasured := admission.MemoryNeedOf(r, g, v)
	return need > 0 || isUnmeasured
}

// HostWarning returns what keeps a host group from buying hosts, or another group from getting the right ones.
func HostWarning(r fsm.Reader, g *autoscaling.Group) string {
	switch v, _ := assess.NamedVersion(r, g); {
	case g.HostGroup != nil && awaitsCatalog(r, v):
	case g.HostGroup != nil && admission.MarketOf(r, g, 0).Obstacle == note.HostSizeUnknown():
		return "it rents no host while " + note.HostSizeUnknown().String() +
			": check instanceTypes, or state cpuMillis and memoryMib"
	case g.HostGroup != nil && admission.ReservesAll(r, g):
		return note.ReservedLeavesNone().String() + ": lower it, or choose a larger type"
	case v == nil, r.HostGroup(v.Template.Provider) == nil:
	case whyBuysNoHost(r, g, v) != "":
		return "the host group rents no host for it: " + whyBuysNoHost(r, g, v).String()
	case rentsForNeed(r, g, v):
	case v.Template.CPUMillis == 0, v.Template.MemoryMiB == 0:
		return "state both cpuMillis and memoryMib in its configuration: hosts are rented and packed by them"
	}
	return ""
}

// awaitsCatalog reports whether the version names instance types, and its provider has not told their sizes yet.
func awaitsCatalog(r fsm.Reader, v *autoscaling.ConfigurationVersion) bool {
	return v != nil && len(v.Template.InstanceTypes) > 0 && !assess.Rents(r, v.Template.Provider)
}
