package changeset

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// readsProvider reports whether spec is a rule or an alarm that reads a metric of the group's compute provider, such as its CPU
// use. Providers differ in their metrics, and the server's dry run judges by the present one. So its refusal of such a spec is
// not final if an earlier step of the same apply changes the group or a configuration's provider.
func readsProvider(spec proto.Message) bool {
	isOfProvider := func(input autoscaling.MetricInput) bool { return input.Source == autoscaling.MetricSourceProvider }
	return slices.ContainsFunc(convert.InputsOf(spec), isOfProvider)
}

// checkProviderMetrics refuses a new metric of a rule or an alarm if the provider that its group has after the apply lacks it.
// The server would say so only after the group has launched its machines.
func (a *Applier) checkProviderMetrics(ctx context.Context, s *Step) error {
	d := s.Document
	if s.Current != nil && slices.Equal(convert.InputsOf(s.Current), convert.InputsOf(d.Spec)) {
		return nil
	}
	for _, input := range convert.InputsOf(d.Spec) {
		if input.Source != autoscaling.MetricSourceProvider {
			continue
		}
		group := cmp.Or(input.Group, d.Group)
		c := a.comingConfiguration(ctx, resource.NamespaceName(d.Namespace), group)
		if slices.Contains(c.GetLackingMetrics(), input.Name) {
			return input.Locate(autoscaling.FieldErrorf("metric.name",
				"provider %q of group %s does not measure %s: use another of its metrics, the balancer's, pushed ones or a metric source",
				c.GetProvider(), group, input.Name))
		}
	}
	return nil
}

// comingConfiguration returns the version that the group launches after the apply. It is nil if that is unknown, or not the latest.
func (a *Applier) comingConfiguration(ctx context.Context, namespace, group string) *pb.Configuration {
	name := namespace + "/groups/" + group
	g, _ := a.coming(ctx, resource.Groups, name).(*pb.Group)
	if s := a.stepOf(name); g == nil && s != nil && s.Document != nil { // it waits for its configuration
		g = s.Document.Spec.(*pb.Group)
	}
	reference := g.GetConfiguration()
	if reference.GetName() == "" {
		return nil
	}
	name = manifest.FullName(reference.GetName(), namespace+"/configurations/")
	c, _ := a.coming(ctx, resource.Configurations, name).(*pb.Configuration)
	latest := c.GetVersion()
	switch version := reference.GetVersion().AsInterface(); {
	case version == nil, version == "LATEST", version == "DEFAULT" && c.GetDefaultVersion() == latest:
		return c
	case version == float64(latest), version == strconv.Itoa(int(latest)):
		return c
	}
	return nil
}

// coming returns a resource as the server will have it after the apply, or nil if the server has not told.
func (a *Applier) coming(ctx context.Context, kind *resource.Kind, name string) proto.Message {
	switch s := a.stepOf(name); {
	case s == nil:
		m, _ := kind.Get(ctx, a.Conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED) // the caller may lack the right to read it
		return m
	case s.Changes():
		return s.checked
	default:
		return s.Current
	}
}
