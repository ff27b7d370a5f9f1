package cluster_test

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const builtinPool = `  balancer: {edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}}` + "\n"

// forwardedRequests are requests of the REST API, with the state level that a leader must know for them.
var forwardedRequests = []struct {
	level            int32
	what, path, body string
}{
	{1, "a configuration", "/configurations?configurationId=web", `{"provider": "sim"}`},
	{1, "a group", "/groups?groupId=web", `{"maxSize": 8, "configuration": {"name": "web"}}`},
	{1, "a rule", "/groups/web/rules?ruleId=add", `{"simple": {"adjustmentType": "CHANGE_IN_CAPACITY", "adjustment": 2}}`},
	{1, "an execution", "/groups/web/rules/add:execute", `{}`},
	{2, "rollout", "/groups?groupId=rolled", `{"maxSize": 1, "configuration": {"name": "web"}, "rollout": {}}`},
	{2, "window", "/groups/web/rules?ruleId=day", `{"window": {"cron": "0 8 * * *", "duration": "3600s", "capacity": 1}}`},
	{2, "hostnames", "/groups?groupId=admin", `{"maxSize": 1, "configuration": {"name": "web"},
		"balancers": [{"provider": "edge", "pool": "web", "port": 80, "hostnames": ["admin.test"]}]}`},
	{4, "concurrency", "/groups?groupId=limited", `{"maxSize": 1, "configuration": {"name": "web"},
		"balancers": [{"provider": "edge", "pool": "web", "port": 80, "concurrency": 8}]}`},
}

func TestANewFollowerForwardsOnlyWhatAnOldLeaderKnows(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, callThroughNewFollower, rollingReleases...)
}

func callThroughNewFollower(t *testing.T, r *release) {
	w := start(t, nodes.Options{Binary: r.binary(t, "asserver"), Size: 2, Providers: simProviders(0) + builtinPool})
	follower := w.Followers(w.leader())[0]
	w.eventually("only the old node can lead", func() error {
		if out, code := w.asctl("cluster", "demote", follower.ID); code != 0 {
			return errors.New(out)
		}
		return nil
	})
	if err := follower.Configure("dialects: {enabled: [aws]}"); err != nil {
		t.Fatal(err)
	}
	w.exchange(follower, serverFor(t))
	w.waitReady()
	w.env = append(w.env, "AS_ADDR="+follower.GRPC)

	// wantOutcome checks a request that only a leader of that level knows.
	wantOutcome := func(level int32, what string, succeeded bool, out string) {
		t.Helper()
		refused := !succeeded && strings.Contains(out, what+" needs a newer version than the leader")
		if knows := r.level >= level; succeeded != knows || refused == knows {
			t.Errorf("%s: succeeded %t: %s", what, succeeded, out)
		}
	}
	for _, request := range forwardedRequests {
		code, out := w.post(follower, "/v1/"+namespace+request.path, request.body)
		wantOutcome(request.level, request.what, code == http.StatusOK, out)
	}
	code, out := w.callAWS(follower, "Action=CreateLaunchConfiguration&LaunchConfigurationName=shop&ImageId=ami-1&InstanceType=t3.micro&KeyName=k")
	wantOutcome(2, "dialect_fields", code == http.StatusOK, out)
	for _, form := range []string{"Action=DescribeAutoScalingGroups", "Action=SetDesiredCapacity&AutoScalingGroupName=web&DesiredCapacity=4"} {
		if code, out := w.callAWS(follower, form); code != http.StatusOK {
			t.Errorf("%s: status %d: %s", form, code, out)
		}
	}

	saved := filepath.Join(w.Dir, "saved")
	for _, line := range []string{
		"group list", "group describe web", "configuration describe web", "rule describe web/add", "instance list web",
		"activity list web", "explain group web", "export group web", "snapshot save " + saved,
	} {
		w.expectDone(strings.Fields(line)...)
	}
	if r.level < 2 {
		out, code := w.asctl("snapshot", "restore", saved, "--yes", "--take-over")
		wantOutcome(2, "take_over", code == 0, out)
	}
	w.restore(saved, "--adopt")
}

func (w *world) callAWS(n *nodes.Node, form string) (int, string) {
	w.Helper()
	request, _ := http.NewRequest(http.MethodPost, "http://"+n.HTTP+"/", strings.NewReader(form+"&Version=2011-01-01"))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	now := time.Now().UTC().Format("20060102T150405Z")
	request.Header.Set("X-Amz-Date", now)
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=any/"+now[:8]+
		"/us-east-1/autoscaling/aws4_request, SignedHeaders=host;x-amz-date, Signature=00")
	response, err := restClient.Do(request)
	if err != nil {
		w.Fatal(err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(body)
}
