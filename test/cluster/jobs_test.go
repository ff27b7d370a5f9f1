package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestAJobRunsAndPrintsOnceOverAChangeOfLeader(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Binary: serverFor(t), Size: 3, Providers: processProviders()})
	w.manifestCommand(fmt.Sprintf(migratingManifest, 1, 0, "", ""), "apply", 0)
	runs, leader := filepath.Join(t.TempDir(), "runs"), w.leader()
	addresses := leader.GRPC + "," + w.Followers(leader)[0].GRPC + "," + w.Followers(leader)[1].GRPC
	w.env = []string{"AS_ADDR=" + addresses}
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		const script = `echo before; sleep 1; echo run >>$0; until [ -e $0.go ]; do sleep 0.1; done; echo after; exit 7`
		out, code := w.asctl("job", "run", "web", "--", "sh", "-c", script, runs)
		if code != 7 || strings.Count(out, "before\n") != 1 || strings.Count(out, "after\n") != 1 {
			t.Errorf("exit code %d, want 7 and each line once:\n%s", code, out)
		}
		if text, _ := os.ReadFile(runs); string(text) != "run\n" {
			t.Errorf("the command has written %q", text)
		}
	})
	w.eventually("the command runs", func() error { _, err := os.Stat(runs); return err })
	leader.Kill()
	if err := os.WriteFile(runs+".go", nil, 0o600); err != nil {
		t.Error(err)
	}
}

// migratingManifest takes the version, the size, and further fields of the rollout and of the group.
const migratingManifest = `
kind: Configuration
metadata: {name: web}
spec: {provider: local, command: [sleep, "600"], env: {V: "%v"}}
---
kind: Group
metadata: {name: web}
spec: {minSize: %d, maxSize: 1, minUptime: 0s, configuration: web,
  rollout: {onChange: refresh, checkpointDelay: 0s, bakeTime: 0s, %s}, %s}
`

func TestAsctlWaitsForPreDeploy(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	runs := filepath.Join(t.TempDir(), "runs")
	w := start(t, nodes.Options{Size: 1, Providers: processProviders()})
	expect := func(line string, code int, text string) string {
		t.Helper()
		out, got := w.asctl(strings.Fields(line)...)
		if got != code || !strings.Contains(out, text) {
			t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got, code, text, out)
		}
		return out
	}
	job := `preDeploy: {command: [sh, -c, 'echo $V >>$0; echo migrating $V; sleep 0.5; [ $V != bad ]', ` + runs + `]}`
	apply := func(fields ...any) string {
		return "apply --wait -f " + w.file("web.yaml", fmt.Sprintf(migratingManifest, fields...))
	}
	expect(apply("bad", 0, job, ""), 1, "| migrating bad")
	expect(apply("bad", 0, job, ""), 1, "| migrating bad")
	expect("doctor", 1, "asctl job logs web/j-")
	expect(apply("a", 1, job, ""), 0, "")
	expect("group update web --clear pre-deploy", 0, "")
	expect(apply("b", 1, job, "exclusive: true"), 0, "")
	expect(apply("c", 1, job, "exclusive: true"), 0, "")
	expect(apply("bad", 1, job, "exclusive: true"), 1, "| migrating bad")
	expect(apply("c", 1, job, "exclusive: true"), 0, "group/web unchanged")
	expect("diff -f "+w.file("export.yaml", expect("export group web", 0, "preDeploy")), 0, "")
	expect("job run web -- true", 125, "instance exec")
	if out := expect("instance list web --all", 0, "web/i-"); strings.Contains(out, "web/j-") {
		t.Errorf("a job is listed:\n%s", out)
	}
	if text, _ := os.ReadFile(runs); string(text) != "bad\nbad\na\nb\nc\nbad\n" {
		t.Errorf("the job ran for %q", text)
	}
}
