package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// upgradeStory takes a cluster of old nodes to the new version.
type upgradeStory struct {
	name   string
	nodes  int
	before func(u *upgrading) // without faults; may be nil
	run    func(u *upgrading)
}

var upgradeStories = []upgradeStory{
	{name: "three voters", nodes: 3, run: upgradeLeadersFirst},
	{name: "five voters", nodes: 5, run: upgradeLeadersFirst},
	{name: "a non-voter", nodes: 4, before: demoteAFollower, run: upgradeLeadersFirst},
	{name: "a joining node", nodes: 3, before: upgradeFollowers, run: func(u *upgrading) {
		u.joinUpgraded()
		upgradeLeadersFirst(u)
	}},
	{name: "removing the last old voter of three", nodes: 3, before: upgradeFollowers, run: removeTheLeader},
	{name: "removing the last old voter of two", nodes: 2, before: upgradeFollowers, run: removeTheLeader},
}

var upgradeFaults = []struct {
	name string
	do   func(u *upgrading, m *clustertest.Member)
}{
	{"it crashes", func(u *upgrading, m *clustertest.Member) { u.Kill(m) }},
	{"it is cut off", func(u *upgrading, m *clustertest.Member) { u.Partition(m) }},
	{"an old node crashes", func(u *upgrading, m *clustertest.Member) { u.Kill(u.another(m, oldLevel)) }},
	{"a new node is cut off", func(u *upgrading, m *clustertest.Member) { u.Partition(u.another(m, newLevel)) }},
}

// another returns a running node of the level other than m, or m if there is none.
func (u *upgrading) another(m *clustertest.Member, level int32) *clustertest.Member {
	for _, other := range u.Members {
		if other != m && other.Running() && max(oldLevel, u.versions[other.ID]) == level {
			return other
		}
	}
	return m
}

// upgradeLeadersFirst upgrades each node. While an old one leads, it first lets an upgraded one be elected.
func upgradeLeadersFirst(u *upgrading) {
	for range u.Members {
		next := u.Leader()
		if u.versions[next.ID] == newLevel {
			at := slices.IndexFunc(u.Members, func(m *clustertest.Member) bool { return u.versions[m.ID] != newLevel })
			if at < 0 {
				return
			}
			next = u.Members[at]
		}
		u.exchange(next, newLevel)
		_ = u.Leader().TransferLeadership(context.Background(), next.ID) // it fails for a non-voter
		u.settle(time.Second)
		u.write()
	}
}

func upgradeFollowers(u *upgrading) {
	for _, m := range u.Followers() {
		u.exchange(m, newLevel)
	}
}

func demoteAFollower(u *upgrading) {
	change(u.t, u.Cluster, autoscaling.NodeChange{ID: u.Followers()[0].ID, Wish: autoscaling.WishNonvoter})
}

func (u *upgrading) joinUpgraded() {
	u.versions[fmt.Sprint("n", len(u.Members)+1)] = newLevel
	change(u.t, u.Cluster, add(u.Join(nil)))
}

func removeTheLeader(u *upgrading) {
	old := u.Leader()
	go func() { _ = old.ChangeNode(context.Background(), remove(old)) }() // its result is checked below
	u.settle(2 * time.Second)
	u.Eventually(old.ID+" is removed", func() bool { return len(u.Leader().Status().Nodes) == len(u.Members)-1 })
	u.Eventually(old.ID+" has stopped", func() bool { return !old.Running() })
	u.write()
}

// play runs the story with the fault at one step, and returns the number of its steps.
func (s upgradeStory) play(t *testing.T, fault func(*upgrading, *clustertest.Member), step int) (steps int) {
	bubble.Test(t, func(t *testing.T) {
		u := newUpgrading(t, s.nodes, versions{}, nil)
		if s.before != nil {
			s.before(u)
		}
		u.fault = fault
		u.countSteps(step)
		s.run(u)
		steps = u.countSteps(0)
		u.wantMigratedOnce()
		if err := u.Leader().FinalizeUpgrade(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return steps
}

// CI takes the faults in turn, one at each step. Soak tries each fault at each step.
func TestAnUpgradeMigratesOnceWithAFaultAtEachStep(t *testing.T) {
	tier.Long(t, "upgrades")
	for _, story := range upgradeStories {
		t.Run(story.name, func(t *testing.T) {
			steps := story.play(t, nil, 0)
			for step := 1; step <= steps; step++ {
				for i, fault := range upgradeFaults {
					if i == step%len(upgradeFaults) || tier.In("upgrades") {
						t.Run(fmt.Sprintf("step %d, %s", step, fault.name), func(t *testing.T) { story.play(t, fault.do, step) })
					}
				}
			}
		})
	}
}
