package changeset

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
)

// readsProvider reports whether spec is a rule or an alarm that reads a metric of the group's compute provider, such as its CPU
// use. Providers differ in their metrics, and the server's dry run judges by the present one. So its refusal of such a spec is
// not final if an earlier step of the same apply changes the group or a configuration's provider.
func readsProvider(spec proto.Message) bool {
	isOfProvider := func(input autoscaling.MetricInput) bool { return input.Source == autoscaling.MetricSourceProvider }
	return slices.ContainsFunc(convert.InputsOf(spec), isOfProvider)
}
