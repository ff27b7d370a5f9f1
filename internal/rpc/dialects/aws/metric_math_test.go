package aws

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling/formula"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// mathOf returns the pushed metrics a and b, and the expressions e1, e2 and so on. e1 returns data.
func mathOf(expressions ...string) (queries mathQueries) {
	for _, id := range []string{"a", "b"} {
		s := &mathStat{Stat: "Average"}
		s.Metric.Namespace = "Shop"
		s.Metric.MetricName = id
		s.Metric.Dimensions = []metricDimension{{metricGroupDimension, "web"}}
		queries = append(queries, mathQuery{Id: id, MetricStat: s, ReturnData: new(false)})
	}
	for i, text := range expressions {
		queries = append(queries, mathQuery{Id: fmt.Sprint("e", i+1), Expression: text, ReturnData: new(i == 0)})
	}
	return queries
}

func TestMetricMathYieldsTheValuesOfCloudWatch(t *testing.T) {
	values := map[string]float64{"a": 12, "b": 4}
	for text, want := range map[string]float64{
		"a": 12, "a/b": 3, "a - b - 1": 7, "a - (b - 1)": 9, "(a + b) * (a - b)": 128, "a + b * 2": 20, "b^2": 16, "-a + 1.5e1": 3, "a - -b": 16,
		"a > b": 1, "(a > b) + (a == b)": 1, "a > 20 OR b <= 4": 1, "a > 1 AND b != 4": 0, "a AND b": 1, "a - 12 || b - 4": 0,
		"IF(a > b, a, b)": 12, "IF(a - 12, 1, b)": 4, "IF(e2, a, 0) + 1": 13, "IF(a < b, 1, IF(b > 1 && a > 1, 2, 3))": 2, "e2 * a": 12,
		"MAX([a, b, 20])": 20, "MIN([a, b])": 4, "MAX([a])": 12, "SUM([a, b]) / 2": 8, "1 / AVG(METRICS())": 0.125,
		"ABS(b - a)": 8, "CEIL(a / 5)": 3, "FLOOR(a / 5)": 2,
	} {
		m, err := mathOf(text, "a >= b").native("Metrics", "web")
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		ids := slices.Sorted(maps.Keys(m.Inputs))
		compiled, err := formula.Compile(m.Formula, ids)
		if err != nil {
			t.Errorf("%s is %s: %v", text, m.Formula, err)
			continue
		}
		var inputs []float64
		for _, id := range ids {
			inputs = append(inputs, values[id])
		}
		if got, _ := compiled.Evaluate(inputs); got != want {
			t.Errorf("%s is %s, which yields %v, want %v", text, m.Formula, got, want)
		}
	}
}

func TestAnExpressionWithoutAFormulaIsRefusedWithItsPlace(t *testing.T) {
	const first = "Metrics.3.Expression cannot be translated at character "
	doubling := []string{}
	for i := 2; i <= 18; i++ {
		doubling = append(doubling, fmt.Sprintf("e%d+e%[1]d+e%[1]d+e%[1]d", i))
	}
	for want, queries := range map[string]mathQueries{
		first + "5: this call of FILL": mathOf("b / FILL(a, 0)"),
		first + "1: this call of MAX":  mathOf("MAX(a)"),
		first + "1: this call of MIN":  mathOf("MIN([])"),
		first + "1: this call of IF":   mathOf("IF(a > 1, a)"),
		first + "15: no query has":     mathOf("a AND b OR a> c"),
		first + "3: % is not":          mathOf("a % 2"),
		first + "5: unexpected":        mathOf("a + )"),
		first + "1: this is not":       mathOf(`"a"`),
		"Metrics.4.Expression cannot be translated at character 1: this call of RATE": mathOf("e2", "RATE(a)"),
		"Metrics.3.Expression depends on itself":                                      mathOf("e2", "e1 + a"),
		"more than 1000 bytes":                                                        mathOf(append(doubling, "a")...),
		"its formula has more":                                                        mathOf(strings.Repeat("a<(", 100) + "a" + strings.Repeat(")<a", 100)),
		"at most 2048 bytes":                                                          mathOf(strings.Repeat("(", 3000)),
		"Metrics.3.Expression or MetricStat":                                          mathOf(""),
		"ReturnData false in all items but one":                                       mathOf(),
		"Metrics.4.Id must be unique":                                                 append(mathOf("a"), mathOf()...),
	} {
		if _, err := queries.native("Metrics", "web"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// mathMembers returns the members of a query. Its metric is NAMESPACE:NAME:STAT:DIMENSION:VALUE.
func mathMembers(prefix string, n int, id, metric string) string {
	p := strings.Split(metric, ":")
	return strings.ReplaceAll(fmt.Sprintf(" @Id=%s @ReturnData=false @MetricStat.Period=60 @MetricStat.Metric.Namespace=%s "+
		"@MetricStat.Metric.MetricName=%s @MetricStat.Stat=%s @MetricStat.Metric.Dimensions.member.1.Name=%s "+
		"@MetricStat.Metric.Dimensions.member.1.Value=%s ", id, p[0], p[1], p[2], p[3], p[4]), "@", fmt.Sprintf("%sMetrics.member.%d.", prefix, n))
}

func TestAPolicyWithMetricMathTracksAFormula(t *testing.T) {
	f := newPolicyFixture(t)
	const tracking = "PolicyType=TargetTrackingScaling T~TargetValue=100 "
	const result = "C~Metrics.member.3.Id=e1 C~Metrics.member.3.Expression=m1/m2 C~Metrics.member.3.Label=backlog"
	size := mathMembers("C~", 2, "m2", "AWS/AutoScaling:GroupInServiceInstances:Average:AutoScalingGroupName:web")
	members := tracking + mathMembers("C~", 1, "m1", "Shop:Jobs:Average:AutoScalingGroupName:web") + size + result
	rule := func() *pb.Rule {
		return rpctest.OK[*pb.Rule](t)(f.api.GetRule(t.Context(), &pb.GetRuleRequest{Name: rpctest.Web + "/rules/queue"}))
	}
	f.putPolicy("queue", members)
	f.wantNative(rule().GetTargetTracking(), `formula:"m1/m2" name:"Shop/Jobs" source:"group"name:"in_service" period:{seconds:60} !group:`)
	f.wantEchoed(f.web("DescribePolicies", ""), members)

	for metric, text := range map[string]string{
		"AWS/SQS:ApproximateNumberOfMessagesVisible:Sum:QueueName:jobs": "Metrics.1.MetricStat.MetricName",
		"Shop:Jobs:Average:QueueName:jobs":                              "Metrics.1.MetricStat.Dimensions",
		"Shop:Jobs:Sum:AutoScalingGroupName:web":                        "inputs[m1].statistic",
		"AWS/AutoScaling:GroupMaxSize:Sum:AutoScalingGroupName:web":     "Metrics.1.MetricStat.Stat",
	} {
		f.webRefuses("ValidationError", text, "PutScalingPolicy", "PolicyName=queue "+tracking+mathMembers("C~", 1, "m1", metric)+size+result)
	}
	f.webRefuses("ValidationError", "cannot be sent with", "PutScalingPolicy", "PolicyName=queue C~Namespace=Shop "+members)
	f.webRefuses("ValidationError", "same Period", "PutScalingPolicy", "PolicyName=queue C~Metrics.member.3.Period=10 "+members)

	f.putPolicy("queue", tracking+"P~PredefinedMetricType=ASGAverageCPUUtilization")
	f.wantNative(rule().GetTargetTracking(), "!formula period:{seconds:15}")
}

func TestAlarmsWatchTheErrorsAndLatencyOfATargetGroup(t *testing.T) {
	f := newPolicyFixture(t)
	const target = "Namespace=AWS/ApplicationELB Dimensions.member.1.Name=TargetGroup Dimensions.member.1.Value=targetgroup/front/73e2 "
	const errors = alarmBasics + target + "MetricName=HTTPCode_Target_5XX_Count Statistic=Sum "
	refuses := func(text, members string) {
		t.Helper()
		f.refused("ValidationError", text, "monitoring", "PutMetricAlarm", strings.Fields(members)...)
	}
	refuses("belongs to 0 groups", errors)
	f.web("AttachLoadBalancerTargetGroups", "TargetGroupARNs.member.1="+groupPoolARN)
	for members, native := range map[string]string{
		errors: `source:"balancer"name:"errors" threshold:8.33`,
		alarmBasics + target + "MetricName=TargetResponseTime ExtendedStatistic=p99": `name:"latency_p99" threshold:1000`,
	} {
		f.watch("PutMetricAlarm", members)
		f.wantNative(f.alarm("web"), native)
		f.wantEchoed(f.watch("DescribeAlarms", ""), members)
	}
	action := " AlarmActions.member.1=" + f.putPolicy("add", policyAddOne)
	refuses("p50 and p99", alarmBasics+target+"MetricName=TargetResponseTime Statistic=Average"+action)
	f.create("other")
	other := xmlText(f.do("PutScalingPolicy", strings.Fields("AutoScalingGroupName=other PolicyName=add "+policyAddOne)...), "PolicyARN")
	refuses("belongs to the group web", errors+"AlarmActions.member.1="+other)

	share := strings.Replace(alarmBasics, "Period=120 ", "", 1) + "Metrics.member.3.Id=e1 Metrics.member.3.Expression=100*bad/all" +
		mathMembers("", 1, "bad", "AWS/ApplicationELB:HTTPCode_Target_5XX_Count:Sum:TargetGroup:targetgroup/front/73e2") +
		mathMembers("", 2, "all", "AWS/ApplicationELB:RequestCount:Sum:TargetGroup:targetgroup/front/73e2")
	refuses("cannot be sent with", share+"Period=60")
	f.watch("PutMetricAlarm", share)
	f.wantNative(f.alarm("web"), `formula:"(100*(bad*60))/(all*60)" name:"requests" threshold:1000 period:{seconds:60}`)
	described := f.watch("DescribeAlarms", "")
	f.wantEchoed(described, share)
	f.wantTexts(described, "Period", "60", "60")

	edited := f.alarm("web")
	edited.Metric.Formula = "bad / all"
	rpctest.OK[*pb.AlarmTask](t)(f.api.UpdateAlarmTask(t.Context(),
		&pb.UpdateAlarmTaskRequest{AlarmTask: edited, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"metric"}}}))
	f.wantParts(f.watch("DescribeAlarms", ""), "!<Metrics>", "<MetricName>bad / all<", "<Period>60<")
}

func TestAnInputMayBeOfAnotherGroup(t *testing.T) {
	m, err := mathOf("a + b").native("Metrics", "workers")
	if err != nil || m.Inputs["a"].GetGroup() != "web" {
		t.Errorf("%v, %v", m, err)
	}
}
