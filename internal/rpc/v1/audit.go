package v1

import (
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type auditService struct {
	pb.UnimplementedAuditServiceServer
	*api
	self string // the node's id
}

// defaultTail is how many lines of the audit log are sent first.
const defaultTail = 10

func (s auditService) TailAuditLog(req *pb.TailAuditLogRequest, stream grpc.ServerStreamingServer[pb.AuditEntry]) error {
	log := s.server.Audit()
	if log == nil {
		return autoscaling.Errorf(autoscaling.NotFound, "node %s keeps no audit log: audit is not in its configuration", s.self)
	}
	release, err := s.logs.take()
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := s.untilStopping(stream.Context())
	defer cancel()
	header := rpc.PositionHeader(s.node.Applied())
	header.Set(rpc.HeaderNode, s.self)
	if err := stream.SendHeader(header); err != nil {
		return err
	}
	lines := int32(defaultTail)
	if req.TailLines != nil {
		lines = req.GetTailLines()
	}
	err = log.Tail(ctx, int(lines), req.GetFollow(), func(line []byte) error {
		entry := &pb.AuditEntry{}
		if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(line, entry); err != nil {
			return nil // the end of a line that a crash has cut off
		}
		return stream.Send(entry)
	})
	if ctx.Err() != nil && stream.Context().Err() == nil {
		return rpc.NoLeader("the node is stopping")
	}
	return err
}
