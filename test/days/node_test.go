package days

import (
	"context"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/scheduler"
)

// shippingPace stretches the heartbeats with which the leader copies its samples to the other nodes.
const shippingPace = 120

// intervals are those of the scheduler's polls. No duration of scaling changes.
var intervals = scheduler.Limits{
	ObserveInterval: 10 * time.Second, UsageInterval: 20 * time.Second, AlarmInterval: 10 * time.Second,
	QueryInterval: 30 * time.Second, PoolInterval: time.Minute, WaitInterval: time.Minute, RewriteEvery: time.Hour,
}

const bootstrapSecret = "the secret for the first token"

// node is a server with its API, its samples and its scheduler, put together as package server does.
type node struct {
	*rpctest.Node
	all       *servers
	isDown    atomic.Bool
	shipper   *metrics.Shipper
	scheduler *scheduler.Scheduler
}

// equipment gives a node's scheduler its providers, its platform and its intervals.
type equipment func(*scheduler.Config)

func (d *days) equip(c *scheduler.Config) {
	c.Operations.Platform = platform{c.Samples}
	c.Limits = intervals
	c.Compute = map[string]providers.Compute{"cloud": jobCloud{cloud{d}}}
	c.MetricSources = map[string]providers.MetricSource{"queue": queueSource{d}, secondQueue: queueSource{d}}
}

// addNode completes the configuration of a node's API.
func (s *simulation) addNode(config *rpctest.Config, equip equipment) {
	n := &node{Node: config.Node.(*rpctest.Node), all: &s.servers}
	s.nodes = append(s.nodes, n)
	samples := metrics.NewStore(n.Now, func(group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
		return n.View().AlarmTasks(group)
	})
	n.shipper = metrics.NewShipper(metrics.ShipperConfig{
		Node: n.ID, Boot: n.ID, Store: samples, Carrier: n, Now: n.Now, Pace: shippingPace,
		Keep: func(group autoscaling.UID) bool { return n.View().Group(group) != nil },
	})
	settings := scheduler.Config{Writer: n, State: n, Now: n.Now, Samples: samples, Measured: n.shipper.PutMeasured}
	settings.Operations.Ownership.AccessControl = true
	equip(&settings)
	var err error
	n.scheduler, err = scheduler.New(settings)
	s.must(err)
	config.Auth = rpc.Auth{Enabled: true, Secret: func() string { return bootstrapSecret }}
	config.V1.Operations = settings.Operations
	config.V1.Operations.Floor = n.scheduler.Floor
	config.V1.Samples = n.shipper
	config.V1.ContainerProviders = []string{"cloud"}
	config.V1.HostProviders = []string{"cloud"}
	config.V1.Busy = n.scheduler
	config.V1.Rules = n.scheduler
	config.V1.Objection = n.scheduler.AlarmObjection
}

// lead starts the work of a term, and returns the function that ends it.
func (n *node) lead(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	ship := n.shipper.Lead(n.Term())
	running.Go(func() { ship(ctx) })
	running.Go(func() {
		if err := n.scheduler.Run(ctx, n.Term()); err != nil {
			t.Error(err)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (n *node) Term() uint64 { return n.all.term.Load() }

func (n *node) Others() (ids []string) {
	for _, other := range n.all.nodes {
		if other != n {
			ids = append(ids, other.ID)
		}
	}
	return ids
}

func (n *node) SendParcel(_ context.Context, id string, parcel []byte, _ time.Duration) ([]byte, error) {
	for _, other := range n.all.nodes {
		if other.ID == id && !other.isDown.Load() {
			return other.shipper.Receive(n.ID, parcel), nil
		}
	}
	return nil, fmt.Errorf("node %s is down", id)
}
