package days

import (
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// knownSeeds have each found a fault. They end soon after the hour at which it showed.
var knownSeeds = []struct {
	seed  uint64
	hours int
}{
	{14, 12},  // G1, G4: a hook holds canaries that never served, and all old workers are protected
	{28, 10},  // G1, G2: alarms ask while a removed worker ends its task
	{119, 18}, // G2: a window ends beside an alarm without rules
	{25, 17},  // G3: a scale-in finds no other instance than a protected canary
	{10, 11},  // G3: a canary that has protected itself is withdrawn
	{21, 17},  // G3: a protected worker reaches its lifetime
	{11, 10},  // G4: the workers of a good version exit with 0 after some tasks
	{27, 7},   // G5: one apply adds hooks and removes instances
	{4, 12},   // G6: both instances fail their checks
	{22, 47},  // G4, G6: protected surplus takes the surge; a warm instance replaces one of two that fail
	{15, 8},   // G7: a bad version is deployed at size 0

	{5003, 15}, // G7: launches of single-use workers hide the protection that holds a deploy
	{6001, 8},  // G9: launch jobs succeed while no node leads, and their timeout passes
	{8217, 35}, // G3: a worker protects itself, and its launch times out while the provider refuses all calls
	{8220, 10}, // G4: an alarm takes the only worker, which is the canary
	{8239, 10}, // G4: a bad version is deployed while the only single-use worker launches
	{8301, 20}, // G3: a hook holds a worker that has never served, and its host falls silent

	{300000, 9}, // G7: a hook prolongs a scale-in, whose cooldown holds the next
	{300008, 2}, // G4: the provider refuses all calls between two listings, just before a bake time ends
	{500007, 9}, // G4: a refresh is repeated under the alarm that has rolled it back
}

func TestKnownSeedsKeepThePromises(t *testing.T) {
	tier.Long(t)
	for _, known := range knownSeeds {
		runSeed(t, known.seed, time.Duration(known.hours)*time.Hour)
	}
}

// knownRoomSeeds have each found a fault. They end soon after the minute at which it showed.
var knownRoomSeeds = []struct {
	seed    uint64
	minutes int
}{
	{1, 15},   // a drain moves workers onto the database's host
	{2, 30},   // a job and a deploy overfill a host, although one can be rented
	{4, 15},   // workers exceed their reservation; a host is lost while another is short of memory
	{5, 40},   // a wake meets full hosts, and workers above their floor hold up a drain
	{8, 10},   // workers were measured idle, and a site is deployed under their backlog
	{36, 62},  // a second place takes the host that was rented for growth
	{110, 12}, // workers with limits fill the database's host
}

func TestKnownSeedsKeepThePromiseOfRoom(t *testing.T) {
	tier.Long(t)
	for _, known := range knownRoomSeeds {
		runRoomSeed(t, known.seed, time.Duration(known.minutes)*time.Minute)
	}
}

// knownSiteSeeds have each found a fault. They end with the deploy at which it showed.
var knownSiteSeeds = []struct {
	seed    uint64
	deploys int
}{
	{1, 1}, // a bad version is applied at size 0
	{4, 1}, // no visitor meets a bad version
}

func TestKnownSeedsKeepThePromiseOfDeploysOnQuietSites(t *testing.T) {
	tier.Long(t)
	for _, known := range knownSiteSeeds {
		runSiteSeed(t, known.seed, known.deploys)
	}
}
