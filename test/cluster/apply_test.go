package cluster_test

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// manifestCommand runs asctl on a manifest, and checks its exit code and that its output has the texts.
func (w *world) manifestCommand(manifest, command string, code int, texts ...string) string {
	w.Helper()
	file := filepath.Join(w.TempDir(), "shop.yaml")
	if err := os.WriteFile(file, []byte(manifest), 0o600); err != nil {
		w.Fatal(err)
	}
	out, got := w.asctl(append(strings.Fields(command), "-f", file)...)
	if got != code {
		w.Fatalf("asctl %s: exit code %d, want %d:\n%s\n%s", command, got, code, out, manifest)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			w.Errorf("asctl %s: no %q in\n%s", command, text, out)
		}
	}
	return out
}

const shopManifest = `kind: Configuration
metadata: {name: shop}
spec: {provider: sim, image: v1, ports: [8080], memoryMib: 512}
---
kind: Group
metadata: {name: shop}
spec:
  minSize: 1
  maxSize: 4
  configuration: shop
  minUptime: 0s
  balancers: [{provider: edge, pool: web, hostnames: [shop.example.com]}]
  rollout: {onChange: refresh, checkpointDelay: 0s, bakeTime: 0s}
---
kind: Rule
metadata: {name: cpu, group: shop}
spec: {targetTracking: {metric: {source: provider, name: cpu_utilization}, target: 80}, mode: observe}
`

// The host has memory for two instances of shopManifest.
const shopProviders = `
providers:
  compute:
    sim: {type: sim, directory: {{.Shared}}/sim, launch-delay: 0s, hosts: {h1: {zone: default, cpu-millis: 4000, memory-mib: 1024}}}
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
`

func TestApplyChecksFirstAndPrunes(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Size: 1, Providers: shopProviders})
	wrong := strings.Replace(shopManifest, "pool: web", "pool: none", 1) +
		"---\n{kind: ScheduledTask, metadata: {name: never, group: shop}, spec: {cron: '61 * * * *', capacity: {minSize: 1}}}\n" +
		"---\n{kind: Configuration, metadata: {name: other}, spec: {provider: nowhere}}"
	for command, code := range map[string]int{"apply": 1, "apply --dry-run": 1, "diff": 2} {
		w.manifestCommand(wrong, command, code, "pool none", "nowhere", "shop/never")
	}
	if out, code := w.asctl("configuration", "get", "shop"); code != 3 {
		t.Fatalf("a refused apply has created %s", out)
	}
	const others = `---
{kind: LifecycleHook, metadata: {name: kept, group: shop}, spec: {transition: terminating}}
---
{kind: NotificationTarget, metadata: {name: ops}, spec: {webhook: {url: "https://hooks.example.com/as"}}}
---
{kind: Rule, metadata: {name: more, group: shop}, spec: {simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 1}}}
---
{kind: ScheduledTask, metadata: {name: yearly, group: shop}, spec: {cron: "0 0 29 2 *", rule: more}}
---
{kind: AlarmTask, metadata: {name: busy, group: shop}, spec: {metric: {name: jobs}, comparison: GREATER_THAN, threshold: 1, rules: [more]}}
`
	w.manifestCommand(shopManifest+others, "apply --wait", 0)
	if out := w.manifestCommand(shopManifest+others, "diff", 0); strings.Count(out, "\n") != 1 { // only the target; defaults are not omitted values
		t.Errorf("diff of what was applied: %s", out)
	}

	w.expectDone("group", "update", "shop", "--configuration", "shop@1", "--label", "a=b", "--launch-timeout", "1m")
	w.expectDone("group", "suspend-processes", "shop", "ALARM")
	w.manifestCommand(strings.Replace(shopManifest, "configuration: shop", "configuration: {name: shop}", 1), "apply", 0,
		"group/shop unchanged", "stays pinned to version 1", "omits: labels, launchTimeout;", "rule/shop/more")
	w.manifestCommand(shopManifest, "diff", 1, "+  version: LATEST")
	w.manifestCommand(shopManifest+others[strings.LastIndex(others, "---"):], "apply --prune", 1, "--prune would delete it")
	small := strings.NewReplacer(", memoryMib: 512", "", ", mode: observe", "", "  rollout:", "  #").Replace(shopManifest)
	w.manifestCommand(small, "diff --prune", 1, "-memoryMib: 512", "-launchTimeout: 60s", "--- server Rule shop/more")
	w.manifestCommand(small, "apply --prune", 0, "group/shop updated", "rule/shop/more pruned", "hook/shop/kept pruned")
	if out := w.manifestCommand(small, "diff", 0); strings.Count(out, "\n") != 1 {
		t.Errorf("diff after --prune: %s", out)
	}
	if out, _ := w.asctl("export", "group", "shop"); !strings.Contains(out, "- ALARM") || strings.Contains(out, "more") {
		t.Errorf("after --prune:\n%s", out)
	}
}

func TestATokenForOneGroupDeploysIt(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "pki")
	tlsCommand(t, dir, "init", "--cluster", "main")
	tlsCommand(t, dir, "issue", "node", "n1")
	tlsCommand(t, dir, "issue", "client", "alice", "--grant", "admin@*")
	config := trust(t, dir)
	alice, err := tls.LoadX509KeyPair(filepath.Join(dir, "alice.pem"), filepath.Join(dir, "alice-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	config.Certificates = []tls.Certificate{alice}
	files := fmt.Sprintf("tls: {cert-file: %[1]s/n1.pem, key-file: %[1]s/n1-key.pem, ca-file: %[1]s/ca.pem, client-certificates: optional}", dir)
	w := start(t, nodes.Options{Size: 1, Providers: files + shopProviders, TLS: config})
	trusting := "AS_CACERT=" + filepath.Join(dir, "ca.pem")
	w.env = []string{trusting}
	admin := fmt.Sprintf("--client-cert %[1]s/alice.pem --client-key %[1]s/alice-key.pem", dir)
	w.manifestCommand(shopManifest+"---\nkind: Group\nmetadata: {name: blog}\n"+
		"spec: {maxSize: 0, balancers: [{provider: edge, pool: web, hostnames: ['*.blog.example.com']}]}", "apply --wait "+admin, 0)
	token := w.token(strings.Fields("token create --description ci --grant editor@default/shop " + admin)...)
	w.checkTokenVariables(admin)
	w.env = []string{trusting, "AS_TOKEN=" + token}

	w.manifestCommand(shopManifest, "apply --wait --prune", 0, "configuration/shop unchanged")
	second := strings.NewReplacer("v1", "v2", "[shop.example.com]", "[shop.example.com, www.example.com]").Replace(shopManifest)
	w.manifestCommand(strings.Replace(second, "www", "A.blog", 1), "apply", 5, "a.blog.example.com", "scope", "nothing was applied")
	w.manifestCommand(second, "apply --wait", 0, "configuration/shop updated", "SUCCESSFUL")
	w.expectDone("group", "rollback", "shop", "--wait")
	w.expectDone("group", "refresh", "shop", "--wait")

	if out, code := w.asctl("group", "set-desired", "shop", "3", "--wait"); code != 1 || !strings.Contains(out, "NO_CAPACITY") {
		t.Errorf("more than the host takes: exit code %d: %s", code, out)
	}
}
