package v1_test

import (
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestDeletingTheGroupOfAFormerJobWarns(t *testing.T) {
	const (
		hooks  = "~/groups/web/lifecycleHooks"
		change = "PATCH " + hooks + "/up"
	)
	for name, test := range map[string]struct{ request, body, want string }{
		"moved into the image": {change, `{"jobGroup": "", "nextVersion": true}`, "present job, which it may lack"},
		"pruned":               {"DELETE " + hooks + "/up?keepForRollback=true&beforeDeploy=true", "", "serves without that job"},
		"renamed":              {change, `{"jobGroup": "other", "nextVersion": true}`, "!launch job"},
		"deleted":              {"DELETE " + hooks + "/up", "", "!launch job"},
	} {
		t.Run(name, func(t *testing.T) {
			c := rpctest.Start(t, 1)
			c.AddHosts()
			expect := restChecker(t, c.Nodes[0])
			for _, id := range []string{"web", "tools", "other"} {
				expect("POST ~/configurations?configurationId="+id, `{"provider": "sim"}`, "<200>")
				expect("POST ~/groups?groupId="+id, `{"maxSize": 1, "configuration": {"name": "`+id+`"}}`, "<200>")
			}
			expect("PATCH ~/groups/web", `{"rollout": {"onChange": "REFRESH"}}`, "<200>")
			expect("POST "+hooks+"?lifecycleHookId=up", `{"transition": "LAUNCHING", "jobGroup": "tools", "job": {"command": ["a"]}}`, "<200>")
			expect(test.request, test.body, "<200>")
			expect("PATCH ~/configurations/web", `{"env": {"BUILD": "2"}}`, "<200>")
			expect("DELETE ~/groups/tools", "", "<200>", test.want)
			expect("POST ~/groups/web:rollback", "{}", "<200>")
			expect("GET "+hooks, "", "<200>", "!keeps the jobs of pruned hooks")
		})
	}
}
