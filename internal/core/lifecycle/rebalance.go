package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/fsm"
)

// Rebalance opens a REBALANCE activity that makes the moves, of which there is at
// least one, and returns it. cause is the beginning of its cause.
func Rebalance(tx *fsm.Tx, g *autoscaling.Group, t autoscaling.Trigger, cause note.Note, moves []replace.Replacement) *autoscaling.Activity {
	message := note.MoveBegins(cause, moves[0].Why)
	if len(moves) > 1 {
		message = note.MovesBegin(cause, len(moves), moves[0].Why)
	}
	return LaunchReplacements(tx, g, autoscaling.Activity{Kind: autoscaling.Rebalance, Trigger: t, Cause: message}, moves)
}

// noteRebalanced records on the group how a REBALANCE activity ended. A failure
// starts RebalancePause and ends what RebalanceGroup asked for. noteRebalanced
// reports whether it changed the group.
func noteRebalanced(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity) bool {
	switch {
	case a.Kind != autoscaling.Rebalance:
		return false
	case a.LaunchesFailed > 0 || a.Launches == 0:
		g.RebalanceTime, g.RebalanceAsked = tx.Now().Add(replace.RebalancePause), false
		return true
	}
	changed := g.RebalanceTime != 0
	g.RebalanceTime = 0
	return changed
}
