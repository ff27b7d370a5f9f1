package aws

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestEC2DescribesImagesAndInstanceTypes(t *testing.T) {
	f := newFixture(t)
	f.wantParts(f.ok("ec2", "DescribeImages", "ImageId.1=ami-1"), "<imagesSet><item><imageId>ami-1<", "<imageState>available<", "/dev/xvda")
	f.refused("InvalidParameterValue", "Owner", "ec2", "DescribeImages", "Owner.1=amazon")
	f.wantParts(f.ok("ec2", "DescribeInstanceTypes", "InstanceType.1=t3.small"), "<burstablePerformanceSupported>true<",
		"<vCpuInfo><defaultVCpus>2<", "<memoryInfo><sizeInMiB>2048<", "<supportedArchitectures><item>x86_64<")
	f.wantParts(f.ok("ec2", "DescribeInstanceTypes", "InstanceType.1=custom.500-64"),
		"<burstablePerformanceSupported>false<", "<defaultVCpus>1<")
	f.refused("InvalidInstanceType", "gpu", "ec2", "DescribeInstanceTypes", "InstanceType.1=gpu")

	members := []string{"Filter.1.Name=instance-type", "Filter.1.Value.1=m5.*", "MaxResults=3"}
	first := f.ok("ec2", "DescribeInstanceTypes", members...)
	f.launchWant(first, "instanceType", "m5.2xlarge", "m5.4xlarge", "m5.large")
	last := f.ok("ec2", "DescribeInstanceTypes", append(members, "NextToken="+xmlText(first, "nextToken"))...)
	f.launchWant(last, "instanceType", "m5.xlarge")
	f.launchWant(last, "nextToken")
}

// ec2StartGroup creates the template web and the group Web, with two instances in service.
func (f *fixture) ec2StartGroup(version string) (templateID string) {
	f.t.Helper()
	templateID = xmlText(f.templateDo("CreateLaunchTemplate", ".ImageId=a", ".InstanceType=t3.nano"), "launchTemplateId")
	f.ok("autoscaling", "CreateAutoScalingGroup", "AutoScalingGroupName=Web", "MinSize=0", "MaxSize=4", "DesiredCapacity=2",
		"AvailabilityZones.member.1=us-east-1a", "LaunchTemplate.LaunchTemplateId="+templateID, "LaunchTemplate.Version="+version)
	f.Drive()
	return templateID
}

func TestEC2DescribesInstances(t *testing.T) {
	f := newFixture(t)
	f.ec2StartGroup("1")
	instances := rpctest.OK[*pb.ListInstancesResponse](t)(f.api.ListInstances(t.Context(), &pb.ListInstancesRequest{
		Parent: rpctest.Namespace + "/groups/-",
	})).Instances
	ids := dialects.Map(instances, func(i *pb.Instance) string { return dialects.LastID(i.Name) })
	body := f.ok("ec2", "DescribeInstances", "InstanceId.1="+ids[1])
	f.wantParts(body, "<reservationSet><item><reservationId>r-", "<instancesSet><item><instanceId>"+ids[1], "<instanceType>t3.nano<",
		"<privateIpAddress>"+instances[1].Addresses[0]+"<", "<instanceState><code>16</code><name>running<", "<availabilityZone>us-east-1a<")
	for _, c := range []struct{ members, want []string }{
		{nil, ids},
		{[]string{"MaxResults=1"}, ids[:1]},
		{[]string{"Filter.1.Name=tag:aws:autoscaling:groupName", "Filter.1.Value.1=Web"}, ids},
		{[]string{"Filter.1.Name=instance-id", "Filter.1.Value.1=i-0", "Filter.1.Value.2=" + ids[1]}, ids[1:]},
		{[]string{"Filter.1.Name=instance-state-name", "Filter.1.Value.1=pending"}, nil},
	} {
		f.launchWant(f.ok("ec2", "DescribeInstances", c.members...), "instanceId", c.want...)
	}
	f.refused("InvalidInstanceID.NotFound", "i-0", "ec2", "DescribeInstances", "InstanceId.1=i-0")
	f.refused("InvalidParameterValue", "vpc-id", "ec2", "DescribeInstances", "Filter.1.Name=vpc-id", "Filter.1.Value.1=v")

	f.ok("autoscaling", "SetDesiredCapacity", "AutoScalingGroupName=Web", "DesiredCapacity=0")
	f.Drive()
	f.launchWant(f.ok("ec2", "DescribeInstances"), "instanceId")
	f.launchWant(f.ok("ec2", "DescribeInstances", "InstanceId.1="+ids[0]), "name", "terminated")
}

func TestGroupsAndInstancesNameTheirTemplate(t *testing.T) {
	f := newFixture(t)
	id := f.ec2StartGroup("$Latest")
	f.ok("ec2", "CreateTags", "ResourceId.1="+id, "Tag.1.Key=a")
	f.ok("autoscaling", "SetDesiredCapacity", "AutoScalingGroupName=Web", "DesiredCapacity=3")
	f.Drive()
	f.templateDo("CreateLaunchTemplateVersion", ".ImageId=a", ".InstanceType=m5.large")
	f.ok("autoscaling", "SetDesiredCapacity", "AutoScalingGroupName=Web", "DesiredCapacity=4")
	f.Drive()
	body := f.ok("autoscaling", "DescribeAutoScalingInstances")
	got := slices.Sorted(slices.Values(slices.Concat(xmlTexts(body, "Version"), xmlTexts(body, "InstanceType"))))
	if !slices.Equal(got, []string{"1", "1", "1", "3", "m5.large", "t3.nano", "t3.nano", "t3.nano"}) {
		t.Errorf("got %q", got)
	}
	f.refused("DependencyViolation", "launches from", "ec2", "DeleteLaunchTemplate", "LaunchTemplateId="+id)

	const group, template = "AutoScalingGroupName=Web", "LaunchTemplate.LaunchTemplateName=web"
	for sent, want := range map[string]string{"": "$Default", "$Default": "$Default", "$Latest": "$Latest", "3": "3"} {
		f.ok("autoscaling", "UpdateAutoScalingGroup", group, template, "LaunchTemplate.Version="+sent)
		f.wantParts(f.ok("autoscaling", "DescribeAutoScalingGroups"),
			id+"</LaunchTemplateId><LaunchTemplateName>web</LaunchTemplateName><Version>"+want+"<")
	}
	for want, members := range map[string][]string{
		"version 9":      {group, template, "LaunchTemplate.Version=9"},
		"$Latest":        {group, template, "LaunchTemplate.Version=LATEST"},
		"cannot be sent": {group, template, "LaunchConfigurationName=web"},
		"was not found":  {group, "LaunchConfigurationName=web"},
		"is required":    {group, "LaunchTemplate.Version=1"},
	} {
		f.refused("ValidationError", want, "autoscaling", "UpdateAutoScalingGroup", members...)
	}

	// A replaced template can be deleted while its instances run.
	f.ok("autoscaling", "CreateLaunchConfiguration", "LaunchConfigurationName=Next", "ImageId=a")
	f.ok("autoscaling", "UpdateAutoScalingGroup", group, "LaunchConfigurationName=Next")
	f.ok("ec2", "DeleteLaunchTemplate", "LaunchTemplateId="+id)
	f.wantParts(f.ok("autoscaling", "DescribeAutoScalingGroups"), "<LaunchConfigurationName>Next<", "!LaunchTemplate")
	f.refused("ResourceInUse", "launches from", "autoscaling", "DeleteLaunchConfiguration", "LaunchConfigurationName=Next")
}
