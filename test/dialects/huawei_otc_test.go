package dialects

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	golangsdk "github.com/opentelekomcloud/gophertelekomcloud"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/configurations"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/groups"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/instances"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/policies"
	astags "github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/tags"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v2/logs"
	policiesv2 "github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v2/policies"
	"github.com/opentelekomcloud/gophertelekomcloud/openstack/common/tags"
)

// otcClients finds the project and the endpoints of both versions by the identity service.
func (w *world) otcClients(key accessKey, transport http.RoundTripper) (v1, v2 *golangsdk.ServiceClient, err error) {
	provider := huaweiOK(openstack.NewClient(w.endpoint + "/v3"))(w)
	provider.HTTPClient = http.Client{Transport: transport, Timeout: timeout}
	if err := openstack.Authenticate(provider, golangsdk.AKSKAuthOptions{
		IdentityEndpoint: w.endpoint + "/v3", ProjectName: "eu-de", AccessKey: key.ID, SecretKey: key.Secret,
	}); err != nil {
		return nil, nil, err
	}
	region := golangsdk.EndpointOpts{Region: "eu-de"}
	return huaweiOK(openstack.NewAutoScalingV1(provider, region))(w), huaweiOK(openstack.NewAutoScalingV2(provider, region))(w), nil
}

func otcSDKError(err error) (status int, text string) {
	if e, ok := errors.AsType[golangsdk.ErrDefault400](err); ok {
		return e.Actual, string(e.Body)
	} else if e, ok := errors.AsType[golangsdk.ErrDefault401](err); ok {
		return e.Actual, string(e.Body)
	} else if e, ok := errors.AsType[golangsdk.ErrDefault403](err); ok {
		return e.Actual, string(e.Body)
	} else if e, ok := errors.AsType[golangsdk.ErrDefault404](err); ok {
		return e.Actual, string(e.Body)
	}
	return 0, ""
}

// lateOTCSigner signs a request again with the SDK, as a client would whose clock is behind.
type lateOTCSigner struct {
	http.RoundTripper
	golangsdk.SignOptions
}

func (s lateOTCSigner) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	golangsdk.ReSign(r, s.SignOptions)
	return s.RoundTripper.RoundTrip(r)
}

func pauseWithOTCSDK(w *world, key accessKey, transport http.RoundTripper, age time.Duration) error {
	if age > 0 {
		transport = lateOTCSigner{transport, golangsdk.SignOptions{
			AccessKey: key.ID, SecretKey: key.Secret, TimeOffsetInSeconds: int64(age.Seconds()),
		}}
	}
	client, _, err := w.otcClients(key, transport)
	if err != nil {
		return err
	}
	return groups.Disable(client, "guarded")
}

// otcLife is a group of simulated machines, as the SDK of Open Telekom Cloud sees it.
type otcLife struct {
	*world
	v1, v2               *golangsdk.ServiceClient
	configuration, group string
}

func walkWithOTCSDK(w *world) {
	v1, v2, err := w.otcClients(w.key, w.transport())
	w.must(err)
	l := &otcLife{world: w, v1: v1, v2: v2}
	before := len(w.launched())
	l.createGroup()
	w.killLeaderDuring(func() bool { return w.desired(l.group) == 1 }, func() {
		w.eventually("the update succeeds", func() error { // the SDK leaves retries to its caller
			_, err := groups.Update(v1, l.group, groups.UpdateOpts{DesireInstanceNumber: 1, MaxInstanceNumber: 3})
			return err
		})
	})
	id := l.completeHook("PENDING_WAIT")
	l.await("INSERVICE")
	for _, step := range [][2]string{{"ENTER_STANDBY", "STANDBY"}, {"EXIT_STANDBY", "INSERVICE"}} {
		w.must(instances.BatchAction(v1, l.group, instances.BatchOpts{Instances: []string{id}, Action: step[0]}))
		l.await(step[1])
	}
	l.scaleInByPolicy()
	l.completeHook("REMOVING_WAIT")
	l.await()
	w.eventually("the log has the removal", func() error {
		log := huaweiOK(logs.ListScalingActivityLogs(v2, logs.ListScalingActivityLogsOpts{ScalingGroupId: l.group}))(w).ScalingActivityLog
		if log[0].Status != "SUCCESS" || len(log[0].InstanceDeletedList) != 1 || log[0].ScalingValue != "1" {
			return fmt.Errorf("it is %+v", log)
		}
		return nil
	})
	if launched := w.launched(); len(launched) != before+1 || !slices.Contains(launched, id) {
		w.Errorf("%q were launched, want %d and %s", launched, before, id)
	}
	w.must(groups.Delete(v1, groups.DeleteOpts{ScalingGroupId: l.group, ForceDelete: new(true)}))
	w.must(configurations.Delete(v1, l.configuration))
	_, err = configurations.Get(v1, l.configuration)
	w.wantHuaweiError(err, 404, "AS.1004")
}

func (l *otcLife) createGroup() {
	const name = "otc " + huaweiName
	w := l.world
	l.configuration = huaweiOK(configurations.Create(l.v1, configurations.CreateOpts{
		Name: name, InstanceConfig: configurations.InstanceConfigOpts{
			ImageRef: "image-1", FlavorRef: "s6.small.1", SSHKey: "ops", UserData: []byte("#cloud-config"),
			Disk: []configurations.Disk{{Size: 40, VolumeType: "SSD", DiskType: "SYS"}},
		},
	}))(w)
	if c := huaweiOK(configurations.Get(l.v1, l.configuration))(w); c.Name != name || c.InstanceConfig.FlavorRef != "s6.small.1" {
		w.Errorf("the configuration is %+v", c)
	}
	l.group = huaweiOK(groups.Create(l.v1, groups.CreateOpts{
		Name: name, ConfigurationID: l.configuration, MaxInstanceNumber: 3, AvailableZones: []string{"eu-de-01"},
		VpcID: "vpc-1", Networks: []groups.ID{{ID: "net-1"}},
	}))(w)
	for hook, kind := range map[string]string{"warm": "INSTANCE_LAUNCHING", "drain": "INSTANCE_TERMINATING"} {
		// The SDK has no functions for hooks, but its client sends any request.
		body := map[string]string{"lifecycle_hook_name": hook, "lifecycle_hook_type": kind}
		huaweiOK(l.v1.Post(l.v1.ServiceURL("scaling_lifecycle_hook", l.group), body, nil, &golangsdk.RequestOpts{OkCodes: []int{200}}))(w).Body.Close()
	}
	sent := []tags.ResourceTag{{Key: huaweiName, Value: huaweiName}}
	w.must(astags.Create(l.v1, l.group, sent))
	w.must(groups.Enable(l.v1, l.group))
	list := huaweiOK(groups.List(l.v1, groups.ListOpts{Name: name}))(w).ScalingGroups
	if len(list) != 1 || list[0].Name != name || list[0].Status != "INSERVICE" || list[0].AvailableZones[0] != "eu-de-01" {
		w.Errorf("the groups are %+v", list)
	}
	if got := huaweiOK(astags.Get(l.v1, l.group))(w).Tags; !slices.Equal(got, sent) {
		w.Errorf("the tags are %+v", got)
	}
}

func (l *otcLife) scaleInByPolicy() {
	w := l.world
	weekly := policiesv2.SchedulePolicyOpts{
		LaunchTime: "22:00", RecurrenceType: "Weekly", RecurrenceValue: "1,7", StartTime: "2090-01-01T00:00Z", EndTime: "2091-01-01T00:00Z",
	}
	id := huaweiOK(policiesv2.Create(l.v2, policiesv2.PolicyOpts{
		PolicyName: "down", PolicyType: "RECURRENCE", ResourceID: l.group, ResourceType: "SCALING_GROUP", SchedulePolicy: weekly,
		PolicyAction: policiesv2.ActionOpts{Operation: "REMOVE", Size: 1},
	}))(w)
	if p := huaweiOK(policies.Get(l.v1, id))(w); policiesv2.SchedulePolicyOpts(p.SchedulePolicy) != weekly || p.Action.InstanceNum != 1 {
		w.Errorf("the policy is %+v", p)
	}
	w.must(policies.PolicyAction(l.v1, policies.ActionOpts{ScalingPolicyId: id, Action: "execute"}))
	w.must(policies.Delete(l.v1, id))
}

func (l *otcLife) await(want ...string) (id string) {
	l.Helper()
	l.awaitHuaweiStates(func() (states []string, err error) {
		list, err := instances.List(l.v1, instances.ListOpts{ScalingGroupId: l.group})
		if err != nil {
			return nil, err
		}
		for _, i := range list.ScalingGroupInstances {
			id, states = i.ID, append(states, i.LifeCycleStatus)
		}
		return states, nil
	}, want...)
	return id
}

// completeHook waits until the instance is in a waiting state, lets it go on, and returns its id.
func (l *otcLife) completeHook(state string) string {
	l.Helper()
	id := l.await(state)
	body := map[string]string{
		"instance_id": id, "lifecycle_action_result": "CONTINUE",
		"lifecycle_hook_name": map[string]string{"PENDING_WAIT": "warm", "REMOVING_WAIT": "drain"}[state],
	}
	url := l.v1.ServiceURL("scaling_instance_hook", l.group, "callback")
	huaweiOK(l.v1.Put(url, body, nil, &golangsdk.RequestOpts{OkCodes: []int{204}}))(l.world).Body.Close()
	return id
}
