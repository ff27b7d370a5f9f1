package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// release is a released commit, and the highest state level that it knows.
type release struct {
	commit string
	level  int32
}

var (
	firstRelease  = &release{commit: "1244f28b6a40f6529366a71c2043bfee032b3da0", level: 1}
	secondRelease = &release{commit: "b21bfb9aba04c561fe57e5dd8e38d0797d38ccd8", level: 1}
	thirdRelease  = &release{commit: "4a38b33e8ead35a9e424ec2c7d7313997a072857", level: 2}
	fourthRelease = &release{commit: "0d668c280b6f56221de7672dded201ecf077435b", level: 3}
	fifthRelease  = &release{commit: "27722063f51c49643cc21685b7024e2537e2d7da", level: 4}
	sixthRelease  = &release{commit: "8854416fd91be9d9552e6e038049abbe759baf6b", level: 5}
	// released is the previous release. tools/lint.sh names the same commit.
	released = &release{commit: "fcc41308902cf405c1f378c48125796152515e03", level: 6}
)

// withEach runs a test for each of the releases.
func withEach(t *testing.T, test func(*testing.T, *release), releases ...*release) {
	t.Parallel()
	for _, r := range releases {
		t.Run(r.commit[:8], func(t *testing.T) {
			if r != released {
				tier.Soak(t, "upgrades")
			}
			t.Parallel()
			test(t, r)
		})
	}
}

// binary returns the path of the release's asserver or asctl.
func (r *release) binary(t *testing.T, name string) string {
	t.Helper()
	return filepath.Join(binaries.Release(t, r.commit), name)
}

const releasedManifest = `
kind: Configuration
metadata: {name: web}
spec: {provider: sim}
---
kind: Group
metadata: {name: web, labels: {tier: front}}
spec: {minSize: 0, maxSize: 8, desiredCapacity: 1, configuration: {name: web}}
---
kind: Rule
metadata: {name: add-two, group: web}
spec: {simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 2}}
`

// TestReleasedAsctlWorksWithThisServer takes a group from creation to deletion with the asctl of a release.
func TestReleasedAsctlWorksWithThisServer(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, useReleasedAsctl, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, released)
}

func useReleasedAsctl(t *testing.T, r *release) {
	old := r.binary(t, "asctl")
	w := start(t, nodes.Options{Size: 1, Providers: simProviders(0)})
	// expect runs a command line and checks its exit code, and that its output has the texts. Runs of white space
	// count as one space.
	expect := func(code int, line string, texts ...string) string {
		t.Helper()
		out, got := w.command(old, strings.Fields(line)...)
		if got != code {
			t.Errorf("asctl %s: exit code %d, want %d:\n%s", line, got, code, out)
		}
		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				t.Errorf("asctl %s: the output lacks %q:\n%s", line, text, out)
			}
		}
		return out
	}
	file := func(text string) string {
		t.Helper()
		path := filepath.Join(t.TempDir(), "web.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	expect(0, "cluster status", "n1", "state level")
	manifest := file(releasedManifest)
	expect(0, "apply -f "+manifest, "configuration/web created", "group/web created", "rule/web/add-two created")
	w.awaitSettled("web", 1)
	expect(0, "apply -f "+manifest, "group/web unchanged")
	expect(0, "group get web", "web ACTIVE", " 1 0 8 1 0 web")

	expect(0, "group set-desired web 3 --wait")
	expect(0, "group list", "web ACTIVE", " 3 0 8 3 0 web")
	expect(0, "rule execute web/add-two --wait")
	expect(0, "group get web -o json", `"name": "namespaces/default/groups/web"`, `"desiredCapacity": 5`, `"tier": "front"`)
	expect(0, "group describe web", "ACTIVE", "add-two")
	expect(0, "activity list web -o yaml", "kind: SCALE_OUT", "status: SUCCESSFUL")
	if out := expect(0, "instance list web"); strings.Count(out, "IN_SERVICE") != 5 {
		t.Errorf("want 5 instances in service:\n%s", out)
	}

	exported := expect(0, "export group web", "kind: Group", "maxSize: 8", "kind: Rule", "adjustment: 2")
	expect(0, "diff -f "+file(exported))
	changed := file(strings.Replace(exported, "maxSize: 8", "maxSize: 9", 1))
	expect(1, "diff -f "+changed, "maxSize: 9")
	expect(0, "apply -f "+changed, "group/web updated")
	if got := w.group("web").GetMaxSize(); got != 9 {
		t.Errorf("max_size is %d after apply, want 9", got)
	}

	expect(2, "group set-desired web")
	expect(4, "group set-desired web 10", "max_size")
	expect(3, "group get missing", "missing")
	expect(4, "group delete web --yes", "instances")
	expect(0, "group delete web --yes --force --wait")
	expect(3, "group get web")
}
