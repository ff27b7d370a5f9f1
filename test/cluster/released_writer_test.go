package cluster_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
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

const manifestOfLevel2 = `---
kind: Configuration
metadata: {name: keyed}
spec: {provider: sim, secretEnv: {KEY: key}}
---
kind: Group
metadata: {name: keyed}
spec: {maxSize: 2, configuration: {name: keyed}, rollout: {canaries: 2}}
---
kind: Rule
metadata: {name: queue, group: keyed}
spec: {load: {metric: {source: push, name: jobs}, perInstance: 5}, mode: OBSERVE}
`

const manifestOfLevel3 = `---
kind: Group
metadata: {name: shop}
spec: {maxSize: 2, configuration: {name: web}, balancers: [{provider: edge, pool: web, port: 80, slowStart: 60s}]}
---
kind: Rule
metadata: {name: fast, group: shop}
spec: {latency: {objective: 0.3s, timeZone: Europe/Berlin}, mode: OBSERVE}
`

// linesByLevel has command lines that store what came with a state level.
var linesByLevel = [][]string{
	1: {
		"notification-target create ops --url https://ops.test/as --enabled=false",
		"notification create web/ends --target ops --event-type ACTIVITY_ENDED",
	},
	4: {
		"group create limited --max 1 --configuration web --balancer edge/web:80,hostname=limited.test,concurrency=8",
		"group create timed --max 1 --configuration web --balancer edge/web:80,hostname=timed.test,queue-timeout=2s",
		"rule create web/calm --metric load --target 5 --mode OBSERVE --from-queue=false",
	},
	5: {
		"group create single --max 1 --configuration web --failover --watch-group shop",
		"group create api --max 1 --configuration web --balancer edge/web:80,hostname=shop.test/api",
	},
	6: {
		"group create worker --max 1 --configuration web --busy-metric tasks --single-use --max-launches-per-hour 10",
		"hook create worker/inspect --transition TERMINATING --cause UNHEALTHY",
		"group create slow --max 1 --configuration web --balancer edge/web:80,hostname=slow.test,health-path=/up,health-timeout=3s",
		"metric-source create queue --redis-url redis://redis:6379",
	},
	7: {
		"group create nightly --max 1 --configuration web --maintenance-window @daily --maintenance-duration 2h --memory-reservation-mib 256",
		"group create silent --max 1 --configuration web --busy-metric tasks --replace-silent",
	},
	8: {
		"group create kept --max 1 --configuration web --keep-failing",
		"rule create kept/sum --formula a+b --input a=push:jobs --input b=web/group:desired --per-instance 5 --mode OBSERVE",
		"scheduled-task create kept/later --cron @daily --start-time 2100-01-01T12:00:00Z --run-at-start --desired 1",
	},
}

// listsByLevel has the lists of the REST API that came with a state level, beside those below a group.
var listsByLevel = [][]string{
	1: {namespace + "/configurations", namespace + "/configurations/web/versions", namespace + "/groups", namespace + "/notificationTargets"},
	2: {namespace + "/secrets"},
	3: {"certificates"},
	5: {namespace + "/images"},
	6: {namespace + "/metricSources"},
	7: {},
	8: {},
}

// write lets the releases store their data, and packs it. hasHistory adds a snapshot of Raft, and records the activities.
func (d releasedData) write(t *testing.T, archive string, hasHistory bool) {
	r := d.writer
	o := nodes.Options{Binary: r.binary(t, "asserver"), Dir: t.TempDir(), Size: 1, Providers: d.providers(""), NoSecret: r == firstRelease}
	if r != firstRelease {
		if err := o.UseCertificates(); err != nil {
			t.Fatal(err)
		}
	}
	w := start(t, o)
	n := w.Nodes[0]
	var record dataRecord
	if r != firstRelease {
		w.useAdminCertificate()
		w.runAs(r, "namespace create team --quota groups=3")
		out := w.runAs(r, "token create --description reader --grant viewer@default -o json --jq .token")
		record.Token = strings.Trim(out, "\"\n")
	}
	w.storeResources(r)
	w.awaitSettled("web", 1)
	if hasHistory {
		w.awaitRaftSnapshot(n)
	}
	last := r
	if d.successor != nil {
		last = d.successor
		n.Stop()
		n.Exchange(last.binary(t, "asserver"))
		w.restart()
		if out := w.runAs(last, "cluster status"); !strings.Contains(out, fmt.Sprintf("state level %d (", r.level)) {
			t.Fatalf("the state has not kept its level:\n%s", out)
		}
	}
	w.setDesired("web", 3)
	w.awaitSettled("web", 3)
	if r != firstRelease {
		w.runAs(last, "snapshot save "+filepath.Join(w.Dir, snapshotFile))
	}
	record.Responses = w.responses(r, hasHistory)
	record.Layers = layerNames(n)
	n.Stop()

	text, err := json.MarshalIndent(record, "", "  ")
	w.file(recordFile, string(text))
	if err := errors.Join(err, pack(archive, w.Dir, "n1/data", "sim", "master-key", snapshotFile, recordFile)); err != nil {
		t.Fatal(err)
	}
}

func (w *world) storeResources(r *release) {
	manifest := releasedManifest + releasedChildren
	if r.level >= 2 {
		w.runAs(r, "secret set key --from-file "+w.file("secret", releasedSecret))
		manifest += manifestOfLevel2
	}
	if r.level >= 3 {
		w.runAs(r, "certificate set shop "+w.certificateFlags())
		manifest += manifestOfLevel3
	}
	w.runAs(r, "apply -f "+w.file("manifest.yaml", manifest))
	for _, lines := range linesByLevel[:r.level+1] {
		for _, line := range lines {
			w.runAs(r, line)
		}
	}
	if r.level >= 5 {
		out := w.runAs(r, "image push --archive "+w.file("image.tar", string(releasedImage())))
		// An image that no configuration names expires.
		w.runAs(r, "configuration create built --provider sim --image "+regexp.MustCompile(`as\.internal/\S+`).FindString(out))
	}
}

func releasedImage() []byte {
	content := tarOf(map[string][]byte{"file": []byte("content of the layer")})
	return savedImage(savedLayer{content, fmt.Sprintf("sha256:%x", sha256.Sum256(content))})
}

// certificateFlags writes a certificate that lasts a century, and returns the flags of "certificate set" for it.
func (w *world) certificateFlags() string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		w.Fatal(err)
	}
	template := &x509.Certificate{DNSNames: []string{"shop.test"}, NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(100, 0, 0)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		w.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		w.Fatal(err)
	}
	file := func(name, kind string, content []byte) string {
		return w.file(name, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})))
	}
	return "--cert " + file("shop.pem", "CERTIFICATE", certificate) + " --key " + file("shop-key.pem", "PRIVATE KEY", private)
}

// responses returns the lists of all resources that the release has.
func (w *world) responses(r *release, hasHistory bool) map[string]any {
	var paths []string
	for _, lists := range listsByLevel[:r.level+1] {
		paths = append(paths, lists...)
	}
	if r != firstRelease {
		paths = append(paths, "namespaces", "tokens")
	}
	if hasHistory {
		paths = append(paths, groupName("web")+"/activities")
	}
	var list struct{ Groups []struct{ Name string } }
	if err := w.Nodes[0].Get(w.Context(), "/v1/"+namespace+"/groups", &list); err != nil {
		w.Fatal(err)
	}
	for _, g := range list.Groups {
		for _, kind := range []string{"instances", "rules", "alarmTasks", "scheduledTasks", "lifecycleHooks", "notifications"} {
			paths = append(paths, g.Name+"/"+kind)
		}
	}
	responses := map[string]any{}
	for _, path := range paths {
		responses["/v1/"+path] = w.response("/v1/" + path)
	}
	return responses
}

// awaitRaftSnapshot writes enough entries for a snapshot, and waits for it.
func (w *world) awaitRaftSnapshot(n *nodes.Node) {
	w.Helper()
	for i := range 4200 {
		w.must("write an entry", func(ctx context.Context, a api) error {
			labels := map[string]string{"entry": fmt.Sprint(i)}
			_, err := a.groups.UpdateGroup(ctx, &pb.UpdateGroupRequest{Group: &pb.Group{Name: namespace + "/groups/web", Labels: labels}})
			return err
		})
	}
	w.within(2*time.Minute, "Raft takes a snapshot", func() error {
		if complete, _ := filepath.Glob(filepath.Join(n.Data, "snapshots", "*[0-9]", "state.bin")); len(complete) == 0 {
			return errors.New("there is none")
		}
		return nil
	})
}
