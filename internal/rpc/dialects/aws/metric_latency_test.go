package aws

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// externalBalancer makes all pools those of HAProxy.
type externalBalancer struct{ assess.Platform }

func (p externalBalancer) Pool(provider, pool string) assess.PoolStatus {
	status := p.Platform.Pool(provider, pool)
	status.CannotHold = true
	return status
}

const latencyAlarm = alarmBasics + "Namespace=AWS/ApplicationELB MetricName=TargetResponseTime ExtendedStatistic=p99 " +
	"Dimensions.member.1.Name=TargetGroup Dimensions.member.1.Value=targetgroup/front/73e2 TreatMissingData=notBreaching "

func newLatencyFixture(t *testing.T, isExternal bool) policyFixture {
	f := policyFixture{newGroupFixture(t, func(c *rpctest.Config) {
		o := &c.V1.Operations
		o.Ownership.Pools = map[ownership.Name][]string{{Provider: "edge", ID: "web"}: nil}
		if isExternal {
			o.Platform = externalBalancer{o.Platform}
		}
	})}
	f.create("web", "TargetGroupARNs.member.1="+groupPoolARN)
	return f
}

func TestNothingReliesOnALatencyThatNoBalancerMeasures(t *testing.T) {
	const why = "only the built-in balancer"
	f := newLatencyFixture(t, true)
	action := "AlarmActions.member.1=" + f.putPolicy("add", policyAddOne)
	f.refused("ValidationError", why, "monitoring", "PutMetricAlarm", strings.Fields(latencyAlarm+action)...)
	f.webRefuses("ValidationError", why, "PutScalingPolicy", "PolicyName=fast PolicyType=TargetTrackingScaling "+
		"TargetTrackingConfiguration.TargetValue=1 C~Metrics.member.2.Id=e1 C~Metrics.member.2.Expression=2*slow"+
		mathMembers("C~", 1, "slow", "AWS/ApplicationELB:TargetResponseTime:p99:TargetGroup:targetgroup/front/73e2"))

	f.watch("PutMetricAlarm", latencyAlarm)
	if state := xmlText(f.watch("DescribeAlarms", ""), "StateValue"); state != "INSUFFICIENT_DATA" {
		t.Errorf("the alarm is in the state %s", state)
	}
	f.webRefuses("ValidationError", why, "StartInstanceRefresh", "Preferences.AlarmSpecification.Alarms.member.1=busy")
}

func TestTheLatencyOfTheBuiltInBalancerScalesAndJudges(t *testing.T) {
	f := newLatencyFixture(t, false)
	f.watch("PutMetricAlarm", latencyAlarm+"AlarmActions.member.1="+f.putPolicy("add", policyAddOne))
	if state := xmlText(f.watch("DescribeAlarms", ""), "StateValue"); state != "OK" {
		t.Errorf("the alarm is in the state %s", state)
	}
	f.web("StartInstanceRefresh", "Preferences.AlarmSpecification.Alarms.member.1=busy")
}
