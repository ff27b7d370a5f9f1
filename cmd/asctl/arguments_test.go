package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
)

// accepted are command lines whose requests are in testdata/golden/requests.txt.
var accepted = []string{
	"group create web --max 3", "group create namespaces/other/groups/web --min 0", "group create web --configuration c@default --probe-tcp",
	"group create web --label a=b=c --label d=", "configuration create web --command sleep", "configuration create web -- sleep -x",
	"rule create web/more --adjustment 1", "rule create web/empty",
	"instance get web/i-1 web/i-2 --stale", "instance get namespaces/x/groups/g/instances/i-1",
	"activity list web --limit 0 --status FAILED --filter kind=REMOVE", "instance list web --all --order-by name",
	"group update web --min 0 --clear zone --clear grace-period --etag 3", "group delete web api --force --skip-hooks --yes",
	"group set-desired web 0 --honor-cooldown", "group adjust web 2", "group adjust web -- -30%", "group adjust web --adjustment -1",
	"group rebalance web --honor-cooldown", "group suspend web launch,terminate alarm",
	"rule execute ari:as:main:default:rule/web/add-two --metric-value 0",
	"instance set-health web/i-1 healthy", "instance enter-standby web i-1 i-2", "instance remove web/i-1 web/i-2 --decrement",
	"instance detach web/i-1 --run-hooks --decrement", "instance attach web 1@127.0.0.2 2@[::1] --entrusted --run-hooks",
	"hook complete web --token t --result continue", "hook complete web --hook h --activity web/42 --result rollback",
	"hook complete web --hook web/h --instance web/i-1 --result ABANDON", "hook heartbeat web --token t",
	"notification-target rotate-secret ops --secret whsec_x", "notification-target redeliver ops 1 22", "notification-target deliveries ops --stale",
	"explain group web --stale", "doctor namespaces/x/groups/web",
	"metric put web a=1 b=-2.5e3", "metric query web cpu --since 1m --statistic p90",
	"group list -l team=a,tier!=db -l canary",
	"cluster transfer-leadership n2", "cluster set-time --force", "configuration versions web --limit 2",
}

func TestArgumentsAndFlagsFillRequests(t *testing.T) {
	var b strings.Builder
	for _, line := range accepted {
		b.WriteString("$ asctl " + line + "\n")
		for _, request := range run(t, newFake(webTier()...), "", strings.Fields(line)...).fake.recorded() {
			b.WriteString("> " + request + "\n")
		}
	}
	golden(t, "requests.txt", b.String())
}

// refusedLines are command lines whose errors are in testdata/golden/usage_errors.txt.
var refusedLines = []string{
	"group create", "group create web api", "group create Web", "group create web/x", "group create namespaces/default/rules/web",
	"group create web --max 3.5", "group create web --max 99999999999", "group create web --cooldown 5", "group create web --label a",
	"group create web --configuration c@newest", "group create web --configuration c@0", "group create web --configuration @1",
	"group create web --balancer edge", "group create web --balancer edge/web:x", "group create web --balancer edge/web,colour=red",
	"group create web --access-list db", "group create web --zone=", "group create web --attached-last=maybe", "group create web --nope",
	"configuration create web sleep", "configuration create web --command sleep -- sleep", "configuration create web --command 'sleep",
	"configuration create web --disk big", "configuration create web --instance-type =2", "configuration create web --instance-type a=b",
	"configuration create web --provider-config [1]", "configuration create web --user-data @nowhere",
	"rule create more", "scheduled-task create web/night --cron @daily", "instance get", "instance get i-1", "instance get a/b/c", "instance get web/",
	"activity list", "activity list web --limit -1", "activity list web --limit x", "group list --timeout long", "group list --yes=x", "group list web",
	"group update web", "group update web --clear nope", "group update web --paused",
	"group delete", "group delete web --skip-hooks", "rule delete web/a --force", "activity describe web/42 web/43",
	"group set-desired web", "group set-desired web five", "group set-desired web -1", "group set-desired web 3000000000",
	"group adjust web", "group adjust web =", "group adjust web +1 --adjustment 1", "group pause", "group resume a b",
	"group resume-processes web PROCESS_UNSPECIFIED", "alarm-task enable busy",
	"instance remove web i_1", "instance remove web/i-1 i-2", "instance set-health web/i-1 INITIALIZING",
	"instance enter-standby web/i-1 api/i-2", "instance enter-standby web/i-1 --run-hooks", "instance exit-standby web",
	"instance exit-standby web i-1 i-1", "instance exit-standby web/i-1 web/i-2 web/i-1", "instance detach",
	"instance attach web m-1 m-2 m-1", "instance attach web/x m-1", "instance released web",
	"hook complete web --hook h --result CONTINUE", "hook complete web --token t --result RESULT_UNSPECIFIED", "hook heartbeat web --token t --result CONTINUE", "hook heartbeat web -n team-a",
	"notification test web/ops", "notification-target rotate-secret ops --secret @nowhere", "notification-target redeliver ops 0",
	"explain group", "explain instance I_1", "event watch --after -2", "event watch --limit -1",
	"metric put web", "metric put web a=1 --time now", "metric query web", "apply", "apply a.yaml", "export group",
	"export group web --jq .", "schema -o yaml",
	"token create --description ci --grant operator@default/web --rule add-two",
	"cluster status n1", "cluster transfer-leadership n1 n2", "configuration versions",
}

func TestMistakesInTheCommandLineAreExplainedAndNothingIsSent(t *testing.T) {
	var b strings.Builder
	for _, line := range refusedLines {
		r := run(t, newFake(webTier()...), "", strings.Fields(line)...)
		if r.code != app.ExitUsage || len(r.fake.recorded()) > 0 || r.out.Len() > 0 {
			t.Errorf("asctl %s: exit code %d, sent %v, output %q", line, r.code, r.fake.recorded(), r.out.String())
		}
		b.WriteString("$ asctl " + line + "\n" + strings.Split(r.err.String(), "\n")[0] + "\n")
	}
	golden(t, "usage_errors.txt", b.String())
}
