package aws

import (
	"testing"
)

func TestARecurringActionFirstRunsAtItsStartTime(t *testing.T) {
	f := newPolicyFixture(t)
	const action = "ScheduledActionName=night Recurrence=@daily MinSize=1 "
	f.web("PutScheduledUpdateGroupAction", action+"StartTime=2099-01-01T06:30:00Z")
	f.wantTexts(f.web("DescribeScheduledActions", ""), "Time", "2099-01-01T06:30:00.000Z")
	f.web("PutScheduledUpdateGroupAction", action)
	f.wantParts(f.web("DescribeScheduledActions", ""), "T00:00:00.000Z</Time>", "!2099")
}

func TestASilentAlarmIsOKIfMissingDataDoesNotBreach(t *testing.T) {
	f := newPolicyFixture(t)
	const pushed = "Namespace=Shop MetricName=Errors "
	for members, want := range map[string]string{
		pushed + "TreatMissingData=notBreaching":                                      "OK",
		pushed + "TreatMissingData=missing":                                           "INSUFFICIENT_DATA",
		pushed + "TreatMissingData=notBreaching ActionsEnabled=false":                 "INSUFFICIENT_DATA",
		"Namespace=AWS/EC2 MetricName=CPUCreditBalance TreatMissingData=notBreaching": "INSUFFICIENT_DATA",
	} {
		f.watch("PutMetricAlarm", alarmBasics+alarmOfWeb+"Statistic=Sum "+members)
		f.wantTexts(f.watch("DescribeAlarms", "StateValue="+want), "StateValue", want)
	}
}

func TestDeletingAHookEndsItsWaits(t *testing.T) {
	f := newPolicyFixture(t)
	f.web("PutLifecycleHook", "LifecycleHookName=Warm_up DefaultResult=CONTINUE "+hookLaunching)
	f.web("PutLifecycleHook", "LifecycleHookName=other "+hookLaunching)
	f.web("SetDesiredCapacity", "DesiredCapacity=2")
	f.Drive()
	waiting := xmlTexts(f.describe("web"), "InstanceId")
	f.web("PutLifecycleHook", "LifecycleHookName=unused "+hookLaunching)
	f.web("DeleteLifecycleHook", "LifecycleHookName=unused")
	f.wantTexts(f.describe("web"), "LifecycleState", "Pending:Wait", "Pending:Wait")
	f.web("DeleteLifecycleHook", "LifecycleHookName=Warm_up")
	f.Drive()
	f.wantParts(f.describe("web"), "!"+waiting[0], "!"+waiting[1])

	f = policyFixture{newGroupFixture(t)}
	f.serving("web", 1)
	f.web("PutLifecycleHook", "LifecycleHookName=drain LifecycleTransition=autoscaling:EC2_INSTANCE_TERMINATING")
	f.web("SetDesiredCapacity", "DesiredCapacity=0")
	f.Drive()
	f.wantTexts(f.describe("web"), "LifecycleState", "Terminating:Wait")
	f.web("DeleteLifecycleHook", "LifecycleHookName=drain")
	f.Drive()
	f.wantTexts(f.describe("web"), "LifecycleState")
}
