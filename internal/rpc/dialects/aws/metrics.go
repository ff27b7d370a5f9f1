package aws

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	metricMinute         = 60 // seconds
	metricGroupDimension = "AutoScalingGroupName"
	metricAWSPrefix      = "AWS/"
	metricELB            = "AWS/ApplicationELB"
	metricLatency        = "latency_"
	metricUnmeasured     = "unmeasured/" // makes a pushed metric of one that only AWS has
)

// metricOfAWS is a metric of AWS that a native source measures.
type metricOfAWS struct {
	namespace, name string
	source, native  string
	isRate          bool // natively per second, in AWS per minute
	isCount         bool // AWS has it only as the Sum of a period
}

var (
	metricCPU               = metricOfAWS{namespace: "AWS/EC2", name: "CPUUtilization", source: "provider", native: "cpu_utilization"}
	metricRequestsPerTarget = metricOfAWS{metricELB, "RequestCountPerTarget", "balancer", "requests_per_target", true, true}
	// metricsPredefined has such metrics under their names in target tracking.
	metricsPredefined = dialects.Enum[metricOfAWS]{
		"ASGAverageCPUUtilization": metricCPU,
		"ASGAverageNetworkIn":      {"AWS/EC2", "NetworkIn", "provider", "network_in", true, false},
		"ASGAverageNetworkOut":     {"AWS/EC2", "NetworkOut", "provider", "network_out", true, false},
		"ALBRequestCountPerTarget": metricRequestsPerTarget,
	}
	// metricsOfPools are the others. A latency has a native metric for each percentile.
	metricsOfPools = []metricOfAWS{
		{metricELB, "RequestCount", "balancer", "requests", true, true},
		{metricELB, "HTTPCode_Target_5XX_Count", "balancer", "errors", true, true},
		{metricELB, "TargetResponseTime", "balancer", metricLatency + "p50", false, false},
		{metricELB, "TargetResponseTime", "balancer", metricLatency + "p99", false, false},
	}
	metricStatistics = dialects.Enum[pb.Metric_Statistic]{
		"Average": pb.Metric_AVERAGE, "Minimum": pb.Metric_MINIMUM, "Maximum": pb.Metric_MAXIMUM, "Sum": pb.Metric_SUM,
		"p50": pb.Metric_P50, "p90": pb.Metric_P90, "p99": pb.Metric_P99,
	}
)

func (k metricOfAWS) is(m *pb.Metric) bool {
	return k.source == m.GetSource() && k.native == m.GetName()
}

func (k metricOfAWS) isOfPools() bool { return k.source == "balancer" }

// percentile returns the statistic that a latency stands for, and "" for other metrics.
func (k metricOfAWS) percentile() string {
	_, percentile, _ := strings.Cut(k.native, metricLatency)
	return percentile
}

// divisor turns a value of AWS, for a period in seconds, into the native one.
func (k metricOfAWS) divisor(period int32) float64 {
	switch {
	case k.isCount:
		return float64(period)
	case k.isRate:
		return metricMinute
	}
	return 1
}

func metricFind(matches func(metricOfAWS) bool) metricOfAWS {
	for _, k := range slices.AppendSeq(slices.Clone(metricsOfPools), maps.Values(metricsPredefined)) {
		if matches(k) {
			return k
		}
	}
	return metricOfAWS{}
}

// metricKnown returns the zero value for a metric that AWS lacks.
func metricKnown(m *pb.Metric) metricOfAWS {
	return metricFind(func(k metricOfAWS) bool { return k.is(m) })
}

// metricValue returns a native value in the unit of AWS. What was sent wins, since a division and a multiplication round.
func metricValue(sent, native, divisor float64) float64 {
	if sent/divisor == native {
		return sent
	}
	return native * divisor
}

// metricCheckSteps refuses steps that an alarm would choose wrongly: their bounds are per minute, its values per second.
func metricCheckSteps(member string, m *pb.Metric, r *pb.Rule) error {
	hasBound := func(s *pb.StepRule_Step) bool { return s.GetLowerBound() != 0 || s.GetUpperBound() != 0 }
	if k := metricKnown(m); k.isRate && slices.ContainsFunc(r.GetStep().GetSteps(), hasBound) {
		return dialects.Refuse(member, "is not supported: an alarm on %s can execute only steps whose bounds are 0; "+
			"use an alarm and a policy for each step", k.name)
	}
	return nil
}

type metricDimension struct {
	Name, Value string `as:"required"`
}

// metricSelector is how alarms and customized specifications name a metric.
type metricSelector struct {
	Namespace, MetricName string            `as:"spelling"`
	Dimensions            []metricDimension `as:"spelling"`
	Statistic             string            `as:"spelling"`
}

func (s metricSelector) predefined(statistic string) metricOfAWS {
	return metricFind(func(k metricOfAWS) bool {
		return k.namespace == s.Namespace && k.name == s.MetricName && cmp.Or(k.percentile(), statistic) == statistic
	})
}

// isSent reports whether a request names a metric in this way, and not by metric math.
func (s metricSelector) isSent() bool {
	return s.Namespace+s.MetricName+s.Statistic != "" || len(s.Dimensions) > 0
}

// isUnmeasured reports whether only AWS has the metric. Its services have capitals, unlike the sources in metricSelectorOf.
func (s metricSelector) isUnmeasured() bool {
	service, ofAWS := strings.CutPrefix(s.Namespace, metricAWSPrefix)
	return ofAWS && service != strings.ToLower(service) && s.predefined(s.Statistic).source == ""
}

// metricSplit returns the group that dimensions name, and the others as they follow the name of a pushed metric.
func metricSplit(dimensions []metricDimension) (group, others string) {
	var parts []string
	for _, d := range dimensions {
		if d.Name == metricGroupDimension && group == "" {
			group = d.Value
		} else {
			parts = append(parts, ","+d.Name+"="+d.Value)
		}
	}
	slices.Sort(parts)
	return group, strings.Join(parts, "")
}

// native returns the metric of a group, and the divisor of its values. Errors name members that begin with prefix.
func (s metricSelector) native(prefix, statistic, group string, period int32) (*pb.Metric, float64, error) {
	named, others := metricSplit(s.Dimensions)
	k := s.predefined(statistic)
	m, err := &pb.Metric{Source: k.source, Name: k.native}, error(nil)
	switch m.Statistic, err = metricStatistics.Parse(prefix+"Statistic", statistic); {
	case s.Namespace == "" || s.MetricName == "":
		err = dialects.Refuse(prefix+"Namespace", "and MetricName are required, or else Metrics")
	case err != nil:
	case statistic == "":
		err = dialects.Refuse(prefix+"Statistic", "is required")
	case k.source == "" && strings.HasPrefix(s.Namespace, metricAWSPrefix):
		err = dialects.Refuse(prefix+"MetricName", "%.255q of %.255q is not measured; there are CPUUtilization, NetworkIn and NetworkOut "+
			"of AWS/EC2; RequestCount, RequestCountPerTarget, HTTPCode_Target_5XX_Count, and p50 and p99 of TargetResponseTime "+
			"of AWS/ApplicationELB; and what PutMetricData sends", s.MetricName, s.Namespace)
	case group == "" || named != group && (named != "" || !k.isOfPools()):
		err = dialects.Refuse(prefix+"Dimensions", "must have %s, with the group of the policy", metricGroupDimension)
	case k.source == "":
		m.Source, m.Name = autoscaling.MetricSourcePush, s.Namespace+"/"+s.MetricName+others
	case k.isCount != (m.Statistic == pb.Metric_SUM):
		err = dialects.Refuse(prefix+"Statistic", "%s is not supported for %s", statistic, k.name)
	case k.isOfPools():
		m.Statistic = pb.Metric_AVERAGE
	case others != "":
		err = dialects.Refuse(prefix+"Dimensions", "of %s must be only %s", k.name, metricGroupDimension)
	}
	return m, k.divisor(period), err
}

// metricSelectorOf words a native metric. One that AWS cannot name gets a namespace that is refused when it is sent back.
func metricSelectorOf(m *pb.Metric, group string) metricSelector {
	s := metricSelector{
		Namespace:  metricAWSPrefix + cmp.Or(m.GetSource(), "formula"),
		MetricName: cmp.Or(m.GetFormula(), m.GetName(), m.GetQuery(), m.GetSource()),
		Dimensions: []metricDimension{{metricGroupDimension, group}},
		Statistic:  metricStatistics.Word(cmp.Or(m.GetStatistic(), pb.Metric_AVERAGE)),
	}
	parts := strings.Split(m.GetName(), ",")
	if k := metricKnown(m); k.source != "" {
		s.Namespace, s.MetricName = k.namespace, k.name
		if k.isCount && s.Statistic == "Average" {
			s.Statistic = "Sum"
		}
		s.Statistic = cmp.Or(k.percentile(), s.Statistic)
	} else if slash := strings.LastIndexByte(parts[0], '/'); slash > 0 && m.GetSource() == autoscaling.MetricSourcePush {
		s.Namespace, s.MetricName = parts[0][:slash], parts[0][slash+1:]
		for _, part := range parts[1:] {
			name, value, _ := strings.Cut(part, "=")
			s.Dimensions = append(s.Dimensions, metricDimension{name, value})
		}
	}
	return s
}
