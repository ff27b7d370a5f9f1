package v1_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type queueing struct{ v1.Samples }

func (queueing) Query(_ autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	var points []metrics.Point
	for _, value := range map[string][]float64{
		autoscaling.MetricQueued: {300, 200}, autoscaling.MetricQueueTimeP99: {5, 0.1},
		autoscaling.MetricCompleted: {8, 12}, metrics.HiddenQueue: {3, 4, 2},
	}[q.Metric] {
		points = append(points, metrics.Point{Value: value, Samples: 1})
	}
	return points, nil
}

func TestTheExplanationHasTheQueue(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = queueing{cfg.V1.Samples} })
	api := rpctest.SetUp(t, c.Nodes[0])
	e := rpctest.OK[*pb.Explanation](t)(api.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: rpctest.Web}))
	if !strings.Contains(e.GetSummary(), "200 requests are queued") {
		t.Errorf("summary %q", e.GetSummary())
	}
	var text strings.Builder
	for _, s := range e.GetStatements() {
		text.WriteString(s.GetText())
	}
	for _, want := range []string{"complete 10 requests a second", "wait up to 5", "concurrency: 4"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q lacks %q", text.String(), want)
		}
	}
}
