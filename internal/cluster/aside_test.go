package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/test/tier"
)

func nullLogger() hclog.Logger { return hclog.NewNullLogger() }

// asideOf is the one directory with what was set aside.
func asideOf(t *testing.T, dir string) string {
	t.Helper()
	found, err := filepath.Glob(dir + "/" + asidePrefix + "*")
	if err != nil || len(found) != 1 {
		t.Fatalf("set aside: %v, %v", found, err)
	}
	return found[0]
}

func TestDataThatIsSetAsideIsKeptAndNotUsed(t *testing.T) {
	tier.Long(t)
	for name, crash := range map[string]func(t *testing.T, dir string){
		"in one go": func(*testing.T, string) {},
		"with a crash before the log was moved": func(t *testing.T, dir string) {
			must(t, os.Rename(asideOf(t, dir)+"/raft.db", dir+"/raft.db"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filled(t)
			log, err := os.ReadFile(dir + "/raft.db")
			must(t, err)
			before, err := loadIdentity(fileIdentity{dir + "/identity"}, "")
			must(t, err)
			must(t, os.Mkdir(dir+"/backup", 0o700))
			d := &directory{path: dir}
			must(t, d.takeLock())
			must(t, d.setAside("n1", "the data is damaged", time.Now()))
			must(t, d.close())
			crash(t, dir)

			for range 2 { // also when it starts again
				d, err = openDirectory(dir, "n1", nullLogger())
				must(t, err)
				last, err := d.storage.lastIndex()
				if err != nil || last != 0 {
					t.Errorf("the log ends at %d, %v", last, err)
				}
				must(t, d.close())
			}
			id, err := loadIdentity(fileIdentity{dir + "/identity"}, "")
			must(t, err)
			if id.Phase != peer.Waiting || id.Cluster != before.Cluster || id.Lineage != before.Lineage ||
				id.Directory == before.Directory || id.Reason != "the data is damaged" {
				t.Errorf("%+v", id)
			}
			kept, err := os.ReadFile(asideOf(t, dir) + "/raft.db")
			if err != nil || string(kept) != string(log) {
				t.Errorf("the log was not kept: %v", err)
			}
			must(t, removeAllAside(dir))
			left, err := filepath.Glob(dir + "/" + asidePrefix + "*")
			must(t, err)
			if _, err := os.Stat(dir + "/backup"); err != nil || len(left) > 0 {
				t.Errorf("%v is left; the backups of an operator: %v", left, err)
			}
		})
	}
}

// What the node makes anew after the move must not be moved, too.
func TestANodeThatLostItsJournalStartsAgainAndAgainAfterItsDataWasSetAside(t *testing.T) {
	tier.Long(t)
	dir := filled(t)
	must(t, os.Remove(dir+"/journal-0"))
	d := &directory{path: dir}
	must(t, d.takeLock())
	must(t, d.setAside("n1", "the data is damaged", time.Now()))
	must(t, d.close())
	for range 3 {
		must(t, opened(t, dir).close())
	}
}

func TestADamagedIdentityIsSetAsideWithTheRest(t *testing.T) {
	tier.Long(t)
	dir := filled(t)
	must(t, os.WriteFile(dir+"/identity", []byte("nonsense"), 0o600))
	_, err := openDirectory(dir, "n1", nullLogger())
	var damaged *IdentityDamagedError
	if !errors.As(err, &damaged) {
		t.Fatalf("%v", err)
	}
	d := &directory{path: dir}
	must(t, d.takeLock())
	must(t, d.setAside("n1", damaged.Error(), time.Now()))
	must(t, d.close())
	id, err := loadIdentity(fileIdentity{dir + "/identity"}, "")
	must(t, err)
	if id.Phase != peer.Waiting || id.Cluster != "" {
		t.Errorf("%+v", id)
	}
	if b, err := os.ReadFile(asideOf(t, dir) + "/identity"); err != nil || string(b) != "nonsense" {
		t.Errorf("%q, %v", b, err)
	}
}

func TestWhatSpeaksAgainstADirectory(t *testing.T) {
	tier.Long(t)
	known := remembered{Directory: "d1", Admitted: 5, Start: 3, Nonce: "c", Mark: 100}
	now := peer.Claim{Phase: peer.Member, Admitted: 5, Start: 4, Nonce: "d", Last: 120}
	for name, c := range map[string]struct {
		directory string
		change    func(c *peer.Claim)
		want      bool
	}{
		"the next start":                  {"d1", func(*peer.Claim) {}, false},
		"the same start":                  {"d1", func(c *peer.Claim) { c.Start, c.Nonce = 3, "c" }, false},
		"a tail that was never committed": {"d1", func(c *peer.Claim) { c.Last = 100 }, false},
		"a newer directory":               {"d2", func(c *peer.Claim) { c.Admitted, c.Start, c.Last = 110, 1, 0 }, false},
		"an older start":                  {"d1", func(c *peer.Claim) { c.Start = 2 }, true},
		"another copy's start":            {"d1", func(c *peer.Claim) { c.Start = 3 }, true},
		"an entry that it had is missing": {"d1", func(c *peer.Claim) { c.Last = 99 }, true},
		"a directory before the admitted": {"d0", func(c *peer.Claim) { c.Admitted = 0 }, true},
		"another directory":               {"d3", func(*peer.Claim) {}, true},
	} {
		claim := now
		c.change(&claim)
		got := known.against(peer.Identity{Node: "n1", Directory: c.directory}, claim)
		if (got != "") != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestTheNodeAllowsOthersToBeMissing(t *testing.T) {
	tier.Long(t)
	dir := filepath.Join(t.TempDir(), "data")
	initial := map[string]string{"n1": "a:1", "n2": "b:1", "n3": "c:1"}
	for want, without := range map[string][]string{
		`node "n9" is not in initial-cluster`:                                   {"n9"},
		`node "n1" cannot be left out by itself: run this on one of the others`: {"n1"},
	} {
		if err := AllowMissing(dir, "n1", initial, without); err == nil || err.Error() != want {
			t.Errorf("%v, want %q", err, want)
		}
	}
	must(t, AllowMissing(dir, "n1", initial, []string{"n3"}))
	n, err := New(Config{NodeID: "n1", DataDir: dir, RaftAddr: "a:1", InitialCluster: initial})
	must(t, err)
	if got := n.without(); len(got) != 1 || got[0] != "n3" {
		t.Errorf("%q", got)
	}
	if err := AllowMissing(filled(t), "n1", initial, []string{"n3"}); err == nil {
		t.Error("a node with data may found a cluster")
	}
}

func TestRaftIsRefusedFromADirectoryThatWasReplaced(t *testing.T) {
	tier.Long(t)
	n, err := New(Config{NodeID: "n1", RaftAddr: "a:1"})
	must(t, err)
	id := newIdentity("n1")
	id.Cluster, id.Lineage, id.Phase = "c", "l", peer.Member
	id.Peers = map[string]remembered{"n2": {Directory: "new", Admitted: 7}}
	n.self.open(new(memoryIdentity), id)
	of := func(directory string) peer.Identity {
		return peer.Identity{Cluster: "c", Lineage: "l", Node: "n2", Directory: directory}
	}
	must(t, n.accept(peer.KindRaft, of("new")))
	must(t, n.accept(peer.KindPeer, of("old"))) // there it learns why
	if n.accept(peer.KindRaft, of("old")) == nil {
		t.Error("the old directory is accepted")
	}
}

func TestAllDataThatWasSetAsideIsRemoved(t *testing.T) {
	tier.Long(t)
	dir := filled(t)
	for i := range 2 { // damaged again before it voted
		d := &directory{path: dir}
		must(t, d.takeLock())
		must(t, d.setAside("n1", "the data is damaged", time.Now().Add(time.Duration(i)*time.Second)))
		must(t, d.close())
	}
	must(t, removeAllAside(dir))
	if left, err := filepath.Glob(dir + "/" + asidePrefix + "*"); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestAKillWhileTheNewJournalGetsItsNamesIsMended(t *testing.T) {
	tier.Long(t)
	dir := filled(t)
	d := &directory{path: dir}
	must(t, d.takeLock())
	must(t, d.setAside("n1", "the data is damaged", time.Now()))
	must(t, d.close())
	d, err := openDirectory(dir, "n1", nullLogger())
	must(t, err)
	must(t, d.close())
	must(t, os.Rename(dir+"/journal-0", dir+"/journal-0.new"))
	must(t, os.Rename(dir+"/journal-1", dir+"/journal-1.new"))
	for range 2 {
		d, err = openDirectory(dir, "n1", nullLogger())
		must(t, err)
		must(t, d.close())
	}
}

func TestDataThatWasSetAsideCanBePutBack(t *testing.T) {
	tier.Long(t)
	dir := filled(t)
	d, err := openDirectory(dir, "n1", nullLogger())
	must(t, err)
	had, err := d.storage.lastIndex()
	must(t, err)
	must(t, d.setAside("n1", "the data is damaged", time.Now()))
	must(t, d.close())
	aside := asideOf(t, dir)
	entries, err := os.ReadDir(aside)
	must(t, err)
	for _, e := range entries {
		must(t, os.RemoveAll(dir+"/"+e.Name()))
		must(t, os.Rename(aside+"/"+e.Name(), dir+"/"+e.Name()))
	}
	must(t, os.Remove(aside))
	d, err = openDirectory(dir, "n1", nullLogger())
	must(t, err)
	if last, err := d.storage.lastIndex(); err != nil || last != had {
		t.Errorf("the log ends at entry %d, %v; it had %d", last, err, had)
	}
	must(t, d.close())
}
