package scheduler

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/upkeep"
)

// contact returns what this leader sees of machines.
func (t *term) contact(now autoscaling.Time) upkeep.Contact {
	return upkeep.Contact{Since: now.Add(-time.Since(t.began)), IsListed: t.isListedAsRunning, PassesCheck: t.passesCheck}
}

func (t *term) passesCheck(i *autoscaling.Instance) bool {
	return upkeep.PassesCheck(t.State.View().Reader, t.Operations.Platform, i)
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
