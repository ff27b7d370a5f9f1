package aws

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const refreshToTwo = "DesiredConfiguration.LaunchTemplate.LaunchTemplateName=web DesiredConfiguration.LaunchTemplate.Version=2"

// newTrialFixture has two instances of version 1, and a version 2.
func newTrialFixture(t *testing.T) policyFixture {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 2, "LaunchTemplate.Version=1")
	f.ok("ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "LaunchTemplateData.ImageId=v2")
	return f
}

func TestARejectedConfigurationDoesNotComeBack(t *testing.T) {
	for _, end := range []string{"RollbackInstanceRefresh", "CancelInstanceRefresh"} {
		f := newTrialFixture(t)
		f.web("StartInstanceRefresh", refreshToTwo)
		f.wantEchoed(f.web("DescribeInstanceRefreshes", ""), refreshToTwo)
		f.wantTexts(f.describe("web"), "Version", "1", "1", "1")
		f.web(end, "")
		f.settledRefresh()
		f.wantTexts(f.describe("web"), "Version", "1", "1", "1")
		f.web("StartInstanceRefresh", "")
		f.wantParts(f.settledRefresh(), "<Status>Successful<", "!DesiredConfiguration")
		f.wantTexts(f.describe("web"), "Version", "1", "1", "1")

		f.web("StartInstanceRefresh", refreshToTwo)
		f.settledRefresh()
		f.wantTexts(f.describe("web"), "Version", "2", "2", "2")
		f.web("StartInstanceRefresh", "")
		f.settledRefresh()
		f.wantTexts(f.describe("web"), "Version", "2", "2", "2")
	}
}

func TestAnUpdateToARejectedConfigurationTakesEffect(t *testing.T) {
	f := newTrialFixture(t)
	f.web("StartInstanceRefresh", refreshToTwo)
	f.web("CancelInstanceRefresh", "")
	f.web("UpdateAutoScalingGroup", "DesiredCapacity=3 "+strings.ReplaceAll(refreshToTwo, "DesiredConfiguration.", ""))
	f.wantNative(f.native().GetLaunchConfiguration(), "version:2")
	f.wantTexts(f.describe("web"), "Version", "2", "1", "1")
}

// Programs such as Ansible send the group as they have read it, and a running refresh does not show there.
func TestAnUpdateThatRepeatsTheOwnConfigurationLeavesARefreshItsResult(t *testing.T) {
	f := newTrialFixture(t)
	f.web("StartInstanceRefresh", refreshToTwo)
	f.web("UpdateAutoScalingGroup", "MaxSize=7 LaunchTemplate.LaunchTemplateName=web LaunchTemplate.Version=1")
	f.wantTexts(f.describe("web"), "Version", "1", "1", "1")
	f.wantParts(f.settledRefresh(), "<Status>Successful<")
	f.wantTexts(f.describe("web"), "Version", "2", "2", "2")
	f.wantTexts(f.describe("web"), "MaxSize", "7")

	f.web("UpdateAutoScalingGroup", "LaunchTemplate.LaunchTemplateName=web LaunchTemplate.Version=1")
	f.wantTexts(f.describe("web"), "Version", "1", "2", "2")
}

func TestARejectedMixedPolicyDoesNotComeBack(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.web("CreateAutoScalingGroup", "MinSize=0 MaxSize=8 DesiredCapacity=2 "+mixedWeb+mixedTypes)
	f.Drive()
	f.web("StartInstanceRefresh", "DesiredConfiguration."+mixedWeb+"DesiredConfiguration."+mixedFirst+"InstanceType=other")
	f.wantNative(f.launched(), "other")
	f.web("RollbackInstanceRefresh", "")
	f.settledRefresh()
	f.web("StartInstanceRefresh", "")
	f.settledRefresh()
	f.wantTexts(f.describe("web"), "InstanceType", "m5.large", "t3.small", "m5.large")
}

func TestEarlierRefreshesAreListed(t *testing.T) {
	f := newTrialFixture(t)
	var ids []string
	for range refreshMaxHistory + 2 {
		ids = append([]string{xmlText(f.web("StartInstanceRefresh", ""), "InstanceRefreshId")}, ids...)
		f.web("CancelInstanceRefresh", "")
	}
	f.wantTexts(f.web("DescribeInstanceRefreshes", ""), "InstanceRefreshId", ids[:refreshMaxHistory+1]...)
	f.wantTexts(f.web("DescribeInstanceRefreshes", "InstanceRefreshIds.member.1="+ids[3]), "Status", "Cancelled")
	if paged := f.pages("DescribeInstanceRefreshes", "InstanceRefreshId", groupWeb); len(paged) != refreshMaxHistory+1 {
		t.Errorf("the pages have %q", paged)
	}
}

func TestTheAlarmsOfARefreshFailOnlyThatOne(t *testing.T) {
	f := newTrialFixture(t)
	const alarm, named = alarmBasics + alarmCPU + "Statistic=Average ", "Preferences.AlarmSpecification.Alarms.member.1=busy"
	f.watch("PutMetricAlarm", alarm+"ActionsEnabled=false")
	f.webRefuses("ValidationError", "not evaluated", "StartInstanceRefresh", named)
	f.watch("PutMetricAlarm", strings.Replace(alarm, "CPUUtilization", "CPUCreditBalance", 1))
	f.webRefuses("ValidationError", "not measured", "StartInstanceRefresh", named)
	f.watch("PutMetricAlarm", alarm)
	f.web("StartInstanceRefresh", named)
	f.wantEchoed(f.web("DescribeInstanceRefreshes", ""), named)
	f.watch("PutMetricAlarm", alarm+"Tags.member.1.Key=late")
	f.wantNative(f.alarm("web"), "fails_refresh:true !late")
	f.web("CancelInstanceRefresh", "")
	f.web("StartInstanceRefresh", "")
	f.wantNative(f.alarm("web"), "!fails_refresh")
}

func TestCheckpointsWaitAnHourAndWarmPoolsFollowMaxSize(t *testing.T) {
	f := newTrialFixture(t)
	f.web("StartInstanceRefresh", "Preferences.CheckpointPercentages.member.1=50 Preferences.CheckpointPercentages.member.2=100")
	f.wantNative(f.native(), "checkpoint_delay:{seconds:3600}")
	f.web("PutWarmPool", "")
	f.web("UpdateAutoScalingGroup", "MaxSize=9")
	f.wantNative(f.native(), "warm_pool:{size:7")
}

func TestARejectedConfigurationDoesNotComeBackInAGroupThatRefreshesOnChange(t *testing.T) {
	f := newTrialFixture(t)
	f.edit(&pb.Group{Rollout: &pb.Rollout{OnChange: pb.Rollout_REFRESH}}, "rollout")
	f.web("StartInstanceRefresh", refreshToTwo)
	f.web("RollbackInstanceRefresh", "")
	f.settledRefresh()
	f.web("StartInstanceRefresh", "")
	f.settledRefresh()
	f.wantTexts(f.describe("web"), "Version", "1", "1", "1")
}
