package v1

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
)

const (
	// revivalTimeout is longer than a listing takes to show a start.
	revivalTimeout = time.Minute
	revivalPause   = 200 * time.Millisecond
)

// awaitRevivals returns when the state knows of each machine of the group that has been started again, or at the timeout.
// People pause a group to work on its machines. If it went on before a listing had shown their start, it would delete them.
func (a *api) awaitRevivals(ctx context.Context, group control.GroupName) {
	ctx, cancel := context.WithTimeout(ctx, revivalTimeout)
	defer cancel()
	stopped := func() []*autoscaling.Instance {
		return a.operations.StoppedRevivableInstances(a.node.View().Reader, group)
	}
	asked := stopped()
	off := a.unconfirmed(ctx, asked)
	runs := func(i *autoscaling.Instance) bool {
		wasAsked := slices.ContainsFunc(asked, func(other *autoscaling.Instance) bool { return other.ID == i.ID })
		return wasAsked && !slices.Contains(off, i.ID)
	}
	for slices.ContainsFunc(stopped(), runs) { // ends with the timeout
		select {
		case <-ctx.Done():
			return
		case <-time.After(revivalPause):
		}
	}
}
