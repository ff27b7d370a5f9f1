package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// recordResume sets the ResumeTime of g, the caller's own copy, if its change lets it replace machines that people may
// have worked on.
func (o Operations) recordResume(tx *fsm.Tx, was, g *autoscaling.Group) {
	if !endsHold(was, g) {
		return
	}
	for i := range tx.Instances(g.UID) {
		if o.isRevivable(g, i) {
			g.ResumeTime = tx.Now()
			return
		}
	}
}

// endsHold reports whether a pause ends, or a suspension that keeps unhealthy instances. Others may remain.
func endsHold(was, g *autoscaling.Group) bool {
	holds := []autoscaling.Process{autoscaling.ProcessHealthCheck, autoscaling.ProcessReplaceUnhealthy, autoscaling.ProcessTerminate}
	ends := func(p autoscaling.Process) bool { return assess.Suspends(was, p) && !assess.Suspends(g, p) }
	isResumed := was.State == autoscaling.GroupPaused && g.State != autoscaling.GroupPaused
	return isResumed || slices.ContainsFunc(holds, ends)
}
