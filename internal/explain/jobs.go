package explain

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// failedJobs adds the group's preDeploy and its tasks, if their last jobs have failed or they cannot run.
func (f *finder) failedJobs(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	if p := g.PreDeploys; p.Failure != "" {
		f.add(Finding{
			Kind: "PRE_DEPLOY_FAILED", Severity: Error, Resource: name, Group: name, Problem: p.Failure.String(),
			Next:    "another apply or `" + asctl(g.Namespace, "group refresh", g.ID) + "` runs it again",
			Command: asctl(g.Namespace, "job logs", g.ID+"/"+string(p.Job)),
		})
	}
	for t := range f.ScheduledTasks(g.UID) {
		f.task(g, t)
	}
}

// waitsAsPlanned reports whether launches wait for a job, a predecessor or a host that needs nobody's help.
func (f *finder) waitsAsPlanned(g *autoscaling.Group) bool {
	if g.HostGroup != nil || admission.NextStart(f.Reader, g, f.now).Obstacle().Is(assess.ComingRoom) {
		return g.LaunchFailures == 0
	}
	if !admission.BarrierOf(f.Reader, g).Waits() || admission.DescribeLaunchHold(g) != "" {
		return false
	}
	for i := range f.InstancesAndJobs(g.UID) {
		h := f.Host(i.Provider, i.Host)
		silent := h != nil && h.IsSilent()
		runs := i.ID.IsJob() && i.State != autoscaling.Initial
		if ends := runs || i.State.LeavingForGood(); silent || !ends {
			return false
		}
	}
	return len(g.StandIns) == 0 && g.LaunchFailures == 0
}

// canAttach reports false for the machine of a job, and for one that an exclusive group waits for.
func (f *finder) canAttach(o *autoscaling.Orphan) bool {
	isIt := func(s autoscaling.StandIn) bool { return s.Instance == o.Instance }
	for g := range f.Groups("") {
		if !g.Exclusive {
			continue
		}
		if slices.ContainsFunc(g.StandIns, isIt) {
			return false
		}
		for i := range f.InstancesAndJobs(g.UID) { // only groups with pools or access lists have stand-ins
			if slices.Contains(strings.Fields(i.StatusReason.String()), o.MachineID) {
				return false
			}
		}
	}
	return !o.Instance.IsJob()
}

// exclusiveWait says what holds up the only instance of an exclusive group, or a launch that waits for a shared volume.
func (t *explainer) exclusiveWait() {
	if !t.group.FollowsVolumes() {
		return
	}
	for i := range t.Instances(t.group.UID) {
		h := t.Host(i.Provider, i.Host)
		isSilent := t.group.Exclusive && h != nil && h.IsSilent()
		if isSilent && storage.FailsOver(t.Reader, i) { // hostSilence says what follows
			continue
		}
		if isSilent && isNodeOfClusterUp(t.Reader, h) { // its host has better advice than to fence it
			t.add(Problem, note.ExclusiveWaits(i.ID).String(), h.UnreachableSince)
		} else if isSilent {
			t.add(Problem, admission.DescribePredecessor(t.Reader, t.group, "").String(), h.UnreachableSince)
		} else if stepKeepsFailing(i) {
			why := strings.TrimPrefix(i.StatusReason.String(), "waiting: ")
			t.add(Problem, withReason("instance "+string(i.ID)+" waits", why), i.StateTime)
			return // the others wait for the same
		}
	}
}

// wordsNoCapacity does not promise that room on any host helps a group with volumes.
func wordsNoCapacity(r fsm.Reader, g *autoscaling.Group) conditionWords {
	if len(storage.VolumeHomes(r, g, assess.ConfigurationOf(r, g))) > 0 {
		return conditionWords{Warning, "launches continue when the group can use its volumes", "host list"}
	}
	return conditionWords{Warning, "launches continue when a host has room", "host list"}
}
