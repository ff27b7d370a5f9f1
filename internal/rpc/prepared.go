package rpc

import (
	"context"
	"sync"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// Prepared is a response that is encoded once and sent to many callers.
type Prepared[M proto.Message] struct {
	message M
	encoded Encoded
}

// Prepare encodes a message, which must not be changed afterwards.
func Prepare[M proto.Message](message M) (*Prepared[M], error) {
	data, err := Marshal(message)
	if err != nil {
		return nil, err
	}
	inJSON := sync.OnceValue(func() []byte {
		data, err := protojson.Marshal(message)
		if err != nil {
			return nil // the gateway then encodes the message, and repairs it or reports the error
		}
		return data
	})
	return &Prepared[M]{message: message, encoded: Encoded{Data: data, JSON: inJSON}}, nil
}

// Size returns the number of bytes of the encoded message.
func (p *Prepared[M]) Size() int { return len(p.encoded.Data) }

// Respond makes the pipeline send the encoding. The handler of the call must return the result.
func (p *Prepared[M]) Respond(ctx context.Context) M {
	CallOf(ctx).prepared = &p.encoded
	return p.message
}

// MessageOrJSON receives a response over Channel: in JSON if it is Prepared, else in Message.
type MessageOrJSON struct {
	Message any
	JSON    []byte // shared with other callers
}
