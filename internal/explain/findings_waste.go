package explain

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about money that is spent in vain.
const (
	KindMachinesWasted = "MACHINES_WASTED"
	KindHostStuck      = "HOST_STUCK"
	KindHostsTooSmall  = "HOSTS_WITHOUT_CAPACITY"
	KindAnyoneRents    = "HOST_GROUP_UNRESTRICTED"
)

// wasteShownFor is how long after the last rental waste is reported. It is longer than the longest pause.
const wasteShownFor = 24 * time.Hour

// waste adds the machines that the group has rented in vain, unless it is a single one.
func (f *finder) waste(g *autoscaling.Group) {
	w := assess.WasteOf(f.Reader, g)
	if len(w.Machines) < 2 || isGoing(g) {
		return
	}
	if !w.HasFailure() && assess.RentalLimitOf(f.Reader, g, f.now) == nil {
		return // a scale-in has cancelled launches
	}
	until := admission.ObstacleOf(f.Reader, g, f.now, ^assess.Delays).Until()
	if last := w.Machines[len(w.Machines)-1]; until == 0 && f.now.Sub(assess.RentalTime(last)) > wasteShownFor {
		return
	}
	next := "the pause before the next rental grows until a machine works"
	if until != 0 {
		next = "the next one is not rented before " + formatTime(until)
	}
	when := "immediately"
	if admission.LaunchesLeft(g, f.now) == 0 {
		when = "as soon as maxLaunchesPerHour allows"
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	f.add(Finding{
		Kind: KindMachinesWasted, Severity: Warning, Resource: name, Group: name, Since: assess.RentalTime(w.Machines[0]),
		Problem: fmt.Sprintf("group %s has rented %d machines in a row that did no useful work; they cost %s",
			g.ID, len(w.Machines), f.describeCost(w.Machines)),
		Cause:   w.Cause(g).String(),
		Next:    next + "; fix the cause, and a new version or the command below tries again " + when,
		Command: asctl(g.Namespace, "group", "resume", g.ID),
	})
}

// describeCost returns what has been paid for the machines so far: in money, or in hours if a price is unknown.
func (f *finder) describeCost(machines []*autoscaling.Instance) string {
	var hours, cost float64
	isPriced := true
	for _, i := range machines {
		c, end := f.Catalog(i.Provider), autoscaling.Earliest(i.EndTime, f.now)
		paid := max(0, c.PaidUntil(i, end).Sub(assess.RentalTime(i))).Hours()
		hours += paid
		cost += paid * c.HourlyPrice(i)
		isPriced = isPriced && c.HourlyPrice(i) > 0
	}
	if !isPriced {
		return fmt.Sprintf("%.1f machine hours", hours)
	}
	return strings.TrimSpace(fmt.Sprintf("%g %s", math.Round(cost*1e4)/1e4, f.Catalog(machines[0].Provider).Currency))
}

// uselessHosts adds the hosts that stay only because something cannot move, and a reserved that leaves no capacity.
func (f *finder) uselessHosts(g *autoscaling.Group) {
	if g.HostGroup == nil || isGoing(g) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for _, h := range upkeep.StuckHosts(f.Reader, g, f.now) {
		i := f.Instance(g.UID, autoscaling.InstanceID(h.ID))
		f.add(Finding{
			Kind: KindHostStuck, Severity: Warning, Resource: autoscaling.HostResource(g.HostGroup.Provider, h.ID), Group: name,
			Problem: hostWithPrice(f.Reader, i) + " stays only because an instance cannot move",
			Cause:   h.Why.String(),
			Next:    "you pay for the host until that instance can move or is removed",
			Command: asctl("default", "host", "describe", g.HostGroup.Provider+"/"+h.ID),
		})
	}
	if admission.ReservesAll(f.Reader, g) {
		f.add(Finding{
			Kind: KindHostsTooSmall, Severity: Warning, Resource: name, Group: name,
			Problem: "the hosts of group " + g.ID + " have no capacity for instances",
			Cause:   note.ReservedLeavesNone().String(),
			Next:    "none is rented for spare capacity; lower hostGroup.reserved, or choose a larger type",
			Command: asctl(g.Namespace, "group", "describe", g.ID),
		})
	}
}

// hostWithPrice names an instance of a host group, with its price if that is known.
func hostWithPrice(r fsm.Reader, i *autoscaling.Instance) string {
	name := "host " + string(i.ID)
	if c := r.Catalog(i.Provider); c.HourlyPrice(i) > 0 {
		name += " (" + autoscaling.DescribePrice(c.HourlyPrice(i), c.Currency) + ")"
	}
	return name
}

// RentalFindings returns the host groups through which a namespace can spend at a cloud that does not serve it. clouds
// has the namespaces that each cloud provider lists.
func RentalFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], clouds map[string][]string) []Finding {
	f := &finder{Reader: r}
	for g := range groups {
		if g.HostGroup == nil || len(g.HostGroup.Namespaces) > 0 || isGoing(g) {
			continue
		}
		provider := assess.ProviderOf(r, g)
		listed, isCloud := clouds[provider]
		served := append([]string{g.Namespace}, listed...) // an administrator has put the group there
		if !isCloud || !hasOtherNamespace(r, served) {
			continue
		}
		slices.Sort(served)
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindAnyoneRents, Severity: Warning, Resource: name, Group: name,
			Problem: fmt.Sprintf("the editors of every namespace can make group %s rent up to its max_size of %d", g.ID, g.Max),
			Cause:   "provider " + provider + " does not serve every namespace, but hostGroup.namespaces is not set",
			Next:    "list the namespaces whose containers may run on rented hosts",
			Command: asctl(g.Namespace, "group update", g.ID, "--host-namespace",
				strings.Join(slices.Compact(served), ",")),
		})
	}
	return f.found
}

func hasOtherNamespace(r fsm.Reader, ids []string) bool {
	for n := range r.Namespaces() {
		if !slices.Contains(ids, n.ID) {
			return true
		}
	}
	return !slices.Contains(ids, autoscaling.DefaultNamespace) // which needs no record
}
