package changeset

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
)

// readsProvider reports whether a rule or an alarm needs a metric that the group's provider may lack.
func readsProvider(spec proto.Message) bool {
	isOfProvider := func(input autoscaling.MetricInput) bool { return input.Source == autoscaling.MetricSourceProvider }
	return slices.ContainsFunc(convert.InputsOf(spec), isOfProvider)
}
