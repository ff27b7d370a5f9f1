package explain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// lastingObstacles keep an instance on its host until a person acts. A drain for a reboot waits for all others.
const lastingObstacles = assess.ByConfiguration | assess.ByPause | assess.ByLaunchSuspension |
	assess.ByTerminateSuspension | assess.ByReplaceSuspension | assess.ByFailedPreDeploy | assess.ByQuota |
	assess.ByFullHosts | assess.ByVolume | assess.ByWeight | assess.ByRestore

// RebootDrain is the progress of a drain for a reboot. The host is ready once nothing is pending.
type RebootDrain struct {
	Pending []string // what still leaves or ends, one sentence for each of the first ten
	Staying []string // what will be down with the host, one sentence for each group
}

// RebootDrainOf sorts what is on a drained host into what a reboot should wait for, and what cannot move.
// It reads the answers of the instances that stay.
func RebootDrainOf(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time, answers disruption.Answers) (d RebootDrain) {
	here := map[autoscaling.UID][]*autoscaling.Instance{}
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		isInTransit := i.State == autoscaling.Parking || i.State.LeavingForGood()
		mayWork := isInTransit && disruption.MayBeBusy(r.Group(i.Group), i)
		isSpare := i.Warm && !i.IsFinishing() && !mayWork
		if !isSpare && !i.ID.IsJob() {
			here[i.Group] = append(here[i.Group], i)
		}
	}
	interrupted := map[string]bool{} // the namespaces with instances that stay
	for g := range r.Groups("") {
		if j := disruption.CommandOnHost(r, g.UID, h); j != nil {
			d.waits("Job %s/%s has not ended yet.", g.ID, j.ID)
		}
		if len(here[g.UID]) > 0 {
			someStay := d.addInstances(r, h, g, here[g.UID], now, answers)
			interrupted[g.Namespace] = interrupted[g.Namespace] || someStay
			continue
		}
		if home := admission.DecideVolumes(r, g, assess.ConfigurationOf(r, g)).HoldingOn(h.Provider, h.ID); home != nil {
			d.stays(g, "cannot start during the reboot", volumeIsHere(home))
			continue
		}
		d.addStopped(r, h, g, now)
	}
	for _, j := range r.JobsOnHost(h.Provider, h.ID) {
		d.waits("Job %s/%s has not ended yet.", r.Group(j.Group).ID, j.ID)
	}
	for g := range r.Groups("") {
		if interrupted[g.Namespace] {
			d.addJobsElsewhere(r, h, g)
		}
	}
	for home := range r.VolumeHomes() {
		if home.Provider != h.Provider || home.Move == nil {
			continue
		}
		if home.Host == h.ID || home.Move.Target == h.ID {
			d.waits("Volume %s is being copied to host %s.", home.Name, home.Move.Target)
		}
	}
	return d
}

// addJobsElsewhere adds the group's jobs on other hosts, which may use a database on this one. Of those that are younger
// than the drain, only a migration counts: scheduled jobs could follow each other without an end.
func (d *RebootDrain) addJobsElsewhere(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group) {
	for j := range r.Jobs(g.UID) {
		isHere := j.Host == h.ID || j == disruption.CommandOnHost(r, g.UID, h)
		hasBegun := j.JobIsUnderWay() && j.State != autoscaling.Initial
		counts := j.CreateTime <= h.Drain.StartTime || j.ID == g.PreDeploys.Job
		if hasBegun && counts && !isHere {
			d.waits("Job %s/%s has not ended yet, and may use a group that will be down.", g.ID, j.ID)
		}
	}
}

// addInstances adds the instances that one group has on the host, and reports whether some stay there.
func (d *RebootDrain) addInstances(
	r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, instances []*autoscaling.Instance, now autoscaling.Time,
	answers disruption.Answers,
) bool {
	kept := upkeep.WhyWornStay(r, g, now)
	decider := disruption.NewDecider(r, g, now, answers)
	var reason string
	staying := map[autoscaling.InstanceID]bool{}
	for _, i := range instances {
		if why := whyImmovable(r, h, i, kept[i.ID], now); why != "" {
			reason = cmp.Or(reason, why)
			staying[i.ID] = true
			if v := decider.Decide(i, disruption.Reboot); !v.MayGo() {
				d.waits("Instance %s/%s cannot move, and may have a task. The drain waits for it until %s.", g.ID, i.ID, formatTime(v.End))
			} else if assess.NextJobWait(i) >= 0 {
				d.waits("Instance %s/%s cannot move, and %s.", g.ID, i.ID, hookBlocker(g, i))
			}
		} else if v := decider.Decide(i, disruption.Drain); v.End > now {
			d.waits("Instance %s/%s has not left yet: %s.", g.ID, i.ID, describeHold(r, v))
		} else if delay := cmp.Or(hookBlocker(g, i), taskBlocker(g, i), groupBlocker(kept[i.ID])); delay != "" {
			d.waits("Instance %s/%s has not left yet: %s.", g.ID, i.ID, delay)
		} else {
			d.waits("Instance %s/%s has not left yet.", g.ID, i.ID)
		}
	}
	if len(staying) == 0 {
		d.addStopped(r, h, g, now)
		return false
	}
	if takesTasks(g) {
		reason += ". It can still take tasks here, which the reboot cuts"
	}
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && !staying[i.ID] {
			d.stays(g, "will be without "+countOf(len(staying), "instance"), reason)
			return true
		}
	}
	if workers := workersUsing(r, h, g, now); len(workers) > 0 {
		reason += ". The tasks of " + strings.Join(workers, ", ") + " may use it, and fail"
	}
	d.stays(g, "will be down", reason)
	return true
}

// workersUsing returns the ids of the workers that may use the group, and that take tasks during the reboot.
func workersUsing(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, now autoscaling.Time) (ids []string) {
	for _, user := range UsersOf(r, g) {
		if takesTasks(user) && whyAllStop(r, h, user, now) == nil {
			ids = append(ids, user.ID)
		}
	}
	return ids
}

// addStopped adds a group whose workers the drain removes, and that has none on other hosts.
func (d *RebootDrain) addStopped(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, now autoscaling.Time) {
	if o := whyAllStop(r, h, g, now); o != nil && g.Desired > 0 {
		d.stays(g, "will be down", groupBlocker(o))
	}
}

// whyAllStop returns why the drain leaves the group without any worker, or nil.
func whyAllStop(r fsm.Reader, h *autoscaling.Host, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	o := upkeep.StopsForReboot(r, g, h, now)
	if o == nil || assess.ProviderOf(r, g) != h.Provider {
		return nil
	}
	for i := range r.Instances(g.UID) {
		if i.State.Counted() && i.Host != h.ID {
			return nil
		}
	}
	return o
}

// whyImmovable returns why waiting does not get the instance off its host, or "". o keeps its replacement back.
func whyImmovable(
	r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance, o *assess.Obstacle, now autoscaling.Time,
) string {
	g := r.Group(i.Group)
	home := admission.VolumeHolding(r, g, i)
	v := disruption.Decide(r, g, i, disruption.Drain, now)
	isAtWork := i.State == autoscaling.InService && v.By(disruption.Busy)
	mayTakeTask := i.State.Launching() || isAtWork
	switch {
	case !assess.IsStaying(i), mayTakeTask && !v.ByProtection() && upkeep.StopsForReboot(r, g, h, now) != nil:
		return ""
	case home != nil:
		return volumeIsHere(home)
	case i.State == autoscaling.Standby:
		return fmt.Sprintf("instance %s is on standby", i.ID)
	case v.Action == disruption.Skip:
		return fmt.Sprintf("instance %s is protected", i.ID)
	case o.Is(lastingObstacles):
		return groupBlocker(o)
	}
	return ""
}

func volumeIsHere(home *autoscaling.VolumeHome) string {
	return "its volume " + home.Name + " is on this host"
}

func (d *RebootDrain) waits(format string, values ...any) {
	if len(d.Pending) < maxBlockers {
		d.Pending = append(d.Pending, fmt.Sprintf(format, values...))
	}
}

func (d *RebootDrain) stays(g *autoscaling.Group, effect, reason string) {
	name := strings.TrimPrefix(g.Namespace+"/"+g.ID, autoscaling.DefaultNamespace+"/")
	d.Staying = append(d.Staying, fmt.Sprintf("Group %s %s: %s.", name, effect, reason))
}
