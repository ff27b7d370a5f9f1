package v1

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/requestlog"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const defaultRequestLimit = 100

type requestService struct {
	pb.UnimplementedRequestServiceServer
	*api
	log  *requestlog.Log
	self string // the id of this node
}

// QueryRequests merges this node's requests with those of the others. A node that is asked by another returns only its
// own.
func (s requestService) QueryRequests(ctx context.Context, req *pb.QueryRequestsRequest) (*pb.QueryRequestsResponse, error) {
	query, err := requestQuery(req)
	if err != nil {
		return nil, err
	}
	cursor, err := parseRequestCursor(req.GetCursor())
	if err != nil {
		return nil, err
	}
	view, err := s.server.AwaitAppliedView(ctx)
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(view.Reader, groupName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	query.Group = string(g.UID)
	query.After = cursor[s.self]
	own := s.response(view.Reader, s.log.Find(query))
	if rpc.CallOf(ctx).IsForwarded() {
		return own, nil
	}
	return mergeRequests(append(s.askOthers(ctx, req), own), cursor, query.Limit), nil
}

func requestQuery(req *pb.QueryRequestsRequest) (requestlog.Query, error) {
	statuses, err := requestlog.ParseStatuses(req.GetStatus())
	if err != nil {
		return requestlog.Query{}, autoscaling.FieldErrorf("status", "%v", err)
	}
	return requestlog.Query{
		Statuses:   statuses,
		SlowerThan: req.GetSlowerThan().AsDuration(),
		Since:      req.GetSinceTime().AsTime(),
		Limit:      cmp.Or(int(req.GetLimit()), defaultRequestLimit),
	}, nil
}

// askOthers returns a response for each other node. That of a node which fails only names it.
func (s requestService) askOthers(ctx context.Context, req *pb.QueryRequestsRequest) []*pb.QueryRequestsResponse {
	others := slices.DeleteFunc(s.node.Status().Nodes, func(n autoscaling.NodeStatus) bool { return n.ID == s.self })
	responses := make([]*pb.QueryRequestsResponse, len(others))
	var asking sync.WaitGroup
	for n, node := range others {
		asking.Go(func() {
			responses[n] = &pb.QueryRequestsResponse{}
			err := s.server.AskNode(ctx, node.GRPCAddress, req, responses[n])
			if err != nil {
				missing := &pb.QueryRequestsResponse_MissingNode{Node: node.ID, Reason: err.Error()}
				responses[n] = &pb.QueryRequestsResponse{MissingNodes: []*pb.QueryRequestsResponse_MissingNode{missing}}
			}
		})
	}
	asking.Wait()
	return responses
}

// response converts what this node has found.
func (s requestService) response(state fsm.Reader, found requestlog.Result) *pb.QueryRequestsResponse {
	response := &pb.QueryRequestsResponse{
		OmittedCount:          int32(found.Omitted),
		AllSinceTime:          timestamppb.New(found.AllSince),
		FailedOrSlowSinceTime: timestamppb.New(found.FailedOrSlowSince),
		NextCursor:            requestCursor{s.self: found.Sequence}.String(),
	}
	for _, r := range found.Requests {
		row := &pb.RecentRequest{
			Time: timestamppb.New(r.Time), Node: s.self, Method: r.Method, Host: r.Host, Path: r.Path,
			Status: int32(r.Status), Duration: durationpb.New(r.Duration), Wait: durationpb.New(r.Wait),
			Instance: r.Instance, Reason: r.Reason, RequestId: r.ID.String(),
		}
		if r.Client.IsValid() {
			row.Client = r.Client.String()
		}
		if i := state.Instance(autoscaling.UID(r.Group), autoscaling.InstanceID(r.Instance)); i != nil {
			row.Version = i.Version
		}
		response.Requests = append(response.Requests, row)
	}
	return response
}
