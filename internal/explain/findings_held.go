package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// KindRestoreDiffers is the finding of a group whose held state differs from the machines that run.
const KindRestoreDiffers = "RESTORED_STATE_DIFFERS"

// HeldFindings returns the groups of the namespace that differ from what runs. An empty namespace means all.
func HeldFindings(r fsm.Reader, namespace string, all []upkeep.Comparison) []Finding {
	f := &finder{Reader: r}
	for _, c := range all {
		if len(c.Gone)+len(c.Unknown)+len(c.Resumed)+c.Unchecked == 0 || namespace != "" && c.Group != nil && c.Group.Namespace != namespace {
			continue
		}
		found := Finding{
			Kind: KindRestoreDiffers, Severity: Warning, Resource: "cluster", Since: r.Hold().Time,
			Problem: fmt.Sprintf("running machines of no group that the restored state has: %d", len(c.Unknown)),
			Cause:   "machines were launched or have ended since the state was saved, or their hosts do not respond",
			Next:    "with --adopt, " + AdoptionOutcome(r.Hold(), &c), Command: "asctl cluster confirm-restore --adopt --dry-run",
		}
		if g := c.Group; g != nil {
			found.Resource = autoscaling.GroupResource(g.Namespace, g.ID)
			found.Group = found.Resource
			found.Problem = fmt.Sprintf("the instances of group %s: %d found, %d gone, %d unchecked; machines that the state does not know: %d",
				g.ID, c.Found, len(c.Gone), c.Unchecked, len(c.Unknown))
			if len(c.Unknown) > 0 {
				found.Problem += " (" + strings.Join(FirstMachines(c.Unknown), ", ") + ")"
			}
		}
		f.add(found)
	}
	return f.sorted()
}

// FirstMachines returns the ids of as many machines as are worth naming.
func FirstMachines(machines []assess.ListedMachine) (ids []string) {
	for _, m := range machines[:min(len(machines), maxListed)] {
		ids = append(ids, m.ID)
	}
	return ids
}

// AdoptionOutcome says what adoption does about the differences.
func AdoptionOutcome(hold *autoscaling.Hold, c *upkeep.Comparison) string {
	var parts []string
	switch {
	case len(c.Unknown) == 0:
	case c.Group == nil:
		parts = append(parts, "unknown machines are left alone, in no pool or access list")
	case hold.TakeOver, c.Group.HostGroup != nil:
		parts = append(parts, "unknown machines become instances, up to max_size")
	case c.Group.Exclusive:
		parts = append(parts, "the group is exclusive, and starts nothing until you stop the unknown machines")
	default:
		parts = append(parts, "unknown machines serve until the group does, then are left alone")
	}
	if len(c.Gone) > 0 && (!hold.TakeOver || len(c.Gone) > len(c.Unknown)) {
		parts = append(parts, "what is missing is launched")
	}
	if len(c.Resting) > 0 {
		parts = append(parts, "stopped machines go on standby ("+strings.Join(FirstMachines(c.Resting), ", ")+")")
	}
	if len(c.Off) > 0 {
		parts = append(parts, "stopped machines are deleted unless you start them first ("+strings.Join(FirstMachines(c.Off), ", ")+")")
	}
	if c.Group != nil && slices.ContainsFunc(c.Unknown, func(m assess.ListedMachine) bool { return m.Parked }) {
		outcome := "parked ones are left alone"
		if hold.TakeOver {
			outcome = "parked ones fill the warm pool"
		}
		parts = append(parts, outcome)
	}
	if len(c.Resumed) > 0 {
		parts = append(parts, "resumed warm instances enter service")
	}
	if c.Unchecked > 0 {
		parts = append(parts, "unchecked instances count as running")
	}
	if len(parts) == 0 {
		return "nothing changes"
	}
	return strings.Join(parts, "; ")
}

// AdviseOnHold corrects the advice of the cluster's findings if the held state is another cluster's.
func AdviseOnHold(hold *autoscaling.Hold, found []Finding) []Finding {
	for n := range found {
		if f := &found[n]; f.Kind == string(autoscaling.ConditionRestored) && hold != nil && hold.Foreign {
			f.Cause, f.Command = "The state is another cluster's.", autoscaling.TakeOverCommand
			f.Next = "Nothing is launched, changed or removed until an administrator decides: --take-over continues a cluster that is " +
				"lost, and `asctl cluster confirm-restore --abandon` leaves its machines alone and launches new ones."
		}
	}
	return found
}
