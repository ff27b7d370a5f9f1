package v1

import (
	"cmp"
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const defaultEventLimit = 100

// QueryEvents returns past events, newest first, filtered and redacted as for a watch. It looks for one event more than the
// limit, to learn whether there is a next page.
func (s eventService) QueryEvents(ctx context.Context, req *pb.QueryEventsRequest) (*pb.QueryEventsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	wanted := watched{namespace: cmp.Or(req.GetNamespace(), autoscaling.DefaultNamespace), group: req.GetGroup(), sees: rpc.CallOf(ctx).Sees}
	types := convertAll(req.GetTypes(), pb.Event_Type.String)
	limit := int(cmp.Or(req.GetLimit(), defaultEventLimit))
	redactor := redact.New(v.Reader, s.keys.Open)
	response := &pb.QueryEventsResponse{}
	for e := range v.EventsBefore(cmp.Or(uint64(req.GetBeforeIndex()), v.LastEvent()+1), req.GetGroup()) {
		hasType := len(types) == 0 || slices.Contains(types, string(e.Type))
		if !hasType || !wanted.includes(&encodedEvent{namespace: e.Namespace, group: e.GroupID}) {
			continue
		}
		if len(response.Events) == limit {
			response.NextBeforeIndex = response.Events[limit-1].GetIndex()
			break
		}
		m := eventMessage(redactor.Event(e))
		m.Message = explain.HideGroups(m.GetMessage(), wanted.sees)
		response.Events = append(response.Events, m)
	}
	if v.FirstEvent() > 1 {
		for oldest := range v.Events(0) {
			response.CompleteSince = timestamp(oldest.Time)
			break
		}
	}
	return response, nil
}
