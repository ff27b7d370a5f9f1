package main

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// given is want for a command line that reads standard input.
func (n *realNode) given(input string, succeeds bool, line string, parts ...string) string {
	n.t.Helper()
	code, output := n.run(input, line)
	if (code == 0) != succeeds || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(output, part) }) {
		n.t.Fatalf("%s: want success %t and %q, got exit code %d:\n%s", line, succeeds, parts, code, output)
	}
	return output
}

func targetManifest(name, webhook string) string {
	return fmt.Sprintf("{kind: NotificationTarget, metadata: {name: %s}, spec: {webhook: {%s}}}", name, webhook)
}

func signingSecret(letter string) string {
	return autoscaling.FormatWebhookSecret(bytes.Repeat([]byte(letter), 32))
}

func TestApplyPrintsASecretOnlyToATerminal(t *testing.T) {
	tier.Long(t)
	n := startRealNode(t)
	url := "url: " + n.receiver
	for i, flags := range []string{"", "-o json", "-o yaml", "-o wide", "-o name", "-o json --jq ."} {
		name := fmt.Sprint("made", i)
		n.given(targetManifest(name, url), true, "apply -f - "+flags, "get a new one with: asctl notification-target rotate-secret "+name)
		own := n.given(targetManifest(fmt.Sprint("own", i), url+", secret: "+signingSecret("a")), true, "apply -f - "+flags)
		if strings.Contains(own, "rotate-secret") {
			t.Errorf("the manifest has the secret, but:\n%s", own)
		}
	}
	if n.shown.has("whsec_") {
		t.Error("a secret was printed or logged")
	}
	for _, mistake := range []string{
		"secret: whsec_planted", "secret: whsec_" + strings.Repeat("planted", 50), "secret: [whsec_planted]", `secret: "whsec_planted`,
		"signingSecret: whsec_planted", "secret whsec_planted", "secret: whsec_planted, timeout: soon",
		`urlSecret: "http://me:planted@127.0.0.1:1/", timeout: soon`,
	} {
		for _, line := range []string{"apply -f -", "diff -f -"} {
			if output := n.given(targetManifest("wrong", url+", "+mistake), false, line); strings.Contains(output, "planted") {
				t.Errorf("%s with %s:\n%s", line, mistake, output)
			}
		}
	}

	var terminal bytes.Buffer
	a := &app.App{
		In: strings.NewReader(targetManifest("seen", url)), Out: &terminal, Err: io.Discard, OutTerminal: true,
		Now: time.Now, Env: func(name string) string { return n.env[name] },
	}
	if code := command.Run(t.Context(), a, []string{"apply", "-f", "-"}); code != 0 || !strings.Contains(terminal.String(), "whsec_") {
		t.Errorf("a terminal gets exit code %d and:\n%s", code, &terminal)
	}
	n.want(true, "notification-target rotate-secret made0", "whsec_")
}

// apply withholds what app.SecretIn finds. Another secret in a manifest has to be added there.
func TestTheSigningSecretIsTheOnlySecretOfManifests(t *testing.T) {
	var secrets []protoreflect.FullName
	seen := map[protoreflect.FullName]bool{}
	var search func(protoreflect.MessageDescriptor)
	search = func(d protoreflect.MessageDescriptor) {
		if d == nil || seen[d.FullName()] {
			return
		}
		seen[d.FullName()] = true
		for i := range d.Fields().Len() {
			f := d.Fields().Get(i)
			if f.Options().(*descriptorpb.FieldOptions).GetDebugRedact() {
				secrets = append(secrets, f.FullName())
			}
			search(f.Message())
		}
	}
	for _, k := range resource.Kinds {
		if k.Manifest != "" {
			search(k.Message.ProtoReflect().Descriptor())
		}
	}
	if !slices.Equal(secrets, []protoreflect.FullName{"autoscaling.v1.Webhook.secret"}) {
		t.Errorf("manifests have the secrets %q", secrets)
	}
}

func TestATargetSignsWithAStoredSecret(t *testing.T) {
	tier.Long(t)
	n := startRealNode(t)
	signers := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		letters := map[string]string{}
		for _, letter := range []string{"a", "b"} {
			mac := hmac.New(sha256.New, bytes.Repeat([]byte(letter), 32))
			fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("webhook-id"), r.Header.Get("webhook-timestamp"), body)
			letters["v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))] = letter
		}
		var found []string
		for signature := range strings.FieldsSeq(r.Header.Get("webhook-signature")) {
			found = append(found, letters[signature])
		}
		signers <- strings.Join(found, "+")
	}))
	defer receiver.Close()
	signedBy := func(want string) {
		t.Helper()
		n.want(true, "notification test --timeout 1m ops")
		if got := <-signers; got != want {
			t.Errorf("signed by %q, want %q", got, want)
		}
	}

	manifest := targetManifest("ops", "url: "+receiver.URL+", signingSecret: signing")
	n.given(manifest, false, "apply -f -", "secret signing does not exist")
	n.given("\ufeff"+signingSecret("a")+"\r\n", true, "secret set signing")
	n.want(false, "notification-target create both --url RECEIVER --signing-secret signing --secret "+signingSecret("b"), "clear one of them")
	if output := n.given(manifest, true, "apply -f -", "created"); strings.Contains(output, "rotate-secret") {
		t.Error(output)
	}
	n.want(true, "notification-target create other --url RECEIVER --signing-secret signing -o json", `"signing"`)
	n.given(n.want(true, "export notification-target ops"), true, "apply --prune -f -", "unchanged")
	n.want(true, "notification-target update ops --webhook-timeout 5s")
	signedBy("a")
	n.want(false, "notification-target rotate-secret ops", "signs with secret signing")
	n.want(false, "secret delete signing --yes", "used by notification target")

	n.given(signingSecret("b")+" "+signingSecret("a"), true, "secret set signing")
	signedBy("b+a")
	if n.shown.has("whsec_") {
		t.Error("a secret was printed or logged")
	}
	for _, wrong := range []string{"planted", " ", "planted planted planted"} {
		n.given(wrong, true, "secret set signing")
		n.want(false, "notification test --timeout 1m ops", "nothing was sent")
	}
	if len(signers) > 0 || n.shown.has("planted") {
		t.Error("a value that is no signing secret was used or shown")
	}
}

func TestEventsSayWhoChangedWhichFields(t *testing.T) {
	tier.Long(t)
	n := startRealNode(t)
	n.given("planted-1", true, "secret set db")
	for _, create := range []string{
		"configuration create web --provider sim --env A=planted-a", "group create web --min 0 --max 8 --configuration web",
		"rule create web/more --adjustment 1", "alarm-task create web/busy --metric jobs --statistic AVERAGE --comparison GREATER_THAN --threshold 5 --rule more",
		"scheduled-task create web/night --cron @daily --min 0", "hook create web/warm --transition LAUNCHING",
		"notification-target create ops --url RECEIVER/a", "notification create web/all --target ops --event-type GROUP_UPDATED",
		"metric-source create queue --redis-url redis://redis:6379",
	} {
		n.want(true, create)
	}
	updates := []struct{ line, event, message string }{
		{"group update web --max 12", "GROUP", "group web: max_size 8 → 12"},
		{"configuration update web --env A=planted-b --image planted --memory-mib 64", "CONFIGURATION",
			"configuration web (version 2 after 1): image, env.A, memory_mib 0 → 64"},
		{"rule update web/more --adjustment 2", "RULE", "rule more: simple.adjustment 1 → 2"},
		{"alarm-task disable web/busy", "ALARM_TASK", "alarm task busy: enabled true → false"},
		{"scheduled-task update web/night --min 1", "SCHEDULED_TASK", "): capacity.min_size 0 → 1"},
		{"hook update web/warm --heartbeat-timeout 90s --metadata planted", "LIFECYCLE_HOOK", " → 1m30s, metadata"},
		{"notification-target update ops --url RECEIVER/hidden", "NOTIFICATION_TARGET", "notification target ops: webhook.url\n"},
		{"notification update web/all --enabled=false", "NOTIFICATION", "notification all: enabled true → false"},
		{"metric-source update queue --redis-url redis://planted:6379", "METRIC_SOURCE", "metric source queue: redis.url\n"},
		{"namespace update default --quota groups=20", "NAMESPACE", "namespace default: quotas.groups unset → 20"},
	}
	for _, u := range updates {
		n.want(true, u.line)
		n.want(true, "event watch --after 0 --limit 1 --timeout 1m --type "+u.event+"_UPDATED", " updated ", u.message)
	}
	n.given("planted-2", true, "secret set db")
	n.want(true, "event watch --after 0 --limit 1 --timeout 1m --type SECRET_UPDATED", " updated secret db")

	n.want(true, "group update web --label team=planted")
	n.want(true, "scheduled-task create web/now --max 20 --start-time "+time.Now().Add(time.Second).UTC().Format(time.RFC3339))
	n.want(true, "event watch --after 0 --limit 3 --timeout 1m --type GROUP_UPDATED -o wide",
		"fields=max_size  from.max_size=8  to.max_size=12", "group web: labels.team ", "scheduled task now set sizes: max_size 12 → 20")
	if events := n.want(true, "event watch --after 0 --limit 20 --timeout 1m -o json"); strings.Contains(events, "planted") {
		t.Errorf("an event has a text:\n%s", events)
	}
}

func TestActivitiesAreListedByTheirStart(t *testing.T) {
	tier.Long(t)
	n := startRealNode(t)
	n.want(true, "configuration create web --provider sim")
	n.want(true, "group create web --min 0 --max 8 --configuration web")
	var starts []string
	for size := range 3 {
		start := n.want(true, fmt.Sprint("group set-desired web --wait -o json --jq .startTime ", size+1))
		lines := strings.Fields(start)
		starts = append(starts, strings.Trim(lines[len(lines)-1], `"`))
	}
	for flags, want := range map[string]int{
		"--since " + starts[1]: 2, "--until " + starts[0]: 1, "--since " + starts[1] + " --until " + starts[1]: 1,
		"--since 7d": 3, "--until 1h": 0, "--since 7d --status FAILED": 0,
	} {
		if got := n.want(true, "activity list web -o name "+flags); strings.Count(got, "/activities/") != want {
			t.Errorf("%s: want %d of %q:\n%s", flags, want, starts, got)
		}
	}
	n.want(false, "activity list web --since yesterday", "neither an age")
	n.want(false, "activity list web --since 1h --until 2h", "--until is before --since")
}

func TestSimulateReadsWhatMetricQueryWrites(t *testing.T) {
	tier.Long(t)
	n := startRealNode(t)
	n.want(true, "configuration create web --provider sim")
	n.want(true, "group create web --min 0 --max 8 --configuration web")
	start := time.Now().Add(-10 * time.Minute).Truncate(time.Minute).UTC()
	loads := []float64{1.234, 2.345, math.NaN(), 1234.567, 0.0000001, 0}
	var times []autoscaling.Time
	for i, load := range loads {
		at := start.Add(time.Duration(i) * time.Minute)
		times = append(times, autoscaling.TimeOf(at))
		if !math.IsNaN(load) {
			n.want(true, fmt.Sprintf("metric put web jobs=%v --time %s", load, at.Format(time.RFC3339)))
		}
	}
	csv := n.want(true, "metric query web jobs -o csv --start "+start.Format(time.RFC3339), "time,value\n")
	got, _, err := trace.Read("csv", strings.NewReader(csv), trace.Options{Warn: func(w string) { t.Error(w) }})
	if err != nil || !slices.Equal(got.Times, times) || !cmp.Equal(got.Loads, loads, cmpopts.EquateNaNs()) {
		t.Errorf("%s is read as %v, %v", csv, got, err)
	}
	n.given(csv, true, "simulate -f ../../examples/trace/tracking.yaml --trace - --capacity 150", "6 rows", "INSTANCE-HOURS")
	n.want(false, "group list -o csv", "csv")
}
