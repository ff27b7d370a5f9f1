package aws

import (
	"strings"
	"testing"
)

// These are members and calls that the SDKs do not need, but programs on top of them do.

func TestInstancesHaveWhatClientsDoNotCheckFor(t *testing.T) {
	f := newGroupFixture(t)
	f.serving("web", 1)
	body := f.ok("ec2", "DescribeInstances")
	for _, member := range []string{"imageId", "instanceType", "privateDnsName", "architecture", "availabilityZone"} {
		if xmlText(body, member) == "" {
			t.Errorf("no %s in %s", member, body)
		}
	}
	f.wantTexts(f.describe("web"), "CapacityReservationPreference", "default")
	f.wantParts(f.ok("ec2", "DescribeInstanceTypes", "InstanceType.1=t2.micro"), "<ebsInfo>", "<networkInfo>", "<placementGroupInfo>")
	f.do("CreateLaunchConfiguration", "LaunchConfigurationName=old", "ImageId=web")
	f.wantParts(f.do("DescribeLaunchConfigurations"), "<EbsOptimized>false<", "<InstanceMonitoring><Enabled>true<")
}

func TestInstancesHaveTheTagsOfGroupAndTemplate(t *testing.T) {
	f := newGroupFixture(t)
	const tags = "LaunchTemplateData.TagSpecification."
	f.ok("ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "SourceVersion=1", tags+"1.ResourceType=instance",
		tags+"1.Tag.1.Key=Role", tags+"1.Tag.1.Value=loses", tags+"1.Tag.2.Key=Team", tags+"1.Tag.2.Value=shop",
		tags+"2.ResourceType=volume", tags+"2.Tag.1.Key=Disk")
	id := f.serving("web", 1, "LaunchTemplate.Version=2", "Tags.member.1.Key=Role", "Tags.member.1.Value=front",
		"Tags.member.2.Key=Own", "Tags.member.2.PropagateAtLaunch=false")[0]
	found := f.ok("ec2", "DescribeInstances", "Filter.1.Name=tag:Role", "Filter.1.Value.1=front")
	listed := f.ok("ec2", "DescribeTags", "Filter.1.Name=resource-id", "Filter.1.Value.1="+id)
	for _, body := range []string{found, listed} {
		f.wantTexts(body, "key", "Role", "Team", "aws:autoscaling:groupName")
		f.wantTexts(body, "value", "front", "shop", "web")
	}
}

func TestTrafficSourcesArePools(t *testing.T) {
	const arn = "arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/1"
	const source = "TrafficSources.member.1.Identifier="
	f := policyFixture{newGroupFixture(t)}
	f.create("web", source+"front")
	f.web("AttachTrafficSources", source+arn)
	f.wantTexts(f.describe("web"), "Identifier", "front", arn)
	f.wantTexts(f.web("DescribeTrafficSources", "TrafficSourceType=elbv2"), "Identifier", arn)
	f.wantTexts(f.web("DescribeLoadBalancerTargetGroups", ""), "LoadBalancerTargetGroupARN", arn)
	for _, selector := range []string{"TargetGroupArns.member.1=" + arn, "Names.member.1=web", "PageSize=5"} {
		f.wantEchoed(f.ok("elasticloadbalancing", "DescribeTargetGroups", selector), "TargetGroupName=web TargetGroupArn="+arn)
	}
	f.refused("TargetGroupNotFound", "none", "elasticloadbalancing", "DescribeTargetGroups", "Names.member.1=none")
	f.webRefuses("ValidationError", "Type", "AttachTrafficSources", source+arn+" TrafficSources.member.1.Type=vpc-lattice")
	f.webRefuses("ValidationError", "targetgroup", "AttachTrafficSources", source+"arn:nonsense")
	f.web("DetachTrafficSources", source+arn+" TrafficSources.member.2.Identifier=front")
	f.wantNative(f.native(), "!balancers")
}

func TestZonesAndNewestVersionsAreListed(t *testing.T) {
	f := newGroupFixture(t)
	f.wantTexts(f.ok("ec2", "DescribeAvailabilityZones"), "zoneName", "us-east-1a", "us-east-1b")
	f.wantTexts(f.ok("ec2", "DescribeAvailabilityZones", "ZoneName.1=us-east-1b", "Filter.1.Name=state", "Filter.1.Value.1=available"), "zoneId", "b")
	f.ok("ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "SourceVersion=1", "LaunchTemplateData.KeyName=ops")
	f.do("CreateLaunchConfiguration", "LaunchConfigurationName=old", "ImageId=web")
	f.wantTexts(f.ok("ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateVersion.1=$Latest"), "versionNumber", "2")
	f.refused("MissingParameter", "", "ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateVersion.1=1")
}

func TestWhatDoesNoHarmIsAccepted(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	f.ok("monitoring", "PutMetricData", "Namespace=Buildkite", "MetricData.member.1.MetricName=Jobs", "MetricData.member.1.Value=1")
	f.ok("monitoring", "PutMetricAlarm", strings.Fields("AlarmName=credits Namespace=AWS/EC2 MetricName=CPUCreditBalance Statistic=Minimum "+
		"Period=60 EvaluationPeriods=1 Threshold=1 ComparisonOperator=LessThanThreshold "+
		"Dimensions.member.1.Name=AutoScalingGroupName Dimensions.member.1.Value=web")...)
	f.wantParts(f.ok("monitoring", "DescribeAlarms"), ">AWS/EC2<", ">CPUCreditBalance<", "INSUFFICIENT_DATA")
	const reservation = "LaunchTemplateData.CapacityReservationSpecification.CapacityReservationPreference="
	f.wantParts(f.ok("ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "SourceVersion=1", reservation+"open"), ">open<")
	f.refused("InvalidParameterValue", "open", "ec2", "CreateLaunchTemplateVersion", "LaunchTemplateName=web", "SourceVersion=1",
		reservation+"capacity-reservations-only")
}

func TestCausesHaveThePhrasesThatClientsSearch(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.serving("web", 1)
	for desired, phrase := range map[string]string{"3": "increasing the capacity", "0": "shrinking the capacity"} {
		f.web("SetDesiredCapacity", "DesiredCapacity="+desired)
		f.Drive()
		f.wantParts(f.web("DescribeScalingActivities", "MaxRecords=1"), phrase,
			"a user request explicitly set group desired capacity changing the desired capacity")
	}
}
