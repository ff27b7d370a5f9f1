package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestThisAsctlWaitsOnReleasedNodes applies manifests to a node of the previous release, which gives no verdict, and to the
// same node after its upgrade, which gives one before the upgrade is finalized.
func TestThisAsctlWaitsOnReleasedNodes(t *testing.T) {
	tier.Real(t, "upgrades")
	t.Parallel()
	w := start(t, nodes.Options{Binary: released.binary(t, "asserver"), Size: 1, Providers: simProviders(0)})
	apply := func(minSize string, want int, text string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "web.yaml")
		manifest := strings.Replace(releasedManifest, "minSize: 0, maxSize: 8, desiredCapacity: 1", "maxSize: 8, minSize: "+minSize, 1)
		if err := os.WriteFile(path, []byte(manifest), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, code := w.asctl("apply", "-f", path, "--wait"); code != want || !strings.Contains(out, text) {
			t.Fatalf("minSize %s: exit code %d, want %d and %q:\n%s", minSize, code, want, text, out)
		}
	}
	growAfterPause := func(size string) {
		t.Helper()
		w.expectDone("group", "pause", "web")
		apply(size, 1, "its group is paused")
		w.expectDone("group", "get", "web", "--wait")
		w.expectDone("group", "resume", "web")
		apply(size, 0, "group/web unchanged")
	}
	apply("1", 0, "group/web created")
	growAfterPause("2")

	n := w.Nodes[0]
	n.Stop()
	n.Exchange(asserver())
	w.begin(n)
	w.awaitSettled("web", 2)
	growAfterPause("3")
	if got := w.group("web").Counts.GetInService(); got != 3 {
		t.Errorf("%d instances are in service, want 3", got)
	}
}
