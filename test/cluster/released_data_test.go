package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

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

// TestDataOfEachReleaseOpens lets a release write a data directory and a backup, and opens both with this version. In
// soak the directory has a snapshot of Raft, too.
func TestDataOfEachReleaseOpens(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, openReleasedData, firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, released)
}

func openReleasedData(t *testing.T, r *release) {
	o := nodes.Options{Binary: r.binary(t, "asserver"), Size: 1, Providers: simProviders(0), NoSecret: r == firstRelease}
	if r.level >= 3 {
		o.Providers += builtinPool
	}
	w := start(t, o)
	run := func(line string) string {
		t.Helper()
		out, code := w.command(r.binary(t, "asctl"), strings.Fields(line)...)
		if code != 0 {
			t.Fatalf("asctl %s: exit code %d: %s", line, code, out)
		}
		return out
	}
	n, text, groups := w.Nodes[0], releasedManifest+releasedChildren, []string{"web"}
	if r.level >= 2 {
		run("secret set key --from-file " + w.manifestFile("value"))
		text, groups = text+manifestOfLevel2, append(groups, "keyed")
	}
	if r.level >= 3 {
		text += manifestOfLevel3
		groups = append(groups, "shop")
	}
	run("apply -f " + w.manifestFile(text))
	if r.level >= 4 {
		for _, line := range linesOfLevel4 {
			run(line)
		}
		groups = append(groups, "limited", "timed")
	}
	if r.level >= 5 {
		run("group create single --max 1 --configuration web --failover --watch-group shop")
		run("group create api --max 1 --configuration web --balancer edge/web:80,hostname=shop.test/api")
		groups = append(groups, "single", "api")
	}
	if r.level >= 6 {
		run("group create worker --max 1 --configuration web --busy-metric tasks --single-use --max-launches-per-hour 10")
		run("hook create worker/inspect --transition TERMINATING --cause UNHEALTHY")
		run("group create slow --max 1 --configuration web --balancer edge/web:80,hostname=slow.test,health-path=/up,health-timeout=3s")
		groups = append(groups, "worker", "slow")
	}
	w.awaitSettled("web", 1)
	if tier.In("upgrades") {
		w.awaitRaftSnapshot(n)
	}
	w.setDesired("web", 3)
	w.awaitSettled("web", 3)
	contents := func() string {
		all := fmt.Sprintln(slices.Sorted(maps.Keys(w.instances("web", false))), len(w.activities("web")))
		for _, g := range groups {
			all += run("export group " + g)
		}
		return all
	}
	written, backup := contents(), filepath.Join(w.Dir, "saved")
	wantWritten := func(when string) {
		t.Helper()
		w.awaitSettled("web", 3)
		if got := contents(); got != written {
			t.Errorf("%s:\n%s\nwant:\n%s", when, got, written)
		}
	}
	hasBackups := r != firstRelease
	if hasBackups {
		run("snapshot save " + backup)
	}

	w.exchange(n, serverFor(t))
	wantWritten("after the upgrade")
	if r.level == 3 {
		w.wantLevel4Refused()
	}
	w.expectDone("cluster", "finalize-upgrade")
	w.exchange(n, serverFor(t))
	wantWritten("after finalizing and a restart")
	if r.level == 3 {
		w.wantLevel4Stored(n)
	}
	if hasBackups {
		run("group update web --max 20")
		w.restore(backup, "--adopt")
		wantWritten("after the restore")
	}
	w.statusHas(n, fmt.Sprintf("state level %d (", fsm.StateLevel))
}

func (w *world) wantLevel4Refused() {
	w.Helper()
	for field, line := range linesOfLevel4 {
		out, code := w.asctl(strings.Fields(line)...)
		if code == 0 || !strings.Contains(out, field+" needs state level 4") {
			w.Errorf("%s before the upgrade is finalized: exit code %d: %s", field, code, out)
		}
	}
}

// wantLevel4Stored sets the fields of that level, and reads them after a restart of the node.
func (w *world) wantLevel4Stored(n *nodes.Node) {
	w.Helper()
	for _, line := range linesOfLevel4 {
		w.expectDone(strings.Fields(line)...)
	}
	w.exchange(n, serverFor(w.T))
	exported := map[string]string{"limited": "concurrency: 8", "timed": "queueTimeout: 2s", "web": "fromQueue: false"}
	for group, want := range exported {
		if out, _ := w.asctl("export", "group", group); !strings.Contains(out, want) {
			w.Errorf("group %s lacks %q: %s", group, want, out)
		}
	}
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
