package v1_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

const hostGroupBody = `{"minSize": 1, "maxSize": 3, "configuration": {"name": "host"}, "hostGroup": {"provider": "box"}}`

// startHostGroup creates the group hosts of the provider box. It returns the id of its instance, which has a host.
func startHostGroup(t *testing.T) (c *rpctest.Cluster, expect func(string, string, ...string) string, id string) {
	c = rpctest.Start(t, 1, func(cfg *rpctest.Config) {
		cfg.V1.Operations.TakesHosts = func(provider, _ string) bool { return provider != "local" }
	})
	expect = restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=host", `{"provider": "sim", "cpuMillis": 2000, "memoryMib": 4096}`, "<200>")
	expect("PATCH ~", `{"quotas": {"groups": 0, "instances": 0}}`, "<200>")
	expect("POST ~/groups?groupId=hosts", hostGroupBody, `"maxHealthyPercent":101`, `"600s"`, `"memoryMib":256`)
	expect("PATCH ~", `{"quotas": {"groups": 1, "instances": 1}}`, "<200>")
	c.Do(func(tx *fsm.Tx) error {
		for i := range tx.Instances(tx.HostGroup("box").UID) {
			id = string(i.ID)
			tx.PutHost(admission.FutureHost(tx.Reader, i))
		}
		return nil
	})
	return c, expect, id
}

func TestAHostGroupCountsForNoQuota(t *testing.T) {
	_, expect, _ := startHostGroup(t)
	expect("POST ~/groups?groupId=web", `{"minSize": 2, "maxSize": 2, "configuration": {"name": "host"}}`, "<200>")
	expect("GET ~/groups/web/instances", "", `"totalSize":1`)
	expect("GET ~/groups/hosts/instances", "", `"totalSize":1`)
}

func TestAHostGroupTakesAMaintenanceWindow(t *testing.T) {
	c, expect, _ := startHostGroup(t)
	const update, window = "PATCH ~/groups/hosts", `{"maintenanceWindow": {"cron": "0 3 * * *", "duration": "7200s"}}`
	expect(update, window, "<200>")
	want := autoscaling.MaintenanceWindow{Cron: "0 3 * * *", TimeZone: "UTC", Duration: 2 * time.Hour}
	if w := c.Nodes[0].View().HostGroup("box").MaintenanceWindow; w == nil || *w != want {
		t.Errorf("the window is %+v", w)
	}
	expect(update+"?updateMask=maintenanceWindow", `{}`, "<200>")
	if w := c.Nodes[0].View().HostGroup("box").MaintenanceWindow; w != nil {
		t.Errorf("the mask has left %+v", w)
	}
}

func TestAHostGroupNamesTheReasonOfEachRefusal(t *testing.T) {
	_, expect, id := startHostGroup(t)
	const update, create, follows = "PATCH ~/groups/hosts", "POST ~/groups?groupId=more", "follows the need for hosts"
	instances := `{"instances": ["` + id + `"]}`
	for _, test := range [][3]string{
		{create, hostGroupBody, "only one host group"},
		{create, `{"maxSize": 1, "hostGroup": {}}`, "is required"},
		{create, `{"maxSize": 1, "hostGroup": {"provider": "local"}}`, "takes no hosts"},
		{create, `{"maxSize": 1, "desiredCapacity": 1, "hostGroup": {"provider": "other"}}`, follows},
		{create, `{"maxSize": 1, "configuration": {"name": "host"}, "hostGroup": {"provider": "sim"}}`, "creates the machines"},
		{create, `{"maxSize": 1}`, "<200>"},
		{"PATCH ~/groups/more", `{"hostGroup": {"provider": "other"}}`, "cannot be added"},
		{update + "?updateMask=hostGroup", `{}`, "or taken from it"},
		{update, `{"hostGroup": {"provider": "other"}}`, "cannot be changed"},
		{update, `{"hostGroup": {"scaleInAfter": "-1s"}}`, "<400>"},
		{update, `{"hostGroup": {"spare": {"cpuMillis": 500}}}`, `"provider":"box"`},
		{update, `{"desiredCapacity": 2}`, follows},
		{update, `{"desiredMode": "FOLLOWS"}`, follows},
		{update, `{"warmPool": {"size": 1}}`, "host_group.spare"},
		{update, `{"scaleToZero": {}}`, "min_size 0"},
		{update, `{"exclusive": true}`, "before it drains"},
		{update, `{"balancers": [{"provider": "edge", "pool": "web"}]}`, "requests go to"},
		{update, `{"rollout": {"onChange": "REFRESH", "preDeploy": {"command": ["a"]}}}`, "run no jobs"},
		{"PATCH ~/configurations/host", `{"userData": "${AS_TOKEN}"}`, "may not act on its instance"},
		{"PATCH ~/configurations/host", `{"instanceTypes": [{"type": "a", "weight": 2}]}`, "count hosts"},
		{"POST ~/groups/hosts:setDesiredCapacity", `{"desiredCapacity": 2}`, follows},
		{"POST ~/groups/hosts:adjust", `{"adjustmentType": "CHANGE_IN_CAPACITY", "adjustment": 1}`, follows},
		{"POST ~/groups/hosts/rules?ruleId=a", `{"simple": {"adjustmentType": "CHANGE_IN_CAPACITY", "adjustment": 1}}`, follows},
		{"POST ~/groups/hosts/scheduledTasks?scheduledTaskId=a", `{"cron": "0 8 * * *", "capacity": {"minSize": 1}}`, follows},
		{"POST ~/groups/hosts/jobs", `{"command": ["a"]}`, "refuses jobs"},
		{"POST ~/groups/hosts/instances:attach", `{"machineIds": ["m-1"]}`, "asctl host add"},
		{"POST ~/groups/hosts/instances:detach", instances, "refuses detach"},
		{"POST ~/groups/hosts/instances:enterStandby", instances, "asctl host cordon"},
		{"DELETE /v1/hosts/box/" + id, "", "asctl instance remove hosts/" + id},
		{"PATCH /v1/hosts/box/" + id, `{"labels": {"a": "b"}}`, "change hostGroup"},
		{update, `{"desiredCapacity": 1, "minSize": 2}`, `"desiredCapacity":2`},
	} {
		expect(test[0], test[1], test[2])
	}
}

func TestCallersTakeOverAnEmptyingHostButNoLeavingOne(t *testing.T) {
	c, expect, id := startHostGroup(t)
	for verb, endsDrain := range map[string]bool{"cordon": false, "drain": false, "uncordon": true, "cancelDrain": true} {
		for _, leaving := range []bool{false, true} {
			c.Do(func(tx *fsm.Tx) error {
				h := *tx.Host("box", id)
				h.Cordoned, h.Drain = true, &autoscaling.HostDrain{Deadline: tx.Now()}
				h.Bought.Leaving, h.Bought.Emptying = leaving, !leaving
				tx.PutHost(&h)
				return nil
			})
			want := "<200>"
			if leaving && endsDrain {
				want = "cannot be ended"
			}
			expect("POST /v1/hosts/box/"+id+":"+verb, "{}", want)
			h := c.Nodes[0].View().Host("box", id)
			if keepsDeadline := h.Drain != nil && h.Drain.Deadline != 0; h.Bought.Emptying || keepsDeadline != leaving {
				t.Errorf("%s, leaving %t: %+v", verb, leaving, h)
			}
		}
	}
}

func TestABoughtHostShowsItsInstanceAndCause(t *testing.T) {
	_, expect, id := startHostGroup(t)
	expect("GET /v1/hosts/box/"+id, "", "groups/hosts/instances/"+id, `"cause":`)
	expect("POST ~/groups?groupId=web", `{"maxSize": 2}`, "<200>")
	expect("GET /v1/namespaces/-/groups?filter=host_group:*", "", "groups/hosts", "!groups/web")
	expect("PATCH ~/configurations/host", `{"cpuMillis": 0}`, "group hosts: it rents no host")
}
