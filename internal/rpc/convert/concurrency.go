package convert

import (
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
)

// Concurrency reads the field of a group's balancer, which is a word or a number. Null is unset.
func Concurrency(v *structpb.Value) (autoscaling.Concurrency, error) {
	switch kind := v.GetKind().(type) {
	case nil, *structpb.Value_NullValue:
		return 0, nil
	case *structpb.Value_NumberValue:
		return autoscaling.ParseConcurrency(strconv.FormatFloat(kind.NumberValue, 'f', -1, 64))
	case *structpb.Value_StringValue:
		return autoscaling.ParseConcurrency(kind.StringValue)
	}
	return autoscaling.ParseConcurrency(protojson.MarshalOptions{}.Format(v)) // for its error
}

// ConcurrencyValue is the reverse of Concurrency.
func ConcurrencyValue(c autoscaling.Concurrency) *structpb.Value {
	switch {
	case c == 0:
		return nil
	case c > 0:
		return structpb.NewNumberValue(float64(c))
	}
	return structpb.NewStringValue(c.String())
}
