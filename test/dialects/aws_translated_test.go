package dialects

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// OpenTofu creates a group whose instances count twice, with a policy that tracks the backlog for each unit of capacity.
func TestMixedTypesAndMetricMathScaleInstances(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	tofu, u := newOpenTofu(w, "../../examples/terraform/provider.tf", "testdata/translated/main.tf"), awsUser{w, w.goSDK(w.awsConfig(w.key))}
	tofu.run("init")
	tofu.shows(tofu.run("apply", "-auto-approve"), "5 added")

	const group = `{"AutoScalingGroupName": "shop"}`
	backlog := func(jobs int, what string, check func() error) {
		t.Helper()
		var sent time.Time
		w.eventually(what, func() error {
			if time.Since(sent) > 2*time.Second {
				u.call("cloudwatch.PutMetricData", `{"Namespace": "Shop", "MetricData": [{"MetricName": "Jobs", "Value": %s,
					"Dimensions": [{"Name": "AutoScalingGroupName", "Value": "shop"}]}]}`, jobs)
				sent = time.Now()
			}
			return check()
		})
	}
	backlog(580, "three instances serve 580 jobs, at 100 for each unit", func() error {
		if desired, n := w.desired("shop"), w.serving("shop"); desired != 6 || n != 3 {
			return fmt.Errorf("desired is %d, and %d serve", desired, n)
		}
		return nil
	})
	u.await("AutoScalingGroups.Instances.LifecycleState", "InService,InService,InService", "autoscaling.DescribeAutoScalingGroups", `{}`).
		has("AutoScalingGroups.Instances.InstanceType", "t3.medium,t3.medium,t3.medium", "AutoScalingGroups.Instances.WeightedCapacity", "2,2,2")

	// A new version of the template reaches the instances, though the leader dies.
	tofu.shows(tofu.run("apply", "-auto-approve", "-var", "release=2"), "0 added, 2 changed")
	w.leader().Kill()
	w.leader()
	u.await("InstanceRefreshes.Status", "Successful", "autoscaling.DescribeInstanceRefreshes", group)
	u.await("AutoScalingGroups.Instances.LaunchTemplate.Version", "2,2,2", "autoscaling.DescribeAutoScalingGroups", `{}`)
	tofu.run("plan", "-detailed-exitcode", "-var", "release=2")
	if launched := w.launched(); len(launched) != 6 {
		t.Errorf("%v were launched, want three of each version", launched)
	}

	// The alarm of a refresh rolls it back, and the next refresh does not deploy the rejected types.
	const other = `"DesiredConfiguration": {"MixedInstancesPolicy": {"LaunchTemplate": {"Overrides": [{"InstanceType": "t3.large"}]}}}`
	u.call("autoscaling.StartInstanceRefresh", `{"AutoScalingGroupName": "shop", `+other+`,
		"Preferences": {"AutoRollback": true, "BakeTime": 600, "AlarmSpecification": {"Alarms": ["flood"]}}}`)
	backlog(5000, "the refresh is rolled back", func() error {
		if out := u.call("autoscaling.DescribeInstanceRefreshes", group); out.at("InstanceRefreshes.Status") != "RollbackSuccessful,Successful" {
			return fmt.Errorf("%v", out.value)
		}
		return nil
	})
	if reason := u.call("autoscaling.DescribeInstanceRefreshes", group).at("InstanceRefreshes.StatusReason"); !strings.Contains(reason, "flood") {
		t.Errorf("the reason does not name the alarm: %s", reason)
	}
	u.call("autoscaling.StartInstanceRefresh", `{"AutoScalingGroupName": "shop", "Preferences": {"SkipMatching": true}}`)
	u.await("InstanceRefreshes.Status", "Successful,RollbackSuccessful,Successful", "autoscaling.DescribeInstanceRefreshes", group)
	u.await("AutoScalingGroups.Instances.InstanceType", "t3.medium,t3.medium,t3.medium", "autoscaling.DescribeAutoScalingGroups", `{}`)

	tofu.shows(tofu.run("destroy", "-auto-approve", "-var", "release=2"), "5 destroyed")
	if left := w.asctl("configuration", "list", "-o", "name"); len(strings.Fields(left)) != 1 {
		t.Errorf("these configurations are left: %s", left)
	}
}
