package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withoutOthers takes the names of the groups that the caller does not see out of the activity, and returns it.
func withoutOthers(ctx context.Context, m *pb.Activity) *pb.Activity {
	m.Cause = explain.HideGroups(m.Cause, rpc.CallOf(ctx).Sees)
	return m
}

// shownTo returns the event without the names of the groups that the caller does not see.
func (e *encodedEvent) shownTo(call *rpc.Call) *encodedEvent {
	if e.namesGroups == nil {
		return e
	}
	message := e.namesGroups.Message.String()
	shown := explain.HideGroups(message, call.Sees)
	if shown == message {
		return e
	}
	hidden := *e.namesGroups
	hidden.Message = note.Text(shown)
	return new(encode(&hidden))
}
