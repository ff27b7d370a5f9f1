package v1_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const busyRule = rpctest.Web + "/rules/busy"

// withBusyRule creates group "web" with the predictive rule "busy", and returns the clients of the last node.
func withBusyRule(t *testing.T, c *rpctest.Cluster) (rpctest.Clients, *autoscaling.Rule) {
	api := rpctest.SetUp(t, c.Nodes[len(c.Nodes)-1])
	rpctest.OK[*pb.Rule](t)(api.CreateRule(t.Context(), &pb.CreateRuleRequest{Parent: rpctest.Web, RuleId: "busy", Rule: &pb.Rule{
		Kind: &pb.Rule_TargetTracking{TargetTracking: &pb.TargetTrackingRule{Metric: &pb.Metric{Name: "busy"}, Target: new(80.0)}},
	}}))
	v := c.Nodes[0].View()
	return api, v.Rule(v.GroupByID("default", "web").UID, "busy")
}

// leadersStatuses has statuses while its node leads, as the scheduler does.
type leadersStatuses struct {
	node     *rpctest.Node
	statuses []autoscaling.RuleStatus
}

func (l leadersStatuses) RuleStatuses(autoscaling.UID, ...string) []autoscaling.RuleStatus {
	if !l.node.Leader().Self {
		return nil
	}
	return l.statuses
}

func startWithStatus(t *testing.T, s autoscaling.RuleStatus) (*rpctest.Cluster, rpctest.Clients) {
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		cfg.V1.Rules = leadersStatuses{cfg.Node.(*rpctest.Node), []autoscaling.RuleStatus{s}}
	})
	api, _ := withBusyRule(t, c)
	return c, api
}

func TestAFollowerReturnsTheLeadersRuleStatus(t *testing.T) {
	_, api := startWithStatus(t, autoscaling.RuleStatus{
		Recommendation: autoscaling.Recommendation{Rule: "busy", Value: 60, Load: 120, Forecast: 130, Reserve: 20, Capacity: 2},
		State:          autoscaling.RuleTracking, Time: 1, LaunchTime: time.Minute, Wins: true,
	})
	s := rpctest.OK[*pb.Rule](t)(api.GetRule(t.Context(), &pb.GetRuleRequest{Name: busyRule})).GetStatus()
	if s.GetState() != pb.Rule_Status_TRACKING || s.GetValue() != 60 || s.GetLoad() != 120 || s.GetForecast() != 130 ||
		s.GetReserve() != 20 || s.GetRecommendation() != 2 || s.GetLaunchTime().AsDuration() != time.Minute {
		t.Errorf("%v", s)
	}
	for _, r := range rpctest.OK[*pb.ListRulesResponse](t)(api.ListRules(t.Context(), &pb.ListRulesRequest{Parent: rpctest.Web})).GetRules() {
		if (r.GetStatus() != nil) != (r.GetName() == busyRule) {
			t.Errorf("listed: %v", r)
		}
	}
	e := rpctest.OK[*pb.Explanation](t)(api.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: rpctest.Web}))
	if !slices.ContainsFunc(e.GetStatements(), func(s *pb.Statement) bool { return strings.HasPrefix(s.GetText(), "Rule busy sets the capacity") }) {
		t.Errorf("%v", e)
	}
	if r := rpctest.OK[*pb.Rule](t)(api.GetRule(t.Context(), &pb.GetRuleRequest{Name: busyRule, Consistency: pb.Consistency_STALE})); r.Status != nil {
		t.Errorf("a stale read has %v", r.Status)
	}
}

func TestABlindRuleHasAFindingAndNoValue(t *testing.T) {
	c, api := startWithStatus(t, autoscaling.RuleStatus{Recommendation: autoscaling.Recommendation{Rule: "busy", Capacity: 2}, State: autoscaling.RuleBlind})
	s := rpctest.OK[*pb.Rule](t)(api.GetRule(t.Context(), &pb.GetRuleRequest{Name: busyRule})).GetStatus()
	if s.GetState() != pb.Rule_Status_BLIND || s.Value != nil || s.Load != nil || s.Forecast != nil || s.GetRecommendation() != 2 {
		t.Errorf("%v", s)
	}
	for _, want := range []bool{false, true} { // a new rule waits for its first samples
		for _, group := range []string{"", "web"} {
			all := rpctest.OK[*pb.ListFindingsResponse](t)(api.ListFindings(t.Context(), &pb.ListFindingsRequest{Parent: rpctest.Namespace, Group: group}))
			if slices.ContainsFunc(all.GetFindings(), func(f *pb.Finding) bool { return f.GetKind() == explain.KindRuleBlind }) != want {
				t.Errorf("want a finding: %t, got %v", want, all)
			}
		}
		c.Now.Add(time.Minute.Microseconds())
	}
}

// valuesOf returns the values of a metric of group "web" from a time on, by the slot.
func valuesOf(t *testing.T, api rpctest.Clients, source, metric string, from autoscaling.Time) (values []float64) {
	t.Helper()
	for _, p := range rpctest.OK[*pb.QueryMetricsResponse](t)(api.QueryMetrics(t.Context(), &pb.QueryMetricsRequest{
		Parent: rpctest.Web, Source: source, Metric: metric, Statistic: pb.Metric_P50,
		StartTime: timestamppb.New(from.Std()), Period: durationpb.New(autoscaling.Slot),
	})).GetPoints() {
		values = append(values, p.GetValue())
	}
	return values
}

func TestTheSourceGroupSurvivesAChangeOfLeaderAndContinuesInTheHistory(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := rpctest.Start(t, 2)
		start := c.Nodes[0].Now()
		api, _ := withBusyRule(t, c)
		pass := func(d time.Duration) {
			synctest.Wait()
			c.Now.Add(d.Microseconds())
		}
		pass(autoscaling.Slot)
		c.ServeAll()
		pass(autoscaling.Slot)
		rpctest.OK[*pb.Activity](t)(api.SetDesiredCapacity(t.Context(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: new(int32(5))}))
		pass(autoscaling.Slot)
		c.Lead(c.Nodes[1])
		for metric, want := range map[string][]float64{
			"desired": {2, 2, 5}, "in_service": {0, 2, 2}, "pending": {2, 0, 3}, "min": {1, 1, 1}, "max": {5, 5, 5},
		} {
			if got := valuesOf(t, api, "group", metric, start); !slices.Equal(got, want) {
				t.Errorf("%s: %v, want %v", metric, got, want)
			}
		}

		pass(autoscaling.MinutesKept + autoscaling.Slot)
		if got := valuesOf(t, api, "group", "in_service", start); len(got) < 288 || got[0] != 0 || got[len(got)-1] != 2 {
			t.Errorf("a day later: %v", got)
		}
	})
}

func TestTheSourceRuleHasTheHistoryBeforeItsSamples(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = samplesFrom{cfg.V1.Samples, 4 * autoscaling.Slot} })
	start := c.Nodes[0].Now()
	start -= start % 300e6
	api, rule := withBusyRule(t, c)
	c.Do(func(tx *fsm.Tx) error {
		for n, load := range []float32{100, float32(math.NaN()), 300, 400, 500} {
			tx.PutHistorySlot(rule.Group, autoscaling.HistorySlot{Start: start.Add(time.Duration(n) * autoscaling.Slot), Load: load, Recommendation: int32(n)}, 0)
		}
		return nil
	})
	c.Now.Add(time.Hour.Microseconds())
	for metric, want := range map[string][]float64{
		"busy/load": {100, 300, 400, 1.5}, "busy/recommendation": {0, 1, 2, 3, 1.5}, "busy/forecast": {1.5},
	} {
		if got := valuesOf(t, api, "rule", metric, start); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", metric, got, want)
		}
	}
	for _, bad := range [][2]string{{"group", "size"}, {"rule", "load"}, {"rule", "busy/size"}, {"rule", "/load"}, {"rule", "add-two/load"}} {
		_, err := api.QueryMetrics(t.Context(), &pb.QueryMetricsRequest{Parent: rpctest.Web, Source: bad[0], Metric: bad[1]})
		if st := rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument); !strings.HasPrefix(st.Message(), "metric") {
			t.Errorf("%v: %s", bad, st.Message())
		}
	}
	_, err := api.QueryMetrics(t.Context(), &pb.QueryMetricsRequest{Parent: rpctest.Web, Source: "rule", Metric: "none/load"})
	rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
}

func TestTheHistoryHasNoValueFromBeforeItWasMeasured(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = samplesFrom{cfg.V1.Samples, 8 * time.Minute} })
	start := autoscaling.TimeOf(c.Nodes[0].Now().Std().Truncate(autoscaling.Slot)).Add(autoscaling.Slot)
	c.Now.Add(start.Add(2 * time.Minute).Sub(c.Nodes[0].Now()).Microseconds())
	api, rule := withBusyRule(t, c)
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHistorySlot(rule.Group, autoscaling.HistorySlot{Start: start, Load: 100, Desired: 4}, 0)
		tx.PutHistorySlot(rule.Group, autoscaling.HistorySlot{Start: start.Add(autoscaling.Slot), Load: 200, Desired: 4}, 0)
		return nil
	})
	c.Now.Add(time.Hour.Microseconds())
	// The group and its rule are created in minute 2. The second slot is the mean of the samples from minute 8 on.
	for metric, want := range map[[2]string][]int{{"rule", "busy/load"}: {2, 3, 4, 8}, {"group", "desired"}: {2, 3, 4, 5, 6, 7, 8}} {
		var minutes []int
		for _, p := range rpctest.OK[*pb.QueryMetricsResponse](t)(api.QueryMetrics(t.Context(), &pb.QueryMetricsRequest{
			Parent: rpctest.Web, Source: metric[0], Metric: metric[1],
			StartTime: timestamppb.New(start.Std()), EndTime: timestamppb.New(start.Add(9 * time.Minute).Std()),
		})).GetPoints() {
			minutes = append(minutes, int(p.GetTime().AsTime().Sub(start.Std()).Minutes()))
		}
		if !slices.Equal(minutes, want) {
			t.Errorf("%v has points in the minutes %v, want %v", metric, minutes, want)
		}
	}
}

// samplesFrom has no samples at the start of a query.
type samplesFrom struct {
	v1.Samples
	after time.Duration
}

func (s samplesFrom) Query(group autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	q.From = q.From.Add(s.after)
	return s.Samples.Query(group, q)
}

// everySource is a platform on which every metric source is configured.
type everySource struct{ assess.Platform }

func (everySource) MetricSource(string) assess.MetricSource {
	return assess.MetricSource{Exists: true}
}

func TestAConfiguredSourceNamedGroupOrRuleWins(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Operations.Platform = everySource{cfg.V1.Operations.Platform} })
	api := rpctest.SetUp(t, c.Nodes[0])
	for _, source := range []string{"group", "rule"} {
		got := valuesOf(t, api, source, "desired", c.Nodes[0].Now().Add(-time.Hour))
		if q := c.Nodes[0].Samples.LastQuery(); !slices.Equal(got, []float64{1.5}) || q.Source != source {
			t.Errorf("%s: %v after %+v", source, got, q)
		}
	}
}

func TestAForecastComparesTheLastDayWithTheDaysBefore(t *testing.T) {
	c := rpctest.Start(t, 2)
	api, rule := withBusyRule(t, c)
	forecast := func() *pb.ForecastRuleResponse {
		return rpctest.OK[*pb.ForecastRuleResponse](t)(api.ForecastRule(t.Context(), &pb.ForecastRuleRequest{Name: busyRule}))
	}
	if f := forecast(); len(f.Slots) != 576 || f.ExceededPercent != nil || f.Slots[0].Load != nil || f.Slots[575].Profile != nil {
		t.Errorf("a new rule has %d slots, %v", len(f.Slots), f.ExceededPercent)
	}
	now := c.Nodes[0].Now()
	now -= now % 300e6
	c.Do(func(tx *fsm.Tx) error {
		tx.PutLearned(rule.Group, rule.ID, autoscaling.Learned{Metric: rule.TargetTracking.Metric.Fingerprint(), Usual: 100})
		for n := -576; n < 0; n++ {
			slot := autoscaling.LearnedSlot{Load: 200, Shortfall: 10}
			if n >= -72 { // a quarter of the last day
				slot.Load = 300
			}
			tx.PutLearnedSlot(rule.Group, rule.ID, now.Add(time.Duration(n)*autoscaling.Slot), slot)
		}
		return nil
	})
	f := forecast()
	last, next, end := f.Slots[287], f.Slots[288], f.Slots[575]
	if f.GetExceededPercent() != 25 || last.GetLoad() != 300 || last.GetProfile() != 200 || math.Abs(last.GetReserve()-30) > 1e-6 ||
		!next.GetTime().AsTime().Equal(now.Std()) || next.Load != nil || next.GetProfile() != 200 || end.GetProfile() != 250 {
		t.Errorf("exceeded in %v %%; slots %v, %v, %v", f.GetExceededPercent(), last, next, end)
	}
	_, err := api.ForecastRule(t.Context(), &pb.ForecastRuleRequest{Name: rpctest.Web + "/rules/add-two"})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.WrongState)
}

func TestAnExplanationNamesWhatForbidsScaleInAboveMinSize(t *testing.T) {
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		cfg.V1.Objection = func(fsm.Reader, *autoscaling.Group) note.Note { return note.AlarmWantsMore("hot") }
	})
	api := rpctest.SetUp(t, c.Nodes[1])
	for _, desired := range []int32{2, 1} {
		rpctest.OK[*pb.Activity](t)(api.SetDesiredCapacity(t.Context(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: &desired}))
		e := rpctest.OK[*pb.Explanation](t)(api.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: rpctest.Web}))
		names := func(s *pb.Statement) bool { return strings.Contains(s.GetText(), "makes it smaller now: alarm") }
		if slices.ContainsFunc(e.GetStatements(), names) != (desired > 1) {
			t.Errorf("desired %d: %v", desired, e)
		}
	}
}
