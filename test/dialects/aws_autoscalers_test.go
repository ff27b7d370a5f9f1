package dialects

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/asctl/as/test/tier"
)

// These tests send what two autoscalers send, and check the members that they read.
func TestAutoscalersOfKubernetesAndNomad(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	t.Run("cluster-autoscaler", func(t *testing.T) { replayClusterAutoscaler(w.userIn(t)) })
	t.Run("nomad-autoscaler", func(t *testing.T) { replayNomadAutoscaler(w.userIn(t)) })
}

// userIn returns the Go SDK for a subtest.
func (w *world) userIn(t *testing.T) awsUser {
	sub := *w
	sub.T = t
	return awsUser{&sub, sub.goSDK(sub.awsConfig(w.key))}
}

func replayClusterAutoscaler(u awsUser) {
	const (
		groups = "autoscaling.DescribeAutoScalingGroups"
		byName = `{"AutoScalingGroupNames": ["k8s-a", "gone"], "MaxRecords": 100}`
		label  = "k8s.io/cluster-autoscaler/node-template/label/node.kubernetes.io/lifecycle"
	)
	u.ec2("CreateLaunchTemplate&LaunchTemplateName=nodes&LaunchTemplateData.ImageId=ami-node&LaunchTemplateData.InstanceType=m5.xlarge", new(struct{}))
	u.call("autoscaling.CreateLaunchConfiguration", `{"LaunchConfigurationName": "old-nodes", "ImageId": "ami-node", "InstanceType": "c5.large"}`)
	for _, g := range []struct{ name, source, tag string }{
		{"k8s-a", `"LaunchTemplate": {"LaunchTemplateName": "nodes"}`, "shop"},
		{"k8s-b", `"LaunchConfigurationName": "old-nodes"`, "shop"},
		{"other", `"LaunchConfigurationName": "old-nodes"`, "other"},
	} {
		u.call("autoscaling.CreateAutoScalingGroup", `{"AutoScalingGroupName": %s, `+g.source+`, "MinSize": 0, "MaxSize": 5,
			"VPCZoneIdentifier": "subnet-0a1b", "Tags": [{"Key": "k8s.io/cluster-autoscaler/enabled", "Value": ""},
			{"Key": %s, "Value": "owned"}, {"Key": %s, "Value": "normal"}]}`, g.name, "k8s.io/cluster-autoscaler/"+g.tag, label)
	}

	// At its start it reads all instance types.
	type instanceType struct {
		Name         string `xml:"instanceType"`
		Cores        int    `xml:"vCpuInfo>defaultVCpus"`
		MiB          int    `xml:"memoryInfo>sizeInMiB"`
		Architecture string `xml:"processorInfo>supportedArchitectures>item"`
	}
	var types struct {
		All []instanceType `xml:"instanceTypeSet>item"`
	}
	if u.ec2("DescribeInstanceTypes", &types); !slices.Contains(types.All, instanceType{"m5.xlarge", 4, 16384, "x86_64"}) {
		u.Errorf("the instance types are %v", types.All)
	}

	// It finds groups by tags, and the instance type of an empty group in its template or launch configuration.
	found := u.call(groups, `{"MaxRecords": 100, "Filters": [{"Name": "tag-key", "Values": ["k8s.io/cluster-autoscaler/enabled"]},
		{"Name": "tag:k8s.io/cluster-autoscaler/shop", "Values": ["owned"]}]}`).has("AutoScalingGroups.AutoScalingGroupName", "k8s-a,k8s-b",
		"AutoScalingGroups.AvailabilityZones", "a,a", "AutoScalingGroups.DesiredCapacity", "0,0", "AutoScalingGroups.MaxSize", "5,5",
		"AutoScalingGroups.LaunchTemplate.LaunchTemplateName", "nodes", "AutoScalingGroups.LaunchConfigurationName", "old-nodes", "NextToken", "")
	if !slices.Contains(found.all("AutoScalingGroups.Tags.Key"), label) {
		u.Errorf("the tags are %v", found.all("AutoScalingGroups.Tags.Key"))
	}
	var versions struct {
		Types []string `xml:"launchTemplateVersionSet>item>launchTemplateData>instanceType"`
	}
	u.ec2("DescribeLaunchTemplateVersions&LaunchTemplateName=nodes&LaunchTemplateVersion.1=%24Default", &versions)
	if !slices.Equal(versions.Types, []string{"m5.xlarge"}) {
		u.Errorf("the template has the types %v", versions.Types)
	}
	u.call("autoscaling.DescribeLaunchConfigurations", `{"LaunchConfigurationNames": ["old-nodes"], "MaxRecords": 50}`).
		has("LaunchConfigurations.InstanceType", "c5.large")

	// It scales out, and backs off if an activity has failed.
	u.call("autoscaling.SetDesiredCapacity", `{"AutoScalingGroupName": "k8s-a", "DesiredCapacity": 4, "HonorCooldown": false}`)
	ids := u.await("AutoScalingGroups.Instances.LifecycleState", "InService,InService,InService,InService", groups, byName).
		has("AutoScalingGroups.Instances.AvailabilityZone", "a,a,a,a",
			"AutoScalingGroups.Instances.HealthStatus", "Healthy,Healthy,Healthy,Healthy").all("AutoScalingGroups.Instances.InstanceId")
	activities := u.await("Activities.StatusCode", "Successful", "autoscaling.DescribeScalingActivities", `{"AutoScalingGroupName": "k8s-a"}`)
	if activities.at("Activities.StartTime") == "" {
		u.Errorf("no start time in %v", activities.value)
	}

	// It removes one node by its id, and several in a batch.
	u.call("autoscaling.TerminateInstanceInAutoScalingGroup", `{"InstanceId": %s, "ShouldDecrementDesiredCapacity": true}`, ids[0])
	u.call("autoscaling.TerminateInstanceInAutoScalingGroup",
		`{"AutoScalingGroupName": "k8s-a", "InstanceIds": %s, "ShouldDecrementDesiredCapacity": true}`, ids[1:3])
	u.await("AutoScalingGroups.Instances.InstanceId", ids[3], groups, byName).has("AutoScalingGroups.DesiredCapacity", "1")
	u.rejected("ValidationError", "autoscaling.SetDesiredCapacity", `{"AutoScalingGroupName": "k8s-a", "DesiredCapacity": 6}`)
}

func replayNomadAutoscaler(u awsUser) {
	const (
		groups, activities = "autoscaling.DescribeAutoScalingGroups", "autoscaling.DescribeScalingActivities"
		byName, ofGroup    = `{"AutoScalingGroupNames": ["nomad_clients"]}`, `{"AutoScalingGroupName": "nomad_clients"}`
	)
	u.call("autoscaling.CreateLaunchConfiguration", `{"LaunchConfigurationName": "nomad", "ImageId": "ami-nomad", "InstanceType": "t3.small"}`)
	u.call("autoscaling.CreateAutoScalingGroup", `{"AutoScalingGroupName": "nomad_clients", "LaunchConfigurationName": "nomad",
		"MinSize": 1, "MaxSize": 5, "VPCZoneIdentifier": "subnet-0a1b,subnet-0c2d"}`)

	// The group is ready if it has no status and its newest activity is complete, and no refresh runs.
	u.await("Activities.Progress", "100", activities, ofGroup)
	zones := u.call(groups, byName).has("AutoScalingGroups.Status", "", "AutoScalingGroups.DesiredCapacity", "1").all("AutoScalingGroups.AvailabilityZones")
	u.call("autoscaling.DescribeInstanceRefreshes", `{"AutoScalingGroupName": "nomad_clients", "MaxRecords": 1}`).has("InstanceRefreshes", "")

	// It scales out with an update that repeats the zones. The subnets must stay.
	u.call("autoscaling.UpdateAutoScalingGroup", `{"AutoScalingGroupName": "nomad_clients", "AvailabilityZones": %s, "DesiredCapacity": 3}`, zones)
	ids := u.await("AutoScalingGroups.Instances.LifecycleState", "InService,InService,InService", groups, byName).
		has("AutoScalingGroups.Instances.ProtectedFromScaleIn", "false,false,false", "AutoScalingGroups.VPCZoneIdentifier", "subnet-0a1b,subnet-0c2d").
		all("AutoScalingGroups.Instances.InstanceId")

	// It notes the drained nodes in a tag, terminates each, and waits for the activities.
	note := "drain_" + strings.Join(ids[:2], "_")
	u.call("autoscaling.CreateOrUpdateTags", `{"Tags": [{"Key": "nomad_autoscaler_lifecycle_phase_1", "Value": %s, "PropagateAtLaunch": false,
		"ResourceId": "nomad_clients", "ResourceType": "auto-scaling-group"}]}`, note)
	var started []string
	for _, id := range ids[:2] {
		started = append(started, u.call("autoscaling.TerminateInstanceInAutoScalingGroup",
			`{"InstanceId": %s, "ShouldDecrementDesiredCapacity": true}`, id).at("Activity.ActivityId"))
	}
	ended := u.await("Activities.Progress", "100,100", activities, `{"AutoScalingGroupName": "nomad_clients", "ActivityIds": %s}`, started)
	if newest := u.call(activities, ofGroup).all("Activities.ActivityId")[0]; newest != started[1] || len(ended.all("Activities.EndTime")) != 2 {
		u.Errorf("the first activity is %s, want %s; the terminations are %v", newest, started[1], ended.value)
	}
	u.call(groups, byName).has("AutoScalingGroups.Instances.InstanceId", ids[2], "AutoScalingGroups.DesiredCapacity", "1", "AutoScalingGroups.Tags.Value", note)
}

// ec2 sends an action with its parameters, signed by the SDK, and decodes the response.
func (w *world) ec2(action string, into any) {
	w.Helper()
	form := "Version=2016-11-15&Action=" + action
	request, err := http.NewRequestWithContext(w.Context(), http.MethodPost, w.endpoint, strings.NewReader(form))
	w.must(err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	hash, key := sha256.Sum256([]byte(form)), aws.Credentials{AccessKeyID: w.key.ID, SecretAccessKey: w.key.Secret}
	w.must(v4.NewSigner().SignHTTP(w.Context(), key, request, hex.EncodeToString(hash[:]), "ec2", awsRegion, time.Now()))
	response, err := w.transport().RoundTrip(request)
	w.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if w.must(err); response.StatusCode != http.StatusOK {
		w.Fatalf("%s: %s: %s", action, response.Status, body)
	}
	w.must(xml.Unmarshal(body, into))
}
