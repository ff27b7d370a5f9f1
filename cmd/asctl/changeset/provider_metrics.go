package changeset

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// readsProvider reports whether a rule or an alarm needs a metric that the group's provider may lack.
func readsProvider(spec proto.Message) bool {
	isOfProvider := func(input autoscaling.MetricInput) bool { return input.Source == autoscaling.MetricSourceProvider }
	return slices.ContainsFunc(convert.InputsOf(spec), isOfProvider)
}

// mayChangeProvider reports whether a step changes the group, or the provider of a configuration.
func mayChangeProvider(group string, steps map[string]*Step) bool {
	for name, s := range steps {
		was, isConfiguration := s.Current.(*pb.Configuration)
		now, _ := s.checked.(*pb.Configuration)
		if name == group || isConfiguration && was.GetProvider() != now.GetProvider() {
			return true
		}
	}
	return false
}
