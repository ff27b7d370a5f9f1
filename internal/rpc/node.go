package rpc

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Node is the node of the cluster that the API belongs to.
type Node interface {
	Writer
	States
	Leadership
}

// Writer changes state, on the leader only.
type Writer interface {
	// Do runs fn on the newest state. It returns when the changes of fn, and all earlier
	// ones, are applied. It returns fn's own error or an *autoscaling.Error: NO_LEADER if
	// nothing was written, OUTCOME_UNKNOWN if something may have been written.
	Do(ctx context.Context, fn func(*fsm.Tx) error) error
	// DoEach is Do for several functions, which run in order. Each has its own error and
	// takes back only its own changes.
	DoEach(ctx context.Context, fns []func(*fsm.Tx) error) []error
}

// States reads the replicated state.
type States interface {
	// View returns the state that this node has applied.
	View() fsm.View
	// LinearizableView returns a state with all changes that were acknowledged before the
	// call. It returns NO_LEADER on all nodes but the leader.
	LinearizableView(ctx context.Context) (fsm.View, error)
	// Applied returns the position of View in the log, and how long ago that position was
	// known to be current: 0 on the leader.
	Applied() (index uint64, age time.Duration)
	// Now returns replicated time.
	Now() autoscaling.Time
	// Subscribe reports applied changes.
	Subscribe() *fsm.Subscription
}

// Leadership returns and changes the leader.
type Leadership interface {
	// Leader is cheap: every call uses it.
	Leader() Leader
	// KnownLevel returns the highest state level that the version of a leader knows.
	KnownLevel(id string) int32
	// TransferLeadership makes another node the leader; "" lets the node choose. A dry run only
	// checks.
	TransferLeadership(ctx context.Context, id string, dryRun bool) error
	// SetTime sets replicated time to the wall clocks', calls set in the transaction, and
	// returns the times before and after. It leaves a difference below a second. Without
	// force the wall clocks of a majority must agree. A dry run only checks.
	SetTime(
		ctx context.Context, force, dryRun bool, set func(*fsm.Tx, autoscaling.Time),
	) (before, after autoscaling.Time, err error)
	// ChangeNode records the role that a node is to have.
	ChangeNode(ctx context.Context, change autoscaling.NodeChange) error
	// FinalizeUpgrade waits until the state is migrated. It fails while a voter runs an older version.
	FinalizeUpgrade(ctx context.Context) error
	// ReplaceState replaces what the service manages, in one transaction. Any failure before it
	// leaves the old state.
	ReplaceState(ctx context.Context, replace fsm.Replacement) error
	// Status returns the cluster as this node knows it, from memory.
	Status() autoscaling.ClusterStatus
}

// Leader is the leader that a node knows; the zero value is none.
type Leader struct {
	ID          string
	GRPCAddress string
	Self        bool // this node leads and accepts writes
}

// Known reports whether calls can be sent to the leader.
func (l Leader) Known() bool { return l.Self || l.GRPCAddress != "" }

// Now returns the replicated time, as this node knows it.
func (s *Server) Now() autoscaling.Time { return s.node.Now() }
