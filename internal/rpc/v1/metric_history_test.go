package v1_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// maximaOf returns the maximum of each period of the group web since a time.
func maximaOf(t *testing.T, n *rpctest.Node, source, metric string, from autoscaling.Time, period time.Duration) (values []float64) {
	t.Helper()
	for _, p := range rpctest.OK[*pb.QueryMetricsResponse](t)(n.Clients().QueryMetrics(t.Context(), &pb.QueryMetricsRequest{
		Parent: rpctest.Web, Source: source, Metric: metric, Statistic: pb.Metric_MAXIMUM,
		StartTime: timestamppb.New(from.Std()), Period: durationpb.New(period),
	})).GetPoints() {
		values = append(values, p.GetValue())
	}
	return values
}

func TestAMinutesPeakOfAGroupWithoutRulesShowsTwoWeeksLater(t *testing.T) {
	c := rpctest.Start(t, 2)
	api, start := rpctest.SetUp(t, c.Nodes[0]), c.Nodes[0].Now()
	for _, desired := range []int32{4, 1} {
		c.Now.Add((70 * time.Second).Microseconds())
		rpctest.OK[*pb.Activity](t)(api.SetDesiredCapacity(t.Context(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: &desired}))
	}
	c.Now.Add((autoscaling.HistoryRetention - time.Hour).Microseconds())
	c.Lead(c.Nodes[1])
	if got := maximaOf(t, c.Nodes[1], "group", "desired", start, autoscaling.Slot); len(got) < 4000 || got[0] != 4 || slices.Max(got[1:]) != 1 {
		t.Errorf("%d maxima, which begin with %v", len(got), got[:min(5, len(got))])
	}
}

func TestTheMaximumOfALoadIncludesThePeakBeforeTheFirstSample(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = samplesFrom{cfg.V1.Samples, autoscaling.Slot} })
	_, rule := withBusyRule(t, c)
	start := c.Nodes[0].Now().Truncate(autoscaling.Slot).Add(autoscaling.Slot)
	c.Now.Add(time.Hour.Microseconds())
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHistorySlot(rule.Group, autoscaling.HistorySlot{Start: start, Load: 10, PeakLoad: 30}, 0)
		tx.PutHistorySlot(rule.Group, autoscaling.HistorySlot{Start: start.Add(autoscaling.Slot), Load: 1, PeakLoad: 80}, 0)
		return nil
	})
	if got := maximaOf(t, c.Nodes[0], "rule", "busy/load", start, autoscaling.Slot); !slices.Equal(got, []float64{30, 80}) {
		t.Errorf("the maxima are %v", got)
	}
}

type noSamples struct{ rpctest.Samples }

func (*noSamples) Query(autoscaling.UID, metrics.Query) ([]metrics.Point, error) { return nil, nil }

// Release 0.8.0 has saved the snapshot. Its group web has had 3 instances for three slots, for the load 50 of its rule "queue".
func TestTheHistoryThatAnEarlierReleaseHasStoredStillShows(t *testing.T) {
	file, err := os.Open("testdata/history-0.8.0.snapshot")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	saved := rpctest.OK[fsm.View](t)(fsm.ReadView(rpctest.OK[*archive.Reader](t)(archive.NewReader(file))))
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = &noSamples{} })
	c.Now.Store(int64(saved.Stamp().Truncate(autoscaling.Slot).Add(2 * autoscaling.Slot)))
	n := c.Nodes[0]
	if err := n.ReplaceState(t.Context(), func(fsm.View, autoscaling.Time, fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
		return saved, func(*fsm.Tx) error { return nil }, nil
	}); err != nil {
		t.Fatal(err)
	}
	rpctest.OK[*pb.Activity](t)(n.Clients().SetDesiredCapacity(t.Context(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: new(int32(7))}))
	c.Now.Add(time.Minute.Microseconds())
	from := saved.Stamp().Truncate(autoscaling.Slot).Add(-time.Hour)
	for metric, want := range map[[2]string][]float64{
		{"group", "desired"}: {3, 3, 3, 7}, {"group", "in_service"}: {3, 3, 3, 3}, {"rule", "queue/load"}: {50, 50, 50},
	} {
		if got := maximaOf(t, n, metric[0], metric[1], from, autoscaling.Slot); !slices.Equal(got, want) {
			t.Errorf("%v: %v, want %v", metric, got, want)
		}
	}
}
