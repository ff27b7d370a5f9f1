package dialects

import (
	"slices"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestESSClientsWalkThroughTheLifeOfAnInstance(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	var seen []string
	for i, sdk := range essSDKs {
		l := essLife{essUser: sdk.user(w, w.key, w.endpoint), name: "v" + sdk.name}
		l.createGroup()
		id := l.launch()
		l.standByAndProtect(id)
		next := l.replace(id)
		l.remove(next)
		attached := l.attachAndDetach([]string{"m-1", "m-2"}[i])
		l.manageTriggers()
		l.call("ess.DeleteScalingGroup", `{"ScalingGroupId": %s, "ForceDelete": true}`, l.group)
		l.await("TotalCount", "0", "ess.DescribeScalingGroups", `{"ScalingGroupIds": [%s]}`, l.group)
		l.call("ess.DescribeScalingConfigurations", `{"ScalingGroupId": %s}`, l.group).has("TotalCount", "0")

		seen = append(seen, id, next, attached) // the provider also records the machine that it adopts
		launched := slices.DeleteFunc(w.launched(), func(id string) bool { return id[0] != 'i' })
		if slices.Sort(seen); !slices.Equal(launched, seen) {
			t.Errorf("%s: %v were launched, want %v", sdk.name, launched, seen)
		}
	}
}

type essLife struct {
	essUser
	name, group, rule string
}

func (l *essLife) createGroup() {
	l.group = l.call("ess.CreateScalingGroup", `{"ScalingGroupName": %s, "MinSize": 0, "MaxSize": 3, "VSwitchIds": ["vsw-bp1a"],
		"Tags": [{"Key": %s, "Value": %s}], "LifecycleHooks": [{"LifecycleHookName": "in", "LifecycleTransition": "SCALE_OUT"}]}`,
		l.name, oddText, oddText).at("ScalingGroupId")
	l.call("ess.ModifyScalingGroup", `{"ScalingGroupId": %s, "ScalingGroupName": %s, "DefaultCooldown": 0}`, l.group, oddText)
	configuration := l.call("ess.CreateScalingConfiguration", `{"ScalingGroupId": %s, "ScalingConfigurationName": %s, "ImageId": "m-1a",
		"InstanceType": "ecs.g6.large", "SecurityGroupId": "sg-1", "Tags": "{\"tier\": \"web\"}"}`, l.group, oddText).at("ScalingConfigurationId")
	l.call("ess.ModifyScalingConfiguration", `{"ScalingConfigurationId": %s, "UserData": "aGk="}`, configuration)
	l.call("ess.CreateLifecycleHook", `{"ScalingGroupId": %s, "LifecycleHookName": "out", "LifecycleTransition": "SCALE_IN"}`, l.group)
	l.rule = l.call("ess.CreateScalingRule", `{"ScalingGroupId": %s, "AdjustmentType": "QuantityChangeInCapacity", "AdjustmentValue": 1}`,
		l.group).at("ScalingRuleAri")
	l.call("ess.EnableScalingGroup", `{"ScalingGroupId": %s, "ActiveScalingConfigurationId": %s}`, l.group, configuration)

	l.call("ess.DescribeScalingGroups", `{"ScalingGroupName": %s}`, oddText).has("ScalingGroups.ScalingGroupName", oddText,
		"ScalingGroups.Tags.TagKey", oddText, "ScalingGroups.Tags.TagValue", oddText, "ScalingGroups.LifecycleState", "Active",
		"ScalingGroups.VSwitchIds", "vsw-bp1a", "ScalingGroups.ActiveScalingConfigurationId", configuration)
	l.call("ess.DescribeScalingConfigurations", `{"ScalingGroupId": %s}`, l.group).has("ScalingConfigurations.ScalingConfigurationName", oddText,
		"ScalingConfigurations.InstanceTypes", "ecs.g6.large", "ScalingConfigurations.SecurityGroupId", "sg-1",
		"ScalingConfigurations.UserData", "aGk=", "ScalingConfigurations.Tags.Value", "web")
	l.call("ess.ListTagResources", `{"ResourceType": "scalinggroup", "ResourceIds": [%s]}`, l.group).has("TagResources.TagValue", oddText)
	l.call("ess.DescribeLifecycleHooks", `{"ScalingGroupId": %s}`, l.group).has("LifecycleHooks.HeartbeatTimeout", "600,600")
}

// launch loses the response to a relative change, so the SDK sends it again to the next leader.
func (l *essLife) launch() string {
	var activity string
	l.killLeaderDuring(func() bool { return l.desired(l.name) > 0 }, func() {
		activity = l.call("ess.ExecuteScalingRule", `{"ScalingRuleAri": %s, "ClientToken": "launch"}`, l.rule).at("ScalingActivityId")
	})
	id := l.complete("Pending:Wait")
	l.awaitStates("InService")
	l.await("ScalingActivities.StatusCode", "Successful", "ess.DescribeScalingActivities", `{"ScalingActivityIds": [%s]}`, activity).
		has("ScalingActivities.CreatedInstances", id, "ScalingActivities.Progress", "100")
	if desired := l.desired(l.name); desired != 1 {
		l.Errorf("desired is %d after one call", desired)
	}
	return id
}

func (l *essLife) standByAndProtect(id string) {
	const one = `{"ScalingGroupId": %s, "InstanceIds": [%s]}`
	activity := l.call("ess.EnterStandby", one, l.group, id).at("ScalingActivityId")
	l.await("ScalingActivities.StatusCode", "Successful", "ess.DescribeScalingActivities", `{"ScalingActivityIds": [%s]}`, activity)
	l.awaitStates("Standby")
	l.call("ess.ExitStandby", one, l.group, id)
	l.awaitStates("InService")
	const protect = `{"ScalingGroupId": %s, "InstanceIds": [%s], "ProtectedFromScaleIn": %s}`
	l.call("ess.SetInstancesProtection", protect, l.group, id, true)
	l.awaitStates("Protected")
	l.call("ess.DescribeScalingGroups", `{"ScalingGroupIds": [%s]}`, l.group).has("ScalingGroups.ProtectedCapacity", "1")
	l.call("ess.SetInstancesProtection", protect, l.group, id, false)
}

func (l *essLife) replace(id string) string {
	l.call("ess.SetInstanceHealth", `{"InstanceId": %s, "HealthStatus": "Unhealthy"}`, id)
	if gone := l.complete("Removing:Wait"); gone != id {
		l.Errorf("%s was removed, not %s", gone, id)
	}
	next := l.complete("Pending:Wait")
	l.awaitStates("InService")
	return next
}

func (l *essLife) remove(id string) {
	l.call("ess.RemoveInstances", `{"ScalingGroupId": %s, "InstanceIds": [%s]}`, l.group, id)
	l.complete("Removing:Wait")
	l.awaitStates("")
}

func (l *essLife) attachAndDetach(machine string) string {
	l.call("ess.AttachInstances", `{"ScalingGroupId": %s, "InstanceIds": [%s]}`, l.group, machine)
	id := l.awaitStates("InService").has("ScalingInstances.CreationType", "Attached").at("ScalingInstances.InstanceId")
	l.call("ess.DetachInstances", `{"ScalingGroupId": %s, "InstanceIds": [%s]}`, l.group, id)
	l.awaitStates("")
	return id
}

// manageTriggers sends the lists within lists, which the two versions name differently, and reads them back.
func (l *essLife) manageTriggers() {
	const group = `{"ScalingGroupId": %s}`
	l.call("ess.SuspendProcesses", `{"ScalingGroupId": %s, "Processes": ["ScaleOut"]}`, l.group)
	l.call("ess.AttachVServerGroups", `{"ScalingGroupId": %s, "VServerGroups": [{"LoadBalancerId": "lb-bp15z",
		"VServerGroupAttributes": [{"VServerGroupId": "rsp-bp1ap", "Port": 80, "Weight": 7}]}]}`, l.group)
	l.call("ess.AttachDBInstances", `{"ScalingGroupId": %s, "DBInstances": ["rm-bp1x7"]}`, l.group)
	l.call("ess.DescribeScalingGroups", `{"ScalingGroupIds": [%s]}`, l.group).has("ScalingGroups.SuspendedProcesses", "ScaleOut",
		"ScalingGroups.VServerGroups.VServerGroupAttributes.Weight", "7", "ScalingGroups.DBInstanceIds", "rm-bp1x7")
	step := l.call("ess.CreateScalingRule", `{"ScalingGroupId": %s, "ScalingRuleType": "StepScalingRule", "AdjustmentType": "TotalCapacity",
		"StepAdjustments": [{"MetricIntervalLowerBound": 0, "ScalingAdjustment": 2}]}`, l.group)
	l.call("ess.DescribeScalingRules", `{"ScalingRuleAris": [%s]}`, step.at("ScalingRuleAri")).has("ScalingRules.StepAdjustments.ScalingAdjustment", "2")
	alarm := l.call("ess.CreateAlarm", `{"ScalingGroupId": %s, "Name": %s, "MetricName": "CpuUtilization", "Threshold": 80.5,
		"ComparisonOperator": ">", "AlarmActions": [%s]}`, l.group, oddText, step.at("ScalingRuleAri")).at("AlarmTaskId")
	l.call("ess.DisableAlarm", `{"AlarmTaskId": %s}`, alarm)
	l.call("ess.DescribeAlarms", group, l.group).has("AlarmList.Name", oddText, "AlarmList.Threshold", "80.5", "AlarmList.Enable", "false",
		"AlarmList.ComparisonOperator", ">")
	l.call("ess.DeleteScalingRule", `{"ScalingRuleId": %s}`, step.at("ScalingRuleId"))
	l.call("ess.DeleteAlarm", `{"AlarmTaskId": %s}`, alarm)
	l.rejected("InvalidScalingRuleAri.NotFound", "ess.ExecuteScalingRule", `{"ScalingRuleAri": %s}`, step.at("ScalingRuleAri"))
}

// complete waits until one instance is in a waiting state, sends a heartbeat, and lets it continue.
func (l *essLife) complete(state string) (id string) {
	l.Helper()
	waiting := l.await("TotalCount", "1", "ess.DescribeScalingInstances", `{"ScalingGroupId": %s, "LifecycleState": %s}`, l.group, state)
	id = waiting.at("ScalingInstances.InstanceId")
	actions := l.call("ess.DescribeLifecycleActions", `{"ScalingActivityId": %s}`, waiting.at("ScalingInstances.ScalingActivityId"))
	i := slices.Index(actions.all("LifecycleActions.InstanceIds"), id)
	if i < 0 {
		l.Fatalf("no action of %s in %v", id, actions.value)
	}
	hook, token := actions.all("LifecycleActions.LifecycleHookId")[i], actions.all("LifecycleActions.LifecycleActionToken")[i]
	l.call("ess.RecordLifecycleActionHeartbeat", `{"lifecycleHookId": %s, "lifecycleActionToken": %s}`, hook, token)
	l.call("ess.CompleteLifecycleAction", `{"LifecycleHookId": %s, "LifecycleActionToken": %s}`, hook, token)
	return id
}

func (l *essLife) awaitStates(states string) output {
	l.Helper()
	return l.await("ScalingInstances.LifecycleState", states, "ess.DescribeScalingInstances", `{"ScalingGroupId": %s}`, l.group)
}
