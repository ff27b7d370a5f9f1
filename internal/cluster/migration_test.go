package cluster_test

import (
	"context"
	"iter"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// elect passes leadership to the node, and waits for what follows from that.
func (u *upgrading) elect(m *clustertest.Member) {
	u.t.Helper()
	if err := u.Leader().TransferLeadership(context.Background(), m.ID); err != nil {
		u.t.Fatal(err)
	}
	u.settle(time.Second)
	u.write()
}

func TestAnOldNodeLeadsUntilTheLastOneStops(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 3, versions{}, nil)
		old, others := u.Leader(), u.Followers()
		for _, m := range others {
			u.exchange(m, newLevel)
			u.elect(m)
			u.wantLevel(oldLevel)
			time.Sleep(time.Minute) // the time of one handover does not count for the next
		}
		u.elect(others[0])
		err := u.Leader().FinalizeUpgrade(context.Background())
		if wantReason(t, err, autoscaling.WrongState); !strings.Contains(err.Error(), old.ID+" (version v1)") {
			t.Error(err)
		}
		u.exchange(others[0], oldLevel)
		u.exchange(others[0], newLevel)
		u.wantLevel(oldLevel)

		start := time.Now()
		u.Shutdown(old)
		u.write()
		if took := time.Since(start); took > 6*time.Second { // a split vote costs up to 2 s more, and a wait for the old node would take 10
			t.Errorf("the cluster had no leader for %s", took)
		}
		u.wantMigratedOnce()
		u.Start(old)
		u.wantLeftBehind(old)
		wantReason(t, u.Leader().FinalizeUpgrade(context.Background()), autoscaling.WrongState)
		u.exchange(old, newLevel)
		if err := u.Leader().FinalizeUpgrade(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func TestAnOldNonVoterStopsAtTheMigration(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 2, versions{}, nil)
		leader, nonvoter := u.Leader(), u.Followers()[0]
		demoteAFollower(u)
		u.exchange(leader, newLevel)
		u.wantLeftBehind(nonvoter)
		u.wantMigratedOnce()
	})
}

func TestAnOldVoterThatWouldLeadWorseLeadsOnlyWithoutAnUpgradedMajority(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 3, versions{}, func(cfg *cluster.Config) {
			if cfg.StateLevel == oldLevel {
				cfg.Resources = func() cluster.Resources { return cluster.Resources{Files: 1200, FilesFree: 3} }
			}
		})
		old, others := u.Leader(), u.Followers()
		u.exchange(others[0], newLevel)
		for range 10 {
			time.Sleep(10 * time.Second)
			u.write()
		}
		u.wantLevel(oldLevel)
		if u.Leader() != old {
			old, others[1] = others[1], old
		}
		u.exchange(others[1], newLevel)
		u.wantLeftBehind(old)
		u.wantMigratedOnce()
	})
}

// The old voter takes each handover, but reaches too few nodes to be elected.
func TestAnOldVoterThatCannotWinDoesNotKeepTheClusterLeaderless(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 5, versions{}, nil)
		old, upgraded := u.Leader(), u.Followers()
		upgradeFollowers(u)
		for _, m := range upgraded[1:] {
			u.Network.Cut(old.ID, m.ID)
			for _, other := range upgraded[1:] {
				u.Network.Cut(m.ID, other.ID) // only upgraded[0] can be elected
			}
		}
		time.Sleep(20 * time.Second)
		if got := upgraded[0].View().StateLevel().Level; got != newLevel {
			t.Errorf("the state has level %d", got)
		}
		u.Heal()
		u.wantLeftBehind(old)
		u.wantMigratedOnce()
	})
}

func TestTheDowntimeBeforeAMigrationPostponesDeadlines(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var postponed atomic.Int64
		u := newUpgrading(t, 1, versions{}, func(cfg *cluster.Config) {
			cfg.Postpone = func(_ fsm.Reader, by time.Duration) iter.Seq[func(*fsm.Tx)] {
				postponed.Add(int64(by))
				return func(func(func(*fsm.Tx)) bool) {}
			}
		})
		m := u.Leader()
		u.Shutdown(m)
		postponed.Store(0)
		time.Sleep(time.Hour)
		u.versions[m.ID] = newLevel
		u.Start(m)
		u.wantMigratedOnce()
		if by := time.Duration(postponed.Load()); by.Round(time.Minute) != time.Hour {
			t.Errorf("deadlines were postponed by %s", by)
		}
	})
}

func TestANewClusterHasTheNewestLevelWithoutAMigration(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, 3, versions{"n1": newLevel, "n2": newLevel, "n3": newLevel}, nil)
		u.wantLevel(newLevel)
		if messages, _ := u.migrations(); len(messages)+len(u.saved) > 0 {
			t.Errorf("the migrations are %q, with %d files", messages, len(u.saved))
		}
	})
}
