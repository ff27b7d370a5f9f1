package ess

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestSeveralExpressionsAreOneFormula(t *testing.T) {
	f := withRule(t)
	const id, first = "AlarmTaskId=alm-web.busy", "AlarmList.0."
	native := func() *pb.AlarmTask {
		return rpctest.OK[*pb.AlarmTask](t)(f.api.GetAlarmTask(t.Context(), &pb.GetAlarmTaskRequest{Name: rpctest.Web + "/alarmTasks/busy"}))
	}
	wantFormula := func(want string) {
		t.Helper()
		if a := native(); a.Metric.Formula != want || a.GetThreshold() != 0 || a.Comparison != pb.AlarmTask_GREATER_THAN {
			t.Errorf("want %s: %v", want, a)
		}
	}
	members := strings.Fields("Name=busy AlarmActions.0=" + up + " Expressions.0.MetricName=CpuUtilization Expressions.0.Threshold=80 " +
		"Expressions.0.Period=60 Expressions.1.MetricName=IntranetTx Expressions.1.Threshold=60 Expressions.1.ComparisonOperator=< " +
		"Expressions.1.Statistics=Maximum")
	f.refused("InvalidParameter", "Expressions.2.Period", "CreateAlarm", append(members, web, "Expressions.1.Period=120")...)
	f.refused("InvalidParameter", "ExpressionsLogicOperator", "CreateAlarm", append(members, web, "ExpressionsLogicOperator=+")...)
	f.ok("CreateAlarm", append(members, web)...)
	wantFormula("m1 >= 80 && m2 < 1024")
	if in := native().Metric.Inputs["m2"]; in.Name != "network_out" || in.Statistic != pb.Metric_MAXIMUM {
		t.Error(in)
	}
	f.want(f.ok("DescribeAlarms", id), first, append(members, "Expressions.1.Period=60", "MetricType=system", "ExpressionsLogicOperator=&&")...)

	f.ok("ModifyAlarm", id, "ExpressionsLogicOperator=||")
	f.ok("ModifyAlarm", id, "Description=d", "EvaluationCount=2")
	wantFormula("m1 >= 80 || m2 < 1024")
	f.want(f.ok("DescribeAlarms", id), first, append(members, "ExpressionsLogicOperator=||")...)
	f.refused("InvalidParameter", "Expressions is required", "ModifyAlarm", id, "Threshold=5")

	f.ok("ModifyAlarm", id, "MetricName=MemoryUtilization")
	f.want(f.ok("DescribeAlarms", id), first, "Expressions.#=1", "MetricName=MemoryUtilization", "Threshold=80", "ComparisonOperator=>=")

	f.ok("ModifyAlarm", id, "MetricType=custom", "MetricName=jobs")
	f.ok("ModifyAlarm", append(members, id)...)
	if in := native().Metric.Inputs["m1"]; in.GetSource() != "push" {
		t.Errorf("a custom alarm reads %v", in)
	}
}
