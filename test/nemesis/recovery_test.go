package nemesis_test

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// takeoverGrace is longer than a new leader waits before it replaces lost machines.
const takeoverGrace = 13 * time.Second

// TestNodesLeftBehindByARecoveryMakeNoMachines recovers a cluster from one node, again and again. Each time the other two
// return with their old data and elect a leader, whose machines are all gone.
func TestNodesLeftBehindByARecoveryMakeNoMachines(t *testing.T) {
	tier.Real(t, "nemesis")
	t.Parallel()
	l := newLane(t, 10, 3, inTheClear, rand.New(rand.NewPCG(*nemesisSeed, 10)))
	l.startAll()
	all := l.newCallers()
	intents := 2
	all.scale(2)
	for round := 0; !l.Failed() && (round == 0 || time.Since(l.begin)+3*takeoverGrace < *nemesisTime); round++ {
		l.each((*nodes.Node).Kill)
		i := l.another()
		kept := l.Nodes[i]
		l.step("%s is recovered", kept.ID)
		alone := l.recoverFrom(kept)
		size := 1 + l.random.IntN(4)
		alone.scale(0)
		alone.scale(int32(size))
		intents += size

		cut := round%2 == 0 // then only the providers can tell the others
		l.step("the others return; cut off: %v", cut)
		if cut {
			l.network.isolate(i, len(l.Nodes))
		}
		l.start()
		for _, n := range l.Followers(kept) {
			l.awaitStatus(n, "CLUSTER_REPLACED")
		}
		time.Sleep(takeoverGrace)
		old := l.only(l.Followers(kept)...)
		if err := old.setDesired(9); status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "was replaced") {
			l.Errorf("a change in the replaced cluster: %v", err)
		}
		l.network.heal()
		l.awaitStatus(kept, "REPLACED_NODES_RUNNING")
		alone.scale(int32(size + 1))
		intents++

		l.step("the others are wiped")
		for _, n := range l.Followers(kept) {
			l.forgets(n, l.wipe)
		}
		l.start()
		l.awaitWhole()
		all.checkMachines()
		if made, _, _ := l.machines(); len(made) != intents {
			l.Errorf("%d machines were made for %d intents", len(made), intents)
		}
	}
}

// recoverFrom continues the cluster from the data of a stopped node, adopts the machines, and returns callers of that node.
func (l *lane) recoverFrom(n *nodes.Node) *callers {
	var peers []string
	for _, p := range l.Nodes {
		peers = append(peers, p.ID+"="+p.Raft)
	}
	command := exec.Command(asserver, "recover", "--yes", "--data-dir", n.Data, "--peers", strings.Join(peers, ","))
	if out, err := command.CombinedOutput(); err != nil {
		l.Fatalf("recover: %v: %s", err, out)
	}
	c := l.only(n)
	c.l.startAll()
	c.must("adopt", func(ctx context.Context, _ int, _ string) error {
		_, err := pb.NewClusterServiceClient(l.conns[n]).ConfirmRestore(ctx, &pb.ConfirmRestoreRequest{Machines: pb.ConfirmRestoreRequest_ADOPT})
		return err
	})
	return c
}

// only returns callers that know no other nodes than these.
func (l *lane) only(some ...*nodes.Node) *callers {
	part, cluster := *l, *l.Cluster
	part.Cluster, cluster.Nodes = &cluster, some
	return &callers{l: &part}
}

func (c *callers) setDesired(size int32) error {
	return c.settle(func(ctx context.Context, node int, request string) error {
		_, err := c.groups(0, node).SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: fleet, DesiredCapacity: &size, RequestId: request})
		return err
	})
}

// scale resizes the fleet and waits until it has that size.
func (c *callers) scale(size int32) {
	if err := c.setDesired(size); err != nil {
		c.l.Fatalf("resize to %d: %v", size, err)
	}
	c.awaitSettled(fleet)
}

// awaitStatus waits until the cluster's status at a node has the text.
func (l *lane) awaitStatus(n *nodes.Node, text string) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var s json.RawMessage
	for n.Get(ctx, "/v1/cluster", &s) != nil || !strings.Contains(string(s), text) {
		if ctx.Err() != nil {
			l.Fatalf("the status of %s lacks %s: %s\n%s", n.ID, text, s, l.tail(n, 25))
		}
		time.Sleep(100 * time.Millisecond)
	}
}
