package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// jsonMarshaler is proto JSON: names in lowerCamelCase, unknown fields are refused,
// fields that are not set are left out. A field that is `optional` in the .proto and
// set stays, also if it is 0.
type jsonMarshaler struct{}

func (jsonMarshaler) ContentType(any) string { return "application/json" }

// Marshal ends the message with a newline, for people with a terminal.
func (jsonMarshaler) Marshal(v any) ([]byte, error) {
	if data, ok := v.(preparedJSON); ok {
		return slices.Concat(data, []byte("\n")), nil
	}
	data, err := encode(v)
	return append(data, '\n'), err
}

// usualSize is enough for most messages, so that their buffer need not grow.
const usualSize = 2 << 10

func encode(v any) ([]byte, error) {
	m, ok := v.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("%T is not a message", v)
	}
	data, err := protojson.MarshalOptions{}.MarshalAppend(make([]byte, 0, usualSize), m)
	if err != nil {
		data, err = protojson.Marshal(rpc.Repaired(m))
	}
	return withEmptyList(m, data), err
}

// withEmptyList adds the collection of a response that consists of one if it is empty, so that
// programs can rely on its key.
func withEmptyList(m proto.Message, data []byte) []byte {
	message := m.ProtoReflect()
	if !strings.HasSuffix(string(message.Descriptor().Name()), "Response") || message.Descriptor().Fields().Len() == 0 || len(data) < 2 {
		return data
	}
	collection := message.Descriptor().Fields().Get(0)
	if !collection.IsList() || message.Has(collection) {
		return data
	}
	list, rest := `{"`+collection.JSONName()+`":[]`, data[1:]
	if string(rest) != "}" {
		list += ","
	}
	return append([]byte(list), rest...)
}

func (jsonMarshaler) Unmarshal(data []byte, v any) error {
	m, err := messageIn(v)
	if err != nil {
		return err
	}
	if err := checkCount(data, m); err != nil {
		return err
	}
	if err := checkSamples(data, m); err != nil {
		return err
	}
	if err := protojson.Unmarshal(data, m); err != nil {
		if _, secret := m.(*pb.SetSecretRequest); secret { // the parser's errors quote the body
			return errors.New(`the body must be {"value": "BASE64"}, optionally with requestId and validateOnly`)
		}
		if _, secret := m.(*pb.SetCertificateRequest); secret {
			return errors.New(`the body must be {"chain": "BASE64", "privateKey": "BASE64"}`)
		}
		err = rpc.DecodeError(err)
		if err.Error() == io.ErrUnexpectedEOF.Error() { // the library has it as a text only
			return fmt.Errorf("the JSON ends too early, after %d bytes", len(data))
		}
		return err
	}
	return nil
}

// The most values that the JSON of a message may have: more than any valid message has
// by the limits of its fields, and few enough to decode in milliseconds.
const (
	maxValues       = 20_000
	maxSampleValues = 5_100 // of a batch of 1000 samples with four fields each
)

// checkCount refuses a message with too many values, by counting their separators.
// Decoding a million values would take seconds before the limits of the fields apply.
func checkCount(data []byte, m proto.Message) error {
	limit := maxValues
	switch m.(type) {
	case *pb.PutMetricsRequest, *pb.PutMetricsStreamRequest:
		limit = maxSampleValues
	}
	values, text := 0, false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case text && c == '\\':
			i++
		case c == '"':
			text = !text
		case !text && (c == ',' || c == '[' || c == '{'):
			values++
		}
	}
	if values > limit {
		return fmt.Errorf("the JSON has more than %d values", limit)
	}
	return nil
}

// checkSamples refuses samples without a value. It would become 0, and capacity would be removed
// for a measurement that failed.
func checkSamples(data []byte, m proto.Message) error {
	switch m.(type) {
	case *pb.PutMetricsRequest, *pb.PutMetricsStreamRequest:
	default:
		return nil
	}
	var given struct{ Samples []struct{ Value any } }
	if json.Unmarshal(data, &given) != nil {
		return nil // protojson says what is wrong
	}
	for i, s := range given.Samples {
		if s.Value == nil {
			return fmt.Errorf("samples[%d].value: is required", i)
		}
	}
	return nil
}

func (j jsonMarshaler) NewEncoder(w io.Writer) runtime.Encoder {
	return runtime.EncoderFunc(func(v any) error {
		data, err := j.Marshal(v)
		if err != nil {
			return err
		}
		_, err = w.Write(data)
		return err
	})
}

// NewDecoder returns a decoder of one message, which must be the whole body, or of the
// messages of a client stream, which follow each other.
func (j jsonMarshaler) NewDecoder(r io.Reader) runtime.Decoder {
	var stream *json.Decoder
	return runtime.DecoderFunc(func(v any) error {
		if _, ok := v.(*pb.PutMetricsStreamRequest); ok {
			if stream == nil {
				stream = json.NewDecoder(r)
			}
			var one json.RawMessage
			if err := stream.Decode(&one); err != nil {
				return err
			}
			return j.Unmarshal(one, v)
		}
		data, err := content(r)
		if err != nil {
			return err
		}
		if len(bytes.TrimSpace(data)) == 0 {
			return io.EOF // no body
		}
		return j.Unmarshal(data, v)
	})
}

func content(r io.Reader) ([]byte, error) {
	if b, ok := r.(*body); ok {
		return b.data, nil
	}
	return io.ReadAll(r)
}

// messageIn returns the message that v is, or points at. A nil message is replaced by a
// new one.
func messageIn(v any) (proto.Message, error) {
	if m, ok := v.(proto.Message); ok {
		return m, nil
	}
	p := reflect.ValueOf(v)
	if p.Kind() == reflect.Pointer && p.Elem().Kind() == reflect.Pointer {
		if p.Elem().IsNil() {
			p.Elem().Set(reflect.New(p.Elem().Type().Elem()))
		}
		if m, ok := p.Elem().Interface().(proto.Message); ok {
			return m, nil
		}
	}
	return nil, fmt.Errorf("%T is not a message", v)
}
