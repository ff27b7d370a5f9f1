package v1_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestSamplesGoToTheLeader(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	api := c.Nodes[1].Clients()
	ctx := context.Background()
	at := time.Date(2026, 11, 21, 11, 59, 0, 0, time.UTC)
	answer := rpctest.OK[*pb.PutMetricsResponse](t)(api.PutMetrics(ctx, &pb.PutMetricsRequest{Parent: rpctest.Web, Samples: []*pb.Sample{
		{Metric: "cpu", Value: 1, Time: timestamppb.New(at), Instance: rpctest.Web + "/instances/i-1"}, {Metric: "cpu", Value: 2},
	}}))
	taken := c.Nodes[0].Samples.Taken()
	if answer.GetAccepted() != 2 || len(taken) != 2 || taken[0].Instance != "i-1" || taken[0].Time != autoscaling.TimeOf(at) || taken[1].Time == 0 || taken[1].Value != 2 {
		t.Errorf("%v %+v", answer, taken)
	}
	dry := rpctest.OK[*pb.PutMetricsResponse](t)(api.PutMetrics(ctx, &pb.PutMetricsRequest{Parent: rpctest.Web, ValidateOnly: true, Samples: []*pb.Sample{{Metric: "cpu"}}}))
	if dry.GetAccepted() != 1 || len(c.Nodes[0].Samples.Taken()) != 2 {
		t.Error("a dry run kept samples")
	}
	for _, req := range []*pb.PutMetricsRequest{
		{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: ""}}},
		{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: "cpu", Instance: rpctest.Namespace + "/groups/other/instances/i-1"}}},
		{Parent: rpctest.Web, Samples: make([]*pb.Sample, 1001)},
	} {
		_, err := api.PutMetrics(ctx, req)
		rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
	c.Nodes[0].Samples.Err = autoscaling.Errorf(autoscaling.OutOfRange, "too old")
	_, err := api.PutMetrics(ctx, &pb.PutMetricsRequest{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: "cpu"}}})
	rpctest.WantError(t, err, codes.OutOfRange, autoscaling.OutOfRange)
}

func TestPointsAreAskedOfTheLeader(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	api := c.Nodes[1].Clients()
	ctx := context.Background()
	answer := rpctest.OK[*pb.QueryMetricsResponse](t)(api.QueryMetrics(ctx, &pb.QueryMetricsRequest{Parent: rpctest.Web, Metric: "cpu"}))
	q := c.Nodes[0].Samples.LastQuery()
	if len(answer.GetPoints()) != 1 || answer.GetPoints()[0].GetSamples() != 2 {
		t.Error(answer)
	}
	if q.Source != "push" || q.Statistic != autoscaling.StatisticAverage || q.Period != time.Minute || q.To.Sub(q.From) != time.Hour {
		t.Errorf("%+v", q)
	}
	rpctest.OK[*pb.QueryMetricsResponse](t)(api.QueryMetrics(ctx, &pb.QueryMetricsRequest{
		Parent: rpctest.Web, Metric: "cpu_utilization", Source: "provider", Statistic: pb.Metric_P99, Period: durationpb.New(10 * time.Second),
	}))
	if q := c.Nodes[0].Samples.LastQuery(); q.Source != "provider" || q.Statistic != autoscaling.StatisticP99 || q.Period != 10*time.Second {
		t.Errorf("%+v", q)
	}
	_, err := api.QueryMetrics(ctx, &pb.QueryMetricsRequest{Parent: rpctest.Web, Metric: "cpu", Period: durationpb.New(time.Second), StartTime: timestamppb.New(time.Unix(1, 0))})
	rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
}

// A time that was given is not "now" or "not given", whatever it is.
func TestTheBeginningOfTimeIsATime(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	api := c.Nodes[0].Clients()
	ctx := context.Background()
	for _, at := range []time.Time{time.Unix(0, 0), {}} {
		rpctest.OK[*pb.PutMetricsResponse](t)(api.PutMetrics(ctx, &pb.PutMetricsRequest{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: "cpu", Time: timestamppb.New(at)}}}))
		taken := c.Nodes[0].Samples.Taken()
		if got := taken[len(taken)-1].Time; got > autoscaling.TimeOf(time.Unix(1, 0)) {
			t.Errorf("a sample of %s counts as one of %s", at, got)
		}
		task := rpctest.NightTask()
		task.Recurrence, task.StartTime = nil, timestamppb.New(at)
		_, err := api.CreateScheduledTask(ctx, &pb.CreateScheduledTaskRequest{Parent: rpctest.Web, ScheduledTaskId: at.Format("in-2006"), ScheduledTask: task})
		if at.Unix() == 0 { // it is stored as finished
			if err != nil {
				t.Errorf("start_time %s: %v", at, err)
			}
			continue
		}
		if st := rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument); strings.Contains(st.Message(), "required") {
			t.Errorf("start_time %s: %s", at, st.Message())
		}
	}
}
