package cluster_test

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

var (
	wipedRuns = flag.Int("wiped.runs", 10, "how often TestTheOldLeaderBringsAllWritesBack runs")
	wipedLoad = flag.Int("wiped.load", runtime.GOMAXPROCS(0), "how many threads it keeps busy meanwhile")
)

const (
	// wipedClusters is how many runs are under way at a time. They mostly wait, so -parallel would allow too few.
	wipedClusters = 5
	// slowRecovery is from when on an answer counts as slow, and noRecovery when none is expected any more.
	slowRecovery = 30 * time.Second
	noRecovery   = 2 * time.Minute
)

// One follower is down while the leader and the other one acknowledge writes. Then the leader is killed, and the other
// follower is wiped. The followers must not lead, and the leader must bring all writes back, also on a busy machine.
// A failure starts with its kind: WRONG LEADER, LOST WRITE, SLOW ANSWER or NO ANSWER.
func TestTheOldLeaderBringsAllWritesBack(t *testing.T) {
	tier.Soak(t, "wiped-node")
	keepBusy(t, *wipedLoad)
	var lanes sync.WaitGroup
	for lane := range wipedClusters {
		lanes.Go(func() {
			for n := lane; n < *wipedRuns; n += wipedClusters {
				t.Run(fmt.Sprint("run ", n+1), wipeAFollower)
			}
		})
	}
	lanes.Wait()
}

// keepBusy uses as many processors until the test ends.
func keepBusy(t *testing.T, threads int) {
	ctx := t.Context()
	var busy sync.WaitGroup
	t.Cleanup(busy.Wait)
	for range threads {
		busy.Go(func() {
			block := make([]byte, 64<<10)
			for ctx.Err() == nil {
				block[0] = sha256.Sum256(block)[0]
			}
		})
	}
}

func wipeAFollower(t *testing.T) {
	w := newForgetful(t)
	written := []string{"first"}
	w.mustPut(w.Nodes[0], "first")
	w.votesAgain()
	behind := w.Followers(w.awaitLeader())[0]
	behind.Stop()
	leader := w.awaitLeader()
	wiped := w.Followers(leader)[0]
	for n := range 5 {
		id := fmt.Sprint("c", n)
		w.mustPut(leader, id)
		written = append(written, id)
	}
	wiped.Stop()
	leader.Kill()
	w.wipe(wiped)
	t.Logf("%s led, %s is behind, %s is wiped", leader.ID, behind.ID, wiped.ID)

	w.run(wiped)
	w.run(behind)
	w.neitherLeads(behind, wiped)
	w.warns(wiped, fmt.Sprintf("%s has it; %s lost it; %s cannot be reached", behind.ID, wiped.ID, leader.ID))

	w.run(leader)
	w.answersWith(written, behind, leader, wiped)
	w.votesAgain()
	leader.Kill()
	w.answersWith(written, wiped, behind) // from their own copies
}

func (w forgetful) awaitLeader() *nodes.Node {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), patience)
	defer cancel()
	leader, err := w.Leader(ctx)
	if err != nil {
		w.Fatalf("NO ANSWER: %v", err)
	}
	return leader
}

// neitherLeads watches the nodes for several election timeouts, which count from when all of them respond.
func (w forgetful) neitherLeads(list ...*nodes.Node) {
	w.Helper()
	check := func() {
		for _, n := range list {
			var status nodes.Status
			w.eventually("NO ANSWER from "+n.ID, func() error { return n.Get(w.Context(), "/v1/cluster", &status) })
			if status.Leader == n.ID {
				w.Fatalf("WRONG LEADER: %s leads without the acknowledged writes", n.ID)
			}
			if w.put(n, "forgetful") == nil {
				w.Fatalf("WRONG LEADER: %s acknowledged a change", n.ID)
			}
		}
	}
	check()
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		check()
	}
}

// answersWith lists the configurations through each node. The read is linearizable, so the first answer must be
// complete. Only requests that fail are repeated.
func (w forgetful) answersWith(written []string, list ...*nodes.Node) {
	w.Helper()
	start := time.Now()
	for _, n := range list {
		found, err := w.configurations(n)
		for err != nil {
			if time.Since(start) > noRecovery {
				w.Fatalf("NO ANSWER from %s in %s, so it is unknown whether writes are lost: %v", n.ID, noRecovery, err)
			}
			time.Sleep(50 * time.Millisecond)
			found, err = w.configurations(n)
		}
		for _, id := range written {
			if !slices.Contains(found, id) {
				w.Fatalf("LOST WRITE: %s was acknowledged, but %s answers with %v", id, n.ID, found)
			}
		}
	}
	took := time.Since(start).Round(time.Millisecond)
	w.Logf("%d nodes answered with all writes after %s", len(list), took)
	if took > slowRecovery {
		w.Errorf("SLOW ANSWER: no write is lost, but the answers took more than %s", slowRecovery)
	}
}

func (w forgetful) configurations(n *nodes.Node) (ids []string, err error) {
	var answer struct{ Configurations []struct{ Name string } }
	err = n.GetWithin(w.Context(), slowRecovery, "/v1/namespaces/default/configurations", &answer)
	for _, c := range answer.Configurations {
		ids = append(ids, path.Base(c.Name))
	}
	return ids, err
}
