package aws

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	groupWeb     = "AutoScalingGroupName=web"
	groupPoolARN = "arn:aws:elasticloadbalancing:us-east-1:123456789012:targetgroup/front/73e2d6bc24d8a067"
)

// groupFixture has the launch template "web".
type groupFixture struct{ *fixture }

func newGroupFixture(t *testing.T, configure ...func(*rpctest.Config)) groupFixture {
	t.Helper()
	f := groupFixture{newFixture(t, configure...)}
	rpctest.OK[*pb.Configuration](t)(f.api.CreateConfiguration(t.Context(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: rpctest.SimConfiguration(),
	}))
	return f
}

func (f groupFixture) do(action string, members ...string) string {
	f.t.Helper()
	return f.ok("autoscaling", action, members...)
}

// create creates a group of 0 to 5 instances.
func (f groupFixture) create(name string, members ...string) {
	f.t.Helper()
	f.do("CreateAutoScalingGroup",
		append(members, "AutoScalingGroupName="+name, "LaunchTemplate.LaunchTemplateName=web", "MinSize=0", "MaxSize=5")...)
}

// serving creates a group, and returns the ids of its instances when they are in service.
func (f groupFixture) serving(name string, n int, members ...string) []string {
	f.t.Helper()
	f.create(name, append(members, fmt.Sprint("DesiredCapacity=", n))...)
	f.Drive()
	return xmlTexts(f.describe(name), "InstanceId")
}

func (f groupFixture) describe(name string) string {
	f.t.Helper()
	return f.do("DescribeAutoScalingGroups", "AutoScalingGroupNames.member.1="+name)
}

func (f groupFixture) native() *pb.Group {
	f.t.Helper()
	return rpctest.OK[*pb.Group](f.t)(f.api.GetGroup(f.t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}))
}

// edit changes the group "web" as asctl would.
func (f groupFixture) edit(g *pb.Group, paths ...string) {
	f.t.Helper()
	g.Name = rpctest.Web
	rpctest.OK[*pb.Group](f.t)(f.api.UpdateGroup(f.t.Context(), &pb.UpdateGroupRequest{Group: g, UpdateMask: &fieldmaskpb.FieldMask{Paths: paths}}))
}

// wantTexts checks the texts of all elements of a name.
func (f groupFixture) wantTexts(body, element string, want ...string) {
	f.t.Helper()
	if got := xmlTexts(body, element); !slices.Equal(got, want) {
		f.t.Errorf("%s: got %q, want %q in\n%s", element, got, want, body)
	}
}

// pages returns the texts of an element on all pages, which have one row each.
func (f groupFixture) pages(action, element string, members ...string) (texts []string) {
	f.t.Helper()
	for token := ""; len(texts) < 20; {
		body := f.do(action, append(members, "MaxRecords=1", "NextToken="+token)...)
		if texts, token = append(texts, xmlText(body, element)), xmlText(body, "NextToken"); token == "" {
			break
		}
	}
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

func TestGroupSettingsActAndAreReadBack(t *testing.T) {
	zones := func(g *pb.Group) any { return groupZones(g) }
	for _, tc := range []struct {
		members string
		native  func(*pb.Group) any
		want    string
		parts   []string
	}{
		{"", func(g *pb.Group) any { return g.GetZoneRebalance() }, "ON", []string{
			"<AvailabilityZones><member>default</member></AvailabilityZones>", "<HealthCheckType>EC2<", "<DefaultCooldown>300<", "<MinSize>0<",
			"<TerminationPolicies><member>Default</member></TerminationPolicies>", "<HealthCheckGracePeriod>0<", "<Version>$Default<",
			"<Instances></Instances>", "<Tags></Tags>", ":autoScalingGroupName/web<", "!<Status>", "!InstanceMaintenancePolicy",
			"!DefaultInstanceWarmup", "!DeletionProtection", "!MaxInstanceLifetime", "!WarmPool", "!DesiredCapacityType",
		}},
		{"AvailabilityZones.member.1=us-east-1b AvailabilityZones.member.2=a", zones, "[b a]",
			[]string{"<AvailabilityZones><member>us-east-1b</member><member>a</member></AvailabilityZones>"}},
		{"VPCZoneIdentifier=subnet-0b,b,subnet-0a AvailabilityZones.member.1=c", zones, "[b a]",
			[]string{"<VPCZoneIdentifier>subnet-0b,b,subnet-0a<", "<AvailabilityZones><member>b</member><member>a</member></"}},
		{"HealthCheckType=EC2,ELB HealthCheckGracePeriod=40",
			func(g *pb.Group) any { return []any{g.HealthCheck.Types, g.HealthCheck.GracePeriod.AsDuration()} }, "[[PROVIDER BALANCER] 40s]",
			[]string{"<HealthCheckType>EC2,ELB<", "<HealthCheckGracePeriod>40<"}},
		{"TerminationPolicies.member.1=OldestLaunchTemplate TerminationPolicies.member.2=OldestLaunchConfiguration",
			func(g *pb.Group) any { return g.TerminationPolicies }, "[OLDEST_CONFIGURATION]",
			[]string{"<member>OldestLaunchTemplate</member><member>OldestLaunchConfiguration</member>"}},
		{"TerminationPolicies.member.1=ClosestToNextInstanceHour",
			func(g *pb.Group) any { return g.TerminationPolicies }, "[CLOSEST_TO_NEXT_INSTANCE_HOUR]",
			[]string{"<member>ClosestToNextInstanceHour</member>"}},
		{"DefaultCooldown=0 DefaultInstanceWarmup=0 MaxInstanceLifetime=86400",
			func(g *pb.Group) any {
				return []any{g.DefaultCooldown.Seconds, g.DefaultWarmup != nil, g.MaxInstanceLifetime.Seconds}
			},
			"[0 true 86400]", []string{"<DefaultCooldown>0<", "<DefaultInstanceWarmup>0<", "<MaxInstanceLifetime>86400<"}},
		{"InstanceMaintenancePolicy.MinHealthyPercentage=100 InstanceMaintenancePolicy.MaxHealthyPercentage=150",
			func(g *pb.Group) any { return g.Maintenance.GetMaxHealthyPercent() }, "150",
			[]string{"<MinHealthyPercentage>100</MinHealthyPercentage><MaxHealthyPercentage>150<"}},
		{"DeletionProtection=prevent-force-deletion NewInstancesProtectedFromScaleIn=true DesiredCapacity=2",
			func(g *pb.Group) any {
				return []any{g.DeletionProtection, g.NewInstancesProtected, g.GetDesiredCapacity()}
			}, "[FORCE_ONLY true 2]",
			[]string{"<DeletionProtection>prevent-force-deletion<", "<NewInstancesProtectedFromScaleIn>true<", "<DesiredCapacity>2<"}},
		{"ServiceLinkedRoleARN=arn:role AvailabilityZoneDistribution.CapacityDistributionStrategy=balanced-best-effort " +
			"CapacityRebalance=false DesiredCapacityType=units Context=",
			func(g *pb.Group) any {
				return strings.Contains(g.DialectFields["aws"], `"kept":{"AvailabilityZoneDistribution"`)
			}, "true",
			[]string{"<ServiceLinkedRoleARN>arn:role<", "<CapacityDistributionStrategy>balanced-best-effort<", "<DesiredCapacityType>units<"}},
	} {
		for _, how := range []string{"create", "update"} {
			t.Run(how+" "+tc.members, func(t *testing.T) {
				f := newGroupFixture(t)
				if members := strings.Fields(tc.members); how == "create" {
					f.create("web", members...)
				} else {
					f.create("web")
					f.do("UpdateAutoScalingGroup", append(members, groupWeb)...)
				}
				if got := fmt.Sprint(tc.native(f.native())); got != tc.want {
					t.Errorf("natively %s, want %s", got, tc.want)
				}
				before := f.describe("web")
				f.wantParts(before, tc.parts...)
				f.do("UpdateAutoScalingGroup", groupWeb, "MaxSize=6") // leaves all the rest
				f.wantParts(f.describe("web"), tc.parts...)
			})
		}
	}
}

func TestGroupSettingsAreCleared(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web", "VPCZoneIdentifier=subnet-0a", "DefaultInstanceWarmup=5", "MaxInstanceLifetime=86400", "ServiceLinkedRoleARN=arn:role",
		"InstanceMaintenancePolicy.MinHealthyPercentage=50", "InstanceMaintenancePolicy.MaxHealthyPercentage=100", "HealthCheckType=ELB")
	f.do("UpdateAutoScalingGroup", groupWeb, "AvailabilityZones.member.1=us-east-1b", "DefaultInstanceWarmup=-1", "MaxInstanceLifetime=0",
		"InstanceMaintenancePolicy.MinHealthyPercentage=-1", "InstanceMaintenancePolicy.MaxHealthyPercentage=-1", "ServiceLinkedRoleARN=",
		"HealthCheckType=EC2")
	f.wantParts(f.describe("web"), "<member>us-east-1b<", "<HealthCheckType>EC2<", "!subnet", "!Warmup", "!Lifetime", "!Maintenance", "!Role")
	if g := f.native(); g.GetMaintenance().GetMinHealthyPercent() != 90 || len(g.GetHealthCheck().GetTypes()) != 1 {
		t.Errorf("natively %v", g)
	}
}

func TestGroupShowsNativeChangesAsDrift(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web", "VPCZoneIdentifier=subnet-0a,subnet-0b", "HealthCheckType=ELB", "TerminationPolicies.member.1=OldestLaunchTemplate",
		"TargetGroupARNs.member.1="+groupPoolARN, "DeletionProtection=none")
	f.edit(&pb.Group{
		Zones: []*pb.Group_Zone{{Zone: "a"}, {Zone: "c"}}, HealthCheck: &pb.HealthCheck{},
		TerminationPolicies: []pb.Group_TerminationPolicy{pb.Group_LEAST_BUSY}, DeletionProtection: pb.Group_DeletionProtection_ALL,
	}, "zones", "health_check", "termination_policies", "balancers", "deletion_protection")
	rpctest.OK[*pb.Group](t)(f.api.PauseGroup(t.Context(), &pb.PauseGroupRequest{Name: rpctest.Web}))
	f.wantParts(f.describe("web"), "<VPCZoneIdentifier>subnet-0a,c<", "<HealthCheckType>EC2<", "<member>LEAST_BUSY<", "!OldestLaunch",
		"<TargetGroupARNs></TargetGroupARNs>", "prevent-all-deletion", "<Status>Paused<")
}

func TestGroupUpdateLeavesWhatOnlyAsctlCanSet(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	f.edit(&pb.Group{LaunchTimeout: durationpb.New(time.Minute), HealthCheck: &pb.HealthCheck{
		Types: []pb.HealthCheck_Type{pb.HealthCheck_PROBE}, Probe: &pb.HealthCheck_Probe{Check: &pb.HealthCheck_Probe_Tcp{Tcp: true}},
	}}, "launch_timeout", "health_check")
	f.do("UpdateAutoScalingGroup", groupWeb, "HealthCheckType=ELB", "MinSize=3")
	g := f.native()
	if got := fmt.Sprint(g.GetHealthCheck().GetTypes(), g.GetLaunchTimeout().GetSeconds(), g.GetDesiredCapacity()); got != "[PROVIDER BALANCER PROBE] 60 3" {
		t.Error(got)
	}
}

func TestGroupUpdateLeavesTheFieldsOfWorkers(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	workers := &pb.Group{BusyCheck: &pb.BusyCheck{Metric: "busy"}, SingleUse: true, MaxLaunchesPerHour: 60}
	f.edit(workers, "busy_check", "single_use", "max_launches_per_hour")
	f.do("UpdateAutoScalingGroup", groupWeb, "MinSize=3")
	if g := f.native(); g.GetMinSize() != 3 || g.BusyCheck.GetMetric() != "busy" || !g.SingleUse || g.MaxLaunchesPerHour != 60 {
		t.Error(g)
	}
}

func TestGroupZonesThatAreSentBackChangeNothing(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web", "VPCZoneIdentifier=subnet-0a,subnet-0b")
	before := f.native()
	f.do("UpdateAutoScalingGroup", groupWeb, "AvailabilityZones.member.1=b", "AvailabilityZones.member.2=a")
	if after := f.native(); !proto.Equal(before, after) {
		t.Errorf("was %v\nis %v", before, after)
	}
}

func TestGroupRefusalsChangeNothing(t *testing.T) {
	f := newGroupFixture(t)
	f.serving("web", 1)
	before := f.native()
	const create = "CreateAutoScalingGroup AutoScalingGroupName=new LaunchTemplate.LaunchTemplateName=web MinSize=0 MaxSize=1 "
	const update, tag = "UpdateAutoScalingGroup " + groupWeb + " DefaultCooldown=7 ", "Tags.member.1.Key=k Tags.member.1.ResourceId="
	for request, want := range map[string]string{
		"CreateAutoScalingGroup AutoScalingGroupName=new MinSize=0 MaxSize=1":                           "LaunchConfigurationName is required",
		"CreateAutoScalingGroup AutoScalingGroupName=new MaxSize=1 LaunchConfigurationName=c":           "MinSize",
		"CreateAutoScalingGroup AutoScalingGroupName=new MinSize=0 MaxSize=1 LaunchConfigurationName=c": "not found",

		create + "InstanceId=i-1":    "InstanceId is not supported",
		create + "DesiredCapacity=2": "DesiredCapacity 2 must be between",
		create + "MixedInstancesPolicy.InstancesDistribution.SpotInstancePools=0":                            "MixedInstancesPolicy cannot be sent with",
		create + "TargetGroupARNs.member.1=web":                                                              "TargetGroupARNs must have the form",
		create + "LoadBalancerNames.member.1=nope":                                                           "nope",
		create + tag + "web":                                                                                 "Tags.ResourceId",
		update + "CapacityRebalance=true":                                                                    "CapacityRebalance is not supported",
		update + "PlacementGroup=p":                                                                          "PlacementGroup is not supported",
		update + "HealthCheckType=EBS":                                                                       "HealthCheckType must be one of",
		update + "DesiredCapacityType=vcpu":                                                                  "DesiredCapacityType other than units",
		update + "DeletionProtection=some":                                                                   "DeletionProtection must be one of",
		update + "MinSize=2 DesiredCapacity=1":                                                               "DesiredCapacity 1 must be between",
		update + "MinSize=6":                                                                                 "above max_size",
		update + "DefaultInstanceWarmup=-2":                                                                  "default_warmup",
		update + "TerminationPolicies.member.1=AllocationStrategy":                                           "TerminationPolicies must be one of",
		update + "InstanceMaintenancePolicy.MinHealthyPercentage=50":                                         "MaxHealthyPercentage is required",
		update + "AvailabilityZoneDistribution.CapacityDistributionStrategy=balanced-only":                   "other than balanced-best-effort",
		update + "InstanceLifecyclePolicy.RetentionTriggers.TerminateHookAbandon=retain":                     "other than terminate",
		update + "CapacityReservationSpecification.CapacityReservationPreference=capacity-reservations-only": "other than default or none",

		"UpdateAutoScalingGroup AutoScalingGroupName=new":                                  "not found",
		"DeleteAutoScalingGroup AutoScalingGroupName=new":                                  "not found",
		"SetDesiredCapacity " + groupWeb:                                                   "DesiredCapacity is required",
		"SetDesiredCapacity DesiredCapacity=6 " + groupWeb:                                 "6",
		"SuspendProcesses ScalingProcesses.member.1=Sleep " + groupWeb:                     "ScalingProcesses must be one of",
		"EnableMetricsCollection Granularity=5Minute " + groupWeb:                          "Granularity must be 1Minute",
		"DisableMetricsCollection Metrics.member.1=CPU " + groupWeb:                        "Metrics must be",
		"CreateOrUpdateTags " + tag:                                                        "Tags.ResourceId",
		"CreateOrUpdateTags " + tag + "web Tags.member.1.ResourceType=vpc":                 "Tags.ResourceType",
		"CreateOrUpdateTags " + tag + "web Tags.member.2.Key=k Tags.member.2.ResourceId=x": "not found",
		"DescribeTags Filters.member.1.Name=tag-key":                                       "Filters.Name",
		"DescribeAutoScalingGroups Filters.member.1.Name=key":                              "Filters.Name",
		"DescribeAutoScalingGroups MaxRecords=101":                                         "MaxRecords",
		"DescribeScalingActivities AutoScalingGroupName=new":                               "not found",
		"DescribeScalingActivities IncludeDeletedGroups=true":                              "needs AutoScalingGroupName",
		"DescribeScalingActivities Filters.member.1.Name=Cause":                            "Filters.Name",
		"DescribeScalingActivities Filters.member.1.Name=StartTimeLowerBound":              "must be one time",
		"DetachLoadBalancerTargetGroups TargetGroupARNs.member.1=web " + groupWeb:          "TargetGroupARNs must have the form",
		"DescribeLoadBalancers AutoScalingGroupName=new":                                   "not found",
	} {
		words := strings.Fields(request)
		f.refused("ValidationError", want, "autoscaling", words[0], words[1:]...)
	}
	f.refused("AlreadyExists", "web", "autoscaling", "CreateAutoScalingGroup", append(strings.Fields(create)[2:], groupWeb)...)
	f.refused("ResourceInUse", "instance", "autoscaling", "DeleteAutoScalingGroup", groupWeb)
	f.refused("ScalingActivityInProgress", "", "autoscaling", "SetDesiredCapacity", groupWeb, "DesiredCapacity=2", "HonorCooldown=true")
	f.refused("InvalidNextToken", "", "autoscaling", "DescribeAutoScalingGroups", "NextToken=x")
	f.refused("InvalidNextToken", "", "autoscaling", "DescribeTags", "NextToken=-1")
	if after := f.native(); after.GetGeneration() != before.GetGeneration() || len(after.GetLabels()) > 0 {
		t.Errorf("was %v\nis %v", before, after)
	}
	f.wantTexts(f.do("DescribeAutoScalingGroups"), "AutoScalingGroupName", "web")
	f.wantTexts(f.do("DescribeScalingActivities"), "StatusCode", "Successful") // refusals are hidden
}

func TestGroupLifeUnderAnyName(t *testing.T) {
	const name = `Shop <A> & "B"`
	f, member := newGroupFixture(t), "AutoScalingGroupName="+name
	f.create(name, "DesiredCapacity=2", "AvailabilityZones.member.1=us-east-1a",
		"LifecycleHookSpecificationList.member.1.LifecycleHookName=Warm up",
		"LifecycleHookSpecificationList.member.1.LifecycleTransition=autoscaling:EC2_INSTANCE_LAUNCHING")
	f.wantParts(f.describe(name), "<Instances></Instances>") // they have no machines yet
	f.wantTexts(f.do("DescribeScalingActivities", member), "StatusCode", "InProgress")
	f.Drive()
	body := f.describe(name)
	f.wantTexts(body, "AutoScalingGroupName", name)
	f.wantTexts(body, "LifecycleState", "Pending:Wait", "Pending:Wait")
	f.wantTexts(body, "AvailabilityZone", "us-east-1a", "us-east-1a")
	f.wantTexts(f.do("DescribeAutoScalingInstances"), "AutoScalingGroupName", name, name)
	f.wantTexts(f.do("DescribeScalingActivities"), "AutoScalingGroupName", name)
	f.do("TerminateInstanceInAutoScalingGroup", "InstanceId="+xmlText(body, "InstanceId"), "ShouldDecrementDesiredCapacity=true")
	for range 2 {
		f.wantParts(f.do("SetDesiredCapacity", member, "DesiredCapacity=3"), "!Result")
	}
	f.Drive()
	for range 2 {
		f.do("DeleteAutoScalingGroup", member, "ForceDelete=true")
	}
	f.wantParts(f.describe(name), "<Status>Delete in progress<")
	f.Drive()
	f.Decide()
	f.wantParts(f.describe(name), "<AutoScalingGroups></AutoScalingGroups>")
	body = f.do("DescribeScalingActivities", member, "IncludeDeletedGroups=true", "MaxRecords=1")
	f.wantTexts(body, "AutoScalingGroupName", name)
	f.wantParts(body, "<AutoScalingGroupState>Deleted<", "<Description>Deleting the group")
}

func TestGroupsAreSelectedAndPaged(t *testing.T) {
	f := newGroupFixture(t)
	a := f.serving("a", 2, "Tags.member.1.Key=env", "Tags.member.1.Value=prod", "Tags.member.2.Key=team")
	b := f.serving("b", 1, "Tags.member.1.Key=env", "Tags.member.1.Value=test")
	f.create("c")
	const first, second, named = "Filters.member.1.", "Filters.member.2.", "AutoScalingGroupNames.member."
	for members, want := range map[string]string{
		"": "a b c",
		named + "1=c " + named + "2=x " + named + "3=a " + named + "4=c":                           "c a",
		named + "1=c " + named + "2=b " + first + "Name=tag-key " + first + "Values.member.1=env":  "b",
		first + "Name=tag:env " + first + "Values.member.1=test " + first + "Values.member.2=prod": "a b",
		first + "Name=tag-value " + first + "Values.member.1=test":                                 "b",
		first + "Name=tag:env " + second + "Name=tag-key " + second + "Values.member.1=team":       "a",
		first + "Name=tag:team " + first + "Values.member.1=prod":                                  "",
	} {
		body := f.do("DescribeAutoScalingGroups", strings.Fields(members)...)
		f.wantTexts(body, "AutoScalingGroupName", strings.Fields(want)...)
		ids := dialects.Map(strings.Fields(want), func(name string) []string { return map[string][]string{"a": a, "b": b}[name] })
		f.wantTexts(body, "InstanceId", slices.Concat(ids...)...)
		if got := strings.Join(f.pages("DescribeAutoScalingGroups", "AutoScalingGroupName", strings.Fields(members)...), " "); got != want {
			t.Errorf("the pages of %s have %q, want %q", members, got, want)
		}
	}
	f.wantTexts(f.do("DescribeAutoScalingGroups", "IncludeInstances=false"), "InstanceId")
	if got := f.pages("DescribeAutoScalingInstances", "InstanceId"); !slices.Equal(got, slices.Concat(a, b)) {
		t.Errorf("the pages have the instances %q", got)
	}
}

func TestGroupTags(t *testing.T) {
	f := newGroupFixture(t)
	const key, value = "k8s.io/cluster-autoscaler/<a>", `"x" & y`
	f.create("web", "Tags.member.1.Key="+key, "Tags.member.1.Value="+value, "Tags.member.2.Key=own", "Tags.member.2.PropagateAtLaunch=false")
	f.create("other")
	tag := func(n int, group, key, value string) []string {
		at := fmt.Sprintf("Tags.member.%d.", n)
		return []string{at + "ResourceId=" + group, at + "ResourceType=auto-scaling-group", at + "Key=" + key, at + "Value=" + value}
	}
	f.do("CreateOrUpdateTags", slices.Concat(tag(1, "web", "own", "1"), tag(2, "other", "own", "2"))...)
	if g := f.native(); g.GetLabels()[key] != value || !slices.Equal(g.GetPropagatedLabels(), []string{key}) {
		t.Errorf("natively %v and %v", g.GetLabels(), g.GetPropagatedLabels())
	}
	f.wantTexts(f.describe("web"), "Key", key, "own")
	for filter, want := range map[string][]string{
		"auto-scaling-group web": {value, "1"}, "auto-scaling-group none": nil, "key own": {"2", "1"}, "value 2": {"2"},
		"propagate-at-launch False": {"1"},
	} {
		name, v, _ := strings.Cut(filter, " ")
		f.wantTexts(f.do("DescribeTags", "Filters.member.1.Name="+name, "Filters.member.1.Values.member.1="+v), "Value", want...)
	}
	if got := f.pages("DescribeTags", "ResourceId"); !slices.Equal(got, []string{"other", "web", "web"}) {
		t.Errorf("the pages have tags of %q", got)
	}
	f.do("DeleteTags", slices.Concat(tag(1, "web", key, ""), tag(2, "web", "own", "another"), tag(3, "other", "own", "2"))...)
	f.wantTexts(f.do("DescribeTags"), "Value", "1")
	if left := f.native().GetPropagatedLabels(); len(left) > 0 {
		t.Errorf("%q are still propagated", left)
	}
}

func TestGroupProcessesAndMetrics(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	for _, step := range []struct {
		request, element string
		want             int
		has              string
	}{
		{"SuspendProcesses ScalingProcesses.member.1=AZRebalance ScalingProcesses.member.2=AZRebalance", "ProcessName", 1, "AZRebalance"},
		{"SuspendProcesses", "ProcessName", 9, "AddToLoadBalancer"},
		{"ResumeProcesses ScalingProcesses.member.1=Launch", "ProcessName", 8, "!>Launch<"},
		{"ResumeProcesses", "ProcessName", 0, "<SuspendedProcesses>"},
		{"EnableMetricsCollection Granularity=1Minute Metrics.member.1=GroupMaxSize", "Metric", 1, "<Granularity>1Minute<"},
		{"EnableMetricsCollection Granularity=1Minute", "Metric", 20, "GroupTotalInstances"},
		{"DisableMetricsCollection Metrics.member.1=GroupMaxSize", "Metric", 19, "!GroupMaxSize"},
		{"DisableMetricsCollection", "Metric", 0, "<EnabledMetrics>"},
	} {
		words := strings.Fields(step.request)
		f.do(words[0], append(words[1:], groupWeb)...)
		body := f.describe("web")
		f.wantParts(body, step.has)
		if got := xmlTexts(body, step.element); len(got) != step.want {
			t.Errorf("after %s: %q, want %d", step.request, got, step.want)
		}
	}
}

func TestGroupActivitiesAreSelected(t *testing.T) {
	f := newGroupFixture(t)
	ids := f.serving("web", 1)
	f.Now.Add(time.Hour.Microseconds())
	f.create("other", "DesiredCapacity=1")
	body := f.do("DescribeScalingActivities", groupWeb)
	f.wantParts(body, "<Description>Launching instances: "+ids[0]+"<", "<Progress>100<", "<EndTime>", "<AutoScalingGroupARN>")
	many := ""
	for n := range 49 {
		many += fmt.Sprintf("ActivityIds.member.%d=%d ", n+2, n)
	}
	const name, value = "Filters.member.1.Name=", " Filters.member.1.Values.member.1="
	for members, want := range map[string]string{
		"": "other web",
		"ActivityIds.member.1=" + xmlText(body, "ActivityId"):              "web",
		many + "ActivityIds.member.1=" + xmlText(body, "ActivityId"):       "web",
		`ActivityIds.member.1="`:                                           "",
		name + "Status" + value + "InProgress":                             "other",
		name + "Status" + value + "PreInService":                           "",
		name + "StartTimeLowerBound" + value + "2026-11-21T12:30:00":       "other",
		name + "StartTimeUpperBound" + value + "2026-11-21T13:30:00+01:00": "web",
	} {
		if got := strings.Join(f.pages("DescribeScalingActivities", "AutoScalingGroupName", strings.Fields(members)...), " "); got != want {
			t.Errorf("%s: activities of %q, want %q", members, got, want)
		}
	}
}

func TestGroupActivityThatPartlyFailedHasTheError(t *testing.T) {
	d := (&groupView{Group: &pb.Group{}}).describeActivity(&pb.Activity{
		Status: pb.Activity_PARTIAL, Instances: []*pb.Activity_InstanceEntry{{}, {Error: "no capacity"}},
	})
	if d.StatusCode != "Failed" || d.StatusMessage != "no capacity" {
		t.Errorf("%+v", d)
	}
}
