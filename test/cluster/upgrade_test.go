package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestNodesAreExchangedOneByOne upgrades the nodes of a running cluster, takes them back and upgrades them again, each
// time in another order, while clients write and desired moves about. In soak it does so in every order with the last
// release. Then it finalizes the upgrade.
func TestNodesAreExchangedOneByOne(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, exchangeOneByOne, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, released)
}

func exchangeOneByOne(t *testing.T, from *release) {
	// The clients write as fast as the majority commits. A node with the race detector could not catch up with that.
	old, next := from.binary(t, "asserver"), asserver()
	o := nodes.Options{Binary: old, Dir: t.TempDir(), Size: 3, Providers: processProviders()}
	if err := o.UseCertificates(); err != nil {
		t.Fatal(err)
	}
	w := start(t, o)
	w.useAdminCertificate()
	w.createConfiguration(webConfiguration())
	w.createGroup("web", webGroup(2))
	w.awaitSettled("web", 2)
	w.exchange(w.Nodes[0], next)
	w.transfer(w.Nodes[0])
	w.tellsNewNoteInWords(w.Nodes[1])
	h := w.callRegister("register", 2, 1)
	moving, stop := context.WithCancel(t.Context())
	var mover sync.WaitGroup
	mover.Go(func() { w.moveDesired(moving, rand.New(rand.NewPCG(1, 1))) })

	turns, orders := [2]string{next, old}, [][]int{{0, 1, 2}, {2, 1, 0}, {1, 0, 2}}
	if tier.In("upgrades") && from == released {
		orders = append(orders, []int{0, 2, 1}, []int{1, 2, 0}, []int{2, 0, 1}, []int{0, 1, 2})
	}
	for turn, order := range orders {
		for _, i := range order {
			w.exchange(w.Nodes[i], turns[turn%2])
		}
	}
	stop()
	mover.Wait()
	h.end()

	w.awaitSettled("web", w.group("web").GetDesiredCapacity())
	w.checkOutside("web")
	for id := range w.machines() {
		if n := w.starts(id); n > 1 {
			t.Errorf("%s started %d times", id, n)
		}
	}
	dynamic := []string{"configuration", "create", "dynamic", "--provider", "local", "--port", "8080", "--provider-config", `{"port": "dynamic"}`, "--", webapp()}
	if from.level < 2 {
		if out, code := w.asctl(dynamic...); code == 0 || !strings.Contains(out, "needs state level 2") {
			t.Errorf("a dynamic port before the upgrade is finalized: exit %d: %s", code, out)
		}
	}
	w.statusHas(w.leader(), fmt.Sprintf("state level %d (", from.level))
	w.expectDone("cluster", "finalize-upgrade")
	w.expectDone(dynamic...)
	w.refusesToStart(w.Followers(w.leader())[0], old,
		fmt.Sprintf("the cluster's state has level %d, and this version of asserver knows level %d", fsm.StateLevel, from.level))
}

// tellsNewNoteInWords lets an instance exit with status 0, whose note came with state level 4, and reads the event at
// a node of a release. The instance is a new one, because only the node that has started a process learns its status.
func (w *world) tellsNewNoteInWords(older *nodes.Node) {
	w.Helper()
	earlier := w.processes()
	w.setDesired("web", 3)
	w.awaitSettled("web", 3)
	request := &pb.WatchEventsRequest{AfterIndex: w.feed.last()}
	for id, pids := range w.processes() {
		if earlier[id] != nil {
			continue
		}
		if err := syscall.Kill(pids[0], syscall.SIGTERM); err != nil {
			w.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(w.Context(), patience)
	defer cancel()
	events, err := pb.NewEventServiceClient(w.conns[older]).WatchEvents(ctx, request)
	var e *pb.Event
	for err == nil && !strings.Contains(e.GetMessage(), "unhealthy (PROVIDER)") {
		e, err = events.Recv()
	}
	if !strings.Contains(e.GetMessage(), "the machine ended: ") {
		w.Errorf("%s tells of the end: %q, %v", older.ID, e.GetMessage(), err)
	}
}

// exchange restarts a node with another binary, and waits until the next one may follow.
func (w *world) exchange(n *nodes.Node, binary string) {
	w.Helper()
	n.Stop()
	n.Exchange(binary)
	w.begin(n)
	w.eventually("the next node may be exchanged", func() error {
		if out, code := w.asctl("cluster", "upgrade-check"); code != 0 {
			return errors.New(out)
		}
		return nil
	})
}

// refusesToStart checks that the node ends with the text in its log if it runs the binary.
func (w *world) refusesToStart(n *nodes.Node, binary, text string) {
	w.Helper()
	w.broken = append(w.broken, n)
	n.Stop()
	n.Exchange(binary)
	w.begin(n)
	w.eventually(n.ID+" ends", func() error {
		if n.Running() {
			return errors.New("it runs")
		}
		return nil
	})
	if log, err := os.ReadFile(n.LogFile()); err != nil || !strings.Contains(string(log), text) {
		w.Errorf("the log of %s lacks %q: %v", n.ID, text, err)
	}
}
