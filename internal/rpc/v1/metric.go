package v1

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type metricService struct {
	pb.UnimplementedMetricServiceServer
	*api
	poll PollSource
}

// The defaults and the limit of a query.
const (
	defaultQuerySpan   = time.Hour
	defaultQueryPeriod = time.Minute
	maxQueryPoints     = 10_000
)

func (s metricService) PutMetrics(ctx context.Context, req *pb.PutMetricsRequest) (*pb.PutMetricsResponse, error) {
	accepted, err := s.put(ctx, req.GetParent(), req.GetSamples(), req.GetValidateOnly())
	return &pb.PutMetricsResponse{Accepted: &accepted}, err
}

func (s metricService) PutMetricsStream(
	stream grpc.ClientStreamingServer[pb.PutMetricsStreamRequest, pb.PutMetricsStreamResponse],
) error {
	var total int32
	for {
		req, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return stream.SendAndClose(&pb.PutMetricsStreamResponse{Accepted: &total})
		}
		if err != nil {
			return err
		}
		if !s.node.Leader().Self { // the lead was lost under the stream
			return rpc.NoLeader("this node does not lead any more")
		}
		accepted, err := s.put(stream.Context(), req.GetParent(), req.GetSamples(), req.GetValidateOnly())
		if err != nil {
			return err
		}
		total += accepted
	}
}

// put keeps a batch of a group's samples and returns how many it took. It finds the group
// in the state that this node has applied, which is certain enough for samples.
func (s metricService) put(ctx context.Context, parent string, samples []*pb.Sample, dryRun bool) (int32, error) {
	if s.samples == nil {
		return 0, autoscaling.Errorf(autoscaling.DependencyMissing, "this server does not keep samples")
	}
	g, err := control.FindGroup(s.node.View().Reader, groupName(parent))
	if err != nil {
		return 0, err
	}
	now, prefix := s.node.Now(), parent+"/instances/"
	batch := make([]metrics.Sample, len(samples))
	for i, m := range samples {
		batch[i] = metrics.Sample{Metric: m.GetMetric(), Value: m.GetValue(), Time: instant(m.GetTime())}
		if batch[i].Time == 0 {
			batch[i].Time = now
		}
		if m.GetInstance() != "" {
			id, err := localID("samples.instance", m.GetInstance(), prefix)
			if err != nil {
				return 0, err
			}
			batch[i].Instance = autoscaling.InstanceID(id)
		}
		if err := rpc.CallOf(ctx).CheckInstance(batch[i].Instance); err != nil {
			return 0, err
		}
	}
	if dryRun {
		return int32(len(batch)), nil
	}
	n, err := s.samples.Put(ctx, g.UID, batch)
	return int32(n), err
}

func (s metricService) QueryMetrics(
	ctx context.Context, req *pb.QueryMetricsRequest,
) (*pb.QueryMetricsResponse, error) {
	if s.samples == nil {
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "this server does not keep samples")
	}
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(v.Reader, groupName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	q, err := s.query(ctx, req, v.MetricSource(g.Namespace, req.GetSource()) != nil)
	if err != nil {
		return nil, err
	}
	var points []metrics.Point
	switch {
	case req.GetFormula() != "" || len(req.GetInputs()) > 0:
		points, err = s.formulaPoints(ctx, v, g, req, q)
	case q.Metric == "":
		err = autoscaling.FieldErrorf("metric", "is required, unless there is a formula")
	default:
		points, err = s.points(v, g, q)
	}
	if err != nil {
		return nil, err
	}
	return &pb.QueryMetricsResponse{Points: convertAll(points, func(p metrics.Point) *pb.QueryMetricsResponse_Point {
		return &pb.QueryMetricsResponse_Point{Time: timestamp(p.Time), Value: &p.Value, Samples: &p.Samples}
	})}, nil
}

// query reads the query of a request. isResource is whether the group's namespace has the source.
func (s metricService) query(ctx context.Context, req *pb.QueryMetricsRequest, isResource bool) (metrics.Query, error) {
	q := metrics.Query{
		Source:    cmp.Or(req.GetSource(), autoscaling.MetricSourcePush),
		Metric:    req.GetMetric(),
		Statistic: cmp.Or(enumName[pb.Metric_Statistic, autoscaling.Statistic](req.GetStatistic()), autoscaling.StatisticAverage),
		From:      instant(req.GetStartTime()),
		To:        instant(req.GetEndTime()),
		Period:    durationOr(req.GetPeriod(), defaultQueryPeriod),
	}
	if q.To == 0 {
		q.To = s.node.Now()
	}
	if q.From == 0 {
		q.From = q.To.Add(-defaultQuerySpan)
	}
	if err := autoscaling.CheckMeasured("metric", q.Source, q.Metric); err != nil {
		rpc.Warn(ctx, err.Error())
	}
	if !isResource && !autoscaling.HasNames(q.Source) && !s.isOwnSource(q.Source) && !s.operations.Platform.MetricSource(q.Source).Exists {
		rpc.Warn(ctx, fmt.Sprintf("metric source %q does not exist", q.Source))
	}
	switch {
	case q.From >= q.To:
		return q, autoscaling.FieldErrorf("start_time", "must be before end_time")
	case q.To.Sub(q.From)/q.Period > maxQueryPoints:
		return q, autoscaling.FieldErrorf("period",
			"is too short: the query would return more than %d points", maxQueryPoints)
	}
	return q, nil
}
