package cluster_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const overriddenManifest = `
kind: Configuration
metadata: {name: web}
spec: {provider: local, command: [sleep, "600"]}
---
kind: Group
metadata: {name: web}
spec: {configuration: web, minSize: 1, maxSize: 4}
`

func TestAnOverrideEndsOnTimeAfterAppliesARestoreAndAKilledLeader(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	w := start(t, nodes.Options{Size: 3, Providers: processProviders()})
	w.manifestCommand(overriddenManifest, "apply --wait", 0)
	w.expectDone("group", "override", "web", "--min", "3", "--for", "90s")
	end := w.group("web").GetOverride().GetOrder().GetEndTime().AsTime()
	w.awaitSettled("web", 3)
	file := filepath.Join(w.Dir, "saved")
	w.expectDone("snapshot", "save", file)

	for range 10 {
		w.manifestCommand(overriddenManifest, "apply", 0)
	}
	w.restore(file, "--adopt")
	w.awaitSettled("web", 3)
	if got := w.group("web").GetOverride().GetOrder().GetEndTime().AsTime(); !got.Equal(end) {
		t.Fatalf("the override ends at %s, and not at %s", got, end)
	}
	time.Sleep(time.Until(end) - 10*time.Second)
	w.leader().Kill()

	w.awaitSettled("web", 1)
	last := w.activities("web")[0]
	if late := last.GetStartTime().AsTime().Sub(end); last.GetToCapacity() != 1 || late < 0 || late > 5*time.Second {
		t.Errorf("the override has ended %s late, by %v", late, last)
	}
}
