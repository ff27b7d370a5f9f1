package alerting

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

const (
	kindNodeUnreachable = "NODE_UNREACHABLE"
	kindNodeLagging     = "NODE_LAGGING"

	// blameWindow is how long after a host went silent, was lost or came back a new finding is put down to that. The
	// instances of a lost host stay in their groups until it returns, which must not hide the groups' later problems.
	blameWindow = 10 * time.Minute
	// maxGuestsNamed is how many groups the finding of a host names.
	maxGuestsNamed = 8
)

// effects are the kinds of findings that a group may get when it loses the instances of a host.
var effects = []string{
	string(autoscaling.ConditionBelowDesired), string(autoscaling.ConditionNoCapacity),
	string(autoscaling.ConditionHealthStorm), string(autoscaling.ConditionProviderDown),
	string(autoscaling.ConditionWaitingForRemoval), string(autoscaling.ConditionWarmPoolShort),
	string(autoscaling.ConditionZoneImbalance),
	explain.KindNothingServes, explain.KindNoHealthyInstance, explain.KindRequestsFailing, explain.KindRuleBlind,
	explain.KindAlarmBlind, explain.KindInstanceOverdue, explain.KindStepFailing, explain.KindCheckFailing,
	explain.KindUnhealthyKept, explain.KindMachineMissing, explain.KindHostsAtMax,
}

// outages tells which findings the silent hosts cause. Its zero value knows of no host.
type outages struct {
	reader fsm.Reader
	// blamed has the full name of a host by that of each node and group whose new findings are put down to it.
	blamed map[string]string
	// guests has the groups with instances or volumes on each silent host, by its full name.
	guests map[string][]*autoscaling.Group
}

func findOutages(r fsm.Reader, now autoscaling.Time) outages {
	o := outages{reader: r, blamed: map[string]string{}, guests: map[string][]*autoscaling.Group{}}
	for h := range r.Hosts("") {
		isRecent := now.Sub(max(h.UnreachableSince, h.LostSince, h.OpenSince)) < blameWindow
		if !h.IsSilent() && !isRecent {
			continue
		}
		host := autoscaling.HostResource(h.Provider, h.ID)
		for n := range r.Nodes() {
			if explain.RunsOn(n, h) {
				o.blamed["nodes/"+n.ID] = host
			}
		}
		if !h.IsSilent() {
			continue // it is back, and its node may still catch up
		}
		o.guests[host] = guestsOf(r, h)
		if !isRecent {
			continue
		}
		for _, g := range o.guests[host] {
			o.blamed[autoscaling.GroupResource(g.Namespace, g.ID)] = host
		}
	}
	return o
}

// guestsOf returns the groups with instances or volumes on the host, and the host group that rents it.
func guestsOf(r fsm.Reader, h *autoscaling.Host) (guests []*autoscaling.Group) {
	for g := range r.Groups("") {
		_, own := r.HostUse(g.UID, h.Provider, h.ID)
		rents := h.IsBought() && r.Instance(g.UID, autoscaling.InstanceID(h.ID)) != nil
		if own.Instances > 0 || rents || explain.VolumeBlocker(r, g, h.Provider, h.ID) != "" {
			guests = append(guests, g)
		}
	}
	return guests
}

// causeOf returns the full name of the host that causes a finding, or "".
func (o outages) causeOf(f explain.Finding) string {
	_, isOfSilentHost := o.guests[f.Resource]
	switch {
	case o.blamed == nil, f.Kind == explain.KindHostSilent:
		return ""
	case isOfSilentHost:
		return f.Resource
	case f.Kind == kindNodeUnreachable, f.Kind == kindNodeLagging:
		return o.blamed[f.Resource]
	case !slices.Contains(effects, f.Kind):
		return ""
	case instanceOf(f) == "":
		return o.blamed[f.Group]
	}
	i := o.reader.FindInstance(instanceOf(f))
	if i == nil || i.Host == "" {
		return o.blamed[f.Group]
	}
	return o.silentHostOf(i.ID)
}

// silentHostOf returns the full name of the instance's host if that is silent, and otherwise "".
func (o outages) silentHostOf(id autoscaling.InstanceID) string {
	if id == "" || len(o.guests) == 0 {
		return ""
	}
	i := o.reader.FindInstance(id)
	if i == nil {
		return ""
	}
	host := autoscaling.HostResource(i.Provider, i.Host)
	if _, isSilent := o.guests[host]; !isSilent {
		return ""
	}
	return host
}

// describeGuests returns a sentence with the groups that a silent host affects, or "".
func (o outages) describeGuests(host string) string {
	guests := o.guests[host]
	var names []string
	for _, g := range guests[:min(len(guests), maxGuestsNamed)] {
		names = append(names, strings.TrimPrefix(g.Namespace+"/"+g.ID, autoscaling.DefaultNamespace+"/"))
	}
	if more := len(guests) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	if len(names) == 0 {
		return ""
	}
	return "Affected groups: " + strings.Join(names, ", ") + "."
}
