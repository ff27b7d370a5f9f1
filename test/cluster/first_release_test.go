package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// firstManifest has what the first release accepted and the second one refused. %s is the file that the instance writes.
const firstManifest = `
kind: Configuration
metadata: {name: web, labels: {note: "two\nlines\e[2J"}}
spec:
  provider: local
  command: [sh, -c, 'printf %%s "$COLOR" | tee %s; exec sleep 600']
  env: {COLOR: "\e[31mred\x9b"}
  userData: "\e[0m"
---
kind: Group
metadata: {name: web, labels: {note: "two\nlines\e[2J"}}
spec:
  maxSize: 2
  desiredCapacity: 1
  configuration: {name: web}
  zones: [{zone: a, network: front}]
  healthCheck: {probe: {http: /, port: 8080}}
---
kind: Rule
metadata: {name: add, group: web}
spec: {simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 1}}
---
kind: AlarmTask
metadata: {name: long, group: web}
spec: {metric: {source: push, name: load}, period: 3600s, evaluationPeriods: 30, comparison: GREATER_THAN, threshold: 1, rules: [add]}
`

func TestRequestsOfTheFirstReleaseAreAccepted(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Size: 1, Providers: processProviders()})
	manifest, seen := filepath.Join(t.TempDir(), "web.yaml"), filepath.Join(t.TempDir(), "seen")
	if err := os.WriteFile(manifest, fmt.Appendf(nil, firstManifest, seen), 0o600); err != nil {
		t.Fatal(err)
	}
	expect := func(line string, texts ...string) {
		t.Helper()
		out, code := w.asctl(strings.Fields(line)...)
		if code != 0 || strings.ContainsAny(out, "\x1b\u009b") {
			t.Errorf("asctl %s: exit code %d: %q", line, code, out)
		}
		for _, text := range texts {
			if strings.Count(out, text) != 1 {
				t.Errorf("asctl %s: the output does not have %q once:\n%s", line, text, out)
			}
		}
	}
	expect("apply -f "+manifest, "does not give user_data", "network of a zone", "probe does not run", "web/long will not work")
	w.eventually("the instance has its variable", func() error {
		if got, err := os.ReadFile(seen); string(got) != "\x1b[31mred\u009b" {
			return fmt.Errorf("it has %q: %w", got, err)
		}
		return nil
	})
	expect("apply -f "+manifest, "configuration/web unchanged", "group/web unchanged")
	expect("group describe web", `note=two\nlines\x1b[2J`)
	expect("configuration describe web", "31mred")
	expect("configuration get web -o json", `\u001b[31mred\u009b`)
	expect("export group web -o json", "-o has no effect", "31mred")
	expect("version -o json", "-o has no effect")
}
