package rpctest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rest"
	"github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/sys/requestlog"
)

// Config is the configuration of a node's API, which a test may change.
type Config struct {
	rpc.Config
	V1   v1.Config
	REST rest.Config
}

// Node is a node of a Cluster, with its API. It implements rpc.Node.
type Node struct {
	ID      string
	Server  *rpc.Server
	HTTP    http.Handler
	Conn    *grpc.ClientConn // of a client
	Samples *Samples
	// Requests are those of the node's built-in balancers.
	Requests *requestlog.Log
	// Pretends makes the node believe in this leader.
	Pretends  atomic.Pointer[rpc.Leader]
	Transfers atomic.Pointer[string] // to which leadership was transferred last
	// Age is how long ago the node has heard from the leader, as a time.Duration; 0: 7 ms.
	Age atomic.Int64
	// LeaderLevel makes the node believe that the leader knows only this state level; 0: the newest.
	LeaderLevel atomic.Int32
	// Loading takes the node's state away, as if it had not loaded it yet.
	Loading atomic.Bool

	cluster *Cluster
	machine *fsm.Machine
	applied atomic.Uint64
	listen  *bufconn.Listener
}

func newNode(c *Cluster, id string) *Node {
	n := &Node{cluster: c, ID: id, machine: fsm.NewMachine(), listen: bufconn.Listen(1 << 20), Samples: &Samples{}}
	n.Requests = requestlog.New(time.Unix(1, 0))
	n.machine.CheckKeys()
	return n
}

// start starts the node's API; it ends with the test.
func (n *Node) start(configure []func(*Config), dial func(context.Context, string) (net.Conn, error)) {
	t := n.cluster.t
	registry := prometheus.NewRegistry()
	cfg := Config{
		Config: rpc.Config{
			Node: n, Registerer: registry, LeaderWait: 500 * time.Millisecond, TokenWait: 10 * time.Millisecond,
			DialOptions: []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(dial)},
		},
		V1:   v1.Config{Operations: n.cluster.Operations(), Samples: n.Samples, Registerer: registry},
		REST: rest.Config{Gatherer: registry},
	}
	cfg.V1.NodeID = n.ID
	cfg.V1.Operations.Compare = v1.Compare
	cfg.V1.Requests = n.Requests
	for _, f := range configure {
		f(&cfg)
	}
	var err error
	if n.Server, err = rpc.New(cfg.Config); err != nil {
		t.Fatal(err)
	}
	v1.Register(n.Server, cfg.V1)
	if n.HTTP, err = rest.New(n.Server, cfg.REST); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	if !n.cluster.isVirtual {
		running.Go(func() { _ = n.Server.Run(ctx) })
	}
	running.Go(func() { _ = n.Server.GRPC().Serve(n.listen) })
	n.Conn, err = grpc.NewClient("passthrough:///"+n.ID, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(dial))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = n.Conn.Close()
		cancel()
		n.Server.GRPC().Stop()
		n.Server.Close()
		running.Wait()
	})
}

// Dial connects to the node's gRPC server.
func (n *Node) Dial(ctx context.Context) (net.Conn, error) { return n.listen.DialContext(ctx) }

// Instances returns the instances of group "web", by id.
func (n *Node) Instances() []*autoscaling.Instance {
	v := n.View()
	var all []*autoscaling.Instance
	for i := range v.Instances(v.GroupByID("default", "web").UID) {
		all = append(all, i)
	}
	return all
}

func (n *Node) Do(ctx context.Context, fn func(*fsm.Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	n.cluster.Waiting.Add(1)
	defer n.cluster.Waiting.Add(-1)
	return n.cluster.write(n, fn)
}

func (n *Node) DoEach(ctx context.Context, fns []func(*fsm.Tx) error) []error {
	errs := make([]error, len(fns))
	for i, fn := range fns {
		errs[i] = n.Do(ctx, fn)
	}
	return errs
}

func (n *Node) View() fsm.View {
	if n.Loading.Load() {
		return fsm.NewMachine().View()
	}
	return n.machine.View()
}

func (n *Node) LinearizableView(context.Context) (fsm.View, error) {
	if n.cluster.leader.Load() != n {
		return fsm.View{}, autoscaling.Errorf(autoscaling.NoLeader, "%s does not lead", n.ID)
	}
	return n.machine.View(), nil
}

func (n *Node) Applied() (uint64, time.Duration) {
	if n.cluster.leader.Load() == n {
		return n.applied.Load(), 0
	}
	return n.applied.Load(), cmp.Or(time.Duration(n.Age.Load()), 7*time.Millisecond)
}

func (n *Node) Now() autoscaling.Time        { return n.cluster.now() }
func (n *Node) Subscribe() *fsm.Subscription { return n.machine.Subscribe() }

func (n *Node) Leader() rpc.Leader {
	if l := n.Pretends.Load(); l != nil {
		return *l
	}
	l := n.cluster.leader.Load()
	if l == nil {
		return rpc.Leader{}
	}
	return rpc.Leader{ID: l.ID, GRPCAddress: l.ID, Self: l == n}
}

func (n *Node) KnownLevel(string) int32 { return cmp.Or(n.LeaderLevel.Load(), fsm.StateLevel) }

func (n *Node) TransferLeadership(_ context.Context, id string, dryRun bool) error {
	if id != "" && !slices.ContainsFunc(n.cluster.Nodes, func(m *Node) bool { return m.ID == id }) {
		return &autoscaling.Error{
			Reason: autoscaling.NotFound, Message: fmt.Sprintf("node %q does not exist", id), Resource: "nodes/" + id,
		}
	}
	if !dryRun {
		n.Transfers.Store(&id)
	}
	return nil
}

// SetTime sets replicated time back by Cluster.Ahead.
func (n *Node) SetTime(
	ctx context.Context, _, dryRun bool, set func(*fsm.Tx, autoscaling.Time),
) (before, after autoscaling.Time, err error) {
	before = n.Now()
	after = before.Add(-time.Duration(n.cluster.Ahead.Load()))
	if dryRun || before == after {
		return before, after, nil
	}
	err = n.Do(ctx, func(tx *fsm.Tx) error { set(tx, after); return nil })
	n.cluster.Now.Store(int64(after))
	n.cluster.Ahead.Store(0)
	return before, after, err
}

// ChangeNode records the change in the node's record.
func (n *Node) ChangeNode(ctx context.Context, c autoscaling.NodeChange) error {
	if c.DryRun {
		return nil
	}
	return n.Do(ctx, func(tx *fsm.Tx) error {
		tx.PutNode(&autoscaling.Node{ID: c.ID, RaftAddress: c.Address, Wish: c.Wish})
		return nil
	})
}

// FinalizeUpgrade has nothing to wait for, since the state has the newest level.
func (n *Node) FinalizeUpgrade(context.Context) error { return nil }

func (n *Node) ReplaceState(ctx context.Context, replace fsm.Replacement) error {
	next, finish, err := replace(n.View(), n.Now(), ids{n.cluster})
	if err != nil {
		return err
	}
	if err := next.Stage(func(fn func(*fsm.Tx) error) error { return n.Do(ctx, fn) }); err != nil {
		return err
	}
	return n.Do(ctx, func(tx *fsm.Tx) error {
		tx.ReplaceState()
		return finish(tx)
	})
}

func (n *Node) Status() autoscaling.ClusterStatus {
	s := autoscaling.ClusterStatus{
		TimeAhead: time.Duration(n.cluster.Ahead.Load()), ClusterID: "c", Term: n.cluster.term,
		CommitIndex: n.applied.Load(), Warnings: []string{"clocks differ"}, MayLose: (len(n.cluster.Nodes) - 1) / 2,
		StateLevel: n.View().StateLevel().Level,
	}
	if leader := n.cluster.leader.Load(); leader != nil {
		s.Leader = leader.ID
	}
	for _, m := range n.cluster.Nodes {
		s.Nodes = append(s.Nodes, autoscaling.NodeStatus{
			ID: m.ID, Voter: true, Health: autoscaling.NodeHealthy,
			GRPCAddress: m.ID, HTTPAddress: m.ID + ":7480", RaftAddress: m.ID + ":7490",
			AppliedIndex: m.applied.Load(), LastContact: time.Unix(1, 0), Version: "test", StateLevel: fsm.StateLevel,
		})
	}
	return s
}
