package aws

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/dialects"
)

// keep makes the fixture's node one that has the names in dialects.keep-without-effect.
func (f *fixture) keep(names ...string) {
	config := dialects.Config{Enabled: []string{"aws"}, Compute: "sim", KeepWithoutEffect: names}
	f.handler = dialects.NewHandler(f.Nodes[0].Server, config, Dialect())
}

func templateRequest(members string) []string {
	data := dialects.Map(strings.Fields("ImageId=web "+members), func(m string) string { return "LaunchTemplateData." + m })
	return append(data, "LaunchTemplateName=own")
}

func TestARefusalNamesAllThatIsUnsupportedAndWhatCanBeKept(t *testing.T) {
	f := newGroupFixture(t)
	request := templateRequest("BlockDeviceMapping.1.DeviceName=/dev/xvda BlockDeviceMapping.1.Ebs.Encrypted=true " +
		"CpuOptions.CoreCount=1 EnclaveOptions.Enabled=false KernelId=k Placement.Tenancy=host")
	f.refused("InvalidParameterValue", "LaunchTemplateData.BlockDeviceMapping.1.Ebs.Encrypted, LaunchTemplateData.CpuOptions, "+
		"LaunchTemplateData.KernelId and LaunchTemplateData.Placement.Tenancy other than default are not supported; "+
		"AS stores and returns [Encrypted, CpuOptions, Tenancy] without acting on them if the nodes list them in dialects.keep-without-effect",
		"ec2", "CreateLaunchTemplate", request...)

	f.keep(dialects.Keepable(Dialect())...)
	_, body := f.send("ec2", "CreateLaunchTemplate", request...)
	f.wantTexts(body, "Message", "LaunchTemplateData.KernelId is not supported")
	f.refused("ValidationError", "DesiredCapacityType other than units is not supported", "autoscaling", "CreateAutoScalingGroup",
		groupWeb, "DesiredCapacityType=vcpu")
}

func TestWhatTheNodesKeepIsReturned(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.keep(dialects.Keepable(Dialect())...)
	f.ok("ec2", "CreateLaunchTemplate", templateRequest("CpuOptions.CoreCount=1 InstanceMarketOptions.MarketType=spot "+
		"InstanceMarketOptions.SpotOptions.ValidUntil=2099-01-01T00:00:00Z LicenseSpecification.1.LicenseConfigurationArn=l "+
		"NetworkInterface.1.ConnectionTrackingSpecification.UdpTimeout=60 Placement.GroupName=p "+
		"CapacityReservationSpecification.CapacityReservationTarget.CapacityReservationId=cr-1")...)
	f.wantParts(f.ok("ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateName=own"),
		"<cpuOptions><coreCount>1</coreCount></cpuOptions>", "<marketType>spot<", "<validUntil>2099-01-01T00:00:00.000Z<",
		"<licenseSet><item><licenseConfigurationArn>l<", "<udpTimeout>60<", "<groupName>p<", "<capacityReservationId>cr-1<")

	f.create("web", "CapacityRebalance=true", "PlacementGroup=p")
	f.wantParts(f.describe("web"), "<CapacityRebalance>true<", "<PlacementGroup>p<")
	const forecast = "PolicyName=ahead PolicyType=PredictiveScaling F~MaxCapacityBreachBehavior=IncreaseMaxCapacity F~MaxCapacityBuffer=10 " +
		"M~TargetValue=50 M~PredefinedMetricPairSpecification.PredefinedMetricType=ASGCPUUtilization"
	f.web("PutScalingPolicy", forecast)
	f.wantEchoed(f.web("DescribePolicies", ""), forecast)
	if got := f.ignored(); got != "PredictiveScalingConfiguration.MaxCapacityBreachBehavior" {
		t.Errorf("doctor reports %q", got)
	}

	f.keep() // taking a kept member back needs no setting
	f.web("UpdateAutoScalingGroup", "CapacityRebalance=false PlacementGroup=")
	f.wantParts(f.describe("web"), "<CapacityRebalance>false<", "!<PlacementGroup>")
}

// Operators rely on the names, and a new one must not be of a member that would make a group larger or smaller than its sizes say.
func TestTheMembersThatCanBeKept(t *testing.T) {
	want := strings.Fields(`CapacityRebalance CapacityReservationTarget ConnectionTrackingSpecification CpuOptions EnclaveOptions Encrypted
		InstanceMarketOptions InstancesDistribution KmsKeyId LicenseSpecifications MaxCapacityBreachBehavior NetworkPerformanceOptions
		PlacementGroup Tenancy`)
	if got := dialects.Keepable(Dialect()); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
