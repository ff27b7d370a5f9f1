package v1

import (
	"context"
	"fmt"
	"math"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s notificationService) ListDeliveries(
	ctx context.Context, req *pb.ListDeliveriesRequest,
) (*pb.ListDeliveriesResponse, error) {
	page, err := s.listDeliveries(ctx, req, fsm.Reader.DeliveryList)
	return &pb.ListDeliveriesResponse{Deliveries: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s notificationService) ListDeadLetters(
	ctx context.Context, req *pb.ListDeadLettersRequest,
) (*pb.ListDeadLettersResponse, error) {
	page, err := s.listDeliveries(ctx, req, fsm.Reader.DeadLetterList)
	return &pb.ListDeadLettersResponse{DeadLetters: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

// listDeliveries lists some of the deliveries to a target.
func (s notificationService) listDeliveries(ctx context.Context, req listRequest,
	of func(fsm.Reader, autoscaling.UID) fsm.List[*autoscaling.Delivery],
) (rpc.Page[*pb.Delivery], error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return rpc.Page[*pb.Delivery]{}, err
	}
	t, err := control.FindNotificationTarget(v.Reader, targetName(req.GetParent()))
	if err != nil {
		return rpc.Page[*pb.Delivery]{}, err
	}
	if call := rpc.CallOf(ctx); t.AllNamespaces && !call.AdministersAll() {
		return rpc.Page[*pb.Delivery]{}, control.TargetDenial(call.Principal, "read the deliveries of", t)
	}
	return rpc.List(req, rpc.Lister[*autoscaling.Delivery, *pb.Delivery]{
		Records: of(v.Reader, t.UID),
		Key:     func(d *autoscaling.Delivery) rpc.Key { return rpc.Key{Number: d.ID} },
		Message: func(d *autoscaling.Delivery) *pb.Delivery {
			return deliveryMessage(redact.New(v.Reader, s.keys.Open).Delivery(d))
		},
	})
}

func (s notificationService) RedeliverDeadLetters(
	ctx context.Context, req *pb.RedeliverDeadLettersRequest,
) (*pb.RedeliverDeadLettersResponse, error) {
	name := targetName(req.GetParent())
	ids := []uint64{0} // the oldest
	if given := req.GetDeadLetters(); len(given) > 0 {
		ids = ids[:0]
		for i, text := range given {
			id, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return nil, autoscaling.FieldErrorf(fmt.Sprintf("dead_letters[%d]", i), "%q must be the id of a delivery", text)
			}
			ids = append(ids, id)
		}
	}
	redeliver := func(tx *fsm.Tx) (*pb.RedeliverDeadLettersResponse, error) {
		var count, left int
		for _, id := range ids {
			done, err := s.operations.RedeliverDeadLetter(tx, control.RedeliverDeadLetterRequest{
				Name: name, Delivery: id,
			})
			if err != nil {
				return nil, err
			}
			count, left = count+done.Queued, done.Left
		}
		queued, remaining := int32(min(count, math.MaxInt32)), int32(min(left, math.MaxInt32))
		return &pb.RedeliverDeadLettersResponse{Count: &queued, Left: &remaining}, nil
	}
	return rpc.Mutate(ctx, s.server, rpc.Write[*pb.RedeliverDeadLettersResponse]{Request: req, Run: redeliver})
}
