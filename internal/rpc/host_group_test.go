package rpc_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const hostsGroup, needsRoot = rpctest.Namespace + "/groups/hosts", "so that needs admin@*"

// validFields make the request of any method valid.
var validFields = []string{
	`"instances": ["i-1"]`, `"machineIds": ["m-1"]`, `"processes": ["LAUNCH"]`, `"desiredCapacity": 1`, `"instance": "i-1"`,
	`"adjustmentType": "CHANGE_IN_CAPACITY"`, `"adjustment": 1`, `"command": ["a"]`, `"protected": true`,
	`"health": "UNHEALTHY"`, `"result": "CONTINUE"`, `"hook": "a"`, `"value": "YQ=="`, `"updateMask": "labels"`,
	`"ruleId": "a"`, `"alarmTaskId": "a"`, `"scheduledTaskId": "a"`, `"lifecycleHookId": "a"`, `"notificationId": "a"`,
	`"rule": {"simple": {"adjustmentType": "CHANGE_IN_CAPACITY", "adjustment": 1}}`, `"notification": {"target": "a"}`,
	`"alarmTask": {"metric": {"name": "cpu"}, "comparison": "GREATER_THAN", "threshold": 1}`,
	`"scheduledTask": {"cron": "0 8 * * *", "rule": "a"}`, `"lifecycleHook": {"transition": "LAUNCHING"}`,
}

// completing gives each request those of validFields that it has.
type completing struct{ grpc.ClientConnInterface }

func (c completing) Invoke(ctx context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	m := request.(proto.Message)
	for _, field := range validFields {
		if part := m.ProtoReflect().New().Interface(); protojson.Unmarshal([]byte("{"+field+"}"), part) == nil {
			proto.Merge(m, part)
		}
	}
	return c.ClientConnInterface.Invoke(ctx, method, request, response)
}

// newHostTenants has the group hosts, with one host. It has moved from the configuration old, with the secret key, to new.
func newHostTenants(t *testing.T) (w *tenants, instance *autoscaling.Instance) {
	w = newTenants(t, withAuth, withMasterKey)
	clear(w.policy.OnNodes)
	clear(w.policy.Volumes)
	w.cluster.Do(func(tx *fsm.Tx) error {
		tx.PutInstanceKey(&autoscaling.InstanceKey{Number: 1, Secret: []byte("secret")})
		tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "key"})
		return nil
	})
	w.configuration(root, "default/old", `secret_env {key: "KEY" value: "key"}`, accepted)
	w.configuration(root, "default/new", "", accepted)
	const spec = `configuration {name: "new"} min_size: 1 host_group {provider: "box"}`
	w.group("editor@* admin@default", "default/hosts", spec, needsRoot)
	w.group(root, "default/hosts", spec, accepted)
	w.cluster.Do(func(tx *fsm.Tx) error {
		g := *tx.HostGroup("box")
		source := autoscaling.VersionRef{Configuration: tx.ConfigurationByID("default", "old").UID, Version: 1}
		g.Refresh = &autoscaling.RefreshStatus{ID: 1, State: autoscaling.RefreshSuccessful, Source: source, EndTime: tx.Now()}
		tx.PutGroup(&g)
		for instance = range tx.Instances(g.UID) {
			tx.PutHost(admission.FutureHost(tx.Reader, instance))
		}
		return nil
	})
	return w, instance
}

func TestEveryChangeOfAHostGroupNeedsTheClustersAdministrator(t *testing.T) {
	w, i := newHostTenants(t)
	resources := []string{
		hostsGroup, hostsGroup + "/instances/" + string(i.ID), "hosts/box/" + string(i.ID),
		rpctest.Namespace + "/configurations/old", rpctest.Namespace + "/secrets/key",
	}
	for _, children := range []string{"rules", "alarmTasks", "scheduledTasks", "lifecycleHooks", "notifications", "jobs"} {
		resources = append(resources, hostsGroup+"/"+children+"/a")
	}
	namesNoPart := regexp.MustCompile(`^Batch|^PutMetrics|^CreateGroup|^CreateConfiguration|^MarkProject|` +
		`MetricSource|NotificationTarget|DeadLetters|Move|Image$|Backup|(Delete|BackUp|Restore)Volume`)
	for _, m := range rpc.Methods() {
		mutates := m.Input().Fields().ByName("validate_only") != nil
		if !mutates || rpc.PermissionOf(m) == pb.Permission_ADMINISTER || namesNoPart.MatchString(string(m.Name())) {
			continue
		}
		var refusals []error
		for _, resource := range resources {
			err := callWith(as("editor@*", "admin@default"), completing{w.cluster.Nodes[0].Server.Channel()}, m, resource)
			if refusals = append(refusals, err); err == nil {
				t.Errorf("%s changes %s", m.Name(), resource)
			}
		}
		if !strings.Contains(fmt.Sprint(refusals), needsRoot) {
			t.Errorf("%s: %v", m.Name(), refusals)
		}
	}
}

func TestAHostGroupIsNotReachedIndirectly(t *testing.T) {
	w, i := newHostTenants(t)
	view, self := w.cluster.Nodes[0].View(), hostsGroup+"/instances/"+string(i.ID)
	_, err := w.api.PauseGroup(as("editor@*"), &pb.PauseGroupRequest{Name: rpctest.Namespace + "/groups/" + string(i.Group)})
	w.want(err, needsRoot)
	w.configuration("editor@default/hosts", "default/new", `image: "v2"`, needsRoot)
	if !control.BelongsToHostGroup(view.Reader, rpctest.Namespace+"/configurations/"+string(i.Configuration)) {
		t.Error("the configuration is open by its uid")
	}

	batch, err := w.api.BatchCompleteLifecycleActions(as("editor@*"), &pb.BatchCompleteLifecycleActionsRequest{
		Parent: rpctest.Namespace,
		Requests: []*pb.CompleteLifecycleActionRequest{
			{Parent: hostsGroup, Instance: string(i.ID), Hook: "a", Result: pb.LifecycleHook_CONTINUE},
		},
	})
	if !strings.Contains(fmt.Sprint(batch), needsRoot) {
		t.Errorf("a batch: %v, %v", batch, err)
	}

	own := pb.NewInstanceServiceClient(completing{w.cluster.Nodes[0].Server.Channel()})
	_, err = own.SetInstanceHealth(bearing(view.InstanceKey(i.TokenKey).Token(i.ID)), &pb.SetInstanceHealthRequest{Name: self})
	w.want(err, needsRoot)

	w.configuration("editor@default", "default/web", "", accepted)
	w.configuration("editor@default", "default/web", `image: "v2"`, accepted)
	w.configuration(root, "default/new", `image: "v2"`, accepted)
}
