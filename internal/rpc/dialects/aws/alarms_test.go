package aws

import (
	"net/http"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	alarmBasics   = "AlarmName=busy Period=120 EvaluationPeriods=2 ComparisonOperator=GreaterThanThreshold Threshold=1000 "
	alarmOfWeb    = "Dimensions.member.1.Name=AutoScalingGroupName Dimensions.member.1.Value=web "
	alarmCPU      = alarmOfWeb + "Namespace=AWS/EC2 MetricName=CPUUtilization "
	alarmRequests = "Namespace=AWS/ApplicationELB MetricName=RequestCountPerTarget Statistic=Sum "
	alarmBusyARN  = "ResourceARN=arn:aws:cloudwatch:us-east-1:000000000000:alarm:busy "
)

func (f policyFixture) watch(action, members string) string {
	f.t.Helper()
	return f.ok("monitoring", action, strings.Fields(members)...)
}

func (f policyFixture) alarm(group string) *pb.AlarmTask {
	f.t.Helper()
	name := rpctest.Namespace + "/groups/" + group + "/alarmTasks/busy"
	return rpctest.OK[*pb.AlarmTask](f.t)(f.api.GetAlarmTask(f.t.Context(), &pb.GetAlarmTaskRequest{Name: name}))
}

func TestAlarmsActAndAreReadBack(t *testing.T) {
	f := newPolicyFixture(t)
	action := "AlarmActions.member.1=" + f.putPolicy("add", policyAddOne)
	for _, tt := range []struct{ members, native, absent string }{
		{
			alarmCPU + "Statistic=Maximum DatapointsToAlarm=1 ActionsEnabled=false AlarmDescription=<&> Unit=Percent TreatMissingData=ignore " + action,
			`cpu_utilization MAXIMUM threshold:1000 datapoints_to_alarm:1 enabled:false rules:"add"`, "ExtendedStatistic",
		},
		{alarmOfWeb + "Namespace=AWS/EC2 MetricName=NetworkIn Statistic=Average", "network_in threshold:16.66 !rules: enabled:true", "DatapointsToAlarm"},
		{
			alarmRequests + "Dimensions.member.1.Name=TargetGroup Dimensions.member.1.Value=targetgroup/a/1 " + action,
			"requests_per_target AVERAGE threshold:8.33", "AlarmDescription",
		},
		{alarmOfWeb + "Namespace=Shop MetricName=Wait ExtendedStatistic=p90", `name:"Shop/Wait" P90 datapoints_to_alarm:2`, "Statistic"},
	} {
		f.watch("PutMetricAlarm", alarmBasics+tt.members)
		f.wantNative(f.alarm("web"), tt.native)
		body := f.watch("DescribeAlarms", "AlarmNames.member.1=busy AlarmTypes.member.1=MetricAlarm")
		f.wantEchoed(body, alarmBasics+tt.members+" StateValue=INSUFFICIENT_DATA")
		f.wantParts(body, "!<"+tt.absent+">")
	}
	a := f.alarm("web")
	a.Metric, a.Threshold, a.Rules = &pb.Metric{Source: "provider", Name: "network_out"}, new(2.0), []string{"add"}
	mask := &fieldmaskpb.FieldMask{Paths: []string{"metric", "threshold", "rules"}}
	rpctest.OK[*pb.AlarmTask](t)(f.api.UpdateAlarmTask(t.Context(), &pb.UpdateAlarmTaskRequest{AlarmTask: a, UpdateMask: mask}))
	f.wantEchoed(f.watch("DescribeAlarms", ""), "MetricName=NetworkOut Statistic=Average Threshold=120 "+action)
}

func TestAlarmRefusals(t *testing.T) {
	f := newPolicyFixture(t)
	add, steps := "AlarmActions.member.1="+f.putPolicy("add", policyAddOne), "AlarmActions.member.1="+f.putPolicy("steps", policyTwoSteps)
	const cpu = alarmCPU + "Statistic=Average "
	for members, text := range map[string]string{
		alarmCPU: "Statistic is required", alarmCPU + "Statistic=Sum": "Sum is not supported", alarmCPU + "Statistic=SampleCount": "must be one of",
		cpu + "TreatMissingData=breaching": "TreatMissingData", cpu + "OKActions.member.1=a": "OKActions", cpu + "Metrics.member.1.Id=m": "Metrics",
		cpu + "AlarmActions.member.1=arn:aws:sns:x:1:ops": "scaling policies", cpu + add + "-not": "not found",
		cpu + "Dimensions.member.2.Name=InstanceId Dimensions.member.2.Value=i": "must be only",
		alarmRequests: "must have AutoScalingGroupName", alarmRequests + steps: "bounds are 0",
		strings.Replace(cpu, "=web", "=other", 1) + add: "with the group of the policy",
	} {
		f.refused("ValidationError", text, "monitoring", "PutMetricAlarm", strings.Fields(alarmBasics+members)...)
	}
	for periods, text := range map[string]string{"Period=0": "Period must", "Period=86400": "samples are kept"} {
		members := strings.Fields(strings.Replace(alarmBasics, "Period=120", periods, 1) + cpu)
		f.refused("ValidationError", text, "monitoring", "PutMetricAlarm", members...)
	}
	f.wantTexts(f.watch("DescribeAlarms", ""), "AlarmName")
	f.watch("PutMetricAlarm", alarmBasics+alarmRequests+add)
	f.webRefuses("ValidationError", "bounds are 0", "PutScalingPolicy", "PolicyName=add "+policyTwoSteps)
}

func TestAlarmsMoveWithTheirTagsAndLoseDeletedPolicies(t *testing.T) {
	f := newPolicyFixture(t)
	f.create("other")
	const cpu = alarmBasics + alarmCPU + "Statistic=Average "
	f.watch("PutMetricAlarm", cpu+"Tags.member.1.Key=a Tags.member.1.Value=1 AlarmActions.member.1="+f.putPolicy("Add", policyAddOne))
	f.watch("PutMetricAlarm", strings.Replace(cpu, "busy", "Idle:1", 1))
	f.wantTexts(f.web("DescribePolicies", ""), "AlarmName", "busy")
	for query, want := range map[string][]string{
		"": {"Idle:1", "busy"}, "AlarmNamePrefix=Id": {"Idle:1"}, "ActionPrefix=arn:aws:autoscaling": {"busy"}, "StateValue=OK": nil,
		"AlarmTypes.member.1=CompositeAlarm": nil, "MaxRecords=1": {"Idle:1"}, "NextToken=1": {"busy"},
	} {
		f.wantTexts(f.watch("DescribeAlarms", query), "AlarmName", want...)
	}
	f.web("DeletePolicy", "PolicyName=Add")
	f.wantNative(f.alarm("web"), "!rules:")

	f.watch("TagResource", alarmBusyARN+"Tags.member.1.Key=b Tags.member.1.Value=<2> Tags.member.2.Key=c Tags.member.2.Value=")
	f.watch("UntagResource", alarmBusyARN+"TagKeys.member.1=a")
	moved := strings.Replace(cpu, "=web", "=other", 1)
	f.refused("ValidationError", "datapoints", "monitoring", "PutMetricAlarm", strings.Fields(moved+"DatapointsToAlarm=9")...)
	f.alarm("web")
	f.watch("PutMetricAlarm", moved)
	f.alarm("other")
	f.wantTexts(f.watch("ListTagsForResource", alarmBusyARN), "Value", "<2>", "")

	f.watch("DeleteAlarms", "AlarmNames.member.1=busy AlarmNames.member.2=unknown")
	f.wantTexts(f.watch("DescribeAlarms", ""), "AlarmName", "Idle:1")
	f.refused("ResourceNotFoundException", "busy", "monitoring", "ListTagsForResource", strings.TrimSpace(alarmBusyARN))
}

func TestMetricDataHasTheNameThatItsAlarmWatches(t *testing.T) {
	f := newPolicyFixture(t)
	f.watch("PutMetricAlarm", alarmBasics+alarmOfWeb+"Namespace=Shop MetricName=Jobs Statistic=Sum "+
		"Dimensions.member.2.Name=Z Dimensions.member.2.Value=1 Dimensions.member.3.Name=A Dimensions.member.3.Value=2")
	datum := func(group, values string) string {
		return `{"MetricName":"Jobs",` + values + `,"Dimensions":[{"Name":"A","Value":"2"},{"Name":"Z","Value":"1"},` +
			`{"Name":"AutoScalingGroupName","Value":"` + group + `"}]}`
	}
	for data, want := range map[string]string{
		datum("web", `"Value":0,"Unit":"Count"`) + "," + datum("web", `"Values":[2,3],"Timestamp":1700000000`): "{}",
		datum("web", `"Value":9`) + "," + datum("zoo", `"Value":9`):                                            "not found",
		datum("web", `"Values":[9],"Counts":[4]`):                                                              "Counts is not supported",
		datum("web", `"Unit":"Count"`):                                                                         "Values is required",
		`{"MetricName":"Jobs","Value":9}`:                                                                      "{}",
	} {
		_, body := f.serve(signedRequest("monitoring", "/", `{"Namespace":"Shop","MetricData":[`+data+`]}`, "X-Amz-Target", jsonTarget+"PutMetricData"))
		f.wantParts(body, want)
	}
	samples, watched := f.Nodes[0].Samples.Taken(), f.alarm("web").GetMetric().GetName()
	if len(samples) != 3 || samples[0].Metric != watched || samples[0].Value != 0 || samples[2].Value != 3 || samples[0].Time == samples[2].Time {
		t.Errorf("the alarm watches %q, and the samples are %v", watched, samples)
	}
}

// The Go SDK refuses a float for an integer, and a time without its tag.
func TestAlarmsInCBORHaveTheTypesOfTheModel(t *testing.T) {
	f := newPolicyFixture(t)
	f.watch("PutMetricAlarm", alarmBasics+alarmCPU+"Statistic=Average")
	status, body := f.serve(signedRequest("monitoring", cborPath+"DescribeAlarms", ""))
	var out struct {
		MetricAlarms []struct {
			Period, Threshold     any
			StateUpdatedTimestamp cbor.RawTag
		}
	}
	if err := cbor.Unmarshal([]byte(body), &out); err != nil || status != http.StatusOK || len(out.MetricAlarms) != 1 {
		t.Fatalf("%d %q: %v", status, body, err)
	}
	if a := out.MetricAlarms[0]; a.Period != uint64(120) || a.Threshold != 1000.0 || a.StateUpdatedTimestamp.Number != 1 {
		t.Errorf("%#v", a)
	}
}

func TestARefusedMoveLeavesTheTagsOfAnAlarm(t *testing.T) {
	f := newPolicyFixture(t)
	f.create("other")
	const cpu = alarmBasics + alarmCPU + "Statistic=Average Tags.member.1.Key=a Tags.member.1.Value="
	f.watch("PutMetricAlarm", cpu+"before")
	moved := strings.Replace(cpu, "=web", "=other", 1) + "after DatapointsToAlarm=9"
	f.refused("ValidationError", "datapoints", "monitoring", "PutMetricAlarm", strings.Fields(moved)...)
	f.wantTexts(f.watch("ListTagsForResource", alarmBusyARN), "Value", "before")
}

func TestAnAlarmLeavesTheNativeTaskOfAnotherGroup(t *testing.T) {
	f := newPolicyFixture(t)
	f.create("other")
	task := rpctest.BusyAlarm()
	task.Rules = nil
	rpctest.OK[*pb.AlarmTask](t)(f.api.CreateAlarmTask(t.Context(),
		&pb.CreateAlarmTaskRequest{Parent: rpctest.Web, AlarmTaskId: "busy", AlarmTask: task}))
	f.watch("PutMetricAlarm", strings.Replace(alarmBasics+alarmCPU, "=web", "=other", 1)+"Statistic=Average")
	f.alarm("web")
	f.wantTexts(f.watch("DescribeAlarms", ""), "Value", "other")
}
