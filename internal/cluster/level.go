package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// upgrade is how far the voters permit the state level to rise.
type upgrade struct {
	common int32            // the highest level that all voters know
	newest int32            // the highest level that one of them knows
	behind []string         // the voters that do not know newest, with their versions
	since  autoscaling.Time // the last change of a voter's record
	works  bool             // all voters take part
}

// upgrade returns what the records of the nodes say that vote or will vote. A node without a directory is not
// admitted yet: when it is, it must know the level that the state has then.
func (m members) upgrade(r fsm.Reader) upgrade {
	voters := map[string]*autoscaling.Node{}
	for id, now := range m {
		if now.votes {
			voters[id] = r.Node(id)
		}
	}
	for record := range r.Nodes() {
		if record.Wish == autoscaling.WishVoter && record.Directory != "" {
			voters[record.ID] = record
		}
	}
	u := upgrade{works: true}
	for id, record := range voters {
		known := record.KnownLevel()
		if u.common == 0 || known < u.common {
			u.common = known
		}
		u.newest = max(u.newest, known)
		u.works = u.works && m[id].works
		if record != nil {
			u.since = max(u.since, record.UpdateTime)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		if record := voters[id]; record.KnownLevel() < u.newest {
			u.behind = append(u.behind, fmt.Sprintf("%s (%s)", id, versionOf(record)))
		}
	}
	return u
}

func versionOf(record *autoscaling.Node) string {
	if record == nil || record.Version == "" {
		return "version unknown"
	}
	return "version " + record.Version
}

// FinalizeUpgrade raises the state level to the highest one that every voter knows, on the leader only.
// Nodes of older versions cannot take part any more. A dry run only checks.
func (n *Node) FinalizeUpgrade(ctx context.Context, dryRun bool) error {
	now := n.members()
	return n.doOrCheck(ctx, dryRun, func(tx *fsm.Tx) error {
		have, may := tx.StateLevel().Level, now.upgrade(tx.Reader)
		if may.common > have {
			raiseLevel(tx, may.common, n.cfg.Record.Version)
			return nil
		}
		if may.newest > have {
			return autoscaling.Errorf(autoscaling.WrongState, "the state level stays %d until these nodes are upgraded, too: %s",
				have, strings.Join(may.behind, ", "))
		}
		return nil
	})
}

func raiseLevel(tx *fsm.Tx, level int32, version string) {
	tx.RaiseStateLevel(level, version)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventNodeChanged, Subject: tx.Cluster().Name, Message: note.LevelRaised(level, version),
	})
}

// KnownLevel returns the highest state level that the version of a node knows.
func (n *Node) KnownLevel(id string) int32 {
	record := n.record(id)
	return record.KnownLevel()
}

// foundingLevel returns the level of a new cluster's state: the highest one that all nodes know.
func (n *Node) foundingLevel() int32 {
	level := n.cfg.StateLevel
	for _, p := range n.peers.Peers() {
		if p.Known {
			level = min(level, p.Record.KnownLevel())
		}
	}
	return level
}

// finalize raises the state level by itself if the settings ask for that, and all voters have worked with
// the new version for long enough.
func (k *keeper) finalize(ctx context.Context) {
	n := k.node
	if n.cfg.AutoFinalize == 0 {
		return
	}
	view := n.machine.View()
	may := n.members().upgrade(view.Reader)
	if may.common <= view.StateLevel().Level || !may.works || n.Now().Sub(may.since) < n.cfg.AutoFinalize {
		return
	}
	if err := n.FinalizeUpgrade(ctx, false); err != nil {
		n.log.Warn("the state level was not raised; trying again", "level", may.common, "error", err)
		return
	}
	n.log.Info("the state level was raised: nodes of earlier versions cannot take part any more", "level", may.common)
}

// checkLevel refuses a node as a voter if its version is too old for the state.
func checkLevel(r fsm.Reader, told *autoscaling.Node) error {
	state := r.StateLevel()
	if told.KnownLevel() >= state.Level {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"node %q (%s) knows state level %d, and the cluster's state has level %d: start version %s or a later one there first",
		told.ID, versionOf(told), told.KnownLevel(), state.Level, state.Version)
}
