package setup

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const ourContainer = "as-i-1|running|i-1|id"

func (w *laterWorld) checkClean(hosts ...int) {
	w.t.Helper()
	for _, i := range hosts {
		h := w.host(i)
		if len(h.files) > 0 || h.authorized != "" || h.process != nil || w.containers[h.address] != "" {
			w.t.Errorf("%s still has something of AS after\n%q", h.address, w.output)
		}
	}
}

func (w *laterWorld) snapshots() []string {
	found, _ := filepath.Glob(w.dir().path("down-*.snapshot"))
	return found
}

func TestAClusterEndsAfterAnInterruptionAtAnyStepAndCanBeCreatedAgain(t *testing.T) {
	t.Parallel()
	interruptEverywhere(t, func(w *laterWorld) (func() error, func()) {
		w.addHost(4)
		for address := range w.hosts {
			w.containers[address] = ourContainer
		}
		return func() error { return w.down(Options{}, 1, 2, 3, 4) }, func() {
			w.checkClean(1, 2, 3, 4)
			if file := w.savedContexts(); w.snapshots() == nil || len(file.Contexts) > 0 || file.Current != "" {
				t.Errorf("snapshots %q, contexts %v", w.snapshots(), file)
			}
		}
	})
	withCluster(t, func(w *laterWorld) {
		w.must(w.down(Options{}, 1, 2, 3))
		clear(w.members)
		clear(w.records)
		w.mustUp()
		w.checkComplete()
	})
}

func TestHostsLeaveAfterAnInterruptionAtAnyStep(t *testing.T) {
	t.Parallel()
	interruptEverywhere(t, func(w *laterWorld) (func() error, func()) {
		w.addHost(4)
		w.options.Targets[0] = "root@" + w.host(5).address
		w.mustUp()
		return func() error { return w.down(Options{}, 1, 4) }, func() {
			w.checkClean(1, 4)
			addresses := w.savedContexts().Contexts["main"]["addr"]
			if len(w.members) != 3 || len(w.records) != 3 || addresses != "10.0.0.2:7400,10.0.0.3:7400,10.0.0.5:7400" {
				t.Errorf("nodes %v, hosts %v, context %s", w.members, w.records, addresses)
			}
		}
	})
}

func TestInstancesMoveBeforeAnythingStops(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.options.Targets[0] = "root@" + w.host(5).address
		w.mustUp()
		w.must(w.down(Options{Terminal: Terminal{DryRun: true}}, 1))
		planned := w.output
		if w.effects != nil {
			t.Errorf("the dry run did %q", w.effects)
		}
		w.must(w.down(Options{}, 1))
		want := []string{"DeleteHost hosts/containers/h1", "stop h1", "RemoveNode h1", "remove-containers h1", "uninstall h1"}
		if !slices.Equal(w.effects, want) || !slices.Equal(planned, w.output[:len(planned)]) {
			t.Errorf("did %q, and printed %q after the plan %q", w.effects, w.output, planned)
		}
	})
}

func TestANodeRunsUntilTheOthersHaveItsLayers(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.options.Targets[0] = "root@" + w.host(5).address
		w.mustUp()
		w.dispensable = time.Now().Add(time.Minute)
		w.must(w.down(Options{}, 1))
		if !strings.Contains(strings.Join(w.output, "\n"), "the other nodes lack its layers") || w.members["h1"] != "" {
			t.Errorf("did %q, and printed %q", w.effects, w.output)
		}
	})
}

func TestANodeWhoseLayersAreNeededOutlastsItsRestart(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.options.Targets[0] = "root@" + w.host(5).address
		w.mustUp()
		w.dispensable = time.Now().Add(time.Minute)
		time.AfterFunc(30*time.Second, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.host(1).readyAt = time.Now().Add(5 * time.Second)
		})
		w.must(w.down(Options{}, 1))
		if early := time.Until(w.dispensable); early > 0 {
			t.Errorf("the node has left %s before the others had its layers", early)
		}
	})
}

func TestARemovalIsRefusedBeforeAnythingChanges(t *testing.T) {
	all := []int{1, 2, 3}
	for _, c := range []struct {
		text    string
		hosts   []int
		prepare func(*laterWorld)
	}{
		{"needs node h3: it takes 3 healthy voters to survive a failure, and 2 would remain", []int{3}, nil},
		{"also name h1 at 10.0.0.1", []int{2, 3}, nil},
		{"needs node h1", []int{1}, func(w *laterWorld) { delete(w.members, "h3") }},
		{"are the same host", []int{1, 2, 2}, nil},
		{"10.0.0.3: log in", all, func(w *laterWorld) { w.cutPower(3) }},
		{"has no leader", []int{1}, func(w *laterWorld) { w.cutPower(2); w.cutPower(3) }},
		{"node of another cluster", []int{1, 2, 3, 5}, func(w *laterWorld) { w.host(5).data = true }},
		{"host of another cluster", []int{5}, func(w *laterWorld) { w.host(5).authorized = "theirs" }},
		{"docker rm -f as-i-2", []int{4}, func(w *laterWorld) { w.containers["10.0.0.4"] = "as-i-2|running|i-2|other" }},
		{"volume data of group redis keeps", []int{4}, func(w *laterWorld) { w.putRedisOn("h4") }},
		{"asctl volume move " + keptRedis, []int{4}, func(w *laterWorld) { w.becomeOlder(); w.keepForRedis(redisGroup) }},
		{"Docker does not run", all, func(w *laterWorld) { w.host(2).engine = "stopped" }},
		{"it is rented", []int{4}, func(w *laterWorld) { w.records[hostsParent+"/h4"].Bought = &pb.BoughtHost{} }},
		{"cancelled", all, func(w *laterWorld) { w.declines = true }},
		{"1 of group team/vms", all, func(w *laterWorld) {
			w.instances = []*pb.Instance{{Name: "namespaces/team/groups/vms/instances/i-1", Provider: "hetzner"}}
		}},
		{"1 of group pool", all, func(w *laterWorld) {
			w.records[hostsParent+"/h4"].Provider = "lxd"
			w.groups = []*pb.Group{{Name: "namespaces/default/groups/pool", HostGroup: &pb.HostGroup{}}}
			w.instances = []*pb.Instance{{Name: "namespaces/default/groups/pool/instances/i-1", Provider: "lxd"}}
		}},
		{"neither move instances nor save a snapshot", all, (*laterWorld).crashNodes},
		{"name all of its nodes, also 10.0.0.1", []int{4}, func(w *laterWorld) {
			w.write(downFile, "{cluster-id: earlier, ssh-key: ours}")
			w.crashNodes()
		}},
	} {
		withCluster(t, func(w *laterWorld) {
			w.addHost(4)
			if c.prepare != nil {
				c.prepare(w)
			}
			w.wantRefusal(w.down(Options{}, c.hosts...), c.text)
			if w.snapshots() != nil {
				t.Errorf("%s: a snapshot was saved", c.text)
			}
		})
	}
}

const keptRedis = "kept-redis-0123456789abcdef"

// keepForRedis gives each engine a kept volume that the cluster's state lacks, and containers of the groups.
func (w *laterWorld) keepForRedis(groups string) {
	w.groups = []*pb.Group{{Name: redisGroup, Exclusive: true}}
	w.onEngines = facts{"volumes": keptRedis + "|", "mounts": keptRedis + "|" + redisGroup + "|c||/data", "groups": groups}
}

func TestAnIdleKeptVolumeIsNamedBeforeItsHostLeaves(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.addHost(4)
		w.keepForRedis("")
		w.declines = true
		w.wantRefusal(w.down(Options{}, 4), "cancelled")
		w.wantOutput("warning: volume " + keptRedis + " of group redis stays on 10.0.0.4")
	})
}

func (w *laterWorld) crashNodes() {
	for _, h := range w.hosts {
		h.process = nil
	}
}

func TestAClusterEndsWithoutAMajorityAndAnAddedHostFollowsLater(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.addHost(4)
		w.containers["10.0.0.4"] = ourContainer
		w.host(1).process = nil
		w.host(2).process = nil
		w.must(w.down(Options{}, 1, 2, 3))
		w.wantOutput("host containers/h4 is not named")
		if len(w.snapshots()) != 1 {
			t.Errorf("snapshots: %q", w.snapshots())
		}
		w.must(w.down(Options{}, 4))
		w.checkClean(1, 2, 3, 4)
	})
}

func TestAClusterThatDoesNotStartCanBeGivenUp(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.crashNodes()
		w.must(os.Remove(w.dir().path(nodesFile)))
		w.addHost(4)
		for address := range w.hosts {
			w.containers[address] = ourContainer
		}
		w.must(w.down(Options{}, 1, 2, 3, 4))
		w.checkClean(1, 2, 3, 4)
	})
}

func TestANodeMovesByThreeCommands(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.options.Targets[2] = "root@" + w.host(5).address
		w.mustUp()
		w.must(w.down(Options{}, 3))
		w.write(downFile, "cluster-id: earlier")
		w.mustUp()
		stale, _ := w.dir().read(downFile)
		if file := w.host(1).files[settingsFile]; strings.Contains(file, "10.0.0.3") || stale != nil {
			t.Errorf("h1 has\n%s\nand %s has %q", file, downFile, stale)
		}
	})
}

func TestAReplacedMachineThatReturnsIsCleanedWithoutAChangeToTheCluster(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.cutPower(3)
		w.host(5).facts["hostname"] = "h3"
		w.must(w.replace(ReplaceOptions{Old: "h3", New: "root@10.0.0.5"}))
		clear(w.off)
		w.host(3).engine = "running"
		w.must(w.down(Options{}, 3))
		w.checkClean(3)
		if len(w.members) != 3 || len(w.records) != 3 {
			t.Errorf("nodes %v, hosts %v", w.members, w.records)
		}
	})
}

func TestOnlyWhatIsProvablyTheClustersIsRemovedFromAnEngine(t *testing.T) {
	got := divideEngine(facts{
		"containers": `as-i-1|running|i-1|ours
as-i-2|running|i-2|ours
as-i-3|exited|i-3|theirs
as-reader-ABC|created||
as-reader-of-mail|running||
as-proxy|running||
as-relay-0123456789ab-db|running||ours
as-relay-ba9876543210-db|running||theirs
as-relay-of-mail|running||ours
from-a-committed-image|running|i-1|ours`,
		"volumes": `as-store|
as-i-1-0|
as-i-2-0|released
as-i-20-0|removed
as-mount-1|
as-mark-1-0|
as-data|
pg|
` + keptRedis + "|",
		"mounts": keptRedis + "|" + redisGroup + "|ended|pg|/lib/pg/data\n" +
			"|" + redisGroup + "|ours|pg|/lib/pg/data\npg|" + redisGroup + "|theirs||/lib/pg",
		"groups":   redisGroup,
		"networks": "as-names-0123456789ab|ours\nas-names-ba9876543210|theirs\nas-names-of-mine|ours",
		"records":  "as-store\nas-i-1-0\nas-i-2-0\nas-i-20-0\nas-mount-1\nas-mark-1-0",
	}, func(cluster string) bool { return cluster == "ours" })
	want := engineContent{
		containers: []string{"as-i-1", "as-reader-ABC", "as-relay-0123456789ab-db"},
		networks:   []string{"as-names-0123456789ab"},
		records:    []string{"as-store", "as-i-1-0", "as-i-20-0"},
		clusters:   []string{"ours"},
		groups:     []string{redisGroup},
		kept:       []mountRecord{{heldVolume{keptRedis, redisGroup}, "ended", "pg", "/lib/pg/data"}},
		foreign:    []string{"as-i-3", "as-relay-ba9876543210-db"},
		staying: []string{
			"container as-i-2 stays, because it was detached from its group",
			"volume as-data stays", "volume pg stays; it was mounted at /lib/pg",
			"volume " + keptRedis + " stays; it was mounted at /lib/pg/data of group redis",
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
