package v1

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// operation is a function of package control. Its request Q is data.
type operation[Q, R any] func(tx *fsm.Tx, request Q) (R, error)

// answer makes the response M from what an operation returns.
type answer[R any, M proto.Message] struct {
	// of makes it of the result, while tx is valid.
	of func(tx *fsm.Tx, result R) (M, error)
	// again makes it by the resource's name, for a repeated request; see rpc.Write.
	again func(tx *fsm.Tx, name string) (M, error)
}

// write returns an operation as the writer runs it for a request.
func write[Q, R any, M proto.Message](req rpc.Mutation, op operation[Q, R], request Q, as answer[R, M]) rpc.Write[M] {
	return rpc.Write[M]{Request: req, Again: as.again, Run: func(tx *fsm.Tx) (M, error) {
		result, err := op(tx, request)
		if err != nil {
			var none M
			return none, err
		}
		return as.of(tx, result)
	}}
}

// change runs an operation on the writer and returns its response.
func change[Q, R any, M proto.Message](
	ctx context.Context, a *api, req rpc.Mutation, op operation[Q, R], request Q, as answer[R, M],
) (M, error) {
	return rpc.Mutate(ctx, a.server, write(req, op, request, as))
}

// remove runs an operation that deletes something.
func remove[Q any](
	ctx context.Context, a *api, req rpc.Mutation, op func(*fsm.Tx, Q) error, request Q,
) (*emptypb.Empty, error) {
	return rpc.Mutate(ctx, a.server, rpc.Write[*emptypb.Empty]{Request: req, Run: func(tx *fsm.Tx) (*emptypb.Empty, error) {
		return &emptypb.Empty{}, op(tx, request)
	}})
}

// startedActivity shows the activity that an operation opened. If the activity records a
// refusal, the response is that error.
var startedActivity = answer[*autoscaling.Activity, *pb.Activity]{
	of: func(tx *fsm.Tx, activity *autoscaling.Activity) (*pb.Activity, error) {
		if refusal := control.RefusalError(activity); refusal != nil {
			return nil, &rpc.Recorded{Refusal: refusal}
		}
		return activityMessage(tx.Reader, activity), nil
	},
	again: func(tx *fsm.Tx, name string) (*pb.Activity, error) { return readActivity(tx.Reader, childName(name)) },
}

// startActivity runs an operation that returns an activity; see startedActivity.
func startActivity[Q any](
	ctx context.Context, a *api, req rpc.Mutation, op operation[Q, *autoscaling.Activity], request Q,
) (*pb.Activity, error) {
	return change(ctx, a, req, op, request, startedActivity)
}

// changeGroup runs an operation that returns a group.
func changeGroup[Q any](
	ctx context.Context, a *api, req rpc.Mutation, op operation[Q, *autoscaling.Group], request Q,
) (*pb.Group, error) {
	return change(ctx, a, req, op, request, changedGroup)
}

var changedGroup = answer[*autoscaling.Group, *pb.Group]{
	of: func(tx *fsm.Tx, g *autoscaling.Group) (*pb.Group, error) {
		return groupMessage(tx.Reader, tx.Now(), g), nil
	},
	again: func(tx *fsm.Tx, name string) (*pb.Group, error) {
		return readGroup(tx.Reader, groupName(name), tx.Stamp())
	},
}

// caller returns what is recorded of a request's caller.
func caller(ctx context.Context, req rpc.Mutation) control.Caller {
	return control.Caller{Principal: rpc.CallOf(ctx).Principal, RequestID: req.GetRequestId()}
}

// newMeta returns what a caller gives for a new resource of any kind.
func newMeta(id string, m interface {
	GetLabels() map[string]string
	GetExternalNames() map[string]string
}) control.NewMeta {
	meta := control.NewMeta{ID: id, Labels: m.GetLabels(), ExternalNames: m.GetExternalNames()}
	if m, ok := m.(interface{ GetDialectFields() map[string]string }); ok {
		meta.DialectFields = m.GetDialectFields()
	}
	return meta
}
