package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func versionOf(record *autoscaling.Node) string {
	if record == nil || record.Version == "" {
		return "version unknown"
	}
	return "version " + record.Version
}

// FinalizeUpgrade waits until this node leads, and so until the state has its level. It changes nothing, and fails while
// the voters differ in their levels.
func (n *Node) FinalizeUpgrade(ctx context.Context) error {
	if _, err := n.accepting(ctx); err != nil {
		return err
	}
	voters := slices.Sorted(maps.Keys(n.voters()))
	var newest int32
	for _, id := range voters {
		record := n.record(id)
		newest = max(newest, record.KnownLevel())
	}
	var behind []string
	for _, id := range voters {
		if record := n.record(id); record.KnownLevel() < newest {
			behind = append(behind, fmt.Sprintf("%s (%s)", id, versionOf(&record)))
		}
	}
	if len(behind) > 0 {
		return autoscaling.Errorf(autoscaling.WrongState, "the upgrade is not complete until these nodes are upgraded, too: %s",
			strings.Join(behind, ", "))
	}
	return nil
}

// KnownLevel returns the highest state level that the version of a leader knows. No older node leads a migrated state,
// whatever its last record says.
func (n *Node) KnownLevel(id string) int32 {
	if level := n.machine.View().StateLevel().Level; level >= n.cfg.StateLevel {
		return level
	}
	record := n.record(id)
	return record.KnownLevel()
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
