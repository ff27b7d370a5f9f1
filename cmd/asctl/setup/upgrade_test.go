package setup

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
)

// runOlderRelease leaves a cluster whose nodes and state are one level behind.
func (w *world) runOlderRelease() {
	w.mustUp()
	w.becomeOlder()
}

func (w *world) becomeOlder() {
	w.level = levelOf(olderBuild)
	for _, h := range w.hosts {
		if h.process != nil {
			h.binary = olderBuild
			h.process["binary"] = olderBuild
		}
	}
}

// migrate lets an older node lead while there is one, and raises the level some seconds after the last start.
func (w *world) migrate() {
	if w.level == client.StateLevel {
		return
	}
	isSettled := true
	for _, id := range slices.Sorted(maps.Keys(w.members)) {
		h := w.at(w.members[id])
		if h.process["binary"] == olderBuild {
			w.leader = id
			return
		}
		isSettled = isSettled && time.Since(h.readyAt) > 2*time.Second
	}
	if isSettled {
		w.level = client.StateLevel
	}
}

func TestOneRunAnnouncesTheMigrationAwaitsItAndAddsBackups(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		inWorld(t, nodes, func(w *world) {
			w.runOlderRelease()
			w.giveBackupFlags()
			w.mustUp()
			line := func(text string) int {
				return slices.IndexFunc(w.output, func(line string) bool { return strings.Contains(line, text) })
			}
			if at := line(fmt.Sprintf("before-level-%d.snapshot", client.StateLevel)); at < 0 || at > line(string(upload)) {
				t.Errorf("the end of the way back is not announced first: %q", w.output)
			}
			w.wantOutput(string(awaitMigration), "are saved to", "!Upgrade ")
			w.mustUp()
			w.wantOutput("!way back", "!"+string(awaitMigration))
		})
	}
}

func TestARunThatLeavesAnOlderNodeSaysSo(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.runOlderRelease()
		w.line(2)
		w.mustUp()
		w.wantOutput("Upgrade  is not complete: run this again with h3 (version")
		w.giveBackupFlags()
		w.want(fmt.Sprint(w.up()), []string{"--backup-to needs node h3 to be upgraded"})
	})
}
