package aws

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestPoolsAreAttachedUnderEachOfTheirNames(t *testing.T) {
	const unsent = "arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/0000000000000000"
	f := newGroupFixture(t)
	f.create("web")
	f.edit(&pb.Group{Balancers: []*pb.Group_Balancer{{Provider: "edge", Pool: "web", Port: 81}}}, "balancers")
	for _, step := range []struct{ action, pool, names, arns string }{
		{"DetachLoadBalancers", "another", "", unsent},
		{"AttachLoadBalancerTargetGroups", groupPoolARN, "", groupPoolARN},
		{"AttachLoadBalancerTargetGroups", groupPoolARN, "", groupPoolARN},
		{"AttachLoadBalancers", "web", "web", groupPoolARN},
		{"DetachLoadBalancerTargetGroups", groupPoolARN, "web", ""},
		{"DetachLoadBalancers", "web", "", ""},
		{"DetachLoadBalancers", "web", "", ""},
	} {
		member := "LoadBalancerNames.member.1="
		if strings.HasSuffix(step.action, "TargetGroups") {
			member = "TargetGroupARNs.member.1="
		}
		f.wantParts(f.do(step.action, groupWeb, member+step.pool), "<"+step.action+"Result>")
		f.wantTexts(f.do("DescribeLoadBalancers", groupWeb), "LoadBalancerName", strings.Fields(step.names)...)
		f.wantTexts(f.do("DescribeLoadBalancerTargetGroups", groupWeb), "LoadBalancerTargetGroupARN", strings.Fields(step.arns)...)
		f.wantParts(f.describe("web"), step.arns)
		native, attached := f.native().GetBalancers(), step.names+step.arns != ""
		if attached && (len(native) != 1 || native[0].GetPort() != 81) || !attached && len(native) > 0 {
			t.Errorf("after %s: natively %v", step.action, native)
		}
	}
}

func TestPoolHealth(t *testing.T) {
	f := newGroupFixture(t)
	ids := f.serving("web", 4, "TargetGroupARNs.member.1="+groupPoolARN)
	outside := f.serving("other", 1)[0]
	f.do("EnterStandby", groupWeb, "InstanceIds.member.1="+ids[3], "ShouldDecrementDesiredCapacity=true")
	f.Drive()
	f.do("SetInstanceHealth", "InstanceId="+ids[1], "HealthStatus=Unhealthy")
	f.do("TerminateInstanceInAutoScalingGroup", "InstanceId="+ids[2], "ShouldDecrementDesiredCapacity=true")
	const service, pool = "elasticloadbalancing", "TargetGroupArn=" + groupPoolARN

	body := f.ok(service, "DescribeTargetHealth", pool)
	f.wantTexts(body, "Id", ids[:3]...)
	f.wantTexts(body, "State", "healthy", "unhealthy", "draining")
	body = f.ok(service, "DescribeTargetHealth", pool, "Targets.member.1.Id="+ids[0], "Targets.member.2.Id="+outside,
		"Targets.member.3.Id="+ids[0], "Targets.member.3.Port=1")
	f.wantTexts(body, "State", "healthy", "unused", "unused")
	f.wantTexts(body, "Port", "8080", "1")
	f.wantTexts(f.ok(service, "DescribeInstanceHealth", "LoadBalancerName=front"), "State", "InService", "OutOfService", "OutOfService")
	f.wantTexts(f.ok(service, "DescribeInstanceHealth", "LoadBalancerName=web", "Instances.member.1.InstanceId="+ids[0]), "InstanceId", ids[0])
	f.wantTexts(f.ok(service, "DescribeInstanceHealth", "LoadBalancerName=another"), "State")
	f.refused("ValidationError", "TargetGroupArn must have the form", service, "DescribeTargetHealth", "TargetGroupArn=web")
	f.refused("ValidationError", "Include is not supported", service, "DescribeTargetHealth", pool, "Include.member.1=All")
}
