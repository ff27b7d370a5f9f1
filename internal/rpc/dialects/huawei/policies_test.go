package huawei

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	createUp = "POST scaling_policy {'scaling_group_id':'web','scaling_policy_name':'up',"
	once     = "'scaling_policy_type':'SCHEDULED','scheduled_policy':{'launch_time':'2030-01-02T15:04Z'}"
)

func (f *fixture) addAlarm(id string) {
	alarm := rpctest.BusyAlarm()
	alarm.Rules = nil
	rpctest.OK[*pb.AlarmTask](f.t)(f.api.CreateAlarmTask(f.t.Context(), &pb.CreateAlarmTaskRequest{
		Parent: rpctest.Web, AlarmTaskId: id, AlarmTask: alarm,
	}))
}

// wantTriggers checks the ids of the native tasks that execute a rule.
func (f *fixture) wantTriggers(want ...string) {
	f.t.Helper()
	var got []string
	v := f.Nodes[0].View()
	group := v.GroupByID("default", "web").UID
	for a := range v.AlarmTasks(group) {
		if len(a.Rules) > 0 {
			got = append(got, a.ID)
		}
	}
	for t := range v.ScheduledTasks(group) {
		if t.Rule != "" {
			got = append(got, t.ID)
		}
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("the tasks %q execute rules, want %q", got, want)
	}
}

func TestPolicyActions(t *testing.T) {
	for _, c := range []struct {
		sent, v1, v2 string
		desired      int32
	}{
		{"{}", "{'instance_number':1,'operation':'ADD'}", "{'operation':'ADD','size':1}", 3},
		{"{'operation':'REDUCE','instance_number':2}", "{'instance_number':2,'operation':'REDUCE'}", "{'operation':'REDUCE','size':2}", 0},
		{"{'operation':'REMOVE','percentage':50}", "{'instance_percentage':50,'operation':'REMOVE'}", "'percentage':50", 1},
		{"{'operation':'SET','size':0}", "{'instance_number':0,'operation':'SET'}", "{'operation':'SET','size':0}", 0},
		{"{'operation':'SET','instance_percentage':200}", "{'instance_percentage':200,'operation':'SET'}", "'percentage':200", 4},
	} {
		f := newFixture(t).withWeb(2)
		f.want(createUp+once+",'scaling_policy_action':"+c.sent+"}", 200, "{'scaling_policy_id':'web.up'}")
		f.want("GET scaling_policy/web.up", 200, c.v1, once, "'scaling_group_id':'web'", "'cool_down_time':300", "INSERVICE")
		f.want("GET v2/scaling_policy/web.up", 200, c.v2, "'scaling_resource_id':'web'", "'scaling_resource_type':'SCALING_GROUP'")
		f.want("POST scaling_policy/web.up/action {'action':'execute','ScalingPolicyId':'web.up'}", 204)
		if got := f.group("web").GetDesiredCapacity(); got != c.desired {
			t.Errorf("%s: desired is %d, want %d", c.sent, got, c.desired)
		}
	}
}

func TestExecutePolicyIsRefusedWithTheCloudsCodes(t *testing.T) {
	f := newFixture(t).withWeb(0)
	const execute = "POST scaling_policy/web.up/action {'action':'execute'}"
	f.want(createUp+once+",'scaling_policy_action':{'operation':'SET','size':2}}", 200)
	f.want("PUT scaling_group/web {'desire_instance_number':1}", 200)
	f.want(execute, 400, "AS.0034")
	f.Drive()
	f.want(execute, 204)
	f.Drive()
	f.want(execute, 400, "AS.3040")
	f.want("POST scaling_policy/web.up/action {'action':'pause'}", 204)
	f.want("GET scaling_policy/web.up", 200, "PAUSED")
	f.want(execute, 400, "not enabled")
	f.want("POST scaling_policies/action {'action':'resume','scaling_policy_id':['web.up']}", 204)
	f.want("PUT scaling_group/web {'desire_instance_number':1}", 200)
	f.Drive()
	f.want("POST scaling_group/web/action {'action':'pause'}", 204)
	f.want(execute, 400, "AS.2033")
}

func TestPolicyHasOneTrigger(t *testing.T) {
	f := newFixture(t).withWeb(0)
	f.addAlarm("busy")
	f.addAlarm("hot")
	f.want(createUp+"'scaling_policy_type':'ALARM','alarm_id':'nope'}", 404, "nope")
	f.want("GET scaling_policy/web/list", 200, "'total_number':0")
	f.want("POST v2/scaling_policy {'scaling_resource_id':'web','scaling_resource_type':'SCALING_GROUP','scaling_policy_name':'up',"+
		"'scaling_policy_type':'ALARM','alarm_id':'busy','description':'d','scheduled_policy':{'launch_time':''}}", 200)
	f.wantTriggers("busy")
	f.want(createUp+once+"}", 400, "AS.0022")
	f.want("PUT scaling_policy/web.up {'alarm_id':'nope','cool_down_time':5,'scaling_policy_name':'new'}", 404)
	f.want("GET v2/scaling_policy?alarm_id=busy", 200, "'cool_down_time':300", "'scaling_policy_name':'up'", "'description':'d'")
	f.want("PUT scaling_policy/web.up {'alarm_id':'hot','cool_down_time':5}", 200)
	f.wantTriggers("hot")
	f.want("PUT v2/scaling_policy/web.up {'scaling_resource_id':'other'}", 400, "cannot be changed")
	f.want("PUT v2/scaling_policy/web.up {'scaling_resource_id':'web',"+once+"}", 200)
	f.wantTriggers("up")
	f.want("PUT scaling_policy/web.up {'scaling_policy_name':'More','scaling_policy_type':'SCHEDULED'}", 200)
	f.want("GET v2/scaling_policy/web/list?scaling_policy_type=SCHEDULED&scaling_policy_name=Mo", 200,
		"2030-01-02T15:04Z", "!alarm_id", "'cool_down_time':5")
	f.want("GET scaling_policy/web/list?scaling_policy_type=ALARM", 200, "'total_number':0")
	f.want("GET scaling-groups/web/scheduled-tasks", 200, "'scheduled_tasks':[]")
	f.want("DELETE scaling-groups/web/scheduled-tasks/web.up", 404)
	f.want("PUT scaling_policy/web.up {'scaling_policy_type':'ALARM','alarm_id':'busy'}", 200)
	f.wantTriggers("busy")
	f.want("DELETE scaling_policy/web.up", 204)
	f.want(createUp+once+"}", 200)
	f.want("POST scaling_policies/action {'action':'delete','scaling_policy_id':['web.up']}", 204)
	f.wantTriggers()
	f.want("DELETE v2/scaling_policy/web.up", 404)
}

func TestRepeatedCreateFinishesAPolicy(t *testing.T) {
	f := newFixture(t).withWeb(0)
	rpctest.OK[*pb.Rule](t)(f.api.CreateRule(t.Context(), &pb.CreateRuleRequest{Parent: rpctest.Web, RuleId: "up", Rule: &pb.Rule{
		DialectFields: map[string]string{"huawei": `{"spelling":{"unfinished":"true"}}`},
		Kind:          &pb.Rule_Simple{Simple: &pb.SimpleRule{AdjustmentType: pb.Rule_CHANGE_IN_CAPACITY, Adjustment: new(int32(1))}},
	}}))
	f.want("GET scaling_policy/web.up", 200, "'scaling_policy_type':'ALARM'", "!alarm_id")
	f.want(createUp+once+"}", 200, "'web.up'")
	f.wantTriggers("up")
}

func TestSchedulesBecomeCron(t *testing.T) {
	for cron, s := range map[string]schedule{
		"5 8 * * *":      {LaunchTime: "08:05", RecurrenceType: "Daily", EndTime: "2031-01-01T00:00Z"},
		"0 0 * * 0,2,6":  {LaunchTime: "00:00", RecurrenceType: "Weekly", RecurrenceValue: "1,3,7", StartTime: "2030-01-01T00:00Z"},
		"59 23 1,31 * *": {LaunchTime: "23:59", RecurrenceType: "Monthly", RecurrenceValue: "1,31"},
		"":               {LaunchTime: "2030-01-02T15:04Z"},
	} {
		task := &pb.ScheduledTask{}
		if err := s.apply(task); err != nil || task.GetCron() != cron || scheduleOf(task) != s {
			t.Errorf("%v becomes %q and then %v, want %q: %v", s, task.GetCron(), scheduleOf(task), cron, err)
		}
	}
	other := &pb.ScheduledTask{Recurrence: &pb.ScheduledTask_Cron{Cron: "0 8 * * *"}, TimeZone: "Europe/Berlin"}
	if got := scheduleOf(other); got != (schedule{LaunchTime: "0 8 * * * Europe/Berlin"}) {
		t.Errorf("a schedule in another time zone shows as %v", got)
	}
}

func TestScheduledTasks(t *testing.T) {
	f := newFixture(t).withWeb(0)
	const (
		tasks  = " scaling-groups/web/scheduled-tasks"
		weekly = "'scheduled_policy':{'launch_time':'22:00','recurrence_type':'WEEKLY','recurrence_value':'1,7'}"
	)
	f.want("POST"+tasks+" {'name':'night',"+weekly+",'instance_number':{'desire':0,'max':2}}", 200, "{'task_id':'web.night'}")
	f.want("POST"+tasks+" {'name':'up',"+weekly+",'instance_number':{'min':1}}", 200)
	f.want(createUp+once+"}", 400, "another name")
	f.want("GET scaling_policy/web/list", 200, "'total_number':0")
	first := f.want("GET"+tasks+"?limit=1", 200, weekly, "'instance_number':{'desire':0,'max':2}", "!web.up")
	f.want("GET"+tasks+"?limit=1&marker="+dialects.Escape(texts(first, "next_marker")[0]), 200, "web.up", "!next_marker")
	f.want("PUT"+tasks+"/web.night {'name':'Once','scheduled_policy':{'launch_time':'2030-01-02T15:04Z'}}", 204)
	f.want("DELETE scaling-groups/other/scheduled-tasks/web.up", 404)
	f.want("DELETE"+tasks+"/web.up", 204)
	f.want("GET"+tasks, 200, "'name':'Once'", "{'launch_time':'2030-01-02T15:04Z'}", "'max':2", "!web.up")
}
