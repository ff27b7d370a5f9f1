package aws

import (
	"strings"
	"testing"
	"time"
)

func TestSubnetsAreTheZonesOfTheirAliases(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web", "VPCZoneIdentifier=subnet-0b,rack-7")
	describe := func(members ...string) string { return f.ok("ec2", "DescribeSubnets", members...) }
	f.wantTexts(describe(), "subnetId", "rack-7", "subnet-0a", "subnet-0b")
	f.wantTexts(describe(), "availabilityZone", "rack-7", "us-east-1a", "us-east-1b")
	f.wantTexts(describe("SubnetId.1=subnet-0b", "SubnetId.2=new"), "availabilityZoneId", "new", "b")
	f.wantTexts(describe("Filter.1.Name=availability-zone", "Filter.1.Value.1=*1a"), "subnetId", "subnet-0a")
	f.wantTexts(describe("MaxResults=2", "NextToken="+xmlText(describe("MaxResults=2"), "nextToken")), "subnetId", "subnet-0b")
	f.refused("InvalidParameterValue", "vpc-id is not supported", "ec2", "DescribeSubnets", "Filter.1.Name=vpc-id", "Filter.1.Value.1=v")
	f.refused("InvalidParameterValue", "no empty one", "ec2", "DescribeSubnets", "SubnetId.1=")
}

func TestAnInstanceProfileHasAnARN(t *testing.T) {
	f := newFixture(t)
	f.wantParts(f.ok("iam", "GetInstanceProfile", "InstanceProfileName=web"),
		"<GetInstanceProfileResult><InstanceProfile>", "<Arn>arn:aws:iam::000000000000:instance-profile/web<", "<Roles></Roles>")
	f.refused("ValidationError", "InstanceProfileName must be", "iam", "GetInstanceProfile", "InstanceProfileName=a/b")
}

func TestListMetricsHasWhatCanBeRead(t *testing.T) {
	f := newPolicyFixture(t)
	f.create("other")
	list := func(members string) string { return f.watch("ListMetrics", members) }
	f.wantTexts(list(alarmOfWeb), "MetricName", "CPUUtilization", "NetworkIn", "NetworkOut")
	f.wantTexts(list("MetricName=NetworkIn Dimensions.member.1.Name=AutoScalingGroupName"), "Value", "other", "web")
	f.wantTexts(list("Dimensions.member.1.Name=InstanceId"), "MetricName")

	f.web("EnableMetricsCollection", "Granularity=1Minute Metrics.member.1=GroupMaxSize Metrics.member.2=WarmPoolTotalCapacity")
	f.wantTexts(list("Namespace=AWS/AutoScaling"), "MetricName", "GroupMaxSize")

	const queue = "Namespace=Shop MetricName=Backlog Dimensions.member.2.Name=Queue Dimensions.member.2.Value=mail "
	f.watch("PutMetricAlarm", alarmBasics+alarmOfWeb+queue+"Statistic=Sum")
	f.watch("PutMetricAlarm", strings.Replace(alarmBasics, "busy", "idle", 1)+alarmOfWeb+queue+"Statistic=Minimum")
	f.wantTexts(list("Namespace=Shop"), "Value", "web", "mail")

	f.putPolicy("queue", "PolicyType=TargetTrackingScaling T~TargetValue=100 C~Metrics.member.3.Id=e1 C~Metrics.member.3.Expression=m1/m2"+
		mathMembers("C~", 1, "m1", "Math:Jobs:Average:AutoScalingGroupName:web")+
		mathMembers("C~", 2, "m2", "Math:Slots:Average:AutoScalingGroupName:other"))
	f.wantTexts(list("Namespace=Math"), "MetricName", "Jobs", "Slots")
	f.wantTexts(list("Namespace=Math"), "Value", "web", "other")
}

func TestMetricStatisticsAreInTheUnitsOfAWS(t *testing.T) {
	f := newPolicyFixture(t)
	f.Now.Add((10 * time.Minute).Microseconds())
	now := f.Nodes[0].Server.Now().Std()
	span := "Period=600 StartTime=" + now.Add(-10*time.Minute).Format(time.RFC3339) + " EndTime=" + now.Format(time.RFC3339)
	request := span + " Statistics.member.1=Sum Statistics.member.2=Maximum "
	f.wantParts(f.watch("GetMetricStatistics", request+alarmOfWeb+"Namespace=AWS/AutoScaling MetricName=GroupMaxSize"),
		"<Maximum>5</Maximum><Sum>50</Sum>")
	// Each query for samples finds 1.5, which for requests is a rate.
	f.wantParts(f.watch("GetMetricStatistics", span+" Statistics.member.1=Sum "+alarmOfWeb+
		"Namespace=AWS/ApplicationELB MetricName=RequestCount"), "<Sum>900<")
	f.wantParts(f.watch("GetMetricStatistics", request+alarmOfWeb+"Namespace=Shop MetricName=Backlog"), "<Maximum>1.5</Maximum><Sum>1.5<")
	if q := f.Nodes[0].Samples.LastQuery(); q.Metric != "Shop/Backlog" || q.Statistic != "MAXIMUM" || q.Period != 10*time.Minute {
		t.Errorf("the last query is %+v", q)
	}
	for members, text := range map[string]string{
		"Namespace=Shop MetricName=Backlog":                                              "Dimensions must have",
		alarmOfWeb + "Namespace=AWS/SQS MetricName=NumberOfMessagesSent":                 "is not measured",
		alarmOfWeb + "Namespace=Shop MetricName=Backlog Statistics.member.3=SampleCount": "Statistics must be",
	} {
		f.refused("ValidationError", text, "monitoring", "GetMetricStatistics", strings.Fields(request+members)...)
	}
}
