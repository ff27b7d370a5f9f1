package setup

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/sys/bubble"
)

func inWorld(t *testing.T, hosts int, test func(*world)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) { test(newWorld(t, hosts)) })
}

var stories = map[string]func(*world){
	"three hosts": func(w *world) { w.options.ACME.Email = "ops@shop.test" },
	"one host":    func(w *world) { w.line(1) },
	"upgrade":     func(w *world) { w.mustUp(); w.release(nextBuild) },
	"migration":   (*world).runOlderRelease,
	"settings":    func(w *world) { w.mustUp(); w.write(settingsFile, "log-level: debug") },
	"growth":      func(w *world) { w.line(1); w.mustUp(); w.line(3); w.release(nextBuild) },
	"rebuild": func(w *world) {
		w.mustUp()
		w.installAnew(2, "second").facts["hostname"] = "debian"
		w.release(nextBuild)
	},
	"backups":         func(w *world) { w.line(1); w.giveBackupFlags() },
	"virtual address": func(w *world) { w.line(1); w.upWithVirtualIP(); w.line(3) },
	"renewal":         func(w *world) { w.mustUp(); time.Sleep(7 * 365 * 24 * time.Hour) },
}

func TestTheNextRunFinishesOneThatWasInterruptedAtAnyStep(t *testing.T) {
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			after := 0
			for interrupted := true; interrupted && !t.Failed(); after++ {
				if testing.Short() {
					after += 4
				}
				inWorld(t, 3, func(w *world) {
					story(w)
					w.left = after
					interrupted = w.up() != nil
					w.left = -1
					w.mustUp()
					w.checkComplete()
				})
			}
			if t.Failed() || after < 15 {
				t.Errorf("the last interruption was after %d lines and effects", after-1)
			}
		})
	}
}

func TestADryRunPrintsWhatARunDoesAndChangesNothing(t *testing.T) {
	for name, story := range stories {
		inWorld(t, 3, func(w *world) {
			story(w)
			w.options.DryRun = true
			w.mustUp()
			planned, effects := w.output, w.effects
			w.options.DryRun = false
			w.mustUp()
			end := slices.IndexFunc(w.output, func(line string) bool { return strings.HasPrefix(line, "\nContext") })
			if effects != nil || !slices.Equal(planned, w.output[:end]) {
				t.Errorf("%s: the dry run did %q, and printed\n%q\nbefore\n%q", name, effects, planned, w.output)
			}
		})
	}
}

func TestOnlyNodesThatNeedItAreRestartedAndTheLeaderLast(t *testing.T) {
	for _, c := range []struct {
		story     string
		starts    []string
		questions int
	}{
		{"upgrade", []string{"h2", "h3", "h1"}, 0}, {"settings", []string{"h2", "h3", "h1"}, 0},
		{"rebuild", []string{"debian", "h3", "h1"}, 1}, {"renewal", nil, 0},
	} {
		inWorld(t, 3, func(w *world) {
			stories[c.story](w)
			w.mustUp()
			if !slices.Equal(w.where("start"), c.starts) || len(w.where("install")) != 3 || len(w.questions) != c.questions {
				t.Errorf("%s: %q after %q", c.story, w.effects, w.questions)
			}
		})
	}
}

func TestGrowthAsksAndRestartsNoNode(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		w.line(5)
		w.mustUp()
		if len(w.where("start")) != 2 || len(w.questions) != 2 {
			t.Errorf("%q after %q", w.effects, w.questions)
		}
		w.checkComplete()
	})
}

func TestAnUpgradeWaitsWhileAnotherNodeIsDown(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		stories["upgrade"](w)
		w.host(3).process = nil
		w.line(2)
		if err := w.up(); !strings.Contains(fmt.Sprint(err), "until h3 is a healthy voter") || w.where("install") != nil {
			t.Errorf("%v after %q", err, w.effects)
		}
		if h := w.host(1); h.staged != nil || h.uploaded != "" {
			t.Error("the run has left its staged files behind")
		}
	})
}

func TestARunEndsBySayingHowToGetAlerts(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		if last := w.output[len(w.output)-1]; !strings.Contains(last, "asctl notification-target create") {
			t.Error(last)
		}
	})
}

func TestACMEStaysWithoutItsFlags(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.options.ACME = ACME{Email: "ops@example.com", Directory: "https://acme.test/dir", CA: "PEM"}
		w.mustUp()
		w.options.ACME = ACME{}
		w.checkComplete()
	})
}

func TestAnEmptyClusterKeepsTheKeysOfOneThatIsLost(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		key := w.host(1).files[masterKeyFile]
		clear(w.members)
		clear(w.records)
		for _, h := range w.hosts {
			h.start()
		}
		if err := w.up(); !strings.Contains(fmt.Sprint(err), nodesFile) {
			t.Fatalf("the nodes have no data: %v", err)
		}
		os.Remove(w.dir().path(nodesFile))
		w.mustUp()
		w.checkComplete()
		if w.host(1).files[masterKeyFile] != key {
			t.Error("the master key has changed")
		}
	})
}

func TestRefusalsChangeNoHost(t *testing.T) {
	fact := func(key, value string) func(*world) { return func(w *world) { w.host(2).facts[key] = value } }
	settings := func(text string) func(*world) { return func(w *world) { w.mustUp(); w.write(settingsFile, text) } }
	for want, prepare := range map[string]func(*world){
		"10.0.0.2: check the host: port 80 is taken by nginx":            fact("listeners", `[::]:80 users:(("nginx",pid=7,fd=6))`),
		"10.0.0.3: check the network: 10.0.0.2 cannot connect":           fact("10.0.0.3/7490", "Connection refused"),
		"10.0.0.2: check the network: its address 203.0.113.2 is public": fact("addresses", "203.0.113.2"),
		"10.0.0.2: check the host: its name h1 is also that of 10.0.0.1": fact("hostname", "H1.example.net"),
		"10.0.0.2: check the host: it is a node of another cluster":      fact("data", ""),
		"10.0.0.2: check the host: it is a host of another cluster":      fact("authorized", "theirs"),
		"Match User as-engine\n    AllowTcpForwarding local":             fact("sshd", "allowtcpforwarding no"),
		"add that to AllowUsers":                                         fact("sshd", "allowusers root\nallowusers dep*@10.*"),
		"groupadd":                                                       fact("engine-group", "root"),
		"GOARCH=arm64":                                                   fact("architecture", "aarch64"),
		"its clock is 1m0s ahead":                                        func(w *world) { fact("time", fmt.Sprint(time.Now().Add(time.Minute).UnixNano()))(w) },
		"1, 3 or 5 nodes, not 2":                                         func(w *world) { w.line(2) },
		"1, 3 or 5 nodes, not 4":                                         func(w *world) { w.mustUp(); w.line(4) },
		"Let's Encrypt rejects":                                          func(w *world) { w.options.ACME.Email = "ops@Example.com" },
		"which the cluster needs":                                        func(w *world) { w.mustUp(); w.release("level 2") },
		"is of an earlier release":                                       func(w *world) { w.release(olderBuild) },
		"run the asctl of that release":                                  func(w *world) { w.runOlderRelease(); w.release(olderBuild) },
		"+log-level: debug":                                              func(w *world) { w.mustUp(); fact("edited", "+log-level: debug")(w) },
		"none of these hosts has the data":                               func(w *world) { w.mustUp(); w.options.Targets = []string{"root@" + w.host(4).address} },
		"is one of several nodes":                                        func(w *world) { w.mustUp(); w.line(1); w.host(1).process = nil },
		"put it back from your backup":                                   func(w *world) { w.mustUp(); os.Remove(w.dir().path(masterKeyFile)) },
		"asserver: nonsense: unknown key":                                settings("nonsense: 1"),
		"remove the key tls-ca-file":                                     settings("tls: {ca-file: /ca.pem}"),
		"goes to no host":                                                settings("a: {key-file: ./ca-key.pem}"),
		"line 2: open":                                                   settings("a:\n  file: missing"),
		"contains itself":                                                settings("a: &a {b: *a}"),
		"has none of the node's master keys":                             func(w *world) { w.mustUp(); w.write(masterKeyFile, "stale") },
		"context main is that of another":                                func(w *world) { w.mustUp(); w.write("../../contexts.yaml", "contexts: {main: {addr: a}}") },
		"10.0.0.1 is named twice":                                        func(w *world) { w.options.Targets[1] = w.options.Targets[0] },
		"already defined":                                                settings("a: 1\na: 2"),
	} {
		inWorld(t, 3, func(w *world) {
			prepare(w)
			err := w.up()
			changed := w.where("install") != nil || w.where("install-docker") != nil
			if h := w.host(1); !strings.Contains(fmt.Sprint(err), want) || changed || h.staged != nil || h.uploaded != "" {
				t.Errorf("want %q, got %v after %q", want, err, w.effects)
			}
		})
	}
}

func TestNodesUseAPrivateAddressThatAllReach(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.options.AllowPublicAddress = true
		w.host(1).facts["addresses"] = "203.0.113.1 192.168.122.1 10.19.0.5 fd00::1 10.0.0.1"
		w.host(2).facts["addresses"] = "192.168.122.1 10.0.0.2"
		w.host(3).facts["10.19.0.5/7400"] = "no response"
		w.mustUp()
		if w.members["h1"] != "10.0.0.1:7490" || !strings.Contains(strings.Join(w.output, ""), "A 203.0.113.1, A 10.0.0.2") {
			t.Errorf("%v\n%q", w.members, w.output)
		}
	})
}

func TestOwnSettingsAreMergedWithTheirFiles(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.write("my token", "first")
		w.write(settingsFile, `
backup: {directory: /mnt/backup}
audit: {file: audit.jsonl}
providers:
  compute:
  balancer:
    edge:
      pools:
        redis: &tcp {mode: tcp, listen: "${NODE_ADDRESS}:6379"}
        other: {<<: *tcp, listen: ":1"}
        web: {health-check: {host: 1.10}}
  metric-source:
    shop: {bearer-token: {file: my token}}
`)
		w.mustUp()
		text := strings.Join(strings.Fields(w.host(1).files[settingsFile]), " ")
		for _, want := range []string{
			"audit-file: audit.jsonl backup-directory: /mnt/backup", "containers: host-lost-after: 60s private-ports: {} type: docker", `redis: listen: "10.0.0.1:6379" mode: tcp`,
			`other: listen: ":1" mode: tcp`, "web: forwarded-headers: replace health-check: host: 1.10 listen: :443", "file: own-my+token",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in %s", want, text)
			}
		}
		w.write("my token", "second")
		w.mustUp()
		if w.host(1).files["own-my+token"] != "second" || w.where("start") == nil {
			t.Errorf("a changed file: %q", w.effects)
		}
	})
}

func TestAMasterKeyIsTakenAwayOnlyAfterAQuestion(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		for questions, keys := range []string{"new\n" + w.host(1).files[masterKeyFile], "new\n"} {
			w.write(masterKeyFile, keys)
			w.mustUp()
			if len(w.questions) != questions || len(w.where("start")) != 3 {
				t.Errorf("%q after %q", w.effects, w.questions)
			}
		}
	})
}

func TestANodeKeepsTheNamesThatOthersUse(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		h := w.host(1)
		h.facts["name"] = "h1.example.net"
		w.mustUp()
		h.facts["name"] = "203.0.113.1"
		w.mustUp()
		if w.where("start") != nil || w.where("install") == nil {
			t.Errorf("another address: %q", w.effects)
		}
		h.facts["name"] = "h1.example.net"
		if w.mustUp(); w.effects != nil {
			t.Errorf("the first name: %q", w.effects)
		}
	})
}

func TestASingleNodeThatIsNotReadyGetsAnotherBinary(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		stories["upgrade"](w)
		w.host(1).readyAt = time.Now().Add(24 * time.Hour)
		w.mustUp()
		w.checkComplete()
	})
}
