package resource

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ruleFields are the flags of all kinds of rule. A flag that several kinds have names the field of the first one; see
// RuleKinds.
var ruleFields = []Field{
	{Flag: "target", Path: "target_tracking.target", Usage: "level that the metric of each instance should stay below, not its mean"},
	{Flag: "predictive", Path: "target_tracking.predictive",
		Usage: "with --target: plan for the load that is forecast one launch time ahead (default true)"},
	{Flag: "headroom", Path: "target_tracking.headroom",
		Usage: "with --target or --latency: how many measured shortfalls of the forecast are kept in reserve (default 3)"},
	{Flag: "ceiling", Path: "target_tracking.ceiling",
		Usage: "with --target: value at which the metric saturates (default: 100 for CPU with an allotment, else none)"},
	{Flag: "disable-scale-in", Path: "target_tracking.disable_scale_in", Usage: "with --target: never make the group smaller"},
	{Flag: "latency", Path: "latency.objective", Usage: "time within which requests should be answered, such as 300ms"},
	{Flag: "percentile", Path: "latency.percentile",
		Usage: "with --latency: percentage of requests that must meet it, from 50 to 99 (default 95)"},
	{Flag: "per-instance", Path: "load.per_instance", Usage: "how much of a total, such as the length of a queue, one instance takes"},
	{Flag: "idle-after", Path: "load.idle_after",
		Usage: "with --per-instance: how long the metric must be 0 before the last instance leaves (default 5m)"},
	{Flag: "failed-query", Path: "load.failed",
		Usage: "with --per-instance: `query` that counts the failed tasks, by which a refresh is judged"},
	{Flag: "ended-query", Path: "load.ended", Usage: "with --failed-query: `query` that counts the ended tasks, failed or not"},
	{Flag: "metric", Path: "target_tracking.metric.name", Usage: "`name` of the metric, such as cpu_utilization"},
	{Flag: "source", Path: "target_tracking.metric.source",
		Usage: "metric `source`: provider, balancer, push (the default) or one that the servers configure"},
	{Flag: "metric-query", Path: "target_tracking.metric.query", Usage: "`query` for a source that takes one, such as PromQL"},
	FormulaField("target_tracking.metric.formula"),
	InputField("target_tracking.metric.inputs"),
	{Flag: "period", Path: "target_tracking.period", Usage: "time between evaluations of the metric (default 15s; with --per-instance 5s)"},
	{Flag: "scale-in-window", Path: "target_tracking.scale_in_window",
		Usage: "scale in to the highest recommendation of this time (default 60s; with --per-instance 30s to 75s, by the launch time)"},

	{Flag: "cron", Path: "window.cron", Usage: "cron `expression` for the starts of a window"},
	{Flag: "time-zone", Path: "window.time_zone",
		Usage: "IANA `name` of the time zone of --cron or of the daily pattern of the load (default UTC)"},
	{Flag: "duration", Path: "window.duration", Usage: "with --cron: how long the window lasts"},
	{Flag: "capacity", Path: "window.capacity", Usage: "with --cron: least capacity during the window"},

	{Flag: "spare", Path: "spare", Usage: "capacity that is added to the recommendation"},
	{Flag: "max-scale-in", Path: "max_scale_in", Parse: parseMaxScaleIn,
		Usage: "most that leaves within a window (default 60s), as `N[%][,window=DURATION]`"},
	{Flag: "when-blind", Path: "when_blind", Parse: parseWhenBlind,
		Usage: "recommendation after a time (default 5m) without data, as `POLICY[,capacity=N][,after=DURATION]`: HOLD, FALLBACK, MAX"},
	{Flag: "from-queue", Path: "from_queue",
		Usage: "with --target or --latency: also grow to the size that the built-in balancer's queue asks for (default true)"},
	{Flag: "mode", Path: "mode", Usage: "whether the recommendation counts, or is only shown (default ACTIVE)"},

	{Flag: "adjustment-type", Path: "simple.adjustment_type", Preset: "CHANGE_IN_CAPACITY",
		Usage: "meaning of --adjustment and --step (default CHANGE_IN_CAPACITY)"},
	{Flag: "adjustment", Path: "simple.adjustment", Usage: "number of instances, or percentage; negative to remove instances"},
	{Flag: "min-adjustment-magnitude", Path: "simple.min_adjustment_magnitude",
		Usage: "smallest number of instances that a change by percentage adds or removes"},
	{Flag: "cooldown", Path: "simple.cooldown", Usage: "time after the change in which alarms are refused (default: the group's)"},
	{Flag: "rounding", Path: "simple.rounding", Usage: "how a fraction of an instance is rounded (DEFAULT: down, but not to 0)"},
	{Flag: "step", Path: "step.steps", Parse: parseStep,
		Usage: "step as `[LOWER]:[UPPER]=ADJUSTMENT`, with bounds relative to the alarm's threshold; may be repeated"},
	{Flag: "warmup", Path: "step.warmup", Usage: "with --step: how long new instances count as warming (default: the group's)"},

	{Flag: "enabled", Path: "enabled", Usage: "whether the rule acts or can be executed (default true)"},
	labelsField,
}

// parseStep reads [LOWER]:[UPPER]=ADJUSTMENT.
func parseStep(s string) (proto.Message, error) {
	bounds, adjustment, hasAdjustment := strings.Cut(s, "=")
	lower, upper, hasBounds := strings.Cut(bounds, ":")
	if !hasAdjustment || !hasBounds {
		return nil, fmt.Errorf("expected [LOWER]:[UPPER]=ADJUSTMENT, such as 0:10=1 or 10:=3, got %q", s)
	}
	n, err := ParseInt32(adjustment)
	if err != nil {
		return nil, fmt.Errorf("adjustment: %w", err)
	}
	step := &pb.StepRule_Step{Adjustment: &n}
	if step.LowerBound, err = parseBound(lower); err != nil {
		return nil, err
	}
	step.UpperBound, err = parseBound(upper)
	return step, err
}

// parseBound returns nil for an open bound.
func parseBound(s string) (*float64, error) {
	if s == "" {
		return nil, nil
	}
	bound, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return nil, fmt.Errorf("bound %q is not a number", s)
	}
	return &bound, nil
}

// parseMaxScaleIn reads N[%][,window=DURATION].
func parseMaxScaleIn(s string) (proto.Message, error) {
	amount, options, err := cutOptions(s, "window")
	if err != nil {
		return nil, err
	}
	amount, isPercent := strings.CutSuffix(amount, "%")
	n, err := ParseInt32(amount)
	if err != nil {
		return nil, err
	}
	limit := &pb.Rule_MaxScaleIn{Count: n}
	if isPercent {
		limit = &pb.Rule_MaxScaleIn{Percent: n}
	}
	if window, ok := options["window"]; ok {
		limit.Window, err = parseDuration(window)
	}
	return limit, err
}

// parseWhenBlind reads POLICY[,capacity=N][,after=DURATION].
func parseWhenBlind(s string) (proto.Message, error) {
	policy, options, err := cutOptions(s, "capacity", "after")
	if err != nil {
		return nil, err
	}
	b := &pb.Rule_WhenBlind{}
	if b.Policy, err = ParseEnum[pb.Rule_WhenBlind_Policy](policy); err != nil {
		return nil, err
	}
	if capacity, ok := options["capacity"]; ok {
		if b.Capacity, err = ParseInt32(capacity); err != nil {
			return nil, fmt.Errorf("capacity: %w", err)
		}
	}
	if after, ok := options["after"]; ok {
		b.After, err = parseDuration(after)
	}
	return b, err
}

// cutOptions splits VALUE[,KEY=VALUE]..., and refuses other keys than the known ones.
func cutOptions(s string, known ...string) (value string, options map[string]string, err error) {
	parts := strings.Split(s, ",")
	options = map[string]string{}
	for _, option := range parts[1:] {
		key, text, _ := strings.Cut(option, "=")
		if !slices.Contains(known, key) {
			return "", nil, fmt.Errorf("unknown option %q: expected %s", key, strings.Join(known, " or "))
		}
		options[key] = text
	}
	return parts[0], options, nil
}
