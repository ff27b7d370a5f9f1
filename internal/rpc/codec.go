package rpc

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"unicode"

	"google.golang.org/grpc/encoding"
	protocodec "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
)

// Encoded is a message that is handed on as it is: a call on its way to the leader,
// its response on the way back, an event for a thousand watchers. Its bytes are never
// changed.
type Encoded struct {
	Data []byte
	// JSON returns the message in JSON; only events and Prepared responses have it. More is
	// whether another event follows at once.
	JSON func() []byte
	More bool
}

// decode decodes a request.
func (e *Encoded) decode(to any) error { return unmarshalRequest(e.Data, to.(proto.Message)) }

// EncodedJSON receives an Encoded with JSON over Channel.
type EncodedJSON struct {
	JSON []byte
	More bool
}

// decoding receives a message. An error of its encoding is kept instead of returned:
// grpc would make an internal error of it and end the call with that.
type decoding struct {
	to    any
	admit func(size int) error // called before the bytes are decoded; nil: all are admitted
	read  bool                 // there was a message
	err   error

	load    *load // is charged for many elements; may be nil
	charged int   // bytes, which the receiver gives back
}

func (d *decoding) charge(bytes int) error {
	if d.load == nil {
		return nil
	}
	err := d.load.take(bytes)
	if err == nil {
		d.charged = bytes
	}
	return err
}

// receive receives a message by take, and refuses one that cannot be decoded.
func (d *decoding) receive(take func(any) error) error {
	if err := take(d); err != nil {
		return err
	}
	return unreadable(d.err)
}

// decode decodes size bytes by unmarshal, if they are admitted.
func (d *decoding) decode(size int, unmarshal func(any) error) {
	if d.read { // a second message of a call that has one: grpc refuses the call
		return
	}
	d.read = true
	if d.admit != nil {
		if d.err = d.admit(size); d.err != nil {
			return
		}
	}
	d.err = unmarshal(d.to)
}

// unreadable returns the refusal of a message that cannot be decoded; nil for nil.
func unreadable(err error) error {
	var refused *autoscaling.Error
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &refused):
		refused = autoscaling.Errorf(autoscaling.InvalidArgument, "the request cannot be decoded: %s", DecodeError(err))
	}
	return RefusalStatus(refused).Err()
}

// DecodeError returns an error of the protobuf library without its prefix, which
// differs from build to build, and with an example of what durations and times look like.
func DecodeError(err error) error {
	message, _ := strings.CutPrefix(err.Error(), "proto:")
	message = invalidDuration.ReplaceAllString(message, `$1 is not a duration in seconds, such as "300s"`)
	message = invalidTime.ReplaceAllString(message, `$1 is not a time, such as "2027-01-15T08:00:00Z"`)
	return errors.New(strings.TrimLeftFunc(message, unicode.IsSpace))
}

var (
	invalidDuration = regexp.MustCompile(`invalid google\.protobuf\.Duration value (".*")`)
	invalidTime     = regexp.MustCompile(`invalid google\.protobuf\.Timestamp value (".*")`)
)

// codec is the proto codec, which passes Encoded messages on as they are.
type codec struct{ proto encoding.CodecV2 }

func newCodec() codec { return codec{proto: encoding.GetCodecV2(protocodec.Name)} }

func (c codec) Name() string { return protocodec.Name }

func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	switch v := v.(type) {
	case *tracked:
		return v.data, nil
	case *Encoded:
		return mem.BufferSlice{mem.SliceBuffer(v.Data)}, nil
	}
	data, err := c.proto.Marshal(v)
	if m, ok := v.(proto.Message); ok && err != nil {
		repaired, err := Marshal(m)
		return mem.BufferSlice{mem.SliceBuffer(repaired)}, err
	}
	return data, err
}

func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	if d, ok := v.(*decoding); ok {
		d.decode(data.Len(), func(to any) error {
			m, ok := to.(proto.Message)
			if !ok {
				return c.Unmarshal(data, to)
			}
			whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
			defer whole.Free()
			return unmarshalCharged(whole.ReadOnlyData(), m, d.charge)
		})
		return nil
	}
	if e, ok := v.(*Encoded); ok {
		e.Data = data.Materialize() // data goes back to its pool
		return nil
	}
	return c.proto.Unmarshal(data, v)
}

// cloner hands messages over the in-process channel. Their senders do not use them
// again (the gateway decodes one per call, handlers return fresh or Encoded ones), so
// their content is moved, not copied.
type cloner struct{}

func (cloner) Clone(v any) (any, error) { return v, nil }

func (c cloner) Copy(out, in any) error {
	switch out := out.(type) {
	case *decoding:
		out.err = c.Copy(out.to, in)
		return nil
	case *MessageOrJSON:
		if in, ok := in.(*Encoded); ok && in.JSON != nil {
			if out.JSON = in.JSON(); out.JSON != nil {
				return nil
			}
		}
		return c.Copy(out.Message, in)
	case *EncodedJSON:
		if in, ok := in.(*Encoded); ok && in.JSON != nil {
			out.JSON, out.More = in.JSON(), in.More
			return nil
		}
	case *Encoded:
		switch in := in.(type) {
		case *Encoded:
			out.Data = in.Data
			return nil
		case proto.Message:
			data, err := proto.Marshal(in)
			if err != nil {
				if refused := checkTexts(in); refused != nil {
					return refused
				}
			}
			out.Data = data
			return err
		}
	case proto.Message:
		switch in := in.(type) {
		case *Encoded:
			return proto.Unmarshal(in.Data, out)
		case proto.Message:
			return move(out, in)
		}
	}
	return fmt.Errorf("cannot hand a %T over as a %T", in, out)
}

// move makes out what in is. It is a shallow copy, made by reflection: the generated
// types forbid it to plain code, where both might go on being used.
func move(out, in proto.Message) error {
	to, from := reflect.ValueOf(out), reflect.ValueOf(in)
	if to.Type() != from.Type() {
		return fmt.Errorf("cannot hand a %T over as a %T", in, out)
	}
	to.Elem().Set(from.Elem())
	return nil
}
