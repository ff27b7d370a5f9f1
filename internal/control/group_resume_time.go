package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// recordResume sets the ResumeTime of g, the caller's own copy, if its change lets it replace machines that people may
// have worked on.
func (o Operations) recordResume(tx *fsm.Tx, was, g *autoscaling.Group) {
	if !keepsUnhealthy(was) || keepsUnhealthy(g) || g.HostGroup != nil || !tx.HasLevel(6) {
		return
	}
	for i := range tx.Instances(g.UID) {
		if o.isRevivable(g, i) {
			g.ResumeTime = tx.Now()
			return
		}
	}
}

func keepsUnhealthy(g *autoscaling.Group) bool {
	isNeeded := func(p autoscaling.Process) bool {
		return p == autoscaling.ProcessHealthCheck || p == autoscaling.ProcessReplaceUnhealthy || p == autoscaling.ProcessTerminate
	}
	return g.State == autoscaling.GroupPaused || slices.ContainsFunc(g.Suspended, isNeeded)
}
