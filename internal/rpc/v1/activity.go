package v1

import (
	"cmp"
	"context"
	"math"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type activityService struct {
	pb.UnimplementedActivityServiceServer
	*api
}

func (s activityService) GetActivity(ctx context.Context, req *pb.GetActivityRequest) (*pb.Activity, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	_, a, err := control.FindActivity(v.Reader, childName(req.GetName()))
	startedBy := ""
	if err == nil {
		startedBy = a.Trigger.Principal
	}
	if err := cmp.Or(rpc.CallOf(ctx).CheckStarted(startedBy), err); err != nil {
		return nil, err
	}
	return withoutOthers(ctx, activityMessage(v.Reader, a)), nil
}

func readActivity(r fsm.Reader, name control.ChildName) (*pb.Activity, error) {
	_, a, err := control.FindActivity(r, name)
	if err != nil {
		return nil, err
	}
	return activityMessage(r, a), nil
}

func (s activityService) ListActivities(
	ctx context.Context, req *pb.ListActivitiesRequest,
) (*pb.ListActivitiesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	records, err := activityList(ctx, v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	message := activitySummary
	if strings.Contains(req.GetFilter(), "instances") { // otherwise only a page's activities show theirs
		message = activityMessage
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Activity, *pb.Activity]{
		Records:  records,
		Key:      func(a *autoscaling.Activity) rpc.Key { return rpc.Key{Number: math.MaxUint64 - uint64(a.ID)} },
		Message:  func(a *autoscaling.Activity) *pb.Activity { return withoutOthers(ctx, message(v.Reader, a)) },
		Fields:   activityFields,
		Complete: func(a *autoscaling.Activity, m *pb.Activity) { addOutcomes(v.Reader, a, m) },
	})
	return &pb.ListActivitiesResponse{Activities: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

// findGroupOrDeleted returns the group of a name or, if there is none, the deleted group
// that had the name last. A uid names exactly one.
func findGroupOrDeleted(r fsm.Reader, name control.GroupName) (*autoscaling.Group, error) {
	g, err := control.FindGroup(r, name)
	if err == nil {
		return g, nil
	}
	var last *autoscaling.Group
	if autoscaling.IsUID(name.ID) {
		if g := r.Group(autoscaling.UID(name.ID)); g != nil && g.Namespace == name.Namespace {
			last = g
		}
	}
	for g := range r.DeletedGroups(name.Namespace, name.ID) {
		if last == nil || g.DeleteTime > last.DeleteTime {
			last = g
		}
	}
	if last == nil {
		return nil, err
	}
	return last, nil
}
