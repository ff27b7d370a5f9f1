package v1

import (
	"strings"
	"testing"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc"

	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestOnlyASumOfPollsGetsAWarning(t *testing.T) {
	for metric, want := range map[*pb.Metric]bool{
		{Source: "queue", Statistic: pb.Metric_SUM}:     true,
		{Source: "queue", Statistic: pb.Metric_AVERAGE}: false,
		{Source: "push", Statistic: pb.Metric_SUM}:      false,
	} {
		var stream runtime.ServerTransportStream
		ctx := grpc.NewContextWithServerTransportStream(t.Context(), &stream)
		new(api).warn(ctx, &pb.AlarmTask{Name: "namespaces/default/groups/web/alarmTasks/busy", Metric: metric})
		got := strings.Join(stream.Header().Get(rpc.HeaderWarning), "\n")
		if strings.Contains(got, "once for each poll") != want {
			t.Errorf("%v: warnings %q", metric, got)
		}
	}
}
