package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// The group is paused and empty, so that the rules have a status and launch nothing.
const rulesOfAllKinds = `kind: Group
metadata: {name: web}
spec: {maxSize: 8, paused: true}
---
kind: Rule
metadata: {name: cpu, group: web}
spec:
  targetTracking: {metric: {source: provider, name: cpu_utilization}, target: 80, period: 1s}
  mode: ACTIVE
  maxScaleIn: {count: 2}
  whenBlind: {policy: MAX}
---
kind: Rule
metadata: {name: queue, group: web}
spec: {load: {metric: {name: jobs}, perInstance: 0.5, scaleInWindow: 0s}, spare: 1, mode: OBSERVE}
---
kind: Rule
metadata: {name: office, group: web}
spec: {window: {cron: "0 8 * * 1-5", duration: 10h, capacity: 6}}
---
kind: Rule
metadata: {name: surge, group: web}
spec:
  step:
    adjustmentType: CHANGE_IN_CAPACITY
    steps: [{lowerBound: 10, adjustment: 3}, {lowerBound: 0, upperBound: 10, adjustment: 1}]
`

func TestRulesOfAllKindsSurviveApplyDiffAndExport(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Size: 1})
	file := filepath.Join(t.TempDir(), "rules.yaml")
	run := func(manifest, verb string, code int) string {
		t.Helper()
		if err := os.WriteFile(file, []byte(manifest), 0o600); err != nil {
			t.Fatal(err)
		}
		out, got := w.asctl(verb, "-f", file)
		if got != code {
			t.Fatalf("asctl %s: exit code %d, want %d:\n%s\n%s", verb, got, code, out, manifest)
		}
		return out
	}
	run(rulesOfAllKinds, "apply", 0)
	run(rulesOfAllKinds, "diff", 0)
	w.eventually("the rule has a status", func() error {
		if out, _ := w.asctl("rule", "get", "web/cpu", "-o", "yaml"); !strings.Contains(out, "status:") {
			return errors.New(out)
		}
		return nil
	})
	exported, code := w.asctl("export", "group", "web")
	if code != 0 || strings.Count(exported, "kind: Rule") != 4 || strings.Contains(exported, "status") {
		t.Fatalf("exit code %d:\n%s", code, exported)
	}
	run(exported, "diff", 0)

	const cpu = "kind: Rule\nmetadata: {name: cpu, group: web}\nspec: "
	for _, spec := range []string{
		"{targetTracking: {metric: {name: busy}, target: 80}, maxScaleIn: {percent: 10}}", // neither source nor count stays
		"{load: {metric: {name: jobs}, perInstance: 2}}",
		"{simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 1}}", // the fields of continuous rules go
	} {
		run(cpu+spec, "diff", 1)
		run(cpu+spec, "apply", 0)
		run(cpu+spec, "diff", 0)
	}
	run(exported, "apply", 0)
	if again, _ := w.asctl("export", "group", "web"); again != exported {
		t.Errorf("exported\n%s\nand after it was applied\n%s", exported, again)
	}

	// An update of one field keeps the others, and --clear restores a default.
	w.asctl("rule", "update", "web/queue", "--period", "5s", "--clear", "scale-in-window")
	run("kind: Rule\nmetadata: {name: queue, group: web}\n"+
		"spec: {load: {metric: {name: jobs}, perInstance: 0.5, period: 5s}, spare: 1, mode: OBSERVE}", "diff", 0)
	if out, _ := w.asctl("rule", "get", "web/queue", "-o", "json"); strings.Contains(out, "scaleInWindow") {
		t.Errorf("the window is not automatic: %s", out)
	}

	if out, code := w.asctl("apply", "-f", "../../examples/worker.yaml", "--dry-run"); code != 0 {
		t.Errorf("the example of a worker: exit code %d: %s", code, out)
	}
	if err := os.WriteFile(file, []byte(cpu+"\n  targetTracking:\n    target: 0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, _ := w.asctl("apply", "-f", file); !strings.Contains(out, "rules.yaml:5:13: Rule web/cpu: target_tracking.target: ") {
		t.Errorf("a target of 0: %s", out)
	}
}
