package v1

import (
	"context"

	"golang.org/x/sync/singleflight"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// heldLister lets concurrent calls share one listing of the providers.
type heldLister struct {
	list   func(context.Context, fsm.View) upkeep.Listed
	shared singleflight.Group
}

// listed returns the cluster's machines if the state is held and they can be adopted.
func (h *heldLister) listed(ctx context.Context, v fsm.View) (upkeep.Listed, bool) {
	if hold := v.Hold(); hold == nil || hold.Foreign || h.list == nil {
		return upkeep.Listed{}, false
	}
	found, _, _ := h.shared.Do(string(v.Cluster().Incarnation), func() (any, error) {
		return h.list(context.WithoutCancel(ctx), v), nil // it has a timeout of its own
	})
	return found.(upkeep.Listed), true
}

// findings returns how the groups of the namespace differ from what runs, while the state is held.
func (h *heldLister) findings(ctx context.Context, v fsm.View, namespace string) []explain.Finding {
	listed, ok := h.listed(ctx, v)
	if !ok {
		return nil
	}
	return explain.HeldFindings(v.Reader, namespace, listed.Compare(v.Reader))
}

// addComparisons adds to the status how the held state differs from what was listed.
func addComparisons(status *pb.ClusterStatus, held fsm.View, listed upkeep.Listed) {
	status.Warnings = append(status.Warnings, listed.Problems...)
	for _, c := range listed.Compare(held.Reader) {
		m := &pb.GroupComparison{
			Found: int32(c.Found), Gone: int32(len(c.Gone)), Unchecked: int32(c.Unchecked), Unknown: int32(len(c.Unknown)),
			UnknownMachines: explain.FirstMachines(c.Unknown), Outcome: explain.AdoptionOutcome(held.Hold(), &c),
		}
		if c.Group != nil {
			m.Group = autoscaling.GroupResource(c.Group.Namespace, c.Group.ID)
		}
		status.Comparisons = append(status.Comparisons, m)
	}
}
