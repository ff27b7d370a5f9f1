package v1_test

import (
	"regexp"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func startWithDatabase(t *testing.T) func(request, body string, texts ...string) string {
	c := rpctest.Start(t, 1)
	c.AddHosts()
	expect := restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=db", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=db", `{"minSize": 1, "maxSize": 1, "configuration": {"name": "db"}}`, "<200>")
	c.Drive()
	return expect
}

func TestJobsInInstancesOverREST(t *testing.T) {
	expect := startWithDatabase(t)
	expect("PATCH ~/groups/db", `{"exclusive": true}`, "<200>")
	expect("POST ~/groups/db/jobs", `{"command": ["dump"]}`, "WRONG_STATE", "--in-instance")
	job := expect("POST ~/groups/db/jobs", `{"command": ["dump"], "inInstance": true}`, "PENDING", `"inInstance":true`)
	expect("POST ~/groups/db/jobs/"+regexp.MustCompile(`j-\w{17}`).FindString(job)+":cancel", "{}", "CANCELLED")
	expect("PATCH ~/groups/db", `{"rollout": {"onChange": "REFRESH", "preDeploy": {"command": ["a"], "inInstance": true}}}`,
		"<400>", "pre_deploy.in_instance")
}

func TestATaskThatCannotRunIsReported(t *testing.T) {
	const (
		create  = "POST ~/groups/db/scheduledTasks?scheduledTaskId=t"
		change  = "PATCH ~/groups/db/scheduledTasks/t"
		group   = "PATCH ~/groups/db"
		doctor  = "GET ~/findings"
		warning = "scheduled task db/t cannot run: "
		finding = "TASK_CANNOT_RUN"
	)
	t.Run("a job of an exclusive group", func(t *testing.T) {
		expect := startWithDatabase(t)
		expect(create, `{"cron": "@daily", "job": {"command": ["dump"]}}`, "<200>", "!"+warning)
		expect(group, `{"exclusive": true}`, warning+"the group is exclusive", "allowJobs: true")
		expect(doctor, "", finding, "allowJobs: true", "!job list")
		expect(change, `{"cron": "@hourly"}`, warning)
		expect(change, `{"enabled": false}`, "<200>", "!"+warning)
		expect(change, `{"enabled": true, "job": {"command": ["dump"], "inInstance": true}}`, "<200>", "!"+warning)
		expect(doctor, "", "<200>", "!"+finding)
		expect(group, `{"minSize": 0, "desiredCapacity": 0}`, warning+"its job runs in an instance")
	})
	t.Run("sizes", func(t *testing.T) {
		expect := startWithDatabase(t)
		expect(create, `{"cron": "@daily", "capacity": {"minSize": 2}}`, warning+"min size 2 would be above max size 1")
		expect(change+"?updateMask=capacity", `{"capacity": {"desiredCapacity": 0}}`, warning+"desired capacity 0")
		expect(change+"?updateMask=capacity", `{"capacity": {"desiredCapacity": 3}}`, warning+"desired capacity 3")
		expect(create+"2", `{"cron": "@weekly", "capacity": {"maxSize": 3}}`, "<200>", "!cannot run")
		expect(doctor, "", "<200>", "!"+finding)
		expect(group, `{"exclusive": true}`, "db/t2 cannot run: it sets max size 3")
	})
}
