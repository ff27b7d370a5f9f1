// Package rpctest runs the whole API for tests: nodes that share a log without Raft,
// with all services over gRPC and HTTP, and a platform that responds at once.
package rpctest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// Cluster is nodes that share a log without Raft: the leader's writer applies each
// entry on all of them at once.
type Cluster struct {
	t  testing.TB
	mu sync.Mutex // the writer

	Nodes []*Node
	Index uint64       // of the last entry
	Now   atomic.Int64 // replicated time, in microseconds
	Ahead atomic.Int64 // of replicated time over the wall clock, a Duration
	// Waiting counts the calls of Node.Do that wait for the writer.
	Waiting atomic.Int64
	// Broken makes Node.Do fail without doing anything.
	Broken atomic.Pointer[error]

	leader  atomic.Pointer[Node]
	term    uint64
	counter uint64 // of ids

	isVirtual bool // see StartInBubble
}

// Start starts nodes n1, n2, …; n1 leads.
func Start(t testing.TB, nodes int, configure ...func(*Config)) *Cluster {
	t.Helper()
	c := &Cluster{t: t, term: 1}
	c.Now.Store(int64(autoscaling.TimeOf(time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC))))
	c.start(nodes, configure)
	return c
}

// StartInBubble is Start for days of virtual time. Replicated time is the bubble's, and the API's background work,
// which wakes several times a second, does not run. So there are no watches.
func StartInBubble(t testing.TB, nodes int, configure ...func(*Config)) *Cluster {
	t.Helper()
	c := &Cluster{t: t, term: 1, isVirtual: true}
	c.start(nodes, configure)
	return c
}

func (c *Cluster) start(nodes int, configure []func(*Config)) {
	c.t.Helper()
	for i := range nodes {
		c.Nodes = append(c.Nodes, newNode(c, fmt.Sprintf("n%d", i+1)))
	}
	c.leader.Store(c.Nodes[0])
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		for _, n := range c.Nodes {
			if n.ID == address {
				return n.Dial(ctx)
			}
		}
		return nil, fmt.Errorf("no node at %q", address)
	}
	for _, n := range c.Nodes {
		n.start(configure, dial)
	}
	c.Do(func(tx *fsm.Tx) error {
		tx.PutCluster(&autoscaling.Cluster{ID: tx.NewUID(), Name: "main", Incarnation: tx.NewUID(), CreateTime: tx.Now()})
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		return nil
	})
}

// now returns replicated time.
func (c *Cluster) now() autoscaling.Time {
	if c.isVirtual {
		return autoscaling.TimeOf(time.Now())
	}
	return autoscaling.Time(c.Now.Load())
}

// Do runs a function on the writer, as the scheduler would.
func (c *Cluster) Do(fn func(*fsm.Tx) error) {
	c.t.Helper()
	if err := c.write(c.leader.Load(), fn); err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cluster) write(n *Node, fn func(*fsm.Tx) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leader.Load() != n {
		return autoscaling.Errorf(autoscaling.NoLeader, "%s does not lead", n.ID)
	}
	if broken := c.Broken.Load(); broken != nil {
		return *broken
	}
	c.Now.Add(1000)
	batch := n.machine.Begin(c.term, c.now(), ids{c})
	err := batch.Run(fn)
	if batch.Empty() {
		n.machine.Discard()
		return err
	}
	entry, sealErr := batch.Seal()
	if sealErr != nil {
		c.t.Error(sealErr)
		return err
	}
	c.Index++
	for _, m := range c.Nodes {
		m.machine.Apply(&raft.Log{Index: c.Index, Term: c.term, Type: raft.LogCommand, Data: entry})
		m.applied.Store(c.Index)
	}
	return err
}

// ids are counted, so that golden files can hold them.
type ids struct{ c *Cluster }

func (i ids) UID() autoscaling.UID {
	i.c.counter++
	return autoscaling.UID(fmt.Sprintf("00000000-0000-7000-8000-%012x", i.c.counter))
}

func (i ids) InstanceID() autoscaling.InstanceID {
	i.c.counter++
	return autoscaling.InstanceID(fmt.Sprintf("i-%017x", i.c.counter))
}

// Lead makes another node the leader; nil none.
func (c *Cluster) Lead(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.term++
	for _, n := range c.Nodes {
		n.machine.Discard()
	}
	c.leader.Store(n)
}

// Emit appends events of a group.
func (c *Cluster) Emit(namespace, group string, n int) {
	c.Do(func(tx *fsm.Tx) error {
		for range n {
			tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, Namespace: namespace, GroupID: group, Message: "m"})
		}
		return nil
	})
}

// ServeAll takes the new instances of group "web" into service, as the scheduler
// would, and ends the activities that waited for them.
func (c *Cluster) ServeAll() {
	c.Do(func(tx *fsm.Tx) error {
		g := tx.GroupByID("default", "web")
		for i := range tx.Instances(g.UID) {
			for _, s := range []autoscaling.InstanceState{autoscaling.Pending, autoscaling.PendingProceed, autoscaling.InService} {
				if tx.Instance(g.UID, i.ID).State.CanBecome(s) {
					next := *tx.Instance(g.UID, i.ID)
					next.State, next.StateTime, next.Served = s, tx.Now(), s == autoscaling.InService
					next.Health = autoscaling.HealthHealthy
					tx.PutInstance(&next)
				}
			}
		}
		for a := range tx.RunningActivities(g.UID) {
			ended := *a
			ended.Status, ended.EndTime = autoscaling.ActivitySuccessful, tx.Now()
			tx.PutActivity(&ended)
		}
		return nil
	})
}

// Operations returns the operations that the nodes call.
func (c *Cluster) Operations() control.Operations { return control.Operations{Platform: platform{}} }

// Drive completes the steps of all instances, as a platform without faults would, until
// nothing moves. Instances that wait for a person or a hook stay as they are.
func (c *Cluster) Drive() {
	for before := uint64(0); before != c.Index; {
		before = c.Index
		v := c.leader.Load().View()
		for g := range v.Groups("") {
			for i := range v.Instances(g.UID) {
				c.Do(func(tx *fsm.Tx) error {
					if i := tx.Instance(g.UID, i.ID); i != nil && !i.State.Final() {
						controltest.Answer(tx, c.Operations(), i)
						return nil
					}
					return nil
				})
			}
		}
	}
}

// Decide writes what one pass of the scheduler decides.
func (c *Cluster) Decide() {
	c.Do(func(tx *fsm.Tx) error { return controltest.Decide(tx, c.Operations()) })
}

// AddHosts records host h1 of the provider "sim", and h2, which the provider no longer reports.
func (c *Cluster) AddHosts() {
	c.Do(func(tx *fsm.Tx) error {
		for _, id := range []string{"h1", "h2"} {
			tx.PutHost(&autoscaling.Host{
				Provider: "sim", ID: id, Zone: "a", Capacity: autoscaling.Resources{CPUMillis: 1000}, Missing: id == "h2",
			})
		}
		return nil
	})
}

// GiveUp makes all deliveries under way dead letters, as a day without a response would.
func (c *Cluster) GiveUp() {
	c.Do(func(tx *fsm.Tx) error {
		for t := range tx.NotificationTargets("") {
			for d := range tx.Deliveries(t.UID) {
				dead := *d
				dead.State, dead.Attempts, dead.LastError, dead.EndTime = autoscaling.DeliveryDead, 3, "503 Service Unavailable", tx.Now()
				tx.PutDelivery(&dead)
			}
		}
		return nil
	})
}
