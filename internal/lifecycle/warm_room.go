package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// WarmToPreempt returns warm instances, of any group, whose removal lets the group launch up to n instances, if
// the quota or the hosts allow none now. Those that are leaving already are used first, and are among them.
func WarmToPreempt(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, n int32) []*autoscaling.Instance {
	return warmToPreempt(r, g, now, n, hostSearch{mustFit: r.HasWarmGroups() && hasToEmptyHost(r, g)})
}

// WarmToPreemptForGrowth is WarmToPreempt for launches that have to leave room for others.
func WarmToPreemptForGrowth(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, n int32) []*autoscaling.Instance {
	return warmToPreempt(r, g, now, n, hostSearch{mustFit: true, grows: true})
}

func warmToPreempt(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, n int32, search hostSearch) []*autoscaling.Instance {
	v := ConfigurationOf(r, g)
	if v == nil || !r.HasWarmGroups() || HasCondition(g, autoscaling.ConditionProviderDown) {
		return nil
	}
	var inQuota []*autoscaling.Instance
	if RoomInQuota(r, g) == 0 {
		found := yielding(r, func(owner *autoscaling.Group, _ *autoscaling.Instance) bool { return owner.Namespace == g.Namespace })
		limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
		over := int(usedQuota(r, g) - limit)
		if len(found) <= over {
			return nil
		}
		inQuota = found[:min(len(found), over+int(n))]
	}
	hosts, zones := findHosts(r, g, v, now, search), launchPlacements(r, g, v, now).zones
	if slices.ContainsFunc(zones, hosts.HaveRoom) {
		return inQuota // the quota comes last: a group without a host could not use it
	}
	all := yielding(r, func(_ *autoscaling.Group, i *autoscaling.Instance) bool {
		h := r.Host(i.Provider, i.Host)
		if h.IsBought() && whyFixedOnly(r, g, v) != "" {
			return false
		}
		return h != nil && i.Provider == v.Template.Provider && h.IsOpen() && !h.Rests(now) &&
			g.MayRunOn(v, h) && slices.ContainsFunc(zones, h.IsIn)
	})
	return makeRoomOnHosts(r, g, v, all, n, search)
}

// yielding returns the accepted instances of all warm pools that are leaving, and then those that may be removed.
func yielding(r fsm.Reader, accept func(*autoscaling.Group, *autoscaling.Instance) bool) []*autoscaling.Instance {
	var leaving, staying []*autoscaling.Instance
	for owner := range r.WarmGroups() {
		for i := range r.WarmInstances(owner.UID) {
			switch {
			case i.HostLost || !accept(owner, i):
			case !IsStaying(i):
				leaving = append(leaving, i)
			case owner.State == autoscaling.GroupActive && !Suspends(owner, autoscaling.ProcessTerminate):
				staying = append(staying, i)
			}
		}
	}
	return append(leaving, staying...)
}

// makeRoomOnHosts returns the first of the instances without which n of the version fit. It may take several on one host
// to make room for one; those that make none are left out.
func makeRoomOnHosts(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, all []*autoscaling.Instance,
	n int32, search hostSearch) (found []*autoscaling.Instance) {
	demand, room := search.demand(r, g, v), RoomFor(r, g)
	use, gathered := map[string]placement.Host{}, map[string][]*autoscaling.Instance{}
	fits := func(host placement.Host) bool {
		hosts := placement.NewHosts(demand)
		hosts.Add("", host)
		return hosts.HaveRoom("")
	}
	for _, i := range all {
		host, known := use[i.Host]
		if !known {
			host = search.host(room, r.Host(i.Provider, i.Host))
		}
		owner := r.Group(i.Group)
		host.Taken = host.Taken.Plus(i.Taken(), -1)
		host.Claimed.MemoryMiB -= needOf(r, owner, ConfigurationOf(r, owner))
		if i.Group == g.UID {
			host.Own--
		}
		gathered[i.Host] = append(gathered[i.Host], i)
		for ; n > 0 && fits(host); n-- {
			found, gathered[i.Host] = append(found, gathered[i.Host]...), nil
			host.Taken, host.Own = host.Taken.Plus(demand.Size, 1), host.Own+1
			host.Claimed.MemoryMiB += demand.NeedMiB
		}
		use[i.Host] = host
	}
	return found
}
