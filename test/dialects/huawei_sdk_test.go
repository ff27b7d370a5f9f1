package dialects

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/huaweicloud/huaweicloud-sdk-go-v3/core/auth/basic"
	"github.com/huaweicloud/huaweicloud-sdk-go-v3/core/config"
	"github.com/huaweicloud/huaweicloud-sdk-go-v3/core/sdkerr"
	as "github.com/huaweicloud/huaweicloud-sdk-go-v3/services/as/v1"
	"github.com/huaweicloud/huaweicloud-sdk-go-v3/services/as/v1/model"
)

func (w *world) huaweiClient(key accessKey, transport http.RoundTripper) *as.AsClient {
	credentials := huaweiOK(basic.NewCredentialsBuilder().WithAk(key.ID).WithSk(key.Secret).WithProjectId("default").
		WithIamEndpointOverride(w.endpoint).SafeBuild())(w)
	httpConfig := config.DefaultHttpConfig().WithHttpRoundTripper(transport).WithTimeout(timeout).WithUserAgent("test")
	return as.NewAsClient(huaweiOK(as.AsClientBuilder().WithEndpoints([]string{w.endpoint}).WithCredential(credentials).
		WithHttpConfig(httpConfig).SafeBuild())(w))
}

func huaweiSDKError(err error) (status int, text string) {
	if e, ok := errors.AsType[*sdkerr.ServiceResponseError](err); ok {
		return e.StatusCode, e.ErrorCode + " " + e.ErrorMessage
	}
	return 0, ""
}

func pauseWithHuaweiSDK(w *world, key accessKey, transport http.RoundTripper, age time.Duration) error {
	call := w.huaweiClient(key, transport).PauseScalingGroupInvoker(&model.PauseScalingGroupRequest{
		ScalingGroupId: "guarded", Body: &model.PauseScalingGroupOption{Action: model.GetPauseScalingGroupOptionActionEnum().PAUSE},
	})
	call.AddHeader(map[string]string{"X-Sdk-Date": time.Now().Add(-age).UTC().Format("20060102T150405Z")})
	_, err := call.Invoke()
	return err
}

// huaweiLife is a group of processes behind the pool "web", as Huawei's SDK sees it.
type huaweiLife struct {
	*world
	*as.AsClient
	configuration, group string
}

func walkWithHuaweiSDK(w *world) {
	l := &huaweiLife{world: w, AsClient: w.huaweiClient(w.key, w.transport())}
	before := len(w.launched())
	l.createGroup()
	l.scheduleTask()
	id := l.launch()
	l.standByAndProtect(id)
	l.remove(id)
	if launched := w.launched(); len(launched) != before+1 || !slices.Contains(launched, id) {
		w.Errorf("%q were launched, want %d and %s", launched, before, id)
	}
	huaweiOK(l.DeleteScalingGroup(&model.DeleteScalingGroupRequest{
		ScalingGroupId: l.group, ForceDelete: new(model.GetDeleteScalingGroupRequestForceDeleteEnum().YES),
	}))(w)
	huaweiOK(l.DeleteScalingConfig(&model.DeleteScalingConfigRequest{ScalingConfigurationId: l.configuration}))(w)
	_, err := l.ShowScalingConfig(&model.ShowScalingConfigRequest{ScalingConfigurationId: l.configuration})
	w.wantHuaweiError(err, 404, "AS.1004")
}

func (l *huaweiLife) createGroup() {
	w := l.world
	l.configuration = *huaweiOK(l.CreateScalingConfig(&model.CreateScalingConfigRequest{Body: &model.CreateScalingConfigOption{
		ScalingConfigurationName: new(huaweiName),
		InstanceConfig: &model.InstanceConfig{ImageRef: new(webImage), KeyName: new("ops"), Disk: &[]model.DiskInfo{{
			Size: 40, VolumeType: model.GetDiskInfoVolumeTypeEnum().SSD, DiskType: model.GetDiskInfoDiskTypeEnum().SYS,
		}}},
	}}))(w).ScalingConfigurationId
	shown := huaweiOK(l.ShowScalingConfig(&model.ShowScalingConfigRequest{ScalingConfigurationId: l.configuration}))(w)
	if c := shown.ScalingConfiguration.InstanceConfig; *c.ImageRef != webImage || *c.KeyName != "ops" || *(*c.Disk)[0].Size != 40 {
		w.Errorf("the configuration is %v", shown)
	}
	l.group = *huaweiOK(l.CreateScalingGroup(&model.CreateScalingGroupRequest{Body: &model.CreateScalingGroupOption{
		ScalingGroupName: huaweiName, ScalingConfigurationId: l.configuration, MaxInstanceNumber: new(int32(3)),
		VpcId: "vpc-1", Networks: []model.Networks{{Id: "net-1"}}, HealthPeriodicAuditGracePeriod: new(int32(0)),
		LbaasListeners: &[]model.LbaasListeners{{PoolId: "web", ProtocolPort: 8080, Weight: 1}},
		Tags:           &[]model.TagsSingleValue{{Key: huaweiName, Value: new(huaweiName)}},
	}}))(w).ScalingGroupId
	types := model.GetCreateLifeCycleHookOptionLifecycleHookTypeEnum()
	for _, hook := range []*model.CreateLifeCycleHookOption{
		{LifecycleHookName: huaweiName, LifecycleHookType: types.INSTANCE_LAUNCHING},
		{LifecycleHookName: "drain", LifecycleHookType: types.INSTANCE_TERMINATING},
	} {
		huaweiOK(l.CreateLifyCycleHook(&model.CreateLifyCycleHookRequest{ScalingGroupId: l.group, Body: hook}))(w)
		got := huaweiOK(l.ShowLifeCycleHook(&model.ShowLifeCycleHookRequest{ScalingGroupId: l.group, LifecycleHookName: hook.LifecycleHookName}))(w)
		if *got.LifecycleHookName != hook.LifecycleHookName {
			w.Errorf("the hook is %v", got)
		}
	}
	huaweiOK(l.ResumeScalingGroup(&model.ResumeScalingGroupRequest{
		ScalingGroupId: l.group, Body: &model.ResumeScalingGroupOption{Action: model.GetResumeScalingGroupOptionActionEnum().RESUME},
	}))(w)
	groups := *huaweiOK(l.ListScalingGroups(&model.ListScalingGroupsRequest{ScalingGroupName: new(huaweiName)}))(w).ScalingGroups
	if len(groups) != 1 || *groups[0].ScalingGroupName != huaweiName || *groups[0].ScalingConfigurationName != huaweiName ||
		groups[0].ScalingGroupStatus.Value() != "INSERVICE" || (*groups[0].Tags)[0].Key != huaweiName || *(*groups[0].Tags)[0].Value != huaweiName {
		w.Errorf("the groups are %v", groups)
	}
}

func (l *huaweiLife) scheduleTask() {
	id := huaweiOK(l.CreateGroupScheduledTask(&model.CreateGroupScheduledTaskRequest{
		ScalingGroupId: l.group, Body: &model.CreateScheduledTaskOption{
			Name: "night", InstanceNumber: &model.IntegerRange{Max: new(int32(2))}, ScheduledPolicy: &model.ScheduledTaskPolicy{
				LaunchTime: "22:00", RecurrenceType: new(model.GetScheduledTaskPolicyRecurrenceTypeEnum().DAILY), StartTime: new("2090-01-01T00:00Z"),
			},
		},
	}))(l.world).TaskId
	tasks := *huaweiOK(l.ListGroupScheduledTasks(&model.ListGroupScheduledTasksRequest{ScalingGroupId: l.group}))(l.world).ScheduledTasks
	if len(tasks) != 1 || *tasks[0].TaskId != *id || tasks[0].ScheduledPolicy.RecurrenceType.Value() != "DAILY" {
		l.Errorf("the tasks are %v", tasks)
	}
	huaweiOK(l.DeleteGroupScheduledTask(&model.DeleteGroupScheduledTaskRequest{ScalingGroupId: l.group, ScheduledTaskId: *id}))(l.world)
}

// steadyDelay is a backoff of the SDK, in milliseconds.
type steadyDelay int32

func (d steadyDelay) ComputeDelayBeforeNextRetry(int32) int32 { return int32(d) }
func (steadyDelay) SetBaseDelay(int32)                        {}

// launch executes a policy. The response is lost with the leader, and the SDK's retry finds the activity running.
func (l *huaweiLife) launch() string {
	w := l.world
	policy := *huaweiOK(l.CreateScalingPolicy(&model.CreateScalingPolicyRequest{Body: &model.CreateScalingPolicyOption{
		ScalingGroupId: l.group, ScalingPolicyName: "up", ScalingPolicyType: model.GetCreateScalingPolicyOptionScalingPolicyTypeEnum().SCHEDULED,
		ScheduledPolicy: &model.ScheduledPolicy{LaunchTime: "2090-01-01T00:00Z"},
	}}))(w).ScalingPolicyId
	if p := huaweiOK(l.ShowScalingV2Policy(&model.ShowScalingV2PolicyRequest{ScalingPolicyId: policy}))(w); *p.ScalingPolicy.ScalingPolicyAction.Size != 1 {
		w.Errorf("the policy is %v", p)
	}
	w.killLeaderDuring(func() bool { return w.desired(l.group) == 1 }, func() {
		call := l.ExecuteScalingPolicyInvoker(&model.ExecuteScalingPolicyRequest{
			ScalingPolicyId: policy, Body: &model.ExecuteScalingPolicyOption{Action: model.GetExecuteScalingPolicyOptionActionEnum().EXECUTE},
		})
		call.WithRetry(1000, func(_ any, err error) bool {
			status, _ := huaweiSDKError(err)
			return err != nil && status/100 != 4
		}, steadyDelay(100))
		_, err := call.Invoke()
		w.wantHuaweiError(err, 400, "AS.0034")
	})
	l.await("PENDING_WAIT")
	wait := l.wait()
	results := model.GetCallbackLifeCycleHookOptionLifecycleActionResultEnum()
	l.callBack(model.CallbackLifeCycleHookOption{LifecycleActionKey: wait.LifecycleActionKey, LifecycleActionResult: results.EXTEND})
	l.callBack(model.CallbackLifeCycleHookOption{
		InstanceId: wait.InstanceId, LifecycleHookName: wait.LifecycleHookName, LifecycleActionResult: results.CONTINUE,
	})
	l.await("INSERVICE")
	w.awaitServed(*wait.InstanceId)
	return *wait.InstanceId
}

func (l *huaweiLife) standByAndProtect(id string) {
	ids := []string{id}
	huaweiOK(l.BatchSetScalingInstancesStandby(&model.BatchSetScalingInstancesStandbyRequest{
		ScalingGroupId: l.group,
		Body:           &model.BatchEnterStandbyInstancesOption{InstancesId: ids, Action: model.GetBatchEnterStandbyInstancesOptionActionEnum().ENTER_STANDBY},
	}))(l.world)
	l.await("STANDBY")
	huaweiOK(l.BatchUnsetScalingInstancesStantby(&model.BatchUnsetScalingInstancesStantbyRequest{
		ScalingGroupId: l.group,
		Body:           &model.BatchExitStandByInstancesOption{InstancesId: ids, Action: model.GetBatchExitStandByInstancesOptionActionEnum().EXIT_STANDBY},
	}))(l.world)
	l.await("INSERVICE")
	huaweiOK(l.BatchProtectScalingInstances(&model.BatchProtectScalingInstancesRequest{
		ScalingGroupId: l.group,
		Body:           &model.BatchProtectInstancesOption{InstancesId: ids, Action: model.GetBatchProtectInstancesOptionActionEnum().PROTECT},
	}))(l.world)
	protected := huaweiOK(l.ListScalingInstances(&model.ListScalingInstancesRequest{
		ScalingGroupId: l.group, ProtectFromScalingDown: new(model.GetListScalingInstancesRequestProtectFromScalingDownEnum().TRUE),
	}))(l.world)
	if *protected.TotalNumber != 1 {
		l.Errorf("the protected instances are %v", protected)
	}
}

func (l *huaweiLife) remove(id string) {
	huaweiOK(l.DeleteScalingInstance(&model.DeleteScalingInstanceRequest{
		InstanceId: id, InstanceDelete: new(model.GetDeleteScalingInstanceRequestInstanceDeleteEnum().YES),
	}))(l.world)
	l.await("REMOVING_WAIT")
	l.callBack(model.CallbackLifeCycleHookOption{
		LifecycleActionKey:    l.wait().LifecycleActionKey,
		LifecycleActionResult: model.GetCallbackLifeCycleHookOptionLifecycleActionResultEnum().CONTINUE,
	})
	l.await()
	l.eventually("the log has the removal", func() error {
		log := *huaweiOK(l.ListScalingActivityLogs(&model.ListScalingActivityLogsRequest{ScalingGroupId: l.group}))(l.world).ScalingActivityLog
		if log[0].Status.Value() != "SUCCESS" || *log[0].InstanceDeletedList != id || *log[len(log)-1].InstanceAddedList != id {
			return fmt.Errorf("it is %v", log)
		}
		return nil
	})
	log := *huaweiOK(l.ListScalingActivityV2Logs(&model.ListScalingActivityV2LogsRequest{ScalingGroupId: l.group}))(l.world).ScalingActivityLog
	if *log[0].Type != "MANNUAL_DELETE" || *(*log[0].InstanceDeletedList)[0].InstanceId != id || *log[0].ScalingValue != 1 {
		l.Errorf("the log of version 2 is %v", log)
	}
}

func (l *huaweiLife) await(want ...string) {
	l.Helper()
	l.awaitHuaweiStates(func() (states []string, err error) {
		list, err := l.ListScalingInstances(&model.ListScalingInstancesRequest{ScalingGroupId: l.group})
		if err != nil {
			return nil, err
		}
		for _, i := range *list.ScalingGroupInstances {
			states = append(states, i.LifeCycleState.Value())
		}
		return states, nil
	}, want...)
}

// wait returns the one open wait.
func (l *huaweiLife) wait() model.InstanceHangingInfos {
	l.Helper()
	waits := *huaweiOK(l.ListHookInstances(&model.ListHookInstancesRequest{ScalingGroupId: l.group}))(l.world).InstanceHangingInfo
	if len(waits) != 1 || waits[0].LifecycleHookStatus.Value() != "HANGING" {
		l.Fatalf("the waits are %v", waits)
	}
	return waits[0]
}

func (l *huaweiLife) callBack(body model.CallbackLifeCycleHookOption) {
	l.Helper()
	huaweiOK(l.AttachCallbackInstanceLifeCycleHook(&model.AttachCallbackInstanceLifeCycleHookRequest{
		ScalingGroupId: l.group, Body: &body,
	}))(l.world)
}
