package cluster_test

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// releasedChildren completes releasedManifest with the other kinds that all releases have.
const releasedChildren = `---
kind: AlarmTask
metadata: {name: busy, group: web}
spec: {metric: {source: push, name: load}, period: 60s, comparison: GREATER_THAN, threshold: 1, rules: [add-two]}
---
kind: ScheduledTask
metadata: {name: morning, group: web}
spec: {cron: "0 8 * * *", timeZone: Europe/Berlin, rule: add-two, enabled: false}
---
kind: LifecycleHook
metadata: {name: drain, group: web}
spec: {transition: TERMINATING, heartbeatTimeout: 30s}
`

const builtinPool = `  balancer: {edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}}` + "\n"

// linesOfLevel4 has a command line for each field of that state level. They need releasedManifest and builtinPool.
var linesOfLevel4 = map[string]string{
	"concurrency":   "group create limited --max 1 --configuration web --balancer edge/web:80,concurrency=8",
	"queue_timeout": "group create timed --max 1 --configuration web --balancer edge/web:80,queue-timeout=2s",
	"from_queue":    "rule create web/calm --metric load --target 5 --mode OBSERVE --from-queue=false",
}

func (w *world) manifestFile(text string) string {
	w.Helper()
	path := filepath.Join(w.TempDir(), "manifest.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.Fatal(err)
	}
	return path
}

func TestANewFollowerForwardsOnlyWhatAnOldLeaderKnows(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, callThroughNewFollower, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, released)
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

	manifest, saved := w.manifestFile(releasedManifest+releasedChildren), filepath.Join(w.Dir, "saved")
	for _, line := range []string{
		"apply --wait -f " + manifest, "diff -f " + manifest,
		"apply -f " + w.manifestFile(strings.NewReplacer("maxSize: 8", "maxSize: 9", "adjustment: 2", "adjustment: 1",
			"provider: sim", "provider: sim, env: {A: b}", "threshold: 1", "threshold: 2").Replace(releasedManifest+releasedChildren)),
		"group update web --max 7", "configuration update web --env A=c", "group set-desired web 2 --wait",
		"rule execute web/add-two --wait", "group list", "group describe web", "configuration describe web",
		"rule describe web/add-two", "instance list web", "activity list web", "explain group web", "export group web",
		"configuration create spare --provider sim", "configuration delete spare --yes", "snapshot save " + saved,
	} {
		if out, code := w.asctl(strings.Fields(line)...); code != 0 {
			t.Errorf("asctl %s: exit code %d: %s", line, code, out)
		}
	}

	// ofLevel2 checks the outcome of a request that only a leader of that level knows.
	ofLevel2 := func(unknown string, succeeded bool, out string) {
		t.Helper()
		refused := !succeeded && strings.Contains(out, unknown+" needs a newer version than the leader")
		if knows := r.level >= 2; succeeded != knows || refused == knows {
			t.Errorf("%s: succeeded %t: %s", unknown, succeeded, out)
		}
	}
	const admin = "kind: Group\nmetadata: {name: admin}\nspec: {maxSize: 1, configuration: {name: web}, " +
		"balancers: [{provider: edge, pool: web, port: 80, hostnames: [admin.test]}]}"
	for _, c := range [][2]string{
		{"hostnames", "apply -f " + w.manifestFile(admin)},
		{"SetSecret", "secret set key --from-file " + manifest},
		{"secret_env", "apply -f " + w.manifestFile("kind: Configuration\nmetadata: {name: keyed}\nspec: {provider: sim, secretEnv: {KEY: key}}")},
		{"window", "apply -f " + w.manifestFile("kind: Rule\nmetadata: {name: day, group: web}\nspec: {window: {cron: 0 8 * * *, duration: 1h, capacity: 1}}")},
	} {
		out, code := w.asctl(strings.Fields(c[1])...)
		ofLevel2(c[0], code == 0, out)
	}
	code, out := w.post(follower, "/v1/"+namespace+"/groups?groupId=rest", `{"maxSize": 1, "configuration": {"name": "web"}, "rollout": {}}`)
	ofLevel2("rollout", code == http.StatusOK, out)
	code, out = w.callAWS(follower, "Action=CreateLaunchConfiguration&LaunchConfigurationName=shop&ImageId=ami-1&InstanceType=t3.micro&KeyName=k")
	ofLevel2("dialect_fields", code == http.StatusOK, out)
	for _, form := range []string{"Action=DescribeAutoScalingGroups", "Action=SetDesiredCapacity&AutoScalingGroupName=web&DesiredCapacity=4"} {
		if code, out := w.callAWS(follower, form); code != http.StatusOK {
			t.Errorf("%s: status %d: %s", form, code, out)
		}
	}

	for field, line := range linesOfLevel4 {
		if r.level >= 4 {
			w.expectDone(strings.Fields(line)...)
			continue
		}
		out, code := w.asctl(strings.Fields(line)...)
		isRefused := strings.Contains(out, " needs a newer version than the leader")
		namesField := strings.Contains(out, field) || r.level < 2 // which lacks the kind of rule, too
		if code == 0 || !isRefused || !namesField {
			t.Errorf("%s: exit code %d: %s", field, code, out)
		}
	}

	if r.level < 2 {
		out, code := w.asctl("snapshot", "restore", saved, "--yes", "--take-over")
		ofLevel2("take_over", code == 0, out)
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
