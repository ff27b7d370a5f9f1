package virtual

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler"
)

// run is one run of a node's process, with its scheduler and its connections.
type run struct {
	w    *World
	node string
	log  hclog.Logger
	gate gate

	once      sync.Once
	state     *cluster.Node // valid once built
	scheduler *scheduler.Scheduler
	samples   *metrics.Store
	shipper   *metrics.Shipper
	err       error

	witness *scheduler.Witness
	end     context.CancelFunc // of the witness
}

func newRun(w *World, node string, log hclog.Logger) *run {
	r := &run{w: w, node: node, log: log}
	r.gate.init()
	r.witness = scheduler.NewWitness(map[string]providers.Compute{CloudName: compute{r}}, r.view)
	var ctx context.Context
	ctx, r.end = context.WithCancel(context.Background())
	go func() { _ = r.witness.Run(ctx) }() // ends with the world, and returns nil
	return r
}

// lead does the node's work as the leader, as package server does.
func (r *run) lead(ctx context.Context, leadership cluster.Leadership) error {
	if r.built(); r.err != nil {
		return r.err
	}
	ctx, stop := context.WithCancel(ctx)
	var wait sync.WaitGroup
	defer wait.Wait()
	defer stop()
	ship := r.shipper.Lead(leadership.Term)
	wait.Go(func() { ship(ctx) })
	if r.w.opts.Findings != nil {
		wait.Go(func() { r.lookOut(ctx) })
	}
	return r.scheduler.Run(ctx, leadership.Term)
}

// built makes the scheduler when it is first needed, because the node is made only after its
// configuration.
func (r *run) built() {
	r.once.Do(func() {
		<-r.w.ready
		r.state = r.w.Member(r.node).Node
		r.samples = metrics.NewStore(r.state.Now, nil)
		r.shipper = metrics.NewShipper(metrics.ShipperConfig{
			Node: r.node, Boot: fmt.Sprintf("%p", r), Store: r.samples, Carrier: carrier{r}, Now: r.state.Now, Pace: r.w.opts.Pace,
			Keep: func(uid autoscaling.UID) bool { return r.state.View().Group(uid) != nil },
		})
		r.scheduler, r.err = scheduler.New(scheduler.Config{
			Operations: r.w.Ops, Writer: writer{r}, State: state{r.state}, Now: r.state.Now,
			Index:       func() uint64 { _, sequence := r.state.View().LogPosition(); return sequence },
			Compute:     map[string]providers.Compute{CloudName: r.openCompute()},
			Balancers:   map[string]providers.Balancer{BalancerName: balancer{r}},
			AccessLists: map[string]providers.AccessList{ListsName: accessList{r}},
			Notifier:    notifier{r},
			Checks:      platform{r.w}, Samples: r.samples, Limits: r.w.opts.Limits, Logger: r.log,
			Measured: r.shipper.PutMeasured, Replaced: r.state.MeetIncarnation, Peers: r.state,
		})
	})
}

func (r *run) openCompute() providers.Compute {
	if r.w.opts.Compute == nil {
		return compute{r}
	}
	return r.w.opts.Compute(providers.Dependencies{RecordedMachine: func(instance string) string {
		if i := r.state.View().FindInstance(autoscaling.InstanceID(instance)); i != nil {
			return i.MachineID
		}
		return ""
	}})
}

// state is the node's applied state.
type state struct{ *cluster.Node }

func (s state) Subscribe() *fsm.Subscription { return s.Machine().Subscribe() }

// parcel accepts samples from another node. A node that is not built drops them.
func (r *run) parcel(from string, parcel []byte) []byte {
	select {
	case <-r.w.ready:
	default:
		return nil
	}
	if r.built(); r.err != nil {
		return nil
	}
	return r.shipper.Receive(from, parcel)
}

// reach answers the leader's question about a host.
func (r *run) reach(provider, host string) autoscaling.Reach {
	r.built() // a leader asks only after the world is ready
	return r.witness.Reach(provider, host)
}

// carrier sends parcels of samples to the other nodes, unless the process was killed or is
// frozen.
type carrier struct{ r *run }

func (c carrier) Others() []string { return c.r.state.Others() }
func (c carrier) Term() uint64     { return c.r.state.Term() }

func (c carrier) SendParcel(ctx context.Context, id string, parcel []byte, timeout time.Duration) ([]byte, error) {
	if err := c.r.gate.pass(ctx); err != nil {
		return nil, err
	}
	return c.r.state.SendParcel(ctx, id, parcel, timeout)
}

// writer is the node's writer. A killed process writes nothing.
type writer struct{ r *run }

func (w writer) Do(ctx context.Context, fn func(tx *fsm.Tx) error) error {
	w.r.trip()
	if err := w.r.gate.pass(ctx); err != nil {
		return err
	}
	err := w.r.state.Do(ctx, fn)
	w.r.trip()
	if err := w.r.gate.pass(ctx); err != nil {
		return err
	}
	return err
}

// view returns the node's applied state.
func (r *run) view() fsm.View { return r.state.View() }

// wantsList reports whether the instance's address must stay in the list while its machine runs:
// its group uses the list, and the machine is not being released.
func wantsList(v fsm.View, id, list string) bool {
	i := v.FindInstance(autoscaling.InstanceID(id))
	if i == nil || i.State.Final() || i.State == autoscaling.Detaching || i.State == autoscaling.TerminatingProceed && i.OnlyReleased() {
		return false
	}
	g := v.Group(i.Group)
	return g != nil && slices.ContainsFunc(g.AccessLists, func(l autoscaling.AccessListRef) bool { return l.List == list })
}

// instance returns the instance from the node's state, or nil.
func (r *run) instance(id string) *autoscaling.Instance {
	return r.view().FindInstance(autoscaling.InstanceID(id))
}
