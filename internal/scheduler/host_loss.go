package scheduler

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Peers are the other nodes of the cluster.
type Peers interface {
	Others() []string
	// AskAboutHost returns what the node's Witness says, or an error if the node does not respond.
	AskAboutHost(ctx context.Context, node, provider, host string) (autoscaling.Reach, error)
}

const (
	// askAhead is how long before a host would be lost the other nodes are asked, so that their answers delay nothing.
	askAhead = 2 * reachTimeout
	// askPause is the time between two questions to a node that is still trying.
	askPause = time.Second
)

// peerAnswers are what the other nodes have said about a host. The goroutine that sets busy owns the rest.
type peerAnswers struct {
	busy        atomic.Bool
	reachedBy   string
	reachedTime time.Time
}

// loseHosts gives up hosts that have been silent for too long: by the record, which has outlived leaders, for this
// leader, whose clock is not set, and for the other nodes.
func (o *observer) loseHosts(ctx context.Context) {
	v := o.t.State.View()
	for id, h := range o.hosts {
		record := v.Host(o.provider, id)
		if record == nil || !h.isDown() || time.Since(h.silent) < h.lostAfter-askAhead {
			continue
		}
		silence := upkeep.Silence{LostAfter: h.lostAfter}
		isDecided := record.LostSince != 0 && !o.isLossDue(id, silence)
		if isDecided || !h.peers.busy.CompareAndSwap(false, true) {
			continue
		}
		since := h.silent
		o.t.calls.Go(func() {
			defer h.peers.busy.Store(false)
			o.inquire(ctx, record, h.peers, &silence)
			if time.Since(since) < silence.LostAfter || ctx.Err() != nil || !o.isLossDue(id, silence) {
				return
			}
			lose := func(tx *fsm.Tx) { upkeep.LoseHost(tx, o.t.Operations.Platform, o.provider, id, silence) }
			o.t.reporter.report(fact{apply: lose})
		})
	}
}

func (o *observer) isLossDue(id string, silence upkeep.Silence) bool {
	v := o.t.State.View()
	return upkeep.HostLossDue(v.Reader, o.t.Operations.Platform, v.Host(o.provider, id), o.t.Now(), silence)
}

// inquire adds to the silence what the other nodes say. A node that has reached the engine counts for LostAfter, so
// that its restart does not make the host lost.
func (o *observer) inquire(ctx context.Context, h *autoscaling.Host, past *peerAnswers, silence *upkeep.Silence) {
	hasKnownData := h.Store != "" && !h.StoreChanged
	if o.t.Peers == nil || !hasKnownData {
		return
	}
	nodes := o.t.Peers.Others()
	answers := make([]autoscaling.Reach, len(nodes))
	var asking sync.WaitGroup
	for n, node := range nodes {
		asking.Go(func() { answers[n] = o.ask(ctx, node, h.ID) })
	}
	asking.Wait()
	if n := slices.Index(answers, autoscaling.ReachSucceeded); n >= 0 {
		past.reachedBy = nodes[n]
		past.reachedTime = time.Now()
	}
	if time.Since(past.reachedTime) < silence.LostAfter {
		silence.ReachedBy = past.reachedBy
	}
	if n := slices.Index(answers, autoscaling.ReachUnknown); n >= 0 {
		silence.Unanswered = nodes[n]
	}
}

// ask waits until the node knows whether it reaches the host. A node that does not respond itself reaches nothing: it
// is often on that host.
func (o *observer) ask(ctx context.Context, node, host string) autoscaling.Reach {
	for range askAhead / askPause {
		reach, err := o.t.Peers.AskAboutHost(ctx, node, o.provider, host)
		if err != nil {
			return autoscaling.ReachFailed
		}
		if reach != autoscaling.ReachPending {
			return reach
		}
		if providers.Pause(ctx, askPause) != nil {
			break
		}
	}
	return autoscaling.ReachUnknown
}
