package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// maxWaitingNamed is how many waiting groups the finding of a host names.
const maxWaitingNamed = 5

// waitingGroup is a group that does not recover from the loss of a host without a person.
type waitingGroup struct {
	*autoscaling.Group
	why        note.Note
	volumes    []string // whose data keep it on the host
	needsFence bool     // it waits until a caller says that nothing runs there
}

// waitingGroups returns the groups that wait for a person because the host is silent.
func waitingGroups(r fsm.Reader, h *autoscaling.Host) (waiting []waitingGroup) {
	for g := range r.Groups("") {
		waiting = append(waiting, waitOfGroup(r, g, h)...)
	}
	return waiting
}

// waitOfGroup returns the group if it waits for a person because the host is silent.
func waitOfGroup(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) []waitingGroup {
	if g.State == autoscaling.GroupDeleted {
		return nil
	}
	w := waitingGroup{Group: g}
	for _, home := range admission.DecideVolumes(r, g, assess.ConfigurationOf(r, g)).Holding {
		if home.Provider == h.Provider && home.IsOn(h) {
			w.volumes = append(w.volumes, home.Name)
			w.why = note.GroupWritesVolume(home.Name)
		}
	}
	for _, i := range heldOn(r, g, h) {
		if g.KeepUnknown || h.Unconfirmed {
			w.needsFence = g.KeepUnknown
			if w.why == "" {
				w.why = storage.WhyTwoMightHarm(r, i)
			}
		}
	}
	if w.why == "" {
		return nil
	}
	return []waitingGroup{w}
}

// heldOn returns the instances and jobs of the group that it still counts on, or waits for, on a silent host.
func heldOn(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) (held []*autoscaling.Instance) {
	if all, _ := r.HostUse("", h.Provider, h.ID); h.Fenced || all.Instances == 0 {
		return nil
	}
	for i := range r.InstancesAndJobs(g.UID) {
		isHere := i.Provider == h.Provider && i.Host == h.ID
		holdsNextRun := i.ID.IsJob() && i.JobIsUnderWay()
		isPredecessor := g.Exclusive && !storage.HasFailedOver(r, i)
		matters := assess.IsStaying(i) || isPredecessor || holdsNextRun
		if isHere && matters && !i.Warm {
			held = append(held, i)
		}
	}
	return held
}

// describeWaiting returns which groups wait, and why.
func describeWaiting(waiting []waitingGroup) string {
	var parts []string
	for _, w := range waiting[:min(len(waiting), maxWaitingNamed)] {
		name := strings.TrimPrefix(w.Namespace+"/"+w.ID, autoscaling.DefaultNamespace+"/")
		why := w.why.String()
		if len(w.volumes) > 0 {
			why = "has " + describeVolumes(w.volumes) + " there"
		}
		parts = append(parts, fmt.Sprintf("group %s, which %s", name, why))
	}
	if more := len(waiting) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(parts, "; ")
}

func describeVolumes(names []string) string {
	if len(names) == 1 {
		return "volume " + names[0]
	}
	return "volumes " + joinWords(names)
}

// silentHost returns the finding of a host that does not respond.
func silentHost(r fsm.Reader, h *autoscaling.Host) Finding {
	name := h.Provider + "/" + h.ID
	waiting := waitingGroups(r, h)
	found := Finding{
		Kind: KindHostSilent, Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
		Problem: fmt.Sprintf("host %s does not respond", name), Cause: h.Problem.String(), Since: h.UnreachableSince,
		Next: "if it stays silent for host-lost-after, its instances are replaced on other hosts",
	}
	found.Advice, found.Command = adviseOnSilence(r, h, waiting)
	switch {
	case h.StoreChanged:
		found.Severity = Error
		found.Problem = fmt.Sprintf("host %s responds, but not with the machines that it had", name)
		found.Next = "it is used again when its data are back, or when you forget its machines; instances whose " +
			"machines are really gone are then replaced"
		return found
	case upkeep.IsRebooting(h):
		found.Next = "it was drained for a reboot, so it does not count as lost before " +
			formatTime(h.UnreachableSince.Add(upkeep.RebootTimeout))
		return found
	case h.LostSince != 0:
		found.Problem = fmt.Sprintf("host %s is lost", name)
		found.Next = "its instances are replaced on other hosts; what was replaced is removed when it responds"
	case h.Doubt != "":
		found.Severity = Error
		found.Next = "its instances are not replaced: " + h.Doubt.String()
	}
	if len(waiting) > 0 {
		found.Severity = Error
		found.Next += ". Not replaced without you: " + describeWaiting(waiting)
	}
	if h.IsBought() && storage.AwaitsConfirmation(r, h) {
		found.Next += ". The host is paid for until then"
	}
	return found
}

// adviseOnSilence returns what a person can do about a silent host and the groups that wait there. All findings and
// explanations about the host take it from here, so that they agree.
func adviseOnSilence(r fsm.Reader, h *autoscaling.Host, waiting []waitingGroup) (advice, command string) {
	name := h.Provider + "/" + h.ID
	describe := asctl("default", "host", "describe", name)
	lose := asctl("default", "host", "lost", name)
	needsFence := slices.ContainsFunc(waiting, func(w waitingGroup) bool { return w.needsFence })
	pinned := slices.IndexFunc(waiting, func(w waitingGroup) bool { return len(w.volumes) > 0 })
	canRestore := pinned >= 0 && hasBackup(r, waiting[pinned].Group)
	switch {
	case h.StoreChanged:
		return "", asctl("default", "provider", "forget-machines", h.Provider)
	case upkeep.IsRebooting(h):
		return "wait for the reboot, and uncordon the host; if it does not come back, run `" + lose + "`", describe
	case h.Doubt.SameCode(note.NodeReachesHost("")):
		return "check the network and the firewalls between the leader and the host", describe
	case h.Doubt.SameCode(note.EngineDown("")):
		return "start its engine again; only if you cannot, say that the host is lost", lose
	case h.Doubt.SameCode(note.HostsSilent("", "")) && !needsFence:
		return "check the network; only if the host is really gone, say that it is lost", lose
	case canRestore && h.Fenced:
		return "bring host " + h.ID + " back, or restore its volumes from their backups", restoreCommand(waiting[pinned].Group)
	case canRestore:
		return fmt.Sprintf("bring the host back; only if you know that it is off, say so. `%s` then restores %s",
			restoreCommand(waiting[pinned].Group), describeVolumes(waiting[pinned].volumes)), lose + " --fenced"
	case isNodeOfClusterUp(r, h):
		return adviseOnNodeHost(h, waiting)
	case pinned >= 0 && !needsFence:
		w := waiting[pinned]
		return "bring host " + h.ID + " back; only if its data is lost, let the group start without it",
			asctl(w.Namespace, "group", "release-volume", w.ID)
	case pinned >= 0:
		w := waiting[pinned]
		return fmt.Sprintf("bring the host back; only if you know that it is off, say so. If the data of %s is lost, "+
			"`%s` then lets the group start without it",
			describeVolumes(w.volumes), asctl(w.Namespace, "group", "release-volume", w.ID)), lose + " --fenced"
	case needsFence:
		return "bring the host back; only if you know that it is off, say so", lose + " --fenced"
	case len(waiting) > 0, h.Doubt != "":
		return "bring the host back; only if a second instance does no harm, say that the host is lost", lose
	}
	return "check the host's power, its network and its engine", describe
}

// adviseOnNodeHost is adviseOnSilence for a host that `asctl cluster up` has set up together with its node.
func adviseOnNodeHost(h *autoscaling.Host, waiting []waitingGroup) (advice, command string) {
	var volumes []string
	for _, w := range waiting {
		volumes = append(volumes, w.volumes...)
	}
	advice = "check the host's power, its network and its engine; if it is gone, switch it off and replace it"
	if len(volumes) > 0 {
		advice += fmt.Sprintf(". Add --release-volumes only if the data of %s is lost: its group then starts without it",
			describeVolumes(volumes))
	}
	return advice, asctl("default", "cluster", "replace-host", h.ID, "root@NEW")
}

// silentHostsOfGroup returns the silent hosts that have an instance or a volume of the group.
func (t *explainer) silentHostsOfGroup() (found []*autoscaling.Host) {
	for h := range t.Hosts("") {
		if !h.IsSilent() {
			continue
		}
		_, own := t.HostUse(t.group.UID, h.Provider, h.ID)
		if own.Instances > 0 || len(waitOfGroup(t.Reader, t.group, h)) > 0 {
			found = append(found, h)
		}
	}
	return found
}

// countsOnSilentHost reports whether an instance that the group counts on is on a host that does not respond.
func (t *explainer) countsOnSilentHost() bool {
	hasOne := func(h *autoscaling.Host) bool { return len(heldOn(t.Reader, t.group, h)) > 0 }
	return slices.ContainsFunc(t.silentHostsOfGroup(), hasOne)
}

// silentHosts returns the group's problem with each host that does not respond.
func (t *explainer) silentHosts() (found []Finding) {
	for _, h := range t.silentHostsOfGroup() {
		waiting := waitOfGroup(t.Reader, t.group, h)
		var has []string
		if _, own := t.HostUse(t.group.UID, h.Provider, h.ID); own.Instances > 0 {
			has = append(has, countOf(own.Instances, "instance"))
		}
		if len(waiting) > 0 && len(waiting[0].volumes) > 0 {
			has = append(has, describeVolumes(waiting[0].volumes))
		}
		f := Finding{
			Kind: KindHostSilent, Severity: Warning, Since: h.UnreachableSince, Next: t.describeRecovery(h, waiting),
			Problem: fmt.Sprintf("host %s does not respond, and has %s of the group", h.ID, joinWords(has)),
		}
		if len(waiting) > 0 {
			f.Cause = f.Next
		}
		f.Advice, f.Command = adviseOnSilence(t.Reader, h, waiting)
		found = append(found, f.inSentences())
	}
	return found
}

// describeRecovery returns what becomes of the group's instances on a silent host.
func (t *explainer) describeRecovery(h *autoscaling.Host, waiting []waitingGroup) string {
	switch {
	case len(waiting) > 0 && len(waiting[0].volumes) > 0:
		return "the group does not start elsewhere without you"
	case len(waiting) > 0:
		return "the group " + waiting[0].why.String() + ", so nothing is replaced without you"
	case h.LostSince != 0:
		return "the host is lost: its instances are replaced on others, and removed when it responds"
	case h.Doubt != "":
		return "its instances are not replaced: " + h.Doubt.String()
	}
	return "its instances count until the host has been silent for host-lost-after"
}

// hostSilence states which hosts of the group do not respond, and what follows.
func (t *explainer) hostSilence() {
	for _, f := range t.silentHosts() {
		t.add(Problem, f.Problem, f.Since)
		t.add(Next, f.Next, 0)
		t.add(Next, withReason(strings.TrimSuffix(cmp.Or(f.Advice, "the remedy"), "."), "`"+f.Command+"`"), 0)
	}
}
