package v1_test

import (
	"context"
	"maps"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const webConfiguration = rpctest.Namespace + "/configurations/web"

var keptKey = map[string]string{"aws": "{\n\t\"kept\": {\"KeyName\": \"ops\"}}"}

// webTier is rpctest.SetUp with its instances in service.
type webTier struct {
	rpctest.Clients
	cluster *rpctest.Cluster
	t       *testing.T
}

func newWebTier(t *testing.T) webTier {
	c := rpctest.Start(t, 1)
	w := webTier{rpctest.SetUp(t, c.Nodes[0]), c, t}
	c.Drive()
	return w
}

func (w webTier) configure(m *pb.Configuration, paths ...string) (*pb.Configuration, error) {
	m.Name = webConfiguration
	return w.UpdateConfiguration(w.t.Context(), &pb.UpdateConfigurationRequest{
		Configuration: m, UpdateMask: &fieldmaskpb.FieldMask{Paths: paths},
	})
}

func (w webTier) change(m *pb.Group) (*pb.Group, error) {
	m.Name = rpctest.Web
	return w.UpdateGroup(w.t.Context(), &pb.UpdateGroupRequest{Group: m})
}

func (w webTier) group() *pb.Group {
	return rpctest.OK[*pb.Group](w.t)(w.GetGroup(w.t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}))
}

func TestDialectFieldsBelongToTheVersionButNotToItsDigest(t *testing.T) {
	w, ok := newWebTier(t), rpctest.OK[*pb.Configuration](t)
	first := ok(w.GetConfiguration(t.Context(), &pb.GetConfigurationRequest{Name: webConfiguration}))
	for range 2 {
		got := ok(w.configure(&pb.Configuration{DialectFields: keptKey}, "dialect_fields"))
		if got.GetVersion() != 2 || got.GetDigest() != first.GetDigest() || w.group().GetCounts().GetOutdated() != 0 {
			t.Errorf("%v, counts %v", got, w.group().GetCounts())
		}
	}
	ok(w.configure(&pb.Configuration{Image: "v2"}, "image"))
	versions := rpctest.OK[*pb.ListConfigurationVersionsResponse](t)(w.ListConfigurationVersions(t.Context(),
		&pb.ListConfigurationVersionsRequest{Parent: webConfiguration})).GetVersions()
	if len(versions) != 3 || !maps.Equal(versions[0].GetDialectFields(), keptKey) || versions[2].GetDialectFields() != nil ||
		w.group().GetCounts().GetOutdated() != 2 {
		t.Errorf("%v, counts %v", versions, w.group().GetCounts())
	}
	for _, text := range []string{"", "{", `"` + strings.Repeat("x", 16<<10) + `"`} {
		_, err := w.configure(&pb.Configuration{DialectFields: map[string]string{"aws": text}}, "dialect_fields")
		rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
}

func TestDialectFieldsAreStoredAndOutlastOtherUpdates(t *testing.T) {
	type holder interface{ GetDialectFields() map[string]string }
	ctx, w := context.Background(), newWebTier(t)
	rule, alarm, task := addOne(), rpctest.BusyAlarm(), rpctest.NightTask()
	hook := &pb.LifecycleHook{Transition: pb.LifecycleHook_LAUNCHING, DialectFields: keptKey}
	rule.DialectFields, alarm.DialectFields, task.DialectFields = keptKey, keptKey, keptKey
	other := map[string]string{"x": "y"}
	calls := []func() (holder, error){ // in pairs: one that sets them, one that changes something else
		func() (holder, error) { return w.configure(&pb.Configuration{DialectFields: keptKey}) },
		func() (holder, error) { return w.configure(&pb.Configuration{Labels: other}) },
		func() (holder, error) { return w.change(&pb.Group{DialectFields: keptKey}) },
		func() (holder, error) { return w.change(&pb.Group{Labels: other}) },
		func() (holder, error) {
			return w.CreateRule(ctx, &pb.CreateRuleRequest{Parent: rpctest.Web, RuleId: "x", Rule: rule})
		},
		func() (holder, error) {
			return w.UpdateRule(ctx, &pb.UpdateRuleRequest{Rule: &pb.Rule{Name: rpctest.Web + "/rules/x", Labels: other}})
		},
		func() (holder, error) {
			return w.CreateAlarmTask(ctx, &pb.CreateAlarmTaskRequest{Parent: rpctest.Web, AlarmTaskId: "x", AlarmTask: alarm})
		},
		func() (holder, error) {
			return w.UpdateAlarmTask(ctx, &pb.UpdateAlarmTaskRequest{AlarmTask: &pb.AlarmTask{Name: rpctest.Web + "/alarmTasks/x", Labels: other}})
		},
		func() (holder, error) {
			return w.CreateScheduledTask(ctx, &pb.CreateScheduledTaskRequest{Parent: rpctest.Web, ScheduledTaskId: "x", ScheduledTask: task})
		},
		func() (holder, error) {
			return w.UpdateScheduledTask(ctx, &pb.UpdateScheduledTaskRequest{
				ScheduledTask: &pb.ScheduledTask{Name: rpctest.Web + "/scheduledTasks/x", Labels: other},
			})
		},
		func() (holder, error) {
			return w.CreateLifecycleHook(ctx, &pb.CreateLifecycleHookRequest{Parent: rpctest.Web, LifecycleHookId: "x", LifecycleHook: hook})
		},
		func() (holder, error) {
			return w.UpdateLifecycleHook(ctx, &pb.UpdateLifecycleHookRequest{
				LifecycleHook: &pb.LifecycleHook{Name: rpctest.Web + "/lifecycleHooks/x", Labels: other},
			})
		},
	}
	for n, call := range calls {
		if got, err := call(); err != nil || !maps.Equal(got.GetDialectFields(), keptKey) {
			t.Errorf("call %d: %v, %v", n, got, err)
		}
	}
}

func TestLongLabelsReachTheMachines(t *testing.T) {
	w, key, value := newWebTier(t), strings.Repeat("é", 128), strings.Repeat("ü", 256)
	for _, labels := range []map[string]string{{key + "k": ""}, {"a": value + "v"}} {
		_, err := w.change(&pb.Group{Labels: labels})
		rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
	rpctest.OK[*pb.Configuration](t)(w.configure(&pb.Configuration{Image: "v2", Labels: map[string]string{key: value}}))
	rpctest.OK[*pb.Group](t)(w.change(&pb.Group{Labels: map[string]string{key: value}, PropagatedLabels: []string{key}}))
	n := w.cluster.Nodes[0]
	if spec, err := plan.Spec(n.View().Reader, n.Instances()[0]); err != nil || spec.Labels[key] != value {
		t.Errorf("%v, %v", spec.Labels, err)
	}
}

func TestTheDefaultVersionChangesOnlyIfTheMaskNamesIt(t *testing.T) {
	w := newWebTier(t)
	rpctest.OK[*pb.Group](t)(w.change(&pb.Group{
		Configuration: &pb.Group_ConfigurationReference{Name: "web", Version: structpb.NewStringValue("DEFAULT")},
	}))
	for n, test := range []struct {
		given                      *pb.Configuration
		paths                      []string
		latest, standard, outdated int32
	}{
		{&pb.Configuration{Image: "v2", DefaultVersion: 2}, nil, 2, 1, 0},
		{&pb.Configuration{DefaultVersion: 2}, []string{"default_version"}, 2, 2, 2},
		{&pb.Configuration{Image: "v3", DefaultVersion: 3}, []string{"image", "default_version"}, 3, 3, 2},
		{&pb.Configuration{DefaultVersion: 1}, []string{"default_version"}, 3, 1, 0},
	} {
		got := rpctest.OK[*pb.Configuration](t)(w.configure(test.given, test.paths...))
		if got.GetVersion() != test.latest || got.GetDefaultVersion() != test.standard || w.group().GetCounts().GetOutdated() != test.outdated {
			t.Errorf("update %d: %v, counts %v", n, got, w.group().GetCounts())
		}
	}
	_, err := w.configure(&pb.Configuration{DefaultVersion: 4}, "default_version")
	rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
}

func TestExternalNamesOfChildrenAreUniqueInTheirGroupExceptThoseOfAlarms(t *testing.T) {
	ctx, w, names := context.Background(), newWebTier(t), map[string]string{"aws": "Scale Out"}
	rpctest.OK[*pb.Group](t)(w.CreateGroup(ctx, &pb.CreateGroupRequest{
		Parent: rpctest.Namespace, GroupId: "other", Group: &pb.Group{MaxSize: new(int32(5))},
	}))
	rule, task, alarm := addOne(), rpctest.NightTask(), rpctest.BusyAlarm()
	hook := &pb.LifecycleHook{Transition: pb.LifecycleHook_LAUNCHING, ExternalNames: names}
	rule.ExternalNames, task.ExternalNames, alarm.ExternalNames, alarm.Rules = names, names, names, nil
	create := func(group, id string, want codes.Code) {
		t.Helper()
		var errs [3]error
		_, errs[0] = w.CreateRule(ctx, &pb.CreateRuleRequest{Parent: group, RuleId: id, Rule: rule})
		_, errs[1] = w.CreateScheduledTask(ctx, &pb.CreateScheduledTaskRequest{Parent: group, ScheduledTaskId: id, ScheduledTask: task})
		_, errs[2] = w.CreateLifecycleHook(ctx, &pb.CreateLifecycleHookRequest{Parent: group, LifecycleHookId: id, LifecycleHook: hook})
		for n, err := range errs {
			if status.Code(err) != want {
				t.Errorf("kind %d, %s in %s: %v, want %s", n, id, group, err, want)
			}
		}
	}
	create(rpctest.Web, "a", codes.OK)
	create(rpctest.Other, "a", codes.OK)
	create(rpctest.Other, "b", codes.AlreadyExists)
	rpctest.OK[*pb.AlarmTask](t)(w.CreateAlarmTask(ctx, &pb.CreateAlarmTaskRequest{Parent: rpctest.Web, AlarmTaskId: "a", AlarmTask: alarm}))
	_, err := w.CreateAlarmTask(ctx, &pb.CreateAlarmTaskRequest{Parent: rpctest.Other, AlarmTaskId: "a", AlarmTask: alarm})
	rpctest.WantError(t, err, codes.AlreadyExists, autoscaling.AlreadyExists)
}

func TestADeferredDeletionHidesTheConfigurationAndFreesItsNames(t *testing.T) {
	ctx, w, names := context.Background(), newWebTier(t), map[string]string{"aws": "Web"}
	old := rpctest.OK[*pb.Configuration](t)(w.configure(&pb.Configuration{ExternalNames: names}))
	rpctest.OK[*pb.Activity](t)(w.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: rpctest.Web, Force: true}))
	for _, dry := range []bool{true, false} {
		rpctest.OK[*emptypb.Empty](t)(w.DeleteConfiguration(ctx, &pb.DeleteConfigurationRequest{
			Name: webConfiguration, Deferred: true, ValidateOnly: dry,
		}))
	}
	_, err := w.GetConfiguration(ctx, &pb.GetConfigurationRequest{Name: rpctest.Namespace + "/configurations/" + old.GetUid()})
	rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
	if all, err := w.ListConfigurations(ctx, &pb.ListConfigurationsRequest{Parent: rpctest.Namespace}); err != nil || all.GetTotalSize() != 0 {
		t.Errorf("%v, %v", all, err)
	}
	rpctest.OK[*pb.Configuration](t)(w.CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim", ExternalNames: names},
	}))
	left := rpctest.OK[*pb.ListInstancesResponse](t)(w.ListInstances(ctx, &pb.ListInstancesRequest{Parent: rpctest.Web})).GetInstances()
	if len(left) != 2 || left[0].GetConfiguration().GetName() != "" || w.group().GetConfiguration() != nil {
		t.Errorf("they name the new configuration: %v, %v", left, w.group())
	}
}
