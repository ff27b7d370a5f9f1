package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
)

// checkParkMode refuses a warm pool that is turned on, or gets another mode, if the provider of the version lacks the mode.
// A group whose provider changes later gets a condition instead: its pool must not keep it from moving.
func (o Operations) checkParkMode(g *autoscaling.Group, old *autoscaling.GroupSpec, v *autoscaling.ConfigurationVersion) error {
	if v == nil || !g.HasWarmPool() || old.HasWarmPool() && old.WarmPool.Mode == g.WarmPool.Mode {
		return nil
	}
	if why := admission.DescribeLackingMode(g, v.Template.Provider, o.Platform.ParkModes(v.Template.Provider)); why != "" {
		return autoscaling.FieldErrorf("warm_pool.mode", "%s", why)
	}
	return nil
}

// describeWrongState returns why the instance's state does not allow an operation.
func describeWrongState(i *autoscaling.Instance) note.Note {
	if i.Warm && assess.IsStaying(i) {
		return note.InWarmPool(i.ID, i.State)
	}
	return note.InstanceIs(i.ID, i.State)
}
