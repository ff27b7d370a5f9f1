package resource

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Rules determine the capacity of their group.
var Rules = &Kind{
	Noun:       "rule",
	Manifest:   "Rule",
	Collection: "rules",
	Parent:     Groups,
	Message:    &pb.Rule{},
	Short:      "Rules that determine a group's capacity, at all times or when they are executed",
	Example:    Example{Name: "web/add-two", Create: "--adjustment 2", Update: "--cooldown 90s"},
	Fields:     ruleFields,
	describe:   describeRule,
	Columns: append([]output.Column{
		output.Col("NAME", func(r *pb.Rule) string { return ShortName(r.Name) }),
		output.Col("TYPE", func(r *pb.Rule) string { return strings.TrimPrefix(RuleKind(r), "target_") }),
		output.Col("ADJUSTMENT", adjustmentOfRule),
		output.Col("COOLDOWN", func(r *pb.Rule) string { return output.Span(r.GetSimple().GetCooldown()) }),
		output.Col("ENABLED", func(r *pb.Rule) string { return enabled(r.Enabled) }),
		output.ColAt("AGE", func(r *pb.Rule, now time.Time) string { return output.Age(r.CreateTime, now) }),
		output.InWide(output.Col("ARI", func(r *pb.Rule) string { return r.Ari }))[0], // scripts count on its position
		output.Col("STATE", ruleState),
		output.Col("WANTS", func(r *pb.Rule) string { return count(ruleStatus(r).Recommendation) }),
	}, output.InWide(
		output.Col("METRIC", func(r *pb.Rule) string {
			if r.GetLatency() != nil {
				return "requests_per_target"
			}
			return metricTitle(convert.MetricOf(r))
		}),
		output.Col("VALUE", func(r *pb.Rule) string { return measure(ruleStatus(r).Value) }),
		output.Col("REASON", func(r *pb.Rule) string { return ruleStatus(r).Reason }),
	)...),
}

// adjustmentOfRule returns what a rule does in one word: +2, +1,+3 for steps, <80 for a target, 1/20 for one instance
// for each 20, p95<300ms for an objective, and >=6 for a window.
func adjustmentOfRule(r *pb.Rule) string {
	switch kind := r.Kind.(type) {
	case *pb.Rule_Simple:
		return adjustment(kind.Simple.GetAdjustmentType(), kind.Simple.GetAdjustment())
	case *pb.Rule_Step:
		return join(kind.Step.GetSteps(), func(s *pb.StepRule_Step) string { return adjustment(kind.Step.AdjustmentType, s.GetAdjustment()) })
	case *pb.Rule_TargetTracking:
		return "<" + measure(kind.TargetTracking.Target)
	case *pb.Rule_Latency:
		return "p" + measure(kind.Latency.Percentile) + "<" + kind.Latency.Objective.AsDuration().String()
	case *pb.Rule_Load:
		return "1/" + measure(kind.Load.PerInstance)
	case *pb.Rule_Window:
		return ">=" + count(kind.Window.Capacity)
	}
	return ""
}

// adjustment returns an adjustment as "group adjust" takes it: +2, -10%, =5.
func adjustment(kind pb.Rule_AdjustmentType, n int32) string {
	number := count(n)
	switch kind {
	case pb.Rule_EXACT_CAPACITY:
		return "=" + number
	case pb.Rule_EXACT_PERCENT:
		return "=" + number + "%"
	}
	if n >= 0 {
		number = "+" + number
	}
	if kind == pb.Rule_PERCENT_CHANGE_IN_CAPACITY {
		number += "%"
	}
	return number
}

// ruleStatus returns an empty status for a rule that has none.
func ruleStatus(r *pb.Rule) *pb.Rule_Status { return cmp.Or(r.Status, &pb.Rule_Status{}) }

func ruleState(r *pb.Rule) string {
	if r.Status == nil {
		return ""
	}
	return r.Status.State.String()
}

// measure formats a number with two decimals, or with three digits if it is below 1. It returns "" for nil.
func measure(v *float64) string {
	switch {
	case v == nil:
		return ""
	case math.Abs(*v) < 1:
		return strconv.FormatFloat(*v, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(*v*100)/100, 'f', -1, 64)
}

func describeRule(d *output.Description, m proto.Message) {
	r, settings := m.(*pb.Rule), proto.CloneOf(m.(*pb.Rule))
	settings.Status = nil
	describeFields(d, settings)
	s := ruleStatus(r)
	d.Fact("State", ruleState(r))
	d.When("Evaluated", s.Time)
	d.Fact("Belief", s.Belief)
	d.Fact("Value", measure(s.Value))
	d.Fact("Total load", measure(s.Load))
	d.Fact("Forecast", measure(s.Forecast))
	d.Fact("Reserve", measure(s.Reserve))
	d.Fact("Launch time", output.Span(s.LaunchTime))
	d.Fact("Demand size", count(s.DemandSize))
	d.Fact("Recommendation", count(s.Recommendation))
	d.Fact("Reason", s.Reason)
}
