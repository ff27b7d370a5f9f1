package control

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// checkKeepsTasks refuses the settings with which a worker would lose a task, or keep an old version for ever.
func checkKeepsTasks(r fsm.Reader, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	if g.HasWarmPool() && assess.RunsTasks(g) {
		switch {
		case g.BusyCheck == nil:
			return autoscaling.FieldErrorf("warm_pool", "needs a busy_check in a single-use group, or an instance could be parked with its task")
		case g.WarmPool.Reuse:
			return autoscaling.FieldErrorf("warm_pool.reuse", "cannot be combined with busy_check: an idle worker may take a task at any time")
		case g.WarmPool.Mode != autoscaling.ParkStopped:
			return autoscaling.FieldErrorf("warm_pool.mode", "must be STOPPED with a busy_check: a queue still hands tasks to a frozen worker")
		}
	}
	if g.SingleUse != old.SingleUse && g.BusyCheck == nil && r.Counts(g.UID).Live > 0 {
		return autoscaling.Errorf(autoscaling.WrongState, "without a busy_check, single_use can change only while group %s has no instances, "+
			"since it would hold for those too: scale it to 0 first, or create another group", g.ID)
	}
	return nil
}

// checkLaunchLimit refuses a single-use group a version, which may be nil, whose machines it could rent without a bound.
func checkLaunchLimit(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) error {
	if !admission.LacksLaunchLimit(r, &g.GroupSpec, v) {
		return nil
	}
	return autoscaling.FieldErrorf("max_launches_per_hour",
		"must be set in single-use group %s: provider %s bills for machines, and a broken one powers off like one that has finished",
		g.ID, v.Template.Provider)
}

// checkLaunchLimits checks the groups that name a configuration, once its change is put.
func checkLaunchLimits(r fsm.Reader, c *autoscaling.Configuration) (err error) {
	for g := range r.GroupsUsing(c.UID) {
		if g.SingleUse && g.State != autoscaling.GroupDeleting {
			named, _ := assess.NamedVersion(r, g)
			err = cmp.Or(err, checkLaunchLimit(r, g, named))
		}
	}
	return err
}

// finishedSince returns the capacity of the single-use instances that have finished since the group was as before.
func finishedSince(g, before *autoscaling.Group) int32 {
	return int32(max(0, g.Uses().Finished-before.Uses().Finished))
}

// hidesTasks reports whether the group has an instance that a refresh would skip for its task, even before it serves.
func hidesTasks(r fsm.Reader, g *autoscaling.Group) bool {
	if !g.SingleUse {
		return false
	}
	for i := range r.Instances(g.UID) {
		if i.State.Counted() && disruption.MayHaveTask(r, g, i) {
			return true
		}
	}
	return false
}
