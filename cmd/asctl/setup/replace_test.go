package setup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// replacements are the ways in which a new machine relates to the dead one, which had Redis and the label disk=ssd.
var replacements = map[string]struct {
	old, new int
	prepare  func(*laterWorld)
	// nodes are the members afterwards, and host is the name of the new machine.
	nodes, host string
}{
	"a follower": {old: 3, new: 5, nodes: "h1 h2 h5", host: "h5"},
	"the leader": {old: 1, new: 5, nodes: "h2 h3 h5", host: "h5"},
	"its name": {old: 3, new: 5, nodes: "h1 h2 h3-2", host: "h3-2", prepare: func(w *laterWorld) {
		w.host(5).facts["hostname"] = "h3"
	}},
	"its address": {old: 3, new: 3, nodes: "h1 h2 h3", host: "h3", prepare: func(w *laterWorld) {
		w.reinstall(3).facts["hostname"] = "debian"
	}},
	"its name and address": {old: 3, new: 3, nodes: "h1 h2 h3", host: "h3", prepare: func(w *laterWorld) { w.reinstall(3) }},
	"after remove-node": {old: 3, new: 5, nodes: "h1 h2 h5", host: "h5", prepare: func(w *laterWorld) {
		delete(w.members, "h3")
	}},
	"other settings": {old: 3, new: 5, nodes: "h1 h2 h5", host: "h5", prepare: func(w *laterWorld) {
		w.write(settingsFile, "log-level: debug")
	}},
	"an added host": {old: 4, new: 5, nodes: "h1 h2 h3", host: "h5"},
	"an added host's name": {old: 4, new: 5, nodes: "h1 h2 h3", host: "h4", prepare: func(w *laterWorld) {
		w.host(5).facts["hostname"] = "h4"
	}},
	"an added host's address": {old: 4, new: 4, nodes: "h1 h2 h3", host: "h4", prepare: func(w *laterWorld) {
		w.reinstall(4).facts["hostname"] = "debian"
	}},
}

func TestAReplacementIsFinishedAfterAnInterruptionAtAnyStep(t *testing.T) {
	for name, c := range replacements {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			interruptEverywhere(t, func(w *laterWorld) (func() error, func()) {
				old := fmt.Sprint("h", c.old)
				w.addHost(4)
				w.records[hostsParent+"/"+old].Labels = map[string]string{"disk": "ssd"}
				w.putRedisOn(old)
				w.cutPower(c.old)
				w.release(nextBuild) // on this computer only
				if c.prepare != nil {
					c.prepare(w)
				}
				o := ReplaceOptions{Old: old, New: "root@" + w.host(c.new).address, ReleaseVolumes: true}
				return func() error { return w.replace(o) }, func() { w.checkReplaced(c.nodes, c.host) }
			})
		})
	}
}

func (w *laterWorld) checkReplaced(nodes, host string) {
	w.t.Helper()
	ids := slices.Sorted(maps.Keys(w.members))
	record := w.records[hostsParent+"/"+host]
	switch {
	case strings.Join(ids, " ") != nodes:
		w.t.Errorf("the nodes are %q", ids)
	case len(w.records) != 4 || record.GetState() != pb.Host_READY || record.Labels["disk"] != "ssd":
		w.t.Errorf("the hosts are %v", w.records)
	case len(w.groups[0].VolumeHosts) > 0:
		w.t.Error("the volume is not released")
	}
	var addresses []string
	w.options.Targets = nil
	for _, id := range ids {
		address := addressOf(w.members[id]).String()
		addresses = append(addresses, address+":7400")
		w.options.Targets = append(w.options.Targets, "root@"+address)
	}
	if saved := w.savedContexts().Contexts["main"]["addr"]; saved != strings.Join(addresses, ",") {
		w.t.Errorf("the context has %s", saved)
	}
	w.release(thisBuild)
	w.mustUp()
	if w.effects != nil || !slices.Contains(w.output, "nothing to change") {
		w.t.Errorf("cluster up with the nodes' build then does %q", w.output)
	}
}

func TestAReplacementIsRefusedBeforeAnythingChanges(t *testing.T) {
	for text, prepare := range map[string]func(*laterWorld, *ReplaceOptions){
		"h2 still responds (its node is healthy)":   func(_ *laterWorld, o *ReplaceOptions) { o.Old = "h2" },
		"h4 still responds (its Docker engine":      func(w *laterWorld, o *ReplaceOptions) { w.addHost(4); o.Old = "10.0.0.4" },
		"h3 still responds (its SSH server runs":    func(w *laterWorld, _ *ReplaceOptions) { clear(w.off) },
		`no node or host "h9"; its hosts are conta`: func(_ *laterWorld, o *ReplaceOptions) { o.Old = "h9" },
		"is node h1 already":                        func(_ *laterWorld, o *ReplaceOptions) { o.New = "root@10.0.0.1" },
		"10.0.0.9: log in":                          func(_ *laterWorld, o *ReplaceOptions) { o.New = "root@10.0.0.9" },
		"give the --name that":                      func(_ *laterWorld, o *ReplaceOptions) { o.Name = "other" },
		"has no leader":                             func(w *laterWorld, _ *ReplaceOptions) { w.cutPower(2) },
		"root@10.0.0.2 was a guess":                 func(w *laterWorld, _ *ReplaceOptions) { w.host(2).facts["user"] = "ops" },
		"none of the other nodes":                   func(_ *laterWorld, o *ReplaceOptions) { o.Targets = []string{o.New} },
		"different builds":                          func(w *laterWorld, _ *ReplaceOptions) { w.host(2).binary = nextBuild },
		"node of another cluster":                   func(w *laterWorld, _ *ReplaceOptions) { w.host(5).data = true },
		"host of another cluster":                   func(w *laterWorld, _ *ReplaceOptions) { w.host(5).authorized = "theirs" },
		"is also that of":                           func(w *laterWorld, _ *ReplaceOptions) { w.host(5).facts["hostname"] = "h1" },
		"cancelled":                                 func(w *laterWorld, _ *ReplaceOptions) { w.declines = true },
		"is rented": func(w *laterWorld, _ *ReplaceOptions) {
			w.records[hostsParent+"/h3"].Bought = &pb.BoughtHost{}
		},
	} {
		withCluster(t, func(w *laterWorld) {
			w.cutPower(3)
			o := ReplaceOptions{Old: "h3", New: "root@" + w.host(5).address}
			prepare(w, &o)
			w.wantRefusal(w.replace(o), text)
		})
	}
}

func TestTheOldHostHasSeveralNamesAndTheOthersTheirOwnLogins(t *testing.T) {
	for _, old := range []string{"h3", "containers/h3", "hosts/containers/h3", "10.0.0.3", "root@10.0.0.3"} {
		withCluster(t, func(w *laterWorld) {
			w.cutPower(3)
			w.host(2).facts["user"] = "ops"
			o := ReplaceOptions{Old: old, New: "root@" + w.host(5).address}
			o.Targets = []string{"ops@10.0.0.2"}
			w.must(w.replace(o))
			if !slices.Equal(w.where("RemoveNode"), []string{"h3"}) || len(w.questions) != 1 {
				t.Errorf("%s: %q after %q", old, w.effects, w.questions)
			}
		})
	}
}

func TestAReplacementRemovesTheVoterThatClusterUpHasLeft(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.cutPower(3)
		w.options.Targets[2] = "root@" + w.host(5).address
		w.mustUp()
		w.must(w.replace(ReplaceOptions{Old: "h3", New: "root@10.0.0.5"}))
		if len(w.members) != 3 || len(w.records) != 3 || w.where("start") != nil {
			t.Errorf("%q leaves %v", w.effects, w.members)
		}
	})
}

func TestAVolumeIsReleasedOnlyOnRequestAndOnlyIfItIsLost(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.putRedisOn("h3")
		w.volumes = []*pb.Volume{{Id: "data", Host: "h3"}}
		w.must(w.replace(ReplaceOptions{Old: "h3", New: "root@10.0.0.3", ReleaseVolumes: true}))
		if w.effects != nil {
			t.Errorf("with a host that has its volume: %q", w.effects)
		}
		w.cutPower(3)
		w.volumes[0].Unreachable = true
		o := ReplaceOptions{Old: "h3", New: "root@" + w.host(5).address}
		w.must(w.replace(o))
		w.wantOutput("h3: volume data of group redis was on this host")
		w.volumes = nil
		w.must(w.replace(o))
		w.wantOutput("group redis stays down")
		if len(w.groups[0].VolumeHosts) == 0 {
			t.Error("released without the flag")
		}
		o.ReleaseVolumes = true
		w.must(w.replace(o))
		if !slices.Equal(w.effects, []string{"ReleaseVolume " + redisGroup}) || len(w.questions) != 1 {
			t.Errorf("%q after %q", w.effects, w.questions)
		}
	})
}

func TestAnotherBuildIsAnnouncedAndReachesTheOthersAfterTheNewNode(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.cutPower(3)
		w.release(nextBuild)
		o := ReplaceOptions{Old: "h3", New: "root@" + w.host(5).address}
		o.Asserver = w.options.Asserver
		o.DryRun = true
		w.must(w.replace(o))
		planned := w.output
		if w.effects != nil {
			t.Errorf("the dry run did %q", w.effects)
		}
		o.DryRun = false
		w.must(w.replace(o))
		if !slices.Equal(planned, w.output[:len(planned)]) {
			t.Errorf("the dry run printed\n%q\nbefore\n%q", planned, w.output)
		}
		if !slices.Equal(w.where("start"), []string{"h5", "h2", "h1"}) || !strings.Contains(w.questions[0], "Upgrade") {
			t.Errorf("%q after %q", w.effects, w.questions)
		}
	})
}

func TestAReplacementContinuesWhenTheLeaderIsBack(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.cutPower(3)
		o := ReplaceOptions{Old: "h3", New: "root@" + w.host(5).address}
		process := w.host(1).process
		err := w.command(o.Options, func(ctx context.Context, u *up) error {
			show := u.Print
			u.Print = func(format string, args ...any) {
				show(format, args...)
				if slices.Contains(args, any(addNode)) {
					w.host(1).process = nil
				}
			}
			return (&replacement{up: u, given: o}).replace(ctx)
		})
		if !strings.Contains(fmt.Sprint(err), "run the same command again") {
			t.Fatalf("without a majority: %v", err)
		}
		w.host(1).process = process
		w.must(w.replace(o))
		if len(w.members) != 3 || w.members["h5"] == "" || len(w.records) != 3 {
			t.Errorf("nodes %v, hosts %v", w.members, w.records)
		}
	})
}

func TestTwoDeadNodesOfFiveAreReplacedInTurnWithTheDirectoryOfAnEarlierRelease(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		w.must(w.dir().remove(clusterFile))
		w.line(5)
		w.mustUp()
		w.cutPower(4)
		w.cutPower(5)
		w.must(w.replace(ReplaceOptions{Old: "h4", New: "root@" + w.host(6).address}))
		w.wantOutput("node h5 does not respond either")
		w.must(w.replace(ReplaceOptions{Old: "h5", New: "root@" + w.host(7).address}))
		nodes := strings.Join(slices.Sorted(maps.Keys(w.members)), " ")
		if nodes != "h1 h2 h3 h6 h7" || !slices.Equal(w.where("start"), []string{"h7"}) {
			t.Errorf("the nodes are %s after %q", nodes, w.effects)
		}
	})
}
