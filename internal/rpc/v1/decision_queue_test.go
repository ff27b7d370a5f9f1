package v1_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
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

// channels has pools in mode tcp, long connections on one instance, and this many short ones in a minute.
type channels struct {
	assess.Platform
	v1.Samples
	full  autoscaling.InstanceID
	short float64
}

func (c *channels) Pool(provider, pool string) assess.PoolStatus {
	status := c.Platform.Pool(provider, pool)
	status.TCP = true
	return status
}

func (c *channels) Clients(id autoscaling.InstanceID) autoscaling.Clients {
	return map[autoscaling.InstanceID]autoscaling.Clients{c.full: {Open: 8}}[id]
}

func (c *channels) Query(_ autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	sums := map[string]float64{autoscaling.MetricRequests: c.short / 2}
	return []metrics.Point{{Value: sums[q.Metric], Samples: 30}}, nil
}

func TestAnInstanceWithShortConnectionsIsNotIdle(t *testing.T) {
	seen := &channels{}
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) {
		seen.Platform = cfg.V1.Operations.Platform
		cfg.V1.Operations.Platform = seen
		cfg.V1.Samples = seen
	})
	api := rpctest.SetUp(t, c.Nodes[0])
	c.Drive()
	c.Do(func(tx *fsm.Tx) error {
		web := slices.Collect(tx.Groups(""))[0]
		for _, i := range slices.Collect(tx.Instances(web.UID)) {
			older := *i
			older.StateTime = i.StateTime.Add(-time.Hour)
			tx.PutInstance(&older)
			seen.full = i.ID
		}
		return nil
	})
	for short, want := range map[float64]int{0: 1, 600: 0} {
		seen.short = short
		found := rpctest.OK[*pb.ListFindingsResponse](t)(api.ListFindings(t.Context(), &pb.ListFindingsRequest{
			Parent: rpctest.Namespace, Filter: `kind = "INSTANCES_IDLE"`,
		})).GetFindings()
		if len(found) != want {
			t.Errorf("with %v short connections: %v", short, found)
		}
	}
}
