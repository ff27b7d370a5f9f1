package v1

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// PollSource asks a namespace's source once. It also returns the keys of the query that do not exist.
type PollSource func(ctx context.Context, r fsm.Reader, s *autoscaling.MetricSource, query string) (float64, []string, error)

type sourceService struct {
	pb.UnimplementedMetricSourceServiceServer
	*api
	poll PollSource
}

// sourceName reads "namespaces/{namespace}/metricSources/{source}".
func sourceName(name string) control.MetricSourceName {
	return control.MetricSourceName{Namespace: segment(name, 1), ID: segment(name, 3)}
}

func showSource(r fsm.Reader, name string) (*pb.MetricSource, error) {
	source, err := control.FindMetricSource(r, sourceName(name))
	if err != nil {
		return nil, err
	}
	return sourceMessage(r, source), nil
}

func sourceAnswer() answer[*autoscaling.MetricSource, *pb.MetricSource] {
	return answer[*autoscaling.MetricSource, *pb.MetricSource]{
		of: func(tx *fsm.Tx, s *autoscaling.MetricSource) (*pb.MetricSource, error) {
			return sourceMessage(tx.Reader, s), nil
		},
		again: func(tx *fsm.Tx, name string) (*pb.MetricSource, error) { return showSource(tx.Reader, name) },
	}
}

func (s sourceService) CreateMetricSource(ctx context.Context, req *pb.CreateMetricSourceRequest) (*pb.MetricSource, error) {
	given := req.GetMetricSource()
	source, err := readSource(given)
	if err != nil {
		return nil, err
	}
	return change(ctx, s.api, req, s.operations.CreateMetricSource, control.CreateMetricSourceRequest{
		Namespace: namespaceOf(req.GetParent()), NewMeta: newMeta(req.GetMetricSourceId(), given), Source: source,
	}, sourceAnswer())
}

func (s sourceService) GetMetricSource(ctx context.Context, req *pb.GetMetricSourceRequest) (*pb.MetricSource, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	return showSource(v.Reader, req.GetName())
}

func (s sourceService) ListMetricSources(ctx context.Context, req *pb.ListMetricSourcesRequest) (*pb.ListMetricSourcesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.MetricSource, *pb.MetricSource]{
		Records: fsm.ListOf(slices.Collect(v.MetricSources(namespace))),
		Visible: rpc.Visible(ctx, func(s *autoscaling.MetricSource) string { return autoscaling.NamespaceResource(s.Namespace) }),
		Key:     func(s *autoscaling.MetricSource) rpc.Key { return nameKey(&s.Meta) },
		Message: func(s *autoscaling.MetricSource) *pb.MetricSource { return sourceMessage(v.Reader, s) },
	})
	return &pb.ListMetricSourcesResponse{MetricSources: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s sourceService) UpdateMetricSource(ctx context.Context, req *pb.UpdateMetricSourceRequest) (*pb.MetricSource, error) {
	given := req.GetMetricSource()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	update := func(tx *fsm.Tx, asked control.UpdateMetricSourceRequest) (*autoscaling.MetricSource, error) {
		was, err := control.FindMetricSource(tx.Reader, asked.Name)
		if err != nil {
			return nil, err
		}
		changed := sourceSpec(was)
		mask.Apply(changed, given)
		asked.Source, err = readSource(changed)
		if err != nil {
			return nil, err
		}
		return s.operations.UpdateMetricSource(tx, asked)
	}
	request := control.UpdateMetricSourceRequest{Name: sourceName(given.GetName()), Etag: given.GetEtag()}
	return change(ctx, s.api, req, update, request, sourceAnswer())
}

func (s sourceService) DeleteMetricSource(ctx context.Context, req *pb.DeleteMetricSourceRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteMetricSource, sourceName(req.GetName()))
}

func (s sourceService) TestMetricSource(ctx context.Context, req *pb.TestMetricSourceRequest) (*pb.TestMetricSourceResponse, error) {
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	source, err := control.FindMetricSource(v.Reader, sourceName(req.GetName()))
	switch {
	case err != nil:
		return nil, err
	case source.TakesQueries() && req.GetQuery() == "":
		return nil, autoscaling.FieldErrorf("query", "is required for a %s source", source.Type)
	case !source.TakesQueries() && req.GetQuery() != "":
		return nil, autoscaling.FieldErrorf("query", "must be empty: the metric source %q has one value", source.ID)
	case s.poll == nil:
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "this server does not poll metric sources")
	}
	return pollMessage(s.poll(ctx, v.Reader, source, req.GetQuery())), nil
}

func pollMessage(value float64, missing []string, failure error) *pb.TestMetricSourceResponse {
	if failure != nil {
		return &pb.TestMetricSourceResponse{Failure: failure.Error()}
	}
	asText := func(key string) string { return strings.ToValidUTF8(key, "\ufffd") }
	return &pb.TestMetricSourceResponse{Value: &value, MissingKeys: convertAll(missing, asText)}
}
