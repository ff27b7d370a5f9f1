package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestNodesAreExchangedOneByOne upgrades the nodes of a running cluster, with the leader last.
func TestNodesAreExchangedOneByOne(t *testing.T) {
	tier.Real(t, "upgrades")
	withEach(t, func(t *testing.T, from *release) { exchangeOneByOne(t, from, [3]int{1, 2, 0}) }, rollingReleases...)
}

func TestNodesAreExchangedInTheOtherOrders(t *testing.T) {
	tier.Soak(t, "upgrades")
	t.Parallel()
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {2, 0, 1}, {2, 1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			t.Parallel()
			exchangeOneByOne(t, released, order)
		})
	}
}

// exchangeOneByOne upgrades the nodes in an order, in which 0 is the first leader, while clients write and desired moves
// about. Before the last node, one returns to the release and is upgraded again.
func exchangeOneByOne(t *testing.T, from *release, order [3]int) {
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
	w.transfer(w.Nodes[0])
	h := w.callRegister("register", 2, 1)
	moving, stop := context.WithCancel(t.Context())
	var mover sync.WaitGroup
	defer mover.Wait()
	defer stop()
	mover.Go(func() { w.moveDesired(moving, rand.New(rand.NewPCG(1, 1))) })

	first, second, last := w.Nodes[order[0]], w.Nodes[order[1]], w.Nodes[order[2]]
	w.exchange(first, next)
	w.exchange(second, next)
	w.statusHas(last, fmt.Sprintf("state level %d (", from.level))
	if out, code := w.asctl("cluster", "finalize-upgrade"); code != 4 {
		t.Errorf("finalize-upgrade while versions differ: exit code %d, want 4: %s", code, out)
	}
	w.exchange(first, old)
	w.exchange(first, next)
	w.exchange(last, next)
	w.statusHas(last, fmt.Sprintf("state level %d (", fsm.StateLevel))
	w.expectDone("cluster", "finalize-upgrade")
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
	w.refusesToStart(w.Followers(w.leader())[0], old,
		fmt.Sprintf("the cluster's state has level %d, and this version of asserver knows level %d", fsm.StateLevel, from.level))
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
