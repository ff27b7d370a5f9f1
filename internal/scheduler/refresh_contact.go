package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/upkeep"
)

// isUnseen reports whether neither a listing nor a health check shows that the instance's machine runs.
func (t *term) isUnseen(i *autoscaling.Instance) bool {
	if t.isListedAsRunning(i) {
		return false
	}
	return !upkeep.PassesCheck(t.State.View().Reader, t.Operations.Platform, i)
}

func (t *term) isListedAsRunning(i *autoscaling.Instance) bool {
	o := t.observed[i.Provider]
	if o == nil {
		return false
	}
	if sighter, ok := o.compute.(providers.Sighter); ok {
		return !sighter.IsUnseen(i.MachineID)
	}
	h := o.host(i.Host)
	return h.responds()
}
