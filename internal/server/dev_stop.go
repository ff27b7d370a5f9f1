package server

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/winddown"
)

const (
	// windDownPause is the time between two checks of the groups that end.
	windDownPause = 50 * time.Millisecond
	// quietWait is how long the node waits for a group before its log says why.
	quietWait = time.Second
)

// windDown ends the groups of a node whose state is in memory, while its API, pools and scheduler still run.
func (n *Node) windDown() {
	if n.config.temporary == "" {
		return
	}
	n.windsDown.Store(true)
	hadTurn := map[autoscaling.UID]bool{}
	for { // each group has one turn
		r := n.cluster.View().Reader
		left := slices.DeleteFunc(slices.Collect(r.Groups("")), func(g *autoscaling.Group) bool {
			_, isSimulated := n.config.Providers.Compute[lifecycle.ProviderOf(r, g)].(*sim.Settings)
			return isSimulated || hadTurn[g.UID]
		})
		if len(left) == 0 {
			return
		}
		next := winddown.Next(r, left)
		n.endGroups(next)
		for _, g := range next {
			hadTurn[g.UID] = true
		}
	}
}

// endGroups returns when the groups have ended. A further Ctrl-C ends only this wait, so that a worker that hangs costs
// no database its orderly stop.
func (n *Node) endGroups(groups []*autoscaling.Group) {
	start := time.Now()
	logged := map[autoscaling.UID]string{}
	for { // Advance gives up on what is stuck
		waits := false
		for _, g := range groups {
			awaited := n.advanceEnd(g)
			if awaited == "" {
				continue
			}
			waits = true
			if awaited != logged[g.UID] && time.Since(start) > quietWait {
				logged[g.UID] = awaited
				n.log.Info("waiting for a group to end; press Ctrl-C again to go on without it",
					"group", g.Namespace+"/"+g.ID, "reason", awaited)
			}
		}
		if !waits {
			return
		}
		select {
		case <-n.config.StopNow:
			return
		case <-time.After(windDownPause):
		}
	}
}

// advanceEnd returns what the group's end waits for, or "".
func (n *Node) advanceEnd(g *autoscaling.Group) string {
	ctx, cancel := cleanUpContext()
	defer cancel()
	var awaited string
	err := n.cluster.Do(ctx, func(tx *fsm.Tx) (err error) {
		awaited, err = winddown.Advance(tx, n.scheduler.Operations, g.UID)
		return err
	})
	if err != nil {
		n.log.Warn("a group cannot end in order", "group", g.Namespace+"/"+g.ID, "error", err)
		return ""
	}
	return awaited
}
