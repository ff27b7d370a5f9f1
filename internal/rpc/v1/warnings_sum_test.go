package v1_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestOnlyASumOfPollsGetsAWarning(t *testing.T) {
	node := rpctest.Start(t, 1).Nodes[0]
	api := rpctest.SetUp(t, node)
	polled := &pb.MetricSource_HttpJson{HttpJson: &pb.HttpJsonSource{Url: "http://queue/length", Jq: ".n"}}
	rpctest.OK[*pb.MetricSource](t)(pb.NewMetricSourceServiceClient(node.Conn).CreateMetricSource(t.Context(), &pb.CreateMetricSourceRequest{
		Parent: rpctest.Namespace, MetricSourceId: "queue", MetricSource: &pb.MetricSource{Kind: polled},
	}))
	for n, c := range []struct {
		metric   *pb.Metric
		isWarned bool
	}{
		{&pb.Metric{Source: "queue", Statistic: pb.Metric_SUM}, true},
		{&pb.Metric{Source: "queue", Statistic: pb.Metric_AVERAGE}, false},
		{&pb.Metric{Source: "push", Name: "jobs", Statistic: pb.Metric_SUM}, false},
	} {
		var header metadata.MD
		rpctest.OK[*pb.AlarmTask](t)(api.CreateAlarmTask(t.Context(), &pb.CreateAlarmTaskRequest{
			Parent: rpctest.Web, AlarmTaskId: fmt.Sprint("a", n),
			AlarmTask: &pb.AlarmTask{Metric: c.metric, Comparison: pb.AlarmTask_GREATER_THAN, Threshold: new(80.0)},
		}, grpc.Header(&header)))
		got := strings.Join(header.Get(rpc.HeaderWarning), "\n")
		if strings.Contains(got, "once for each poll") != c.isWarned {
			t.Errorf("%v: warnings %q", c.metric, got)
		}
	}
}
