package control

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// checkLaunchLimit refuses a single-use group a version, which may be nil, whose machines it could rent without a bound.
func checkLaunchLimit(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) error {
	if !lifecycle.LacksLaunchLimit(r, &g.GroupSpec, v) {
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
			named, _ := lifecycle.NamedVersion(r, g)
			err = cmp.Or(err, checkLaunchLimit(r, g, named))
		}
	}
	return err
}

// finishedSince returns the capacity of the single-use instances that have finished since the group was as before.
func finishedSince(g, before *autoscaling.Group) int32 {
	return int32(max(0, g.Uses().Finished-before.Uses().Finished))
}
