package ess

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const up = ariPrefix + "asr-web.up"

// withRule returns a fixture whose group has the rule "up", which adds two instances.
func withRule(t *testing.T) *fixture {
	f, _ := enabled(t)
	r := f.ok("CreateScalingRule", web, "ScalingRuleName=up", "AdjustmentType=QuantityChangeInCapacity", "AdjustmentValue=2")
	f.want(r, "", "ScalingRuleId=asr-web.up", "ScalingRuleAri="+up)
	return f
}

func TestEachTypeOfRuleReadsBackAsItWasSent(t *testing.T) {
	f, _ := enabled(t)
	for i, test := range []struct {
		members []string
		native  func(*pb.Rule) bool
	}{
		{
			[]string{"AdjustmentType=PercentChangeInCapacity", "AdjustmentValue=-25", "MinAdjustmentMagnitude=2", "Cooldown=0"},
			func(r *pb.Rule) bool { return r.GetSimple().GetRounding() == pb.SimpleRule_NEAREST },
		},
		{
			[]string{
				"ScalingRuleType=" + stepRule, "AdjustmentType=QuantityChangeInCapacity", "StepAdjustments.0.MetricIntervalLowerBound=0",
				"StepAdjustments.0.ScalingAdjustment=1",
			},
			func(r *pb.Rule) bool { return r.GetStep().GetWarmup().GetSeconds() == 300 },
		},
		{
			[]string{
				"ScalingRuleType=" + trackingRule, "MetricName=IntranetRx", "TargetValue=60", "DisableScaleIn=true", "ScaleInEvaluationCount=5",
				"ScaleOutEvaluationCount=2", "EstimatedInstanceWarmup=30",
			},
			func(r *pb.Rule) bool {
				k := r.GetTargetTracking()
				return k.GetTarget() == 1024 && k.Metric.Name == "network_in" && !k.GetPredictive() && k.ScaleInWindow.Seconds == 300
			},
		},
		{
			[]string{"ScalingRuleType=" + predictiveRule, "MetricName=CpuUtilizationAgent", "TargetValue=50.5", "PredictiveScalingMode=PredictOnly"},
			func(r *pb.Rule) bool { return r.GetTargetTracking().GetPredictive() && r.Mode == pb.Rule_OBSERVE },
		},
	} {
		id := fmt.Sprint("r", i)
		members := slices.Concat(test.members, []string{web, "ScalingRuleName=" + id})
		ari := f.ok("CreateScalingRule", members...)["ScalingRuleAri"]
		f.ok("ModifyScalingRule", "ScalingRuleId=asr-web."+id)
		f.want(f.ok("DescribeScalingRules", "ScalingRuleAris.1="+ari), "ScalingRules.0.", members...)
		if r := rpctest.OK[*pb.Rule](t)(f.api.GetRule(t.Context(), &pb.GetRuleRequest{Name: rpctest.Web + "/rules/" + id})); !test.native(r) {
			t.Error(r)
		}
	}
	f.ok("ModifyScalingRule", "ScalingRuleId=asr-web.r2", "MetricName=MemoryUtilization")
	f.want(f.ok("DescribeScalingRules", web, "ScalingRuleType="+trackingRule), "", "TotalCount=1", "ScalingRules.0.TargetValue=60")
	f.refused("InvalidParameter", "TargetValue is not supported for a "+simpleRule, "ModifyScalingRule", "ScalingRuleId=asr-web.r0", "TargetValue=1")
	f.refused("InvalidParameter", "MetricName", "ModifyScalingRule", "ScalingRuleId=asr-web.r2", "MetricName=SystemDiskReadBps")
	f.refused("InvalidParameter", "ScalingRuleType", "CreateScalingRule", web, "ScalingRuleType=Other")
	f.refused("InvalidScalingRuleName.Duplicate", "", "ModifyScalingRule", "ScalingRuleId=asr-web.r0", "ScalingRuleName=r1")
	f.refused("InvalidScalingRuleId.NotFound", "", "ModifyScalingRule", "ScalingRuleId=asr-web.none")
	f.refused("InvalidParameter", "step rule", "CreateAlarm", web, "MetricName=IntranetTx", "Threshold=1", "AlarmActions.1="+ariPrefix+"asr-web.r1")
}

func TestPagesOfRulesLeaveOutTheKindsThatTheCloudLacks(t *testing.T) {
	f := withRule(t)
	window := &pb.WindowRule{Cron: "0 9 * * *", Duration: durationpb.New(time.Hour), Capacity: new(int32(1))}
	rpctest.OK[*pb.Rule](t)(f.api.CreateRule(t.Context(), &pb.CreateRuleRequest{
		Parent: rpctest.Web, RuleId: "mornings", Rule: &pb.Rule{Kind: &pb.Rule_Window{Window: window}},
	}))
	f.ok("CreateScalingRule", web, "ScalingRuleName=zero", "AdjustmentType=TotalCapacity", "AdjustmentValue=0")
	f.want(f.ok("DescribeScalingRules", "PageSize=1", "PageNumber=2"), "", "TotalCount=2", "ScalingRules.0.ScalingRuleName=zero")
	f.want(f.ok("DescribeScalingRules", "ScalingRuleId.1=asr-web.mornings"), "", "TotalCount=0")

	kinds := (&pb.Rule{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for n := range kinds.Len() {
		rule := &pb.Rule{}
		rule.ProtoReflect().Mutable(kinds.Get(n))
		name := string(kinds.Get(n).Name())
		if isLeftOut := strings.Contains(hasType, "NOT "+name+":*"); isLeftOut != (typeOf(rule) == "") {
			t.Errorf("hasType and typeOf disagree about %s", name)
		}
	}
}

func TestExecutingARuleLeavesActivities(t *testing.T) {
	f := withRule(t)
	id := f.ok("ExecuteScalingRule", "ScalingRuleAri=ari:acs:ess:eu-central-1:1:scalingrule/asr-web.up")["ScalingActivityId"]
	const first = "ScalingActivities.0."
	f.want(f.ok("DescribeScalingActivities", "ScalingActivityIds.1="+id), first, "StatusCode=InProgress", "EndTime", web)
	f.want(f.ok("DescribeScalingInstances"), "", "TotalCount=0") // none has a machine yet
	f.refused("ScalingActivityInProgress", "", "ExecuteScalingRule", "ScalingRuleAri="+up)
	f.settle()
	f.want(f.ok("DescribeScalingActivities", web, "StatusCode=Successful"), first, "ScalingActivityId="+id, "Progress=100", "CreatedCapacity=2",
		"CreatedInstances.#=2", "TotalCapacity=2", "TriggerSourceType=Api")
	f.want(f.ok("DescribeScalingActivities", "StatusCode=Rejected"), "", "TotalCount=1", first+"ErrorCode=ScalingActivityInProgress")
	f.want(f.ok("DescribeScalingActivities", "StatusCode=Failed"), "", "TotalCount=0")
	f.want(f.ok("DescribeScalingInstances", "ScalingActivityId="+id), "", "TotalCount=2")
	f.refused("IncorrectCapacity.NoChange", "", "ScaleWithAdjustment", web, "AdjustmentType=TotalCapacity", "AdjustmentValue=2")
	for _, ari := range []string{"up", ariPrefix + "asr-web.none", ariPrefix + "asr--.up"} {
		f.refused(codeNoARI, "", "ExecuteScalingRule", "ScalingRuleAri="+ari)
	}
}

func TestRecurrencesBecomeCronInUTC(t *testing.T) {
	f := withRule(t)
	const at, first = "LaunchTime=2026-12-01T08:30Z", "ScheduledTasks.0."
	native := func(id string) *pb.ScheduledTask {
		request := &pb.GetScheduledTaskRequest{Name: rpctest.Web + "/scheduledTasks/" + id}
		return rpctest.OK[*pb.ScheduledTask](t)(f.api.GetScheduledTask(t.Context(), request))
	}
	for i, test := range [][3]string{
		{"Daily", "1", "30 8 * * *"}, {"Weekly", "0,6", "30 8 * * 0,6"}, {"Monthly", "1-15", "30 8 1-15 * *"}, {"Cron", "0 9 ? * 1", "0 9 * * 1"},
	} {
		members := []string{
			fmt.Sprint("ScheduledTaskName=t", i), "ScheduledAction=" + up, at, "RecurrenceType=" + test[0], "RecurrenceValue=" + test[1],
			"RecurrenceEndTime=2027-01-01T00:00Z", "Description=<mornings>",
		}
		id := f.ok("CreateScheduledTask", members...)["ScheduledTaskId"]
		f.want(f.ok("DescribeScheduledTasks", "ScheduledTaskIds.1="+id), first, append(members, web, "TaskEnabled=true", "LaunchExpirationTime=600")...)
		if got := native(fmt.Sprint("t", i)).GetCron(); got != test[2] {
			t.Errorf("%v: %s", test, got)
		}
	}
	f.ok("ModifyScheduledTask", "ScheduledTaskId=sst-web.t1", "LaunchTime=2026-12-01T10:00Z", "TaskEnabled=false", "MinValue=1", "MaxValue=2")
	f.want(f.ok("DescribeScheduledTasks", "TaskEnabled=false"), first, "RecurrenceType=Weekly", "MinValue=1", "ScheduledAction")
	if task := native("t1"); task.GetCron() != "0 10 * * 0,6" || task.GetCapacity().GetMaxSize() != 2 {
		t.Error(task)
	}
	rpctest.OK[*pb.ScheduledTask](t)(f.api.UpdateScheduledTask(t.Context(), &pb.UpdateScheduledTaskRequest{
		ScheduledTask: &pb.ScheduledTask{Name: native("t0").Name, Recurrence: &pb.ScheduledTask_Cron{Cron: "5 5 * * *"}}, UpdateMask: mask("cron"),
	}))
	f.want(f.ok("DescribeScheduledTasks", "TaskName=t0"), first, "RecurrenceType=Cron", "RecurrenceValue=5 5 * * *")
	f.ok("DeleteScheduledTask", "ScheduledTaskId=sst-web.t0")
	f.want(f.ok("DescribeScheduledTasks", "ScheduledActions.1="+up), "", "TotalCount=2")

	id := f.ok("CreateScheduledTask", web, at, "DesiredCapacity=0")["ScheduledTaskId"]
	f.want(f.ok("DescribeScheduledTasks", "ScheduledTaskIds.1="+id), first, at, "DesiredCapacity=0", "RecurrenceType")
	f.refused("InvalidParameter", "every N days", "CreateScheduledTask", web, at, "MinValue=1", "RecurrenceType=Daily", "RecurrenceValue=2")
	f.refused("InvalidParameter", "excludes", "CreateScheduledTask", at, "MinValue=1", "ScheduledAction="+up)
	f.refused("InvalidParameter", "required", "CreateScheduledTask", web, at)
	f.refused("InvalidParameter", "asg-web", "ModifyScheduledTask", "ScheduledTaskId="+id, "ScheduledAction="+ariPrefix+"asr-other.up")
	f.refused("InvalidScheduledTaskId.NotFound", "", "DeleteScheduledTask", "ScheduledTaskId=sst-web.t0")
}

func TestAlarmsWatchOneMetricInTheCloudsUnit(t *testing.T) {
	f := withRule(t)
	const id, first = "AlarmTaskId=alm-web.busy", "AlarmList.0."
	native := func() *pb.AlarmTask {
		return rpctest.OK[*pb.AlarmTask](t)(f.api.GetAlarmTask(t.Context(), &pb.GetAlarmTaskRequest{Name: rpctest.Web + "/alarmTasks/busy"}))
	}
	members := []string{web, "Name=busy", "MetricName=IntranetTx", "Threshold=0.7", "AlarmActions.0=" + up, "Description=d"}
	f.want(f.ok("CreateAlarm", members...), "", id)
	f.want(f.ok("DescribeAlarms", id), first, append(members, "Period=300", "EvaluationCount=3", "ComparisonOperator=>=", "Statistics=Average",
		"MetricType=system", "Enable=true", "State=INSUFFICIENT_DATA", "Expressions.0.Threshold=0.7")...)

	f.ok("ModifyAlarm", id, "MetricType=custom", "Expressions.1.MetricName=queue", "Expressions.1.ComparisonOperator=<", "EvaluationCount=1",
		"Dimensions.1.DimensionKey=name", "Dimensions.1.DimensionValue=jobs", "Effective="+always)
	if a := native(); a.Metric.Source != "push" || a.Metric.Name != "queue,name=jobs" || a.GetThreshold() != 0.7 || a.GetDatapointsToAlarm() != 1 {
		t.Error(a)
	}
	f.ok("DisableAlarm", id)
	f.want(f.ok("DescribeAlarms", "IsEnable=false", "MetricName=queue"), first, "Dimensions.0.DimensionValue=jobs", "ComparisonOperator=<")
	f.ok("EnableAlarm", id)
	rpctest.OK[*pb.AlarmTask](t)(f.api.UpdateAlarmTask(t.Context(), &pb.UpdateAlarmTaskRequest{
		AlarmTask: &pb.AlarmTask{Name: native().Name, Metric: &pb.Metric{Source: "provider", Name: "cpu_utilization"}}, UpdateMask: mask("metric"),
	}))
	f.ok("DeleteScalingRule", "ScalingRuleId=asr-web.up")
	f.want(f.ok("DescribeAlarms", web, "IsEnable=true"), first, "MetricName=CpuUtilization", "MetricType=system", "Dimensions.#=0", "AlarmActions.#=0")

	f.refused("InvalidParameter", "samples are kept", "ModifyAlarm", id, "Period=900", "EvaluationCount=100")
	f.refused("InvalidParameter", "Effective", "ModifyAlarm", id, "Effective=* * 17-18 * * ?")
	f.refused("InvalidParameter", "Expressions", "ModifyAlarm", id, "Expressions.1.Threshold=1", "Expressions.2.Threshold=2")
	f.refused("InvalidParameter", "scaling_group", "ModifyAlarm", id, "Dimensions.1.DimensionKey=scaling_group", "Dimensions.1.DimensionValue=asg-x")
	f.want(f.ok("DeleteAlarm", id), "", id)
	f.refused("InvalidAlarmTaskId.NotFound", "", "EnableAlarm", id)
}

func TestATaskOfThePastIsRefused(t *testing.T) {
	withRule(t).refused("InvalidParameter", "have passed", "CreateScheduledTask", web, "LaunchTime=2025-12-01T08:30Z", "DesiredCapacity=0")
}
