package rpc

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The metadata of responses to reads.
const (
	HeaderAppliedIndex = "as-applied-index" // the position in the log
	HeaderAge          = "as-age-ms"        // how long ago that position was known to be current

	// HeaderEventIndex is in the header of a watch the index after which it begins, and in its trailer the index up to which
	// the caller has all events. The caller continues from there at another node.
	HeaderEventIndex = "as-event-index"
	// HeaderNode is the id of the node whose audit log follows.
	HeaderNode = "as-node"
)

// View returns the state for a read of the given consistency, and sends its position as
// headers.
func (s *Server) View(ctx context.Context, c pb.Consistency) (fsm.View, error) {
	v, _, err := s.IndexedView(ctx, c)
	return v, err
}

// IndexedView is View, with the index of an entry that the state includes.
func (s *Server) IndexedView(ctx context.Context, c pb.Consistency) (fsm.View, uint64, error) {
	// The position is read first: the view may be newer than it says, never older.
	index, age := s.node.Applied()
	var v fsm.View
	var err error
	if c == pb.Consistency_STALE {
		v, index, _ = s.lastKnown()
		err = checkLoaded(v)
	} else {
		v, err = s.node.LinearizableView(ctx)
		age = 0
	}
	if err != nil {
		return v, 0, err
	}
	_ = grpc.SetHeader(ctx, PositionHeader(index, age)) // fails only where there is no caller
	return v, index, nil
}

// LastKnownView returns the state of a STALE read. It is empty while the node has none.
func (s *Server) LastKnownView() fsm.View {
	v, _, _ := s.lastKnown()
	return v
}

// AppliedView returns the state that this node has applied. A node that was started just now may have none yet, and every
// resource would seem to be missing. It returns NO_LEADER then, and the call is forwarded to the leader.
func (s *Server) AppliedView() (fsm.View, error) {
	v := s.node.View()
	return v, checkLoaded(v)
}

func checkLoaded(v fsm.View) error {
	if v.Cluster() == nil {
		return NoLeader("this node has not loaded the state of the cluster yet")
	}
	return nil
}

// AwaitAppliedView is AppliedView for streams that only this node serves. It waits for the state, at most for LeaderWait.
func (s *Server) AwaitAppliedView(ctx context.Context) (fsm.View, error) {
	backoff := leaderBackoff{limit: s.leaderWait, since: time.Now()}
	defer backoff.end()
	for { // ends with the backoff
		v, err := s.AppliedView()
		if err == nil || !backoff.wait(ctx) {
			return v, err
		}
	}
}

// PositionHeader returns the headers for what is read at a position in the log.
func PositionHeader(index uint64, age time.Duration) metadata.MD {
	return metadata.MD{
		HeaderAppliedIndex: {strconv.FormatUint(index, 10)},
		HeaderAge:          {strconv.FormatInt(age.Milliseconds(), 10)},
	}
}
