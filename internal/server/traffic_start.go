package server

import (
	"context"
	"time"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/providers"
)

// startingNode is what the pools need to know of a cluster.Node that starts.
type startingNode interface {
	Start() (cluster.Start, bool)
	CaughtUp() bool
	HasOtherLeader() bool
}

const (
	// leaderTimeout is how long a node waits for a leader before it serves its saved targets. They are the last resort:
	// while the node was down, other instances may have got their addresses.
	leaderTimeout = 3 * time.Second
	catchUpPoll   = 20 * time.Millisecond
)

// awaitState reports true when the node has caught up, and false if ctx ends first. Until then its state may be that of
// an old snapshot, so the pools serve the saved targets or do not listen.
func (t *traffic) awaitState(ctx context.Context) bool {
	began := time.Now()
	loaded, serving := false, false
	for {
		caughtUp := t.node.CaughtUp() // first, so that the file is loaded by then
		start, usable := t.node.Start()
		if usable && !loaded && t.file != nil {
			loaded = true
			if saved, ok := t.file.load(start); ok {
				t.saved = saved
				t.save(false) // for the next start
			}
		}
		if caughtUp {
			// A restored state may be older than the saved targets. The other nodes keep theirs, too.
			if h := t.machine.View().Hold(); h != nil && t.saved.Time != 0 && (h.Foreign || t.saved.Time >= h.StateTime) {
				t.serveSaved()
				t.read = true
			}
			return true
		}
		if !serving && usable && start == t.saved.Start && time.Since(began) >= leaderTimeout && !t.node.HasOtherLeader() {
			serving = true
			t.serveSaved()
		}
		if providers.Pause(ctx, catchUpPoll) != nil {
			return false
		}
	}
}

// serveSaved reports the index 0, so that a leader stops no instance before this node has caught up.
func (t *traffic) serveSaved() {
	t.certificates.set(t.saved.Certificates)
	for key := range t.pools {
		if targets, ok := t.saved.Pools[savedName(key)]; ok {
			t.edges[key.Provider].Server.SetGroups(key.Name, t.saved.Groups[savedName(key)])
			t.edges[key.Provider].Server.SetTargets(key.Name, 0, targets)
		}
	}
}

// save has the targets written if they have changed, or were saved by another start.
func (t *traffic) save(changed bool) {
	if t.file == nil {
		return
	}
	start, usable := t.node.Start()
	if usable && (changed || start != t.saved.Start) {
		t.saved.Start = start
		t.file.put(t.saved)
	}
}
