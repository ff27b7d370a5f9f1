package cluster_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// fullDisks is a cluster whose nodes cannot save the older state until they are repaired.
type fullDisks struct {
	*upgrading
	repaired sync.Map // by node
}

func newFullDisks(t *testing.T, nodes int) *fullDisks {
	d := &fullDisks{}
	d.upgrading = newUpgrading(t, nodes, versions{}, func(cfg *cluster.Config) {
		id, save := cfg.NodeID, cfg.SaveOlderState
		cfg.SaveOlderState = func(state fsm.View, index uint64) (string, error) {
			if _, ok := d.repaired.Load(id); !ok {
				return id + ".snapshot", errors.New("the disk is full")
			}
			return save(state, index)
		}
	})
	return d
}

// upgradeAll restarts all nodes with the new version, so that no older one can lead.
func (d *fullDisks) upgradeAll() {
	for _, m := range d.Members {
		d.Shutdown(m)
		d.versions[m.ID] = newLevel
	}
	for _, m := range d.Members {
		d.Start(m)
	}
}

// wantNoMigration checks that each node has the older state, and that its status names a file and its error.
func (d *fullDisks) wantNoMigration() {
	d.t.Helper()
	for _, m := range d.Members {
		if got := m.View().StateLevel().Level; got != oldLevel {
			d.t.Fatalf("%s has a state of level %d, although nobody has saved the earlier one", m.ID, got)
		}
		if !namesSaveFailure(m) {
			d.t.Errorf("the status of %s names no failure: %+v", m.ID, m.Status())
		}
	}
}

func namesSaveFailure(m *clustertest.Member) bool {
	for _, row := range m.Status().Nodes {
		for _, c := range row.Conditions {
			if strings.HasSuffix(c.Message.String(), row.ID+".snapshot: the disk is full") {
				return true
			}
		}
	}
	return false
}

func TestTheOnlyVoterThatCanSaveTheStateMigratesIt(t *testing.T) {
	tier.Long(t)
	for _, able := range []string{"n1", "n2", "n3"} {
		bubble.Test(t, func(t *testing.T) {
			d := newFullDisks(t, 3)
			d.repaired.Store(able, true)
			d.upgradeAll()
			time.Sleep(10 * time.Second)
			if got := d.member(able).View().StateLevel().Level; got != newLevel {
				t.Fatalf("%s can save the state, which has level %d", able, got)
			}
			d.wantMigratedOnce()
		})
	}
}

func TestAStateThatNobodyCanSaveIsMigratedWhenAnyVoterIsRepaired(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct{ nodes, repaired int }{{1, 0}, {3, 0}, {3, 1}, {3, 2}} {
		bubble.Test(t, func(t *testing.T) {
			d := newFullDisks(t, c.nodes)
			d.upgradeAll()
			time.Sleep(100 * time.Second)
			d.wantNoMigration()

			repaired := d.Members[c.repaired]
			d.repaired.Store(repaired.ID, true)
			time.Sleep(40 * time.Second)
			if got := repaired.View().StateLevel().Level; got != newLevel {
				t.Fatalf("%s is repaired, and the state has level %d", repaired.ID, got)
			}
			d.write()
			d.wantMigratedOnce()
			if namesSaveFailure(d.Leader()) {
				t.Errorf("a failure outlasts the migration: %+v", d.Leader().Status())
			}
		})
	}
}

// The older voter runs short, so the upgraded ones would migrate if they could.
func TestAWorseOlderVoterLeadsAStateThatNobodyCanSave(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 3, versions{}, func(cfg *cluster.Config) {
			cfg.SaveOlderState = func(fsm.View, uint64) (string, error) { return "file", errors.New("the disk is full") }
			if cfg.StateLevel == oldLevel {
				cfg.Resources = func() cluster.Resources { return cluster.Resources{Files: 1200, FilesFree: 3} }
			}
		})
		for _, m := range u.Followers() {
			u.exchange(m, newLevel)
		}
		for range 12 {
			time.Sleep(10 * time.Second)
			u.write()
		}
		u.wantLevel(oldLevel)
	})
}
