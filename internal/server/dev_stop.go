package server

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/winddown"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/sim"
)

const (
	// windDownPause is the time between two checks of the groups that end.
	windDownPause = 50 * time.Millisecond
	// quietWait is how long the node waits for a group before its log says why.
	quietWait = time.Second
)

// stages has how far the end of each group may go.
type stages map[autoscaling.UID]winddown.Stage

// windDown ends the groups of a node whose state is in memory, while its API, pools and scheduler still run. A further
// Ctrl-C concerns only the groups that it waits for, so that a worker that hangs costs no database its orderly stop.
func (n *Node) windDown() {
	if n.config.temporary == "" {
		return
	}
	n.windsDown.Store(true)
	r := n.cluster.View().Reader
	left := slices.DeleteFunc(slices.Collect(r.Groups("")), func(g *autoscaling.Group) bool {
		_, isSimulated := n.config.Providers.Compute[assess.ProviderOf(r, g)].(*sim.Settings)
		return isSimulated
	})
	reached := stages{}
	for _, g := range n.awaitStages(left, reached) {
		reached[g.UID] = winddown.Hurry
	}
	for len(left) > 0 {
		next := winddown.Next(n.cluster.View().Reader, left)
		left = slices.DeleteFunc(left, func(g *autoscaling.Group) bool { return slices.Contains(next, g) })
		for _, g := range next {
			reached[g.UID] = max(reached[g.UID], winddown.Delete)
		}
		for len(next) > 0 { // the last stage waits for nothing
			next = n.awaitStages(next, reached)
			for _, g := range next {
				reached[g.UID]++
			}
		}
	}
}

// awaitStages returns when no group waits in its stage, or at a further Ctrl-C with those that still do.
func (n *Node) awaitStages(groups []*autoscaling.Group, reached stages) []*autoscaling.Group {
	start := time.Now()
	logged := map[autoscaling.UID]string{}
	for { // Advance gives up on what is stuck
		var waiting []*autoscaling.Group
		for _, g := range groups {
			awaited := n.advanceEnd(g, reached[g.UID])
			if awaited == "" {
				continue
			}
			waiting = append(waiting, g)
			if awaited != logged[g.UID] && time.Since(start) > quietWait {
				logged[g.UID] = awaited
				n.log.Info(waitMessage(reached[g.UID]), "group", g.Namespace+"/"+g.ID, "reason", awaited)
			}
		}
		if len(waiting) == 0 {
			return nil
		}
		select {
		case <-n.config.StopNow:
			return waiting
		case <-time.After(windDownPause):
		}
	}
}

func waitMessage(stage winddown.Stage) string {
	if stage == winddown.Hurry {
		return "waiting for a group to stop; press Ctrl-C again to have it killed"
	}
	return "waiting for a group to end; press Ctrl-C again to give up its tasks and hooks"
}

// advanceEnd returns what the group's end waits for, or "".
func (n *Node) advanceEnd(g *autoscaling.Group, stage winddown.Stage) string {
	ctx, cancel := cleanUpContext()
	defer cancel()
	var awaited string
	err := n.cluster.Do(ctx, func(tx *fsm.Tx) (err error) {
		awaited, err = winddown.Advance(tx, n.scheduler.Operations, g.UID, stage)
		return err
	})
	if err != nil {
		n.log.Warn("a group cannot end in order", "group", g.Namespace+"/"+g.ID, "error", err)
		return ""
	}
	return awaited
}
