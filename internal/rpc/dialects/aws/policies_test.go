package aws

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	policyAddOne     = "AdjustmentType=ChangeInCapacity ScalingAdjustment=1"
	policyTwoSteps   = "PolicyType=StepScaling AdjustmentType=ChangeInCapacity " + policyLowStep + policyHighStep
	policyLowStep    = "StepAdjustments.member.1.MetricIntervalLowerBound=0 StepAdjustments.member.1.MetricIntervalUpperBound=10 "
	policyHighStep   = "StepAdjustments.member.1.ScalingAdjustment=1 " + policySecondStep
	policySecondStep = "StepAdjustments.member.2.MetricIntervalLowerBound=10 StepAdjustments.member.2.ScalingAdjustment=3"
)

// policyMembers splits members at spaces, and expands the abbreviations of long paths.
func policyMembers(members string) []string {
	return strings.Fields(strings.NewReplacer(
		"T~", "TargetTrackingConfiguration.", "P~", "TargetTrackingConfiguration.PredefinedMetricSpecification.",
		"C~", "TargetTrackingConfiguration.CustomizedMetricSpecification.", "F~", "PredictiveScalingConfiguration.",
		"M~", "PredictiveScalingConfiguration.MetricSpecifications.member.1.",
	).Replace(members))
}

// policyFixture has the group "web" of 0 to 5 instances.
type policyFixture struct{ groupFixture }

func newPolicyFixture(t *testing.T) policyFixture {
	f := policyFixture{newGroupFixture(t)}
	f.create("web")
	return f
}

// web sends a request about the group "web" that must succeed.
func (f policyFixture) web(action, members string) string {
	f.t.Helper()
	return f.do(action, append(policyMembers(members), groupWeb)...)
}

// webRefuses checks that a request about the group "web" fails, and writes nothing.
func (f policyFixture) webRefuses(code, text, action, members string) {
	f.t.Helper()
	before := f.Index
	f.refused(code, text, "autoscaling", action, append(policyMembers(members), groupWeb)...)
	if f.Index != before {
		f.t.Errorf("%s %s has changed the state", action, members)
	}
}

// wantEchoed checks that a description has the value of each member.
func (f policyFixture) wantEchoed(body, members string) {
	f.t.Helper()
	for _, member := range policyMembers(members) {
		path, value, _ := strings.Cut(member, "=")
		element := path[strings.LastIndexByte(path, '.')+1:]
		if element[0] <= '9' {
			element = "member"
		}
		if !slices.Contains(xmlTexts(body, element), value) {
			f.t.Errorf("want %s in\n%s", member, body)
		}
	}
}

// wantNative checks parts of a message in the text format, without spaces.
func (f policyFixture) wantNative(m proto.Message, parts string) {
	f.t.Helper()
	f.wantParts(strings.Join(strings.Fields(prototext.Format(m)), ""), strings.Fields(parts)...)
}

func (f policyFixture) rule(id string) *pb.Rule {
	f.t.Helper()
	return rpctest.OK[*pb.Rule](f.t)(f.api.GetRule(f.t.Context(), &pb.GetRuleRequest{Name: rpctest.Web + "/rules/" + id}))
}

func (f policyFixture) putPolicy(name, members string) (arn string) {
	f.t.Helper()
	return xmlText(f.web("PutScalingPolicy", "PolicyName="+name+" "+members), "PolicyARN")
}

// Each case replaces the policy before it, so the cases also change its type.
func TestPoliciesActAndAreReadBack(t *testing.T) {
	f := newPolicyFixture(t)
	const tracking, predictive = "PolicyType=TargetTrackingScaling ", "PolicyType=PredictiveScaling "
	for _, tt := range []struct{ members, native, absent string }{
		{policyAddOne, "simple:{ adjustment:1 enabled:true", "Cooldown"},
		{
			"PolicyType=SimpleScaling AdjustmentType=PercentChangeInCapacity ScalingAdjustment=-20 MinAdjustmentMagnitude=2 Cooldown=0 Enabled=false",
			"PERCENT_CHANGE adjustment:-20 min_adjustment_magnitude:2 cooldown:{} enabled:false", "EstimatedInstanceWarmup",
		},
		{policyTwoSteps + " MetricAggregationType=Maximum EstimatedInstanceWarmup=90", "lower_bound:10adjustment:3 warmup:{seconds:90}", "Cooldown"},
		{
			tracking + "P~PredefinedMetricType=ASGAverageCPUUtilization T~TargetValue=40.5 T~DisableScaleIn=true EstimatedInstanceWarmup=30",
			"cpu_utilization target:40.5 predictive:false disable_scale_in:true", "MetricAggregationType",
		},
		{
			predictive + "M~TargetValue=32 M~PredefinedMetricPairSpecification.PredefinedMetricType=ASGCPUUtilization F~Mode=ForecastOnly",
			"target:32 predictive:true headroom:0 OBSERVE disable_scale_in:true", "TargetTrackingConfiguration",
		},
		{
			tracking + "P~PredefinedMetricType=ALBRequestCountPerTarget P~ResourceLabel=app/a/1/targetgroup/b/2 T~TargetValue=1000",
			"requests_per_target target:16.66 !OBSERVE !disable_scale_in", "EstimatedInstanceWarmup",
		},
		{
			tracking + "C~Namespace=Shop C~MetricName=Jobs C~Statistic=Average C~Unit=Count C~Period=30 T~TargetValue=7 " +
				"C~Dimensions.member.1.Name=Queue C~Dimensions.member.1.Value=a " +
				"C~Dimensions.member.2.Name=AutoScalingGroupName C~Dimensions.member.2.Value=web",
			`source:"push" name:"Shop/Jobs,Queue=a" period:{seconds:30}`, "PredefinedMetricType",
		},
		{
			predictive + "M~TargetValue=50 M~PredefinedScalingMetricSpecification.PredefinedMetricType=ASGAverageCPUUtilization " +
				"M~PredefinedLoadMetricSpecification.PredefinedMetricType=ASGTotalCPUUtilization F~Mode=ForecastAndScale " +
				"F~SchedulingBufferTime=10 F~MaxCapacityBreachBehavior=HonorMaxCapacity",
			"target:50 !OBSERVE", "PredefinedMetricPairSpecification",
		},
		{"AdjustmentType=ExactCapacity ScalingAdjustment=0", "EXACT_CAPACITY adjustment:0", "PredictiveScalingConfiguration"},
	} {
		arn := f.putPolicy("p", tt.members)
		f.wantNative(f.rule("p"), tt.native)
		body := f.web("DescribePolicies", "PolicyNames.member.1=p")
		f.wantEchoed(body, tt.members+" PolicyARN="+arn)
		f.wantParts(body, "!<"+tt.absent+">")
	}
}

func TestPoliciesShowNativeChangesAsDrift(t *testing.T) {
	f := newPolicyFixture(t)
	f.putPolicy("p", "PolicyType=TargetTrackingScaling P~PredefinedMetricType=ASGAverageCPUUtilization T~TargetValue=40")
	for _, tt := range []struct {
		metric *pb.Metric
		want   string
	}{
		{&pb.Metric{Source: "provider", Name: "network_in"}, "PredefinedMetricType=ASGAverageNetworkIn TargetValue=120"},
		{&pb.Metric{Name: "A/B/Jobs,Queue=a"}, "Namespace=A/B MetricName=Jobs Name=Queue Value=web TargetValue=2"},
		{&pb.Metric{Source: "provider", Name: "memory_utilization"}, "Namespace=AWS/provider MetricName=memory_utilization"},
	} {
		r := f.rule("p")
		r.GetTargetTracking().Metric, r.GetTargetTracking().Target = tt.metric, new(2.0)
		mask := &fieldmaskpb.FieldMask{Paths: []string{"target_tracking"}}
		rpctest.OK[*pb.Rule](t)(f.api.UpdateRule(t.Context(), &pb.UpdateRuleRequest{Rule: r, UpdateMask: mask}))
		f.wantEchoed(f.web("DescribePolicies", ""), tt.want)
	}
}

func TestPolicyRefusals(t *testing.T) {
	f := newPolicyFixture(t)
	const (
		tracking   = "PolicyType=TargetTrackingScaling T~TargetValue=5 "
		predictive = "PolicyType=PredictiveScaling M~TargetValue=5 M~PredefinedMetricPairSpecification.PredefinedMetricType="
	)
	for members, text := range map[string]string{
		"PolicyType=Magic":                       "PolicyType must be one of",
		"AdjustmentType=ChangeInCapacity":        "ScalingAdjustment is required",
		policyTwoSteps + " Cooldown=5":           "Cooldown is not supported",
		policyAddOne + " T~TargetValue=5":        "TargetTrackingConfiguration is not supported",
		tracking:                                 "PredefinedMetricSpecification or",
		tracking + "P~PredefinedMetricType=Disk": "PredefinedMetricType must be one of",
		tracking + "C~Namespace=Shop C~MetricName=Jobs C~Statistic=Average":              "must have AutoScalingGroupName",
		tracking + "C~Namespace=AWS/SQS C~MetricName=Jobs C~Statistic=Average":           "is not measured",
		tracking + "C~Metrics.member.1.Id=m1":                                            "Metrics.1.Expression or MetricStat",
		predictive + "ASGNetworkIn":                                                      "MetricSpecifications must have",
		predictive + "ASGCPUUtilization F~MaxCapacityBreachBehavior=IncreaseMaxCapacity": "other than HonorMaxCapacity",
	} {
		f.webRefuses("ValidationError", text, "PutScalingPolicy", "PolicyName=p "+members)
	}
	f.webRefuses("ValidationError", "not found", "DeletePolicy", "PolicyName=p")
	f.refused("ValidationError", "not found", "autoscaling", "DescribePolicies", "AutoScalingGroupName=none")
	f.refused("ValidationError", "AutoScalingGroupName must", "autoscaling", "ExecutePolicy", "PolicyName=p")
}

func TestPoliciesAreSelectedExecutedAndDeleted(t *testing.T) {
	f := newPolicyFixture(t)
	f.create("Other <&>")
	add, steps := f.putPolicy("Add<1>", policyAddOne), f.putPolicy("steps", policyTwoSteps+" Cooldown=0")
	other := xmlText(f.do("PutScalingPolicy", append(policyMembers(policyAddOne), "AutoScalingGroupName=Other <&>", "PolicyName=Add<1>")...), "PolicyARN")
	if got := f.pages("DescribePolicies", "PolicyARN"); len(got) != 3 {
		t.Errorf("the pages have %q", got)
	}
	f.wantTexts(f.do("DescribePolicies", "PolicyNames.member.1="+other), "AutoScalingGroupName", "Other <&>")
	f.wantTexts(f.web("DescribePolicies", "PolicyTypes.member.1=StepScaling"), "PolicyARN", steps)
	f.webRefuses("ValidationError", "MetricValue", "ExecutePolicy", "PolicyName=steps")
	f.web("ExecutePolicy", "PolicyName=steps MetricValue=75 BreachThreshold=60")
	f.Drive()
	f.do("ExecutePolicy", "PolicyName="+add)
	f.Drive()
	f.refused("ScalingActivityInProgress", "", "autoscaling", "ExecutePolicy", "PolicyName="+add, "HonorCooldown=true")
	f.wantNative(f.native(), "desired_capacity:4")
	f.do("DeletePolicy", "PolicyName="+other)
	f.web("DeletePolicy", "PolicyName=steps")
	f.wantTexts(f.do("DescribePolicies"), "PolicyARN", add)
}

func TestScheduledActions(t *testing.T) {
	f := newPolicyFixture(t)
	const start, end = "2100-01-01T00:00:00.000Z", "2101-01-01T00:00:00.000Z"
	describe := func(members string) string { return f.web("DescribeScheduledActions", members) }
	for _, tt := range []struct{ members, native, absent string }{
		{"Recurrence=@daily TimeZone=Europe/Berlin MinSize=0 MaxSize=4 EndTime=" + end, `cron:"@daily" Berlin max_size:4 end_time`, "DesiredCapacity"},
		{"StartTime=" + start + " EndTime=" + end + " DesiredCapacity=0", "!cron !end_time desired_capacity:0", "TimeZone"},
		{"StartTime=" + start + " Recurrence=@weekly MinSize=1", "weekly !end_time", "EndTime"},
	} {
		f.web("PutScheduledUpdateGroupAction", "ScheduledActionName=night "+tt.members)
		request := &pb.GetScheduledTaskRequest{Name: rpctest.Web + "/scheduledTasks/night"}
		f.wantNative(rpctest.OK[*pb.ScheduledTask](t)(f.api.GetScheduledTask(t.Context(), request)), tt.native)
		f.wantEchoed(describe("ScheduledActionNames.member.1=night"), tt.members)
		f.wantParts(describe(""), "!<"+tt.absent+">", ":scheduledActionName/night<")
	}
	f.wantTexts(describe("StartTime="+start+" EndTime="+end), "ScheduledActionName", "night")
	f.wantTexts(describe("StartTime="+end)+describe("EndTime=2099-01-01T00:00:00Z"), "ScheduledActionName")
	for members, text := range map[string]string{
		"MinSize=1": "start_time", "Recurrence=@daily": "capacity", "Recurrence=often MinSize=1": "cron",
		"MinSize=1 StartTime=" + end + " EndTime=" + start: "EndTime",
	} {
		f.refused("ValidationError", text, "autoscaling", "PutScheduledUpdateGroupAction", append(policyMembers(members), groupWeb, "ScheduledActionName=x")...)
	}
	f.web("DeleteScheduledAction", "ScheduledActionName=night")
	f.webRefuses("ValidationError", "not found", "DeleteScheduledAction", "ScheduledActionName=night")
	f.wantTexts(describe(""), "ScheduledActionName")
}

func TestAPolicyThatOnlyObservesDoesSoAfterAnUpdate(t *testing.T) {
	f := newPolicyFixture(t)
	const tracking = "PolicyType=TargetTrackingScaling P~PredefinedMetricType=ASGAverageCPUUtilization T~TargetValue="
	f.putPolicy("cpu", tracking+"50")
	rpctest.OK[*pb.Rule](t)(f.api.UpdateRule(t.Context(), &pb.UpdateRuleRequest{
		Rule: &pb.Rule{Name: rpctest.Web + "/rules/cpu", Mode: pb.Rule_OBSERVE}, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"mode"}},
	}))
	f.putPolicy("cpu", tracking+"60")
	f.wantNative(f.rule("cpu"), "target:60 mode:OBSERVE")
}
