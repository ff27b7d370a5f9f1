package builtin

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/intake"
	"github.com/asctl/as/internal/sys/requestlog"
)

// node is what all pools of a node share.
type node struct {
	requests  budget // all open ones
	waiting   budget // those of them that are held or queued
	refusals  budget // streams of HTTP/2 that only wait to be told
	heads     headBudget
	recent    *requestlog.Log
	hasLeader func() bool
}

func newNode(memory int64, hasLeader func() bool) *node {
	return &node{
		requests:  budget{limit: memory / 2},
		waiting:   budget{limit: min(memory/4, 256<<20)},
		refusals:  budget{limit: memory / 16},
		heads:     headBudget{limit: min(memory/16, 256<<20)},
		recent:    requestlog.New(time.Now()),
		hasLeader: hasLeader,
	}
}

// ShareNode gives the pools of all edges the same budgets of memory. hasLeader reports whether the node knows a leader.
// Call it before the servers run. It returns the log that has the recent requests of all pools.
func ShareNode(edges map[string]*Edge, hasLeader func() bool) *requestlog.Log {
	n := newNode(intake.MemoryLimit(), hasLeader)
	for _, e := range edges {
		for _, p := range e.Server.pools {
			p.node = n
		}
	}
	return n.recent
}

const (
	electionTimeout = 3 * time.Second // for which a quiet request waits, so that a failover alarms no monitor
	electionPoll    = 50 * time.Millisecond
)

// confirmAsleep returns errAsleep if there is a leader to wake a group, and otherwise errNoTarget.
func (n *node) confirmAsleep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	for !n.hasLeader() {
		if providers.Pause(ctx, electionPoll) != nil {
			return errNoTarget
		}
	}
	return errAsleep
}
