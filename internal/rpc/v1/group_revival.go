package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/reports"
)

// withRevivals adds to an operation that lets a group go on. People hold a group to work on its machines, and no listing
// may have shown their start yet. So the recorded end of a machine stands only if its platform confirms it now. Of the
// others, the next listing decides.
func withRevivals[Q any](
	ctx context.Context, a *api, name control.GroupName, op operation[Q, *autoscaling.Group],
) operation[Q, *autoscaling.Group] {
	stopped := a.operations.StoppedRevivableInstances(a.node.View().Reader, name)
	answers := a.askPower(ctx, stopped)
	return func(tx *fsm.Tx, request Q) (*autoscaling.Group, error) {
		for n, i := range stopped {
			if answers[n] != powerOff {
				reports.RecordMachineRevived(tx, i.Group, i.ID)
			}
		}
		return op(tx, request)
	}
}
