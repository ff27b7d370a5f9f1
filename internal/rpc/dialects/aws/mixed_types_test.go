package aws

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	mixedWeb   = "MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification.LaunchTemplateName=web "
	mixedFirst = "MixedInstancesPolicy.LaunchTemplate.Overrides.member.1."
	mixedNext  = "MixedInstancesPolicy.LaunchTemplate.Overrides.member.2."
	mixedTypes = mixedFirst + "InstanceType=m5.large " + mixedFirst + "WeightedCapacity=2 " + mixedNext + "InstanceType=t3.small "
	mixedSizes = "MinSize=0 MaxSize=8 DesiredCapacity=4 "
)

// launched returns the newest version of the configuration that the group "web" names.
func (f policyFixture) launched() *pb.Configuration {
	f.t.Helper()
	name := rpctest.Namespace + "/configurations/" + dialects.LastID(f.native().GetConfiguration().GetName())
	return rpctest.OK[*pb.Configuration](f.t)(f.api.GetConfiguration(f.t.Context(), &pb.GetConfigurationRequest{Name: name}))
}

func (f policyFixture) wantConfigurations(n int) {
	f.t.Helper()
	list := rpctest.OK[*pb.ListConfigurationsResponse](f.t)(
		f.api.ListConfigurations(f.t.Context(), &pb.ListConfigurationsRequest{Parent: rpctest.Namespace}))
	if len(list.GetConfigurations()) != n {
		f.t.Errorf("want %d configurations: %v", n, dialects.Map(list.GetConfigurations(), (*pb.Configuration).GetName))
	}
}

func TestMixedTypesAreThoseOfACopyOfTheTemplate(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.keep("InstancesDistribution")
	const spot = "MixedInstancesPolicy.InstancesDistribution.OnDemandPercentageAboveBaseCapacity="
	const members = mixedSizes + mixedWeb + mixedTypes + spot + "0"
	template := f.ok("ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateName=web")
	f.web("CreateAutoScalingGroup", members)
	f.Drive()
	f.wantNative(f.launched(), `type:"m5.large"weight:2 type:"t3.small"weight:1`)
	described := f.describe("web")
	f.wantEchoed(described, members)
	f.wantTexts(described, "WeightedCapacity", "2", "2", "2")
	f.wantTexts(described, "Version", "$Default", "1", "1")
	f.wantTexts(described, "LaunchTemplateName", "web", "web", "web")
	f.wantTexts(f.ok("ec2", "DescribeLaunchTemplates"), "launchTemplateName", "web")
	f.wantTexts(f.ok("ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateName=web"), "instanceType", xmlTexts(template, "instanceType")...)

	f.web("UpdateAutoScalingGroup", spot+"50")
	f.wantEchoed(f.describe("web"), mixedWeb+mixedTypes+spot+"50")
	f.web("UpdateAutoScalingGroup", mixedFirst+"InstanceType=c5.large")
	f.wantConfigurations(3) // the template, and the copies of the instances and of the group
	edited := &pb.Configuration{Name: f.launched().GetName(), InstanceTypes: []*pb.InstanceType{{Type: "big", Weight: new(int32(3))}}}
	rpctest.OK[*pb.Configuration](t)(f.api.UpdateConfiguration(t.Context(),
		&pb.UpdateConfigurationRequest{Configuration: edited, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"instance_types"}}}))
	f.wantParts(f.describe("web"), "<InstanceType>big</InstanceType><WeightedCapacity>3<", "!c5.large")

	f.web("UpdateAutoScalingGroup", "LaunchTemplate.LaunchTemplateName=web")
	f.wantParts(f.describe("web"), "!MixedInstancesPolicy")
	f.web("DeleteAutoScalingGroup", "ForceDelete=true")
	f.wantConfigurations(1)
}

func TestARefusedMixedPolicyLeavesNothing(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	for members, text := range map[string]string{
		mixedTypes: "LaunchTemplateSpecification is required",
		mixedWeb + mixedTypes + mixedNext + "WeightedCapacity=0":       "Overrides.2.WeightedCapacity",
		mixedWeb + mixedTypes + mixedNext + "WeightedCapacity=1.5":     "Overrides.2.WeightedCapacity",
		mixedWeb + mixedFirst + "InstanceRequirements.VCpuCount.Min=2": "InstanceRequirements",
		mixedWeb + "LaunchTemplate.LaunchTemplateName=web":             "cannot be sent with",
		strings.Replace(mixedWeb, "=web", "=none", 1):                  "none",
	} {
		f.webRefuses("ValidationError", text, "CreateAutoScalingGroup", mixedSizes+members)
	}
	refused := func(code, members string) {
		t.Helper()
		f.refused(code, "", "autoscaling", "CreateAutoScalingGroup", strings.Fields(groupWeb+" "+mixedWeb+members)...)
	}
	refused("ValidationError", mixedTypes+"MinSize=3 MaxSize=1")
	f.wantConfigurations(1)
	f.web("CreateAutoScalingGroup", mixedSizes+mixedWeb+mixedTypes)
	refused("AlreadyExists", mixedSizes+mixedFirst+"InstanceType=other")
	f.wantConfigurations(2)
	f.wantNative(f.launched(), "m5.large !other")
}

func TestACopyFollowsTheVersionThatItsPolicyNames(t *testing.T) {
	for version, want := range map[string][2]string{"$Latest": {"v2", "v2"}, "$Default": {"!v2", "v2"}, "1": {"!v2", "!v2"}} {
		f := policyFixture{newGroupFixture(t)}
		f.web("CreateAutoScalingGroup", mixedSizes+mixedWeb+mixedTypes+strings.Replace(mixedWeb, "LaunchTemplateName=web", "Version="+version, 1))
		f.ok("ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "LaunchTemplateData.ImageId=v2")
		f.wantNative(f.launched(), "m5.large "+want[0])
		f.ok("ec2", "ModifyLaunchTemplate", "LaunchTemplateName=web", "SetDefaultVersion=2")
		f.wantNative(f.launched(), "m5.large "+want[1])
	}
}

func TestProvidersWithoutTypesGetASize(t *testing.T) {
	always := func(string) bool { return true }
	for want, config := range map[string]dialects.Config{
		"cpu_millis:2000memory_mib:2048 !instance_types": {RejectsTypes: always},
		"cpu_millis:2000memory_mib:8192 weight:2":        {IgnoresTypes: always},
	} {
		f := policyFixture{newGroupFixture(t)}
		config.Enabled = []string{"aws"}
		f.handler = dialects.NewHandler(f.Nodes[0].Server, config, Dialect())
		if config.RejectsTypes != nil {
			f.webRefuses("ValidationError", "weight 1", "CreateAutoScalingGroup", mixedSizes+mixedWeb+mixedTypes+mixedNext+"WeightedCapacity=2")
		}
		f.web("CreateAutoScalingGroup", mixedSizes+mixedWeb+mixedTypes)
		f.wantNative(f.launched(), want)
		f.wantEchoed(f.describe("web"), mixedTypes)
	}
}
