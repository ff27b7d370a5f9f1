package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// SuccessorSpec returns the specification of a machine of the version that would take the instance's place now. It
// names no instance. The caller adds PullSecret.
func SuccessorSpec(r fsm.Reader, i *autoscaling.Instance, v *autoscaling.ConfigurationVersion,
	now autoscaling.Time) (providers.MachineSpec, error) {
	next := *i
	next.ID = ""
	next.CreateTime = now
	next.ChangeSpec(func(s *autoscaling.InstanceSpec) {
		s.Configuration = v.Configuration
		s.Version = v.Version
		s.TokenKey = 0
	})
	return Spec(r, &next)
}

// FailsLaunch reports whether a launch would end with this error about its image, and not try again.
func FailsLaunch(err error) bool {
	final := []providers.Class{providers.InvalidConfiguration, providers.Unauthorized, providers.Conflict, providers.Failed}
	return slices.Contains(final, providers.ClassOf(err))
}
