package v1

import (
	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The bounds of snapshots that a node sends or receives.
const (
	maxSnapshots    = 4 // at once: each keeps an old state in memory
	maxSnapshotPart = 256 << 10
)

// SaveSnapshot runs on the leader unless the caller asks for STALE.
func (s clusterService) SaveSnapshot(
	req *pb.SaveSnapshotRequest, stream grpc.ServerStreamingServer[pb.SaveSnapshotResponse],
) error {
	if err := s.beginSnapshot(); err != nil {
		return err
	}
	defer s.endSnapshot()
	ctx, cancel := s.untilStopping(stream.Context())
	defer cancel()
	state, index, err := s.server.IndexedView(ctx, req.GetConsistency())
	if err != nil {
		return err
	}
	send := func(part []byte) error { return stream.Send(&pb.SaveSnapshotResponse{Data: part}) }
	err = backup.Write(ctx, snapshotSender(send), state, index, s.keys)
	if ctx.Err() != nil && stream.Context().Err() == nil {
		return rpc.NoLeader("the node is stopping: save the snapshot from another node")
	}
	return err
}

// beginSnapshot counts a snapshot that the node sends or receives, until endSnapshot.
func (a *api) beginSnapshot() error {
	select {
	case a.snapshots <- struct{}{}:
		return nil
	default:
		return &autoscaling.Error{Reason: autoscaling.LimitExceeded, RetryAfter: rpc.RetryLater,
			Message: "this node handles as many snapshots as it may at once; retry later"}
	}
}

func (a *api) endSnapshot() { <-a.snapshots }

// snapshotSender sends what is written to it.
type snapshotSender func(part []byte) error

func (s snapshotSender) Write(b []byte) (int, error) {
	for sent := 0; sent < len(b); {
		part := b[sent:min(len(b), sent+maxSnapshotPart)]
		if err := s(part); err != nil {
			return sent, err
		}
		sent += len(part)
	}
	return len(b), nil
}
