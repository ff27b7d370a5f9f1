package dialects

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

const (
	// oddText needs escaping in forms, XML and JSON.
	oddText        = `a <b> & "c" 'd' &amp; +%20 é`
	webTargetGroup = "arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/73e2d6bc24d8a067"
)

func TestAWSClientsWalkThroughTheLifeOfAnInstance(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	for _, test := range []struct {
		name   string
		client func(*world) awsClient
		// allServices: the client has EC2, ELB and STS, too.
		allServices bool
		// cloudWatch is in the content type of CloudWatch's responses, where the client shows it.
		cloudWatch string
	}{
		{"CLI", (*world).awsCLI, true, ""},
		{"boto3", func(w *world) awsClient { return w.boto3(w.installed("bin/python3")) }, true, "json"},
		{"boto3 of Debian", func(w *world) awsClient {
			w.need("python3-boto3", "/usr/lib/python3/dist-packages/boto3")
			return w.boto3("/usr/bin/python3")
		}, true, "xml"},
		{"Go SDK", func(w *world) awsClient { return w.goSDK(w.awsConfig(w.key)) }, false, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := start(t)
			l := awsLife{awsUser{w, test.client(w)}, awsUser{w, w.goSDK(w.awsConfig(w.key))}, test.allServices}
			policy := l.createGroup()
			first := l.launch()
			l.standByAndProtect(first)
			second := l.replace(first)
			l.terminate(second)
			if launched := w.launched(); !slices.Equal(launched, slices.Sorted(slices.Values([]string{first, second}))) {
				t.Errorf("the machines of %v were launched, want only those of %s and %s", launched, first, second)
			}
			l.scaleByAlarm(policy, test.cloudWatch)
			l.rejected("ResourceInUse", "autoscaling.DeleteAutoScalingGroup", `{"AutoScalingGroupName": "web"}`)
			l.call("autoscaling.DeleteAutoScalingGroup", `{"AutoScalingGroupName": "web", "ForceDelete": true}`)
			l.watcher.await("AutoScalingGroups", "", "autoscaling.DescribeAutoScalingGroups", `{}`)
		})
	}
}

// awsLife has the steps of the walk. The watcher polls, because each call of the CLI takes a second.
type awsLife struct {
	awsUser
	watcher     awsUser
	allServices bool
}

// createGroup returns the ARN of a policy that adds one instance.
func (l awsLife) createGroup() string {
	source := `"LaunchConfigurationName": "web"`
	if l.allServices {
		l.call("sts.GetCallerIdentity", `{}`).has("Account", "000000000000")
		l.call("ec2.CreateLaunchTemplate", `{"LaunchTemplateName": "web", "LaunchTemplateData": {"ImageId": %s, "InstanceType": "t3.micro"}}`,
			webImage).has("LaunchTemplate.LatestVersionNumber", "1")
		source = `"LaunchTemplate": {"LaunchTemplateName": "web", "Version": "$Latest"}`
	} else {
		l.call("autoscaling.CreateLaunchConfiguration", `{"LaunchConfigurationName": "web", "ImageId": %s, "InstanceType": "t3.micro"}`, webImage)
	}
	l.call("autoscaling.CreateAutoScalingGroup", `{"AutoScalingGroupName": "web", `+source+`, "MinSize": 0, "MaxSize": 4,
		"DefaultCooldown": 0, "AvailabilityZones": ["us-east-1a"], "TargetGroupARNs": [%s],
		"Tags": [{"Key": %s, "Value": %[2]s, "PropagateAtLaunch": true}],
		"LifecycleHookSpecificationList": [{"LifecycleHookName": "warm-up", "LifecycleTransition": "autoscaling:EC2_INSTANCE_LAUNCHING"}]}`,
		webTargetGroup, oddText)
	l.call("autoscaling.PutLifecycleHook", `{"AutoScalingGroupName": "web", "LifecycleHookName": "save-logs",
		"LifecycleTransition": "autoscaling:EC2_INSTANCE_TERMINATING", "HeartbeatTimeout": 900}`)
	return l.call("autoscaling.PutScalingPolicy", `{"AutoScalingGroupName": "web", "PolicyName": %s,
		"AdjustmentType": "ChangeInCapacity", "ScalingAdjustment": 1}`, oddText).at("PolicyARN")
}

// launch adds one instance by a call that would add two if its retry counted, and returns the instance in service.
func (l awsLife) launch() string {
	l.killLeaderDuring(func() bool { return l.desired("web") > 0 }, func() {
		l.call("autoscaling.ExecutePolicy", `{"AutoScalingGroupName": "web", "PolicyName": %s}`, oddText)
	})
	id := l.awaitStates("Pending:Wait")[0]
	l.call("autoscaling.DescribeAutoScalingGroups", `{"AutoScalingGroupNames": ["web"]}`).has(
		"AutoScalingGroups.DesiredCapacity", "1", "AutoScalingGroups.Instances.InstanceId", id,
		"AutoScalingGroups.Instances.LifecycleState", "Pending:Wait", "AutoScalingGroups.Instances.AvailabilityZone", "us-east-1a",
		"AutoScalingGroups.TargetGroupARNs", webTargetGroup, "AutoScalingGroups.Tags.Key", oddText, "AutoScalingGroups.Tags.Value", oddText)
	l.call("autoscaling.RecordLifecycleActionHeartbeat", `{"AutoScalingGroupName": "web", "LifecycleHookName": "warm-up", "InstanceId": %s}`, id)
	l.complete("warm-up", id)
	l.awaitStates("InService")
	l.awaitServed(id)
	if l.allServices {
		l.call("elbv2.DescribeTargetHealth", `{"TargetGroupArn": %s}`, webTargetGroup).has(
			"TargetHealthDescriptions.Target.Id", id, "TargetHealthDescriptions.TargetHealth.State", "healthy")
		address := l.call("ec2.DescribeInstances", `{"InstanceIds": [%s]}`, id).at("Reservations.Instances.PrivateIpAddress")
		if served := servedAt(address + ":8080"); served != id {
			l.Errorf("the address %s of %s responds with %q", address, id, served)
		}
	}
	return id
}

func (l awsLife) standByAndProtect(id string) {
	l.call("autoscaling.EnterStandby", `{"AutoScalingGroupName": "web", "InstanceIds": [%s], "ShouldDecrementDesiredCapacity": true}`, id).
		has("Activities.AutoScalingGroupName", "web")
	l.awaitStates("Standby")
	l.awaitServed("")
	l.call("autoscaling.ExitStandby", `{"AutoScalingGroupName": "web", "InstanceIds": [%s]}`, id)
	l.awaitStates("InService")
	l.awaitServed(id)

	l.call("autoscaling.SetInstanceProtection", `{"AutoScalingGroupName": "web", "InstanceIds": [%s], "ProtectedFromScaleIn": true}`, id)
	l.call("autoscaling.SetDesiredCapacity", `{"AutoScalingGroupName": "web", "DesiredCapacity": 0}`)
	l.call("autoscaling.DescribeAutoScalingInstances", `{"InstanceIds": [%s]}`, id).has("AutoScalingInstances.LifecycleState", "InService",
		"AutoScalingInstances.ProtectedFromScaleIn", "true", "AutoScalingInstances.HealthStatus", "HEALTHY")
	l.call("autoscaling.UpdateAutoScalingGroup", `{"AutoScalingGroupName": "web", "DesiredCapacity": 1}`)
}

// replace reports the instance as unhealthy, and returns its replacement in service.
func (l awsLife) replace(id string) string {
	l.call("autoscaling.SetInstanceHealth", `{"InstanceId": %s, "HealthStatus": "Unhealthy", "ShouldRespectGracePeriod": false}`, id)
	l.watcher.await("AutoScalingInstances.LifecycleState", "Terminating:Wait", "autoscaling.DescribeAutoScalingInstances", `{"InstanceIds": [%s]}`, id)
	l.complete("save-logs", id)
	next := l.awaitStates("Pending:Wait")[0]
	l.watcher.call("autoscaling.CompleteLifecycleAction", completeAction, "warm-up", next)
	l.awaitStates("InService")
	l.awaitServed(next)
	return next
}

// terminate ends the last instance by a call whose retry would be out of range if it counted.
func (l awsLife) terminate(id string) {
	var activity string
	l.killLeaderDuring(func() bool { return l.desired("web") == 0 }, func() {
		activity = l.call("autoscaling.TerminateInstanceInAutoScalingGroup", `{"InstanceId": %s, "ShouldDecrementDesiredCapacity": true}`, id).
			at("Activity.ActivityId")
	})
	l.awaitStates("Terminating:Wait")
	l.watcher.call("autoscaling.CompleteLifecycleAction", completeAction, "save-logs", id)
	l.awaitStates("")
	const describe = `{"AutoScalingGroupName": "web", "ActivityIds": [%s]}`
	l.watcher.await("Activities.Progress", "100", "autoscaling.DescribeScalingActivities", describe, activity)
	l.call("autoscaling.DescribeScalingActivities", describe, activity).has("Activities.StatusCode", "Successful")
}

// scaleByAlarm sends samples until an alarm executes the policy.
func (l awsLife) scaleByAlarm(policy, contentType string) {
	const metric = `"MetricName": "Backlog", "Dimensions": [{"Name": "AutoScalingGroupName", "Value": "web"}]`
	l.call("cloudwatch.PutMetricAlarm", `{"AlarmName": %s, "AlarmDescription": %[1]s, "Namespace": "Shop", `+metric+`, "Statistic": "Maximum",
		"Period": 10, "EvaluationPeriods": 1, "ComparisonOperator": "GreaterThanThreshold", "Threshold": 99.5, "AlarmActions": [%[2]s]}`,
		oddText, policy)
	var sent time.Time
	l.eventually("the alarm adds an instance", func() error {
		if l.desired("web") > 0 {
			return nil
		}
		if time.Since(sent) > 8*time.Second {
			l.call("cloudwatch.PutMetricData", `{"Namespace": "Shop", "MetricData": [{`+metric+`, "Value": 120, "Unit": "Count"}]}`)
			sent = time.Now()
		}
		return errors.New("desired is 0")
	})
	out := l.call("cloudwatch.DescribeAlarms", `{"AlarmNames": [%s]}`, oddText).has("MetricAlarms.AlarmName", oddText,
		"MetricAlarms.AlarmDescription", oddText, "MetricAlarms.Threshold", "99.5", "MetricAlarms.AlarmActions", policy)
	if got := out.at("ResponseMetadata.HTTPHeaders.content-type"); !strings.Contains(got, contentType) {
		l.Errorf("CloudWatch responds in %q, want %s", got, contentType)
	}
	l.rejected("UnsupportedOperation", "cloudwatch.ListDashboards", `{}`)
	l.call("cloudwatch.DeleteAlarms", `{"AlarmNames": [%s]}`, oddText)
	l.watcher.call("cloudwatch.DescribeAlarms", `{}`).has("MetricAlarms", "")
	l.awaitStates("Pending:Wait")
}

const completeAction = `{"AutoScalingGroupName": "web", "LifecycleHookName": %s, "InstanceId": %s, "LifecycleActionResult": "CONTINUE"}`

func (l awsLife) complete(hook, id string) {
	l.Helper()
	l.call("autoscaling.CompleteLifecycleAction", completeAction, hook, id)
}

// awaitStates waits until the instances have these states, and returns their ids.
func (l awsLife) awaitStates(states string) []string {
	l.Helper()
	return l.watcher.await("AutoScalingInstances.LifecycleState", states, "autoscaling.DescribeAutoScalingInstances", `{}`).
		all("AutoScalingInstances.InstanceId")
}

// awaitServed waits until the pool "web" responds from the instance, or from none.
func (w *world) awaitServed(id string) {
	w.Helper()
	w.eventually(fmt.Sprintf("the pool responds from %q", id), func() error {
		if served := servedAt(w.Nodes[0].Balancer); served != id {
			return fmt.Errorf("it responds from %q", served)
		}
		return nil
	})
}

// servedAt returns the instance whose example application responds at an address on loopback, or "".
func servedAt(address string) string {
	if !strings.HasPrefix(address, "127.") {
		return ""
	}
	response, err := (&http.Client{Timeout: 20 * time.Second}).Get("http://" + address + "/")
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode == http.StatusOK {
		return strings.TrimSpace(string(body))
	}
	return ""
}
