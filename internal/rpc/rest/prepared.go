package rest

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/rpc"
)

// The gateway's handlers pass on only messages. The JSON of an rpc.Prepared response gets past
// them in the request's context.

type responseKey struct{}

// withResponse adds the place for the response to the context of a request.
func withResponse(ctx context.Context) context.Context {
	return context.WithValue(ctx, responseKey{}, new(rpc.MessageOrJSON))
}

func responseOf(ctx context.Context) *rpc.MessageOrJSON {
	return ctx.Value(responseKey{}).(*rpc.MessageOrJSON)
}

// preparedChannel receives responses at their place in the context.
type preparedChannel struct{ grpc.ClientConnInterface }

func (c preparedChannel) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	response := responseOf(ctx)
	response.Message = out
	return c.ClientConnInterface.Invoke(ctx, method, in, response, options...)
}

// preparedJSON is a response that needs no encoding.
type preparedJSON []byte

// preferPrepared returns what the gateway writes in place of the message.
func preferPrepared(ctx context.Context, message proto.Message) (any, error) {
	if data := responseOf(ctx).JSON; data != nil {
		return preparedJSON(data), nil
	}
	return message, nil
}
