package storage

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// MayHaveData reports whether the group keeps data that its version may have changed, so that no earlier one should meet it unasked.
func MayHaveData(r fsm.Reader, g *autoscaling.Group) bool {
	v := assess.ConfigurationOf(r, g)
	return g.FollowsVolumes() || v != nil && len(v.WritableVolumes()) > 0
}

// DescribeTrial returns what AS does about the version of the group's refresh; "": it is not on trial.
func DescribeTrial(r fsm.Reader, g *autoscaling.Group) note.Note {
	switch f := g.Refresh; {
	case !f.IsOnTrial():
		return ""
	case f.Trial == autoscaling.TrialFailing:
		return note.TrialFailing(f.Target.String())
	case f.Trial == autoscaling.TrialAwaitsLaunch && !MayHaveData(r, g):
		return note.TrialAwaitsLaunch(f.Target.String(), f.Source.String())
	}
	return note.TrialReports(g.Refresh.Target.String())
}
