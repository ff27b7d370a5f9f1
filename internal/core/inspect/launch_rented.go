package inspect

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// AS gives a rented host back when it is no longer needed. Its volumes go with it, and they get no backups. So an exclusive
// group, such as a database, must not put its data there unasked. Placement avoids that where it knows the image; this file is
// the check for an image that it did not know.

// leaveRentedHost takes a launch off a rented host if it would create a kept volume there: one that the image declares, and whose
// data outlasts the machine. Before a group's first start, only a host that has the image can tell which volumes it declares.
func (l *launchCheck) leaveRentedHost() plan.Fact {
	mayCreateOne := l.group.Exclusive && l.KeepsVolumes && l.m.Action == plan.Ensure
	if !mayCreateOne || !l.Reader.Host(l.i.Provider, l.i.Host).IsBought() {
		return nil
	}
	paths, err := l.engines.ImageVolumes(l.i, l.version)
	switch {
	case plan.FailsLaunch(err):
		return l.m.LaunchFailure(err)
	case err != nil:
		return l.retry(err)
	case !admission.MustLeaveRentedHost(l.Reader, *l.group, l.version, paths):
		return nil
	}
	return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) { lifecycle.LeaveRentedHost(tx, i, paths) })
}
