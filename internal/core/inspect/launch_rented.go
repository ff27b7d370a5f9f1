package inspect

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// leaveRentedHost keeps a launch from creating a kept volume on a rented host. Before a group's first start, only a host
// with its image knows that it will have one.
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
