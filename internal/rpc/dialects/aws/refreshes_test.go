package aws

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestRefreshesStartAndEnd(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 2)
	describe := func(id string) string { return f.web("DescribeInstanceRefreshes", "InstanceRefreshIds.member.1="+id) }
	start := func(members string) string {
		return xmlText(f.web("StartInstanceRefresh", members), "InstanceRefreshId")
	}
	f.wantTexts(f.web("DescribeInstanceRefreshes", ""), "Status")
	for members, text := range map[string]string{
		"Strategy=ReplaceRootVolume": "Strategy", "Preferences.StandbyInstances=Terminate": "StandbyInstances",
		"Preferences.ScaleInProtectedInstances=Refresh": "ScaleInProtectedInstances", "Preferences.CheckpointPercentages.member.1=50": "end with 100",
		"Preferences.AlarmSpecification.Alarms.member.1=a": "AlarmSpecification", "Preferences.MinHealthyPercentage=101": "min_healthy",
		"DesiredConfiguration.LaunchTemplate.LaunchTemplateName=none": "none",
	} {
		f.webRefuses("ValidationError", text, "StartInstanceRefresh", members)
	}

	unused := start("Preferences.SkipMatching=true")
	f.wantEchoed(describe(unused), "Status=Successful PercentageComplete=100 SkipMatching=true")
	f.webRefuses("ActiveInstanceRefreshNotFound", "", "CancelInstanceRefresh", "")

	const preferences = "Preferences.MinHealthyPercentage=0 Preferences.InstanceWarmup=20 Preferences.CheckpointDelay=7 " +
		"Preferences.CheckpointPercentages.member.1=50 Preferences.CheckpointPercentages.member.2=100 Preferences.StandbyInstances=Ignore"
	first := start(preferences + " DesiredConfiguration.LaunchTemplate.LaunchTemplateName=web DesiredConfiguration.LaunchTemplate.Version=1")
	f.wantEchoed(describe(first), preferences+" Status=InProgress InstancesToUpdate=2 PercentageComplete=0")
	f.wantNative(f.native(), "min_healthy_percent:0 max_healthy_percent:100 checkpoints:50checkpoint_delay:{seconds:7} bake_time:{} "+
		"auto_rollback:false number_value:1")
	f.wantTexts(describe(unused), "Status", "Successful")
	f.webRefuses("InstanceRefreshInProgress", first, "StartInstanceRefresh", "")
	f.wantTexts(f.web("CancelInstanceRefresh", ""), "InstanceRefreshId", first)
	f.wantTexts(describe(first), "Status", "Cancelled")
	f.webRefuses("ActiveInstanceRefreshNotFound", "", "RollbackInstanceRefresh", "")

	second := start("")
	f.wantParts(describe(second), "!<InstanceWarmup>", "!"+first)
	f.wantTexts(f.web("RollbackInstanceRefresh", ""), "InstanceRefreshId", second)
	f.wantTexts(describe(second), "Status", "RollbackInProgress")
}

func TestARepeatedStartReturnsTheSameRefresh(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 1)
	var ids []string
	for range 2 {
		_, body := f.serve(signedRequest("autoscaling", "/", formBody("StartInstanceRefresh", groupWeb), "Amz-Sdk-Invocation-Id", "one"))
		ids = append(ids, xmlText(body, "InstanceRefreshId"))
	}
	f.wantTexts(f.web("DescribeInstanceRefreshes", ""), "InstanceRefreshId", ids[0])
	if ids[0] != ids[1] || f.native().GetRefresh().GetId() != 1 {
		t.Errorf("ids %q, refresh %v", ids, f.native().GetRefresh())
	}
}

func TestWarmPoolsFillDrainAndEnd(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 1)
	settle := func() string {
		for range 3 {
			f.Decide()
			f.Drive()
		}
		return f.web("DescribeWarmPool", "")
	}
	f.wantParts(settle(), "!<WarmPoolConfiguration>")
	f.webRefuses("ValidationError", "No warm pool found", "DeleteWarmPool", "")
	f.webRefuses("ValidationError", "negative", "PutWarmPool", "MinSize=-1")
	f.webRefuses("ValidationError", "SAVED", "PutWarmPool", "PoolState=Hibernated")

	f.web("PutWarmPool", "MaxGroupPreparedCapacity=-1")
	f.wantNative(f.native(), "warm_pool:{size:4mode:STOPPED}")
	f.wantParts(f.describe("web"), "<WarmPoolConfiguration><MinSize>0</MinSize><PoolState>Stopped</PoolState></WarmPoolConfiguration>")
	const members = "MinSize=1 MaxGroupPreparedCapacity=3 PoolState=Running InstanceReusePolicy.ReuseOnScaleIn=true"
	f.web("PutWarmPool", members)
	f.wantEchoed(settle(), members)
	f.wantTexts(settle(), "LifecycleState", "Warmed:Running", "Warmed:Running")
	f.wantEchoed(f.describe("web"), members+" WarmPoolSize=2")
	f.webRefuses("ResourceInUse", "2 instances", "DeleteWarmPool", "")

	f.edit(&pb.Group{WarmPool: &pb.WarmPool{Size: 3}}, "warm_pool")
	f.wantEchoed(f.describe("web"), "MinSize=3 MaxGroupPreparedCapacity=0 ReuseOnScaleIn=false")

	f.web("PutWarmPool", "MinSize=0 MaxGroupPreparedCapacity=0") // as Terraform drains
	f.wantParts(settle(), "<PoolState>Running<", "!<InstanceId>")
	f.web("DeleteWarmPool", "")
	f.wantParts(settle()+f.describe("web"), "!<WarmPoolConfiguration>")
}

func TestTheLimitsOfARefreshAreNotThoseOfItsGroup(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 2)
	refresh := func(members, native string) {
		t.Helper()
		f.web("StartInstanceRefresh", members)
		f.wantNative(f.native(), native)
		f.web("CancelInstanceRefresh", "")
	}
	f.edit(&pb.Group{Maintenance: &pb.Group_Maintenance{MinHealthyPercent: new(int32(80))}}, "maintenance")
	refresh("Preferences.MinHealthyPercentage=0", "min_healthy_percent:0max_healthy_percent:100")
	refresh("", "min_healthy_percent:80max_healthy_percent:110")
	refresh("Preferences.MinHealthyPercentage=0", "min_healthy_percent:0")
	f.web("UpdateAutoScalingGroup", "DesiredCapacity=3") // must stay a call that an operator may make
	f.wantNative(f.native(), "min_healthy_percent:0")
	f.web("UpdateAutoScalingGroup", "MaxSize=6")
	f.wantNative(f.native(), "min_healthy_percent:80")

	const policy = "InstanceMaintenancePolicy.MinHealthyPercentage=70 InstanceMaintenancePolicy.MaxHealthyPercentage=120"
	f.web("UpdateAutoScalingGroup", policy)
	refresh("Preferences.MinHealthyPercentage=50", `min_healthy_percent:70max_healthy_percent:120 Preferences.MinHealthyPercentage\":\"50`)
	refresh("Preferences.MinHealthyPercentage=90 Preferences.MaxHealthyPercentage=100",
		"min_healthy_percent:90max_healthy_percent:100 !Preferences.MinHealthyPercentage")
	f.wantEchoed(f.describe("web"), policy)
	f.edit(&pb.Group{Maintenance: &pb.Group_Maintenance{MinHealthyPercent: new(int32(60))}}, "maintenance")
	f.wantEchoed(f.describe("web"), "MinHealthyPercentage=60")
}

func TestARefreshWaitsOnlyForAWarmupThatWasSent(t *testing.T) {
	for _, c := range []struct {
		group, preferences, reason string
	}{
		{"HealthCheckGracePeriod=300", "", ""},
		{"DefaultCooldown=300", "Preferences.InstanceWarmup=40", "warm-up of 40s"},
		{"DefaultInstanceWarmup=50", "", "warm-up of 50s"},
		{"DefaultInstanceWarmup=50", "Preferences.InstanceWarmup=0", ""},
		{"DefaultCooldown=300", "Preferences.InstanceWarmup=-1", ""},
		{"DefaultCooldown=300", "Preferences.InstanceWarmup=2000000000", "warm-up of "},
	} {
		f := policyFixture{newGroupFixture(t)}
		f.serving("web", 2, c.group)
		body := formBody("StartInstanceRefresh", append(strings.Fields(c.preferences), groupWeb)...)
		f.serve(signedRequest("autoscaling", "/", body, "Amz-Sdk-Invocation-Id", "one"))
		described := f.settledRefresh()
		waits := xmlText(described, "Status") != "Successful"
		if waits != strings.HasPrefix(c.reason, "warm-up") || !strings.Contains(xmlText(described, "StatusReason"), c.reason) {
			t.Errorf("%+v: %s", c, described)
		}
	}
}

func TestARefreshSaysThatItSkipsProtectedInstances(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 2, "NewInstancesProtectedFromScaleIn=true")
	f.web("StartInstanceRefresh", "Preferences.ScaleInProtectedInstances=Ignore")
	f.wantParts(f.settledRefresh(), "<Status>Successful<", "2 of the instances were skipped")
}

func TestARefreshWaitsForProtectedAndStandbyInstancesByDefault(t *testing.T) {
	for _, members := range []string{"", "Preferences.ScaleInProtectedInstances=Wait Preferences.StandbyInstances=Wait"} {
		f := policyFixture{newGroupFixture(t)}
		ids := f.serving("web", 2, "NewInstancesProtectedFromScaleIn=true")
		f.web("StartInstanceRefresh", members)
		f.wantParts(f.settledRefresh(), "<Status>InProgress<", "waiting for the protection of")
		f.web("SetInstanceProtection", "ProtectedFromScaleIn=false InstanceIds.member.1="+ids[0]+" InstanceIds.member.2="+ids[1])
		f.web("EnterStandby", "ShouldDecrementDesiredCapacity=false InstanceIds.member.1="+ids[0])
		f.wantParts(f.settledRefresh(), "<Status>InProgress<", "to leave standby")
	}
}

func (f policyFixture) settledRefresh() string {
	for range 12 {
		f.Decide()
		f.Drive()
	}
	return f.web("DescribeInstanceRefreshes", "")
}
