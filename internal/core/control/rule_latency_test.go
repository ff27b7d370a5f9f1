package control_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func bookLatency(objective time.Duration, percentile float64) autoscaling.Rule {
	t := autoscaling.NewLatencyRule(objective)
	t.Latency.Percentile = percentile
	return autoscaling.Rule{TargetTracking: t}
}

func (b ruleBook) changeGroup(change func(*autoscaling.GroupSpec)) error {
	spec := b.Group("web").GroupSpec
	change(&spec)
	return b.Do(func(tx *fsm.Tx) error {
		_, err := b.Ops.UpdateGroup(tx, control.UpdateGroupRequest{Name: ruleBookGroup, Spec: spec})
		return err
	})
}

func (b ruleBook) setPools(pools string) error {
	b.Platform.Pools = map[string]assess.PoolStatus{
		"edge/http": {}, "edge/second": {}, "edge/tcp": {TCP: true}, "edge/foreign": {CannotHold: true},
	}
	return b.changeGroup(func(g *autoscaling.GroupSpec) {
		g.Balancers = nil
		for pool := range strings.FieldsSeq(pools) {
			g.Balancers = append(g.Balancers, autoscaling.BalancerRef{Provider: "edge", Pool: pool, Port: 80, Weight: 1})
		}
	})
}

func wantLatencyRefusal(t *testing.T, err error, field, words string) {
	t.Helper()
	if e, ok := errors.AsType[*autoscaling.Error](err); !ok || e.Field != field || !strings.Contains(e.Error(), words) {
		t.Errorf("got %v, want a refusal of field %q with %q", err, field, words)
	}
}

func TestLatencyRuleNeedsOneBuiltInHTTPPool(t *testing.T) {
	rule := bookLatency(time.Second, 95)
	for pools, words := range map[string]string{
		"": "not in 0", "http second": "not in 2", "tcp": "mode tcp", "foreign": "builtin", "http foreign": "builtin",
	} {
		b := newRuleBook(0)
		if err := b.setPools(pools); err != nil {
			t.Fatal(err)
		}
		wantLatencyRefusal(t, b.put("fast", rule), "latency", words)
		if err := errors.Join(b.setPools("http"), b.put("fast", rule), b.setPools("second")); err != nil {
			t.Fatal(err)
		}
		wantLatencyRefusal(t, b.setPools(pools), "balancers", words)
	}
}

func TestLatencyRuleIsRefusedByName(t *testing.T) {
	b, rule := newRuleBook(0), bookLatency(time.Second, 95)
	err := errors.Join(b.setPools("http"), b.put("cpu", bookCPU(80)), b.put("fast", rule),
		b.put("fast", bookLatency(time.Minute, 99)))
	if err != nil {
		t.Fatal(err)
	}
	wantLatencyRefusal(t, b.put("fast", bookLatency(0, 95)), "latency.objective", "not 0s")
	wantLatencyRefusal(t, b.put("fast", bookLatency(time.Second, 0.95)), "latency.percentile", "50 and 99")
	wantLatencyRefusal(t, b.put("second", rule), "latency", "only one")
	wantLatencyRefusal(t, b.put("cpu", rule), "latency", "only one")
	wantLatencyRefusal(t, b.schedule("fast"), "rule", "is a latency rule")
}
