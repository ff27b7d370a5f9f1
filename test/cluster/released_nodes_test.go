package cluster_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestAsctlOnlyReadsFromOlderNodes(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, callOlderNode, rollingReleases...)
}

func callOlderNode(t *testing.T, r *release) {
	w := start(t, nodes.Options{Binary: r.binary(t, "asserver"), Size: 1, Providers: simProviders(0)})
	w.runAs(r, "apply -f "+w.file("web.yaml", releasedManifest))
	w.awaitSettled("web", 1)
	for _, line := range []string{
		"version", "cluster status", "cluster upgrade-check --wait", "snapshot save " + filepath.Join(w.Dir, "saved"),
		"group list", "group get web", "instance list web", "export group web",
	} {
		w.expectDone(strings.Fields(line)...)
	}

	contents := func() string {
		return w.runAs(r, "export group web") + w.runAs(r, "configuration list --jq [.configurations[].name]")
	}
	before := contents()
	changes := []string{
		"apply -f " + w.file("larger.yaml", strings.Replace(releasedManifest, "maxSize: 8", "maxSize: 9", 1)),
		"group set-desired web 2",
		"group update web --max 7",
		"configuration create spare --provider sim",
		"group delete web --yes --force",
	}
	for _, line := range changes {
		if out, code := w.asctl(strings.Fields(line)...); code == 0 || !strings.Contains(out, "asctl cluster up") {
			t.Errorf("asctl %s: exit code %d, want a refusal that says how to upgrade: %s", line, code, out)
		}
	}
	if after := contents(); after != before {
		t.Errorf("the refused commands have left\n%s\nwant\n%s", after, before)
	}
	w.awaitSettled("web", 1)

	w.exchange(w.Nodes[0], serverFor(t))
	for _, line := range changes {
		w.expectDone(strings.Fields(line)...)
	}
}
