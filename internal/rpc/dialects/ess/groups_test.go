package ess

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const firstGroup = "ScalingGroups.0."

func TestANewGroupHasTheCloudsDefaultsAndWaitsToBeEnabled(t *testing.T) {
	f := newFixture(t)
	f.want(f.ok("CreateScalingGroup", "ScalingGroupName=web", "MinSize=1", "MaxSize=3"), "", web)
	f.settle()
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "LifecycleState=Inactive", "MinSize=1", "MaxSize=3", "DesiredCapacity",
		"EnableDesiredCapacity=false", "DefaultCooldown=300", "MultiAZPolicy=PRIORITY", "HealthCheckType=ECS", "TotalCapacity=0",
		"RemovalPolicies.0=OldestScalingConfiguration", "RemovalPolicies.1=OldestInstance", "RegionId=cn-hangzhou", "CreationTime=2026-11-21T12:00Z")
	if g := f.group(); !g.AttachedLast || !g.KeepProtectedUnhealthy || !g.HealthCheck.KeepFailing || g.DesiredMode != pb.Group_FOLLOWS {
		t.Error(g)
	}
	f.refused("MissingActiveScalingConfiguration", "", "EnableScalingGroup", web)
	f.refused("InvalidScalingConfigurationId.NotFound", "", "EnableScalingGroup", web, "ActiveScalingConfigurationId=asc-none")
	f.ok("EnableScalingGroup", web, "ActiveScalingConfigurationId=asc-m-base")
	f.settle()
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "LifecycleState=Active", "ActiveScalingConfigurationId=asc-m-base", "ActiveCapacity=1")
	f.want(f.ok("DescribeScalingConfigurations", web), "ScalingConfigurations.0.", web, "LifecycleState=Active", "ImageId=v1")
	f.ok("DisableScalingGroup", web)
	f.refused("IncorrectScalingGroupStatus", "", "ScaleWithAdjustment", web, "AdjustmentType=TotalCapacity", "AdjustmentValue=2")
}

func TestVersion2014HasSingularsAndWrapsLists(t *testing.T) {
	f := newFixture(t)
	f.version = version2014
	const odd = `<a> & "b"`
	f.ok("CreateScalingGroup", "ScalingGroupName="+odd, "MinSize=0", "MaxSize=3", "DesiredCapacity=0", "RemovalPolicy.1=NewestInstance",
		"VSwitchIds.1=vsw-a", "VSwitchIds.2=vsw-a2", "VSwitchIds.3=vsw-b", `LoadBalancerIds=["lb-1"]`, `DBInstanceIds=["rm-1"]`,
		"Tag.1.Key="+odd, "Tag.1.Value="+odd, "Tag.1.Propagate=true", "MultiAZPolicy=BALANCE", "HealthCheckType=LOAD_BALANCER",
		"LifecycleHook.1.LifecycleTransition=SCALE_IN", "LifecycleHook.2.LifecycleTransition=SCALE_OUT", "LifecycleHook.2.LifecycleHookName=Warm Up",
		"ResourceGroupId=rg-1", "AzBalance=false", "MaxInstanceLifetime=86400")
	f.ok("CreateScalingGroup", "MinSize=0", "MaxSize=1")
	for _, filter := range [][]string{{"ScalingGroupName=" + odd}, {"ScalingGroupName.1=" + odd}, {"Tag.1.Key=" + odd}, {"ResourceGroupId=rg-1"}} {
		r := f.ok("DescribeScalingGroups", filter...)
		f.want(r, "", "TotalCount=1", "PageNumber=1", "PageSize=10")
		f.want(r, "ScalingGroups.ScalingGroup.0.", "ScalingGroupName="+odd, "DesiredCapacity=0", "RemovalPolicies.RemovalPolicy.0=NewestInstance",
			"VSwitchIds.VSwitchId.#=3", "VSwitchId=vsw-a", "LoadBalancerIds.LoadBalancerId.0=lb-1", "DBInstanceIds.DBInstanceId.0=rm-1",
			"Tags.Tag.0.TagKey="+odd, "Tags.Tag.0.TagValue="+odd, "Tags.Tag.0.Propagate=true", "MultiAZPolicy=BALANCE",
			"HealthCheckType=LOAD_BALANCER", "ResourceGroupId=rg-1", "MaxInstanceLifetime=86400")
	}
	f.want(f.ok("DescribeLifecycleHooks", "LifecycleHookName=Warm Up"), "", "TotalCount=1", "LifecycleHooks.LifecycleHook.0.HeartbeatTimeout=600")
	f.want(f.ok("DescribeScalingGroups", "PageSize=1", "PageNumber=2"), "", "TotalCount=2", "ScalingGroups.ScalingGroup.#=1")
	f.want(f.ok("DescribeScalingGroups", "ScalingGroupId.1=asg-none", "ScalingGroupId.2=?"), "", "TotalCount=0", "ScalingGroups.ScalingGroup.#=0")
}

func TestRefusedGroupsAreNotCreated(t *testing.T) {
	f := newFixture(t)
	for member, text := range map[string]string{
		"MaxSize=": "MaxSize", "SpotInstancePools=2": "SpotInstancePools", "InstanceId=i-1": "InstanceId", "GroupType=ECI": "GroupType",
		"MultiAZPolicy=COST_OPTIMIZED": "MultiAZPolicy", "RemovalPolicies.1=CustomPolicy": "RemovalPolicies", "ScalingPolicy=recycle": "ScalingPolicy",
		"HealthCheckType=NONE": "HealthCheckType", `LoadBalancerIds=["lb-2"]`: "lb-2", "LaunchTemplateId=lt-1": "LaunchTemplateId",
		"LifecycleHooks.1.DefaultResult=ABANDON": "LifecycleTransition", "DBInstanceIds=rm-1": "DBInstanceIds",
	} {
		f.refused("InvalidParameter", text, "CreateScalingGroup", "MinSize=1", "MaxSize=2", member)
	}
	f.refused("IncorrectCapacity.MinSize", "", "CreateScalingGroup", "MinSize=1", "MaxSize=2", "DesiredCapacity=0")
	f.refused("IncorrectCapacity.MaxSize", "", "CreateScalingGroup", "MinSize=1", "MaxSize=2", "DesiredCapacity=3")
	f.want(f.ok("DescribeScalingGroups"), "", "TotalCount=0")
}

func TestModifyingAGroupChangesOnlyWhatWasSent(t *testing.T) {
	f, _ := enabled(t, "VSwitchIds.1=vsw-a", "VSwitchIds.2=vsw-b", "DefaultCooldown=7")
	f.ok("ModifyScalingGroup", web, "DesiredCapacity=2", "MaxSize=4")
	f.ok("SuspendProcesses", web, "Processes.1=scalein", "Processes.2=ScaleIn", "Processes.3=HealthCheck")
	f.ok("ResumeProcesses", web, "Processes.1=HealthCheck")
	f.refused("InvalidParameter", "Launch", "SuspendProcesses", web, "Processes.1=Launch")
	f.refused("IncorrectCapacity.MinSize", "", "ModifyScalingGroup", web, "MinSize=3", "DesiredCapacity=2")
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "DesiredCapacity=2", "MaxSize=4", "DefaultCooldown=7", "VSwitchIds.1=vsw-b",
		"SuspendedProcesses.#=1", "SuspendedProcesses.0=ScaleIn")

	rpctest.OK[*pb.Group](t)(f.api.UpdateGroup(t.Context(), &pb.UpdateGroupRequest{
		Group: &pb.Group{Name: rpctest.Web, Zones: []*pb.Group_Zone{{Zone: "b"}, {Zone: "c"}}}, UpdateMask: mask("zones"),
	}))
	f.ok("ModifyScalingGroup", web, "DisableDesiredCapacity=true")
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "VSwitchIds.#=2", "VSwitchIds.0=vsw-b", "VSwitchIds.1=c", "DesiredCapacity")
}

func TestARenamedGroupKeepsItsIDAndFreesItsName(t *testing.T) {
	f, _ := enabled(t)
	f.refused("InvalidScalingGroupName.Duplicate", "", "CreateScalingGroup", "ScalingGroupName=web", "MinSize=0", "MaxSize=1")
	f.ok("ModifyScalingGroup", web, "ScalingGroupName=shop")
	f.want(f.ok("DescribeScalingGroups", "ScalingGroupNames.1=shop"), firstGroup, web)
	f.refused("InvalidScalingGroupName.Duplicate", "", "CreateScalingGroup", "ScalingGroupName=shop", "MinSize=0", "MaxSize=1")
	other := f.ok("CreateScalingGroup", "ScalingGroupName=web", "MinSize=0", "MaxSize=1")["ScalingGroupId"]
	f.want(f.ok("DescribeScalingGroups", "ScalingGroupName=web"), "", "TotalCount=1", firstGroup+"ScalingGroupId="+other)
	f.refused("InvalidScalingGroupName.Duplicate", "", "ModifyScalingGroup", web, "ScalingGroupName=web")
}

func TestAGroupIsDeletedWithItsConfigurations(t *testing.T) {
	f, active := enabled(t)
	f.ok("CreateScalingConfiguration", web, "ImageId=other")
	f.launch(1)
	f.refused("InvalidOperation.Conflict", "", "DeleteScalingConfiguration", "ScalingConfigurationId="+active)
	f.refused("InvalidOperation.Conflict", "", "DeleteScalingGroup", web)
	f.ok("SetGroupDeletionProtection", web, "GroupDeletionProtection=true")
	f.refused("InvalidOperation.Conflict", "", "DeleteScalingGroup", web, "ForceDelete=true")
	f.want(f.ok("DescribeScalingConfigurations", web), "", "TotalCount=2")
	f.ok("SetGroupDeletionProtection", web, "GroupDeletionProtection=false")
	f.ok("DeleteScalingGroup", web, "ForceDelete=true")
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "LifecycleState=Deleting")
	f.refused("IncorrectScalingGroupStatus", "", "CreateScalingConfiguration", web, "ImageId=other")
	f.settle()
	f.want(f.ok("DescribeScalingConfigurations"), "", "TotalCount=1", "ScalingConfigurations.0.ScalingConfigurationName=m-base")
	f.want(f.ok("DescribeScalingInstances", web), "", "TotalCount=0")
	f.refused("InvalidScalingGroupId.NotFound", "web", "DeleteScalingGroup", web)
}

func TestBalancersAndDatabasesAreAttachedAndDetached(t *testing.T) {
	f, _ := enabled(t)
	f.launch(1)
	vServer := []string{
		web, "VServerGroups.1.LoadBalancerId=lb-9", "VServerGroups.1.VServerGroupAttributes.1.VServerGroupId=rsp-1",
		"VServerGroups.1.VServerGroupAttributes.1.Port=81",
	}
	f.refused("InvalidParameter", "ForceAttach", "AttachVServerGroups", append(vServer, "ForceAttach=false")...)
	f.refused("InvalidParameter", "AttachMode", "AttachDBInstances", web, "DBInstances.1=rm-1", "AttachMode=SecurityGroup")
	f.ok("AttachVServerGroups", append(vServer, "ForceAttach=true")...)
	f.ok("AttachDBInstances", web, "DBInstances.1=rm-1", "DBInstances.2=rm-1")
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "VServerGroups.0.LoadBalancerId=lb-9", "DBInstanceIds.#=1", "DBInstanceIds.0=rm-1",
		"VServerGroups.0.VServerGroupAttributes.0.VServerGroupId=rsp-1", "VServerGroups.0.VServerGroupAttributes.0.Weight=50", "LoadBalancerIds.#=0")
	if g := f.group(); g.Balancers[0].Pool != "web" || g.Balancers[0].Port != 81 || g.AccessLists[0].Provider != "files" {
		t.Error(g)
	}
	f.ok("DetachVServerGroups", vServer...)
	f.ok("AttachLoadBalancers", web, "LoadBalancers.1=lb-1")
	f.ok("AttachLoadBalancers", web, "LoadBalancerConfigs.1.LoadBalancerId=lb-1", "LoadBalancerConfigs.1.Weight=9")
	f.want(f.ok("DescribeScalingGroups"), firstGroup, "VServerGroups.#=0", "LoadBalancerIds.#=1", "LoadBalancerConfigs.0.Weight=9")
	f.ok("DetachLoadBalancers", web, "LoadBalancers.1=lb-1", "Async=true")
	f.ok("DetachDBInstances", web, "DBInstances.1=rm-1")
	if g := f.group(); len(g.Balancers)+len(g.AccessLists)+len(g.DialectFields) != 0 {
		t.Error(g)
	}
}

func TestAConfigurationReadsBackAsItWasSentUntilItDrifts(t *testing.T) {
	f, _ := enabled(t)
	same := []string{
		"ScalingConfigurationName=big/one", "ImageId=m-base", "InstanceTypes.0=ecs.g6.large", "InstanceTypes.1=ecs.c6.large", "UserData=aGk=",
		"SecurityGroupId=sg-1", "InternetMaxBandwidthOut=5", "DataDisks.0.Size=20", "DataDisks.0.Category=cloud_essd", "KeyPairName=ops",
	}
	id := "ScalingConfigurationId=" + f.ok("CreateScalingConfiguration",
		append(slices.Clone(same), web, "SystemDisk.Size=40", `Tags={"a":"<b>"}`)...)["ScalingConfigurationId"]
	describe := func() reply { return f.ok("DescribeScalingConfigurations", "ScalingConfigurationNames.1=big/one") }
	const first = "ScalingConfigurations.0."
	f.want(describe(), first, append(same, id, web, "SystemDiskSize=40", "Tags.0.Value=<b>", "LifecycleState=Inactive", "RamRoleName")...)
	name := rpctest.Namespace + "/configurations/" + strings.TrimPrefix(id, "ScalingConfigurationId=asc-")
	conf := rpctest.OK[*pb.Configuration](t)(f.api.GetConfiguration(t.Context(), &pb.GetConfigurationRequest{Name: name}))
	if conf.CpuMillis != 0 || conf.UserData != "hi" || conf.Ports[0] != 8080 || conf.Disks[0].SizeGib != 20 ||
		len(conf.InstanceTypes) != 2 || conf.InstanceTypes[1].Type != "ecs.c6.large" {
		t.Error(conf)
	}

	f.ok("ModifyScalingConfiguration", id, "KeyPairName=", "ImageId=v2")
	rpctest.OK[*pb.Configuration](t)(f.api.UpdateConfiguration(t.Context(), &pb.UpdateConfigurationRequest{
		Configuration: &pb.Configuration{Name: name, CpuMillis: 2000, MemoryMib: 512}, UpdateMask: mask("cpu_millis", "memory_mib", "instance_types"),
	}))
	f.want(describe(), first, "KeyPairName", "ImageId=v2", "SecurityGroupId=sg-1", "InstanceType=custom.2000-512", "InstanceTypes.#=1")
	f.refused("InvalidScalingConfigurationName.Duplicate", "", "ModifyScalingConfiguration", id, "ScalingConfigurationName=v1")
	for _, member := range []string{
		"SpotStrategy=SpotAsPriceGo", "Password=x", "Tenancy=host", "UserData=%", "SystemDisk.Encrypted=true", "DedicatedHostId=dh-1",
	} {
		f.refused("InvalidParameter", member[:strings.Index(member, "=")], "ModifyScalingConfiguration", id, member)
	}
	f.refused("InvalidParameter", "DeleteWith", "ModifyScalingConfiguration", id, "DataDisks.1.Size=1", "DataDisks.1.DeleteWithInstance=false")

	f.ok("CreateScalingGroup", "ScalingGroupName=other", "MinSize=0", "MaxSize=1")
	f.refused("InvalidScalingConfigurationId.NotFound", "in this group", "EnableScalingGroup", "ScalingGroupId=asg-other", "Active"+id)
	f.want(f.ok("DescribeScalingConfigurations", "ScalingGroupId=asg-other"), "", "TotalCount=0")
	f.ok("DeleteScalingConfiguration", id)
	f.want(describe(), "", "TotalCount=0")
}

func TestANonceThatReturnsWithAnotherWriteIsRefused(t *testing.T) {
	f, _ := enabled(t)
	f.version = version2014
	for action, c := range map[string]struct {
		both          []string
		first, second string
	}{
		"ModifyScalingGroup":  {[]string{web}, "MaxSize=20", "MaxSize=30"},
		"ScaleWithAdjustment": {[]string{web, "AdjustmentType=TotalCapacity"}, "AdjustmentValue=1", "AdjustmentValue=2"},
		"CreateScalingGroup":  {[]string{"MinSize=0"}, "MaxSize=1", "MaxSize=2"},
		"SuspendProcesses":    {[]string{web}, "Process.1=HealthCheck", "Process.1=ScaleIn"},
	} {
		f.ok(action, append(c.both, c.first, "SignatureNonce=1")...)
		f.settle()
		f.ok(action, append(c.both, c.first, "SignatureNonce=1")...)
		f.refused("SignatureNonceUsed", "", action, append(c.both, c.second, "SignatureNonce=1")...)
	}
	if g := f.group(); g.GetMaxSize() != 20 || g.GetDesiredCapacity() != 1 {
		t.Errorf("a refused write has changed %v", g)
	}
}

func TestTagsAreListedAsResources(t *testing.T) {
	f, _ := enabled(t, "Tags.1.Key=role", "Tags.1.Value=web", "Tags.2.Key=team", "Tags.2.Value=shop")
	const ofGroups = "ResourceType=scalinggroup"
	f.want(f.ok("ListTagResources", ofGroups, "ResourceIds.1=asg-web"), "TagResources.", "#=2", "0.TagKey=role", "1.TagValue=shop")
	f.want(f.ok("ListTagResources", ofGroups, "Tags.1.Key=team"), "TagResources.", "#=1", "0.ResourceId=asg-web")
	f.want(f.ok("ListTagResources", ofGroups, "ResourceIds.1=asg-none"), "TagResources.", "#=0")
	f.refused("InvalidParameter", "ResourceType", "ListTagResources", "ResourceType=instance")
}
