package huawei

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const webInstances = "GET scaling_group_instance/web/list"

// wantStates checks the states of the instances of "web", in the order of the alphabet, and its desired capacity.
func (f *fixture) wantStates(desired int32, states ...string) {
	f.t.Helper()
	got := slices.Sorted(slices.Values(texts(f.want(webInstances, 200), "life_cycle_state")))
	if n := f.group("web").GetDesiredCapacity(); !slices.Equal(got, states) || n != desired {
		f.t.Fatalf("%d are desired and the states are %q, want %d and %q", n, got, desired, states)
	}
}

func (f *fixture) act(action, id, more string) {
	f.t.Helper()
	f.want("POST scaling_group_instance/web/action {'action':'"+action+"','instances_id':['"+id+"']"+more+"}", 204)
	f.Drive()
}

func TestInstanceActionsAndTheirActivities(t *testing.T) {
	f := newFixture(t).withWeb(2)
	ids := texts(f.want(webInstances, 200, "'scaling_group_name':'web'", "'scaling_configuration_name':'base'", "NORMAL"), "instance_id")
	f.want("GET scaling_group/web", 200, "'current_instance_number':2", "'is_scaling':false")
	f.act("PROTECT", ids[0], "")
	f.want(webInstances+"?protect_from_scaling_down=true", 200, ids[0], "!"+ids[1])
	f.act("UNPROTECT", ids[0], "")
	f.want(webInstances+"?protect_from_scaling_down=false&health_status=NORMAL&start_number=1", 200, "'total_number':2", "!"+ids[0], ids[1])
	f.want(webInstances+"?health_status=ERROR", 200, "'total_number':0")
	f.act("ENTER_STANDBY", ids[0], "")
	f.wantStates(1, "INSERVICE", "STANDBY")
	f.want(webInstances+"?life_cycle_state=STANDBY", 200, "'total_number':1", ids[0])
	f.act("EXIT_STANDBY", ids[0], "")
	f.act("ENTER_STANDBY", ids[0], ",'instance_append':'yes'")
	f.settle()
	f.wantStates(2, "INSERVICE", "INSERVICE", "STANDBY")
	f.act("REMOVE", ids[0], ",'instance_delete':'yes'")
	f.want("DELETE scaling_group_instance/"+ids[1], 204)
	f.Drive()
	f.act("ADD", "m-1", "")
	f.wantStates(2, "INSERVICE", "INSERVICE")
	f.want(webInstances, 200, "'instance_name':'m-1'")
	f.want("DELETE scaling_group/web", 400) // leaves a rejected activity

	const log = "GET v2/scaling_activity_log/web"
	all := f.want(log, 200, "'total_number':7", "!FAIL", "!DOING")
	if got, want := texts(all, "type"), []string{
		"MANNUAL_ADD", "MANNUAL_REMOVE", "MANNUAL_DELETE", "ENTER_STANDBY", "EXIT_STANDBY", "ENTER_STANDBY", "NORMAL",
	}; !slices.Equal(got, want) {
		t.Errorf("the activities are %q, want %q", got, want)
	}
	f.want(log+"?type=MANNUAL_REMOVE,MANNUAL_DELETE&status=SUCCESS", 200, "'total_number':2",
		"'instance_removed_list':[{'instance_id':'"+ids[1], "'instance_deleted_list':[{'instance_id':'"+ids[0], "'scaling_value':1")
	f.want(log+"?type=EXIT_STANDBY", 200, "'instance_standby_list':[{'instance_id':'"+ids[0])
	f.want(log+"?log_id="+texts(all, "id")[0], 200, "'total_number':1", "MANNUAL_ADD")
	f.want(log+"?start_time=2026-11-21T12:00:00Z&end_time=2026-11-21T12:00:00Z", 200, "'total_number':7")
	f.want(log+"?start_time=2026-11-21T12:00:01Z", 200, "'total_number':0")
	f.want("GET scaling_activity_log/web?start_number=6", 200, "'instance_added_list':'"+ids[0]+","+ids[1]+"'", "'desire_value':2")
	f.check(signer{keyID: "KEY", otc: true}.request(log+"?start_number=6"), 200, "'scaling_value':'2'")
}

func TestHooksHoldInstancesInBothWaitingStates(t *testing.T) {
	for _, instanceDelete := range []string{"yes", "no"} {
		f := newFixture(t).withWeb(0)
		f.want("POST scaling_lifecycle_hook/web {'lifecycle_hook_name':'Warm_Up','lifecycle_hook_type':'INSTANCE_LAUNCHING'}", 200)
		f.want("POST scaling_lifecycle_hook/web {'lifecycle_hook_name':'drain','lifecycle_hook_type':'INSTANCE_TERMINATING'}", 200)
		f.want("PUT scaling_group/web {'desire_instance_number':1}", 200)
		f.wantStates(1) // INITIAL is hidden
		f.Drive()
		f.wantStates(1, "PENDING_WAIT")
		const waits, callback = "GET scaling_instance_hook/web/list", "PUT scaling_instance_hook/web/callback {'lifecycle_action_result':"
		wait := f.want(waits, 200, "'lifecycle_hook_name':'Warm_Up'", "HANGING", "'default_result':'ABANDON'", "T13:00:00Z")
		id := texts(wait, "instance_id")[0]
		f.want(waits+"?instance_id=i-1", 200, "'instance_hanging_info':[]")
		f.Now.Add(time.Minute.Microseconds())
		f.want(callback+"'EXTEND','lifecycle_action_key':'"+texts(wait, "lifecycle_action_key")[0]+"'}", 204)
		f.want(waits+"?instance_id="+id, 200, "T13:01:00Z")
		f.want(callback+"'CONTINUE','instance_id':'"+id+"','lifecycle_hook_name':'Warm_Up'}", 204)
		f.Drive()
		f.wantStates(1, "INSERVICE")

		f.want("DELETE scaling_group_instance/"+id+"?instance_delete="+instanceDelete, 204)
		f.Drive()
		f.wantStates(0, "REMOVING_WAIT")
		f.want(callback+"'ABANDON','lifecycle_action_key':'"+texts(f.want(waits, 200, "drain"), "lifecycle_action_key")[0]+"'}", 204)
		f.wantStates(0, "REMOVING")
		f.Drive()
		f.wantStates(0)
	}
}

func TestHooksReadBackAndShowDrift(t *testing.T) {
	f := newFixture(t).withWeb(0)
	for _, id := range []string{"ops", "dev"} {
		rpctest.OK[*pb.NotificationTarget](t)(f.api.CreateNotificationTarget(t.Context(), &pb.CreateNotificationTargetRequest{
			Parent: rpctest.Namespace, NotificationTargetId: id, NotificationTarget: rpctest.Webhook(),
		}))
	}
	const create = "POST scaling_lifecycle_hook/web {'lifecycle_hook_name':'warm','lifecycle_hook_type':'INSTANCE_LAUNCHING',"
	f.want(create+"'notification_topic_urn':'urn:smn:eu-de:p1:nope'}", 400, "nope")
	f.want(create+"'notification_topic_urn':'urn:smn:eu-de:p1:ops','notification_metadata':'m'}", 200,
		"'default_result':'ABANDON'", "'default_timeout':3600", "'notification_topic_name':'ops'")
	f.want("PUT scaling_lifecycle_hook/web/warm {'default_result':'CONTINUE','default_timeout':60}", 200, "CONTINUE", ":60,")
	f.want("GET scaling_lifecycle_hook/web/warm", 200, "urn:smn:eu-de:p1:ops", "'notification_metadata':'m'", "INSTANCE_LAUNCHING")
	rpctest.OK[*pb.LifecycleHook](t)(f.api.UpdateLifecycleHook(t.Context(), &pb.UpdateLifecycleHookRequest{
		LifecycleHook: &pb.LifecycleHook{Name: rpctest.Web + "/lifecycleHooks/warm", NotificationTarget: "dev"},
		UpdateMask:    mask("notification_target"),
	}))
	f.want("GET scaling_lifecycle_hook/web/list", 200, "urn:smn:local:p1:dev", "'lifecycle_hook_name':'warm'")
	f.want("PUT scaling_lifecycle_hook/web/warm {'notification_topic_urn':''}", 200, "!topic")
	f.want("DELETE scaling_lifecycle_hook/web/warm", 204)
	f.want("GET scaling_lifecycle_hook/web/list", 200, "{'lifecycle_hooks':[]}")
}
