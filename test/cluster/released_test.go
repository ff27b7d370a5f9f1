package cluster_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// release is a released commit, and the highest state level that it knows.
type release struct {
	commit string
	level  int32
}

var (
	firstRelease   = &release{commit: "1244f28b6a40f6529366a71c2043bfee032b3da0", level: 1}
	secondRelease  = &release{commit: "b21bfb9aba04c561fe57e5dd8e38d0797d38ccd8", level: 1}
	thirdRelease   = &release{commit: "4a38b33e8ead35a9e424ec2c7d7313997a072857", level: 2}
	fourthRelease  = &release{commit: "0d668c280b6f56221de7672dded201ecf077435b", level: 3}
	fifthRelease   = &release{commit: "27722063f51c49643cc21685b7024e2537e2d7da", level: 4}
	sixthRelease   = &release{commit: "8854416fd91be9d9552e6e038049abbe759baf6b", level: 5}
	seventhRelease = &release{commit: "fcc41308902cf405c1f378c48125796152515e03", level: 6}
	eighthRelease  = &release{commit: "6ee8e7e219424a4323a4572bcbd691bb7553d867", level: 7}
	// released is the previous release. tools/lint.sh names the same commit.
	released = &release{commit: "4a6ed13bf361653a62e76886b2a30f6b1e03818d", level: 8}

	// rollingReleases are those from which a cluster upgrades one node at a time.
	rollingReleases = []*release{
		secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, seventhRelease, eighthRelease, released,
	}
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

// runAs runs a command line of the release's asctl, which must succeed.
func (w *world) runAs(r *release, line string) string {
	w.Helper()
	out, code := w.command(r.binary(w.T, "asctl"), strings.Fields(line)...)
	if code != 0 {
		w.Fatalf("asctl %s: exit code %d: %s", line, code, out)
	}
	return out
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
