package aws

import (
	"fmt"
	"strings"
	"testing"
)

func TestInstancesMove(t *testing.T) {
	f := newGroupFixture(t)
	ids := f.serving("web", 4)
	replacer := strings.NewReplacer("GROUP", groupWeb, "IDS", "InstanceIds.member", "LOWER", "ShouldDecrementDesiredCapacity",
		"#0", ids[0], "#1", ids[1], "#2", ids[2], "#3", ids[3])
	for _, step := range []struct {
		request, response string
		id                int
		during, after     string // the states of that instance
		desired           int32
	}{
		{"EnterStandby GROUP IDS.1=#0 LOWER=true", "<Activities><member><ActivityId>", 0, "", "Standby", 3},
		{"ExitStandby GROUP IDS.1=#0", "out of Standby: #0<", 0, "", "InService", 4},
		{"DetachInstances GROUP IDS.1=#0 LOWER=true", "Detaching instances: #0<", 0, "Detaching", "", 3},
		{"TerminateInstanceInAutoScalingGroup InstanceId=#1 LOWER=false", "Result><Activity><ActivityId>", 1, "Terminating", "", 3},
		{"TerminateInstanceInAutoScalingGroup GROUP IDS.1=#2 IDS.2=#3 LOWER=true", "Result><Activities>", 3, "Terminating", "", 1},
		{"AttachInstances GROUP IDS.1=m-1", "<AttachInstancesResponse><ResponseMetadata>", 3, "", "", 2},
	} {
		words := strings.Fields(replacer.Replace(step.request))
		f.wantParts(f.do(words[0], words[1:]...), replacer.Replace(step.response))
		state := func() string {
			return xmlText(f.do("DescribeAutoScalingInstances", "InstanceIds.member.1="+ids[step.id]), "LifecycleState")
		}
		if got := state(); !strings.HasPrefix(got, step.during) {
			t.Errorf("during %s the instance is %q", step.request, got)
		}
		f.Drive()
		if got, desired := state(), f.native().GetDesiredCapacity(); got != step.after || desired != step.desired {
			t.Errorf("after %s the instance is %q, and desired is %d", step.request, got, desired)
		}
	}
	f.wantTexts(f.describe("web"), "LifecycleState", "InService", "InService")
}

func TestInstanceHealth(t *testing.T) {
	f := newGroupFixture(t)
	id := f.serving("web", 1, "HealthCheckGracePeriod=300")[0]
	for _, step := range [][2]string{
		{"HealthStatus=Unhealthy", "Healthy"},
		{"HealthStatus=Unhealthy ShouldRespectGracePeriod=false", "Unhealthy"},
		{"HealthStatus=Healthy", "Healthy"},
	} {
		f.do("SetInstanceHealth", append(strings.Fields(step[0]), "InstanceId="+id)...)
		f.wantTexts(f.describe("web"), "HealthStatus", step[1])
		f.wantTexts(f.do("DescribeAutoScalingInstances"), "HealthStatus", strings.ToUpper(step[1]))
	}
}

func TestInstancesAreUnprotectedAsTerraformDrains(t *testing.T) {
	f := newGroupFixture(t)
	ids := f.serving("web", 2)
	both := []string{groupWeb, "InstanceIds.member.1=" + ids[0], "InstanceIds.member.2=" + ids[1]}
	f.wantParts(f.do("SetInstanceProtection", both[0], both[2], "ProtectedFromScaleIn=true"), "<SetInstanceProtectionResult>")
	f.wantTexts(f.describe("web"), "ProtectedFromScaleIn", "false", "true")
	f.do("UpdateAutoScalingGroup", groupWeb, "MinSize=0", "MaxSize=0", "DesiredCapacity=0")
	f.refused("ValidationError", ids[0], "autoscaling", "SetInstanceProtection", append(both, "ProtectedFromScaleIn=true")...)
	for range 2 {
		f.do("SetInstanceProtection", append(both, "ProtectedFromScaleIn=false")...)
		f.wantParts(f.describe("web"), "!<ProtectedFromScaleIn>true")
		f.Decide()
		f.Drive()
	}
	f.do("DeleteAutoScalingGroup", groupWeb, "ForceDelete=false")
	f.wantTexts(f.describe("web"), "AutoScalingGroupName")
}

func TestInstanceRefusals(t *testing.T) {
	f := newGroupFixture(t)
	own, other := f.serving("web", 1)[0], f.serving("other", 1)[0]
	const terminate, ids = "TerminateInstanceInAutoScalingGroup ShouldDecrementDesiredCapacity=true ", groupWeb + " InstanceIds.member.1="
	tooMany := "DescribeAutoScalingInstances"
	for n := range 101 {
		tooMany += fmt.Sprintf(" InstanceIds.member.%d=i", n+1)
	}
	for request, want := range map[string]string{
		terminate: "InstanceId or InstanceIds is required",
		terminate + "InstanceId=" + own + " " + ids + own:                 "not both",
		terminate + "InstanceIds.member.1=" + own:                         "needs AutoScalingGroupName",
		terminate + "InstanceId=../x":                                     "not found",
		terminate + groupWeb + " InstanceId=" + other:                     "not part of Auto Scaling group web",
		"SetInstanceProtection ProtectedFromScaleIn=false " + ids + other: "not part of Auto Scaling group web",
		"EnterStandby " + ids + own:                                       "ShouldDecrementDesiredCapacity is required",
		"ExitStandby " + ids + own:                                        own,
		"AttachInstances " + ids + "m-9":                                  "no machine m-9",
		"SetInstanceHealth HealthStatus=Ill InstanceId=" + own:            "HealthStatus must be one of",
		"SetInstanceHealth HealthStatus=Healthy InstanceId=i-0":           "not found",
		tooMany: "at most 100",
	} {
		words := strings.Fields(request)
		f.refused("ValidationError", want, "autoscaling", words[0], words[1:]...)
	}
	f.wantTexts(f.do("DescribeAutoScalingInstances"), "LifecycleState", "InService", "InService")
}

func TestInstancesOfTheWarmPoolAreHidden(t *testing.T) {
	f := newGroupFixture(t)
	ids := f.serving("web", 1)
	f.do("PutWarmPool", groupWeb, "MaxGroupPreparedCapacity=3")
	f.Decide()
	f.Drive()
	f.wantTexts(f.describe("web"), "WarmPoolSize", "2")
	f.wantTexts(f.describe("web"), "InstanceId", ids...)
	f.wantTexts(f.do("DescribeAutoScalingInstances"), "InstanceId", ids...)
}

func TestInstanceTerminationThatIsRetriedLowersTheCapacityOnce(t *testing.T) {
	f := newGroupFixture(t)
	form := formBody("TerminateInstanceInAutoScalingGroup", "InstanceId="+f.serving("web", 3)[0], "ShouldDecrementDesiredCapacity=true")
	var activities []string
	for range 2 {
		_, body := f.serve(signedRequest("autoscaling", "/", form, "Amz-Sdk-Invocation-Id", "1"))
		activities = append(activities, xmlText(body, "ActivityId"))
		f.Drive()
	}
	if desired := f.native().GetDesiredCapacity(); activities[0] == "" || activities[0] != activities[1] || desired != 2 {
		t.Errorf("activities %q, desired %d", activities, desired)
	}
}
