package scheduler

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
	"github.com/asctl/as/internal/scheduler/keeper"
)

// Writer is the cluster's writer. Do returns when the changes of fn are applied.
type Writer interface {
	Do(ctx context.Context, fn func(tx *fsm.Tx) error) error
}

// State is this node's applied state.
type State interface {
	View() fsm.View
	Subscribe() *fsm.Subscription
}

// Checks asks providers whether pools and lists can be used, and keeps the results
// for assess.Platform. The scheduler calls it whenever it checks the groups.
type Checks interface {
	CheckPool(ctx context.Context, provider, pool string) assess.PoolStatus
	CheckList(ctx context.Context, provider, list string) assess.ListStatus
}

// Config configures a Scheduler. Operations, Writer, State and Now are required.
type Config struct {
	Operations control.Operations
	Writer     Writer
	State      State
	Now        func() autoscaling.Time // replicated time
	// Index is the index of the applied state, in the numbers that the built-in
	// balancer's nodes report. Nil: 0.
	Index func() uint64
	// Replaced is told a later incarnation of the cluster that a provider has seen, and ends the context of Run. It may be nil.
	Replaced func(by autoscaling.UID)
	// Peers are asked before a host counts as lost. Nil: there are none.
	Peers Peers

	Compute     map[string]providers.Compute
	Balancers   map[string]providers.Balancer
	AccessLists map[string]providers.AccessList
	OpenSecret  providers.OpenSecret // required if a configuration has secrets
	// MetricSources have the values that alarms compare, besides those of the groups themselves.
	MetricSources map[string]providers.MetricSource
	Notifier      providers.Notifier // nil: notifications wait
	Checks        Checks             // nil: pools and lists are not checked
	Samples       *metrics.Store     // nil: alarms have no data
	// Measured stores the samples that the leader reads from a source, and does not keep the
	// slice. Nil: Samples stores them.
	Measured func(group autoscaling.UID, source string, batch []metrics.Sample) error
	// PollSource asks a source of a namespace, and also returns the missing keys. It is required if there is one.
	PollSource func(ctx context.Context, r fsm.Reader, s *autoscaling.MetricSource, query string) (float64, []string, error)
	// Accepts tries a port behind a service name. Nil: probe.Accepts.
	Accepts func(ctx context.Context, address string, timeout time.Duration) error
	// ProbeVersion requests a page from an instance. Nil: no version is probed.
	ProbeVersion ProbeVersion
	// PoolPorts are those on which this node serves pools. Private ports leave them open.
	PoolPorts []uint16

	Backups keeper.Backups
	Limits  Limits
	Logger  hclog.Logger          // nil: none
	Metrics prometheus.Registerer // nil: none
	Tracer  trace.Tracer          // nil: there are no traces
}

// Limits bound the scheduler's concurrent work and its frequency. Zero values mean the
// defaults.
type Limits struct {
	// Workers is how many calls of one compute provider's zone may be under way.
	Workers int // default 256
	// CallsPerSecond bounds the calls to one compute provider's zone; 0: no bound.
	CallsPerSecond float64
	// Probes is how many health probes may be under way.
	Probes int // default 64
	// Notices is how many notifications may be under way, NoticesPerTarget how many of
	// them to one target.
	Notices, NoticesPerTarget int // default 64 and 8

	ObserveInterval time.Duration // between listings of a provider; default 1 s
	// VisibilityLag is for how long a machine that exists may be missing from listings.
	VisibilityLag    time.Duration // default 2 s
	TakeoverGrace    time.Duration // before a new leader replaces instances or removes orphans; default 10 s
	OrphanGrace      time.Duration // from quarantine to removal; default 60 s
	OrphanShare      int           // percent of a listing that one pass may remove, at least one; default 10
	UsageInterval    time.Duration // between measurements of machines; default 2 s
	AlarmInterval    time.Duration // default 1 s
	QueryInterval    time.Duration // between queries to a metric source, at most half of an alarm's period; default 10 s
	PoolInterval     time.Duration // between readings of a pool's status; default 1 s
	WaitInterval     time.Duration // the same while an instance waits for the status; default 100 ms
	CheckInterval    time.Duration // of every group; default 60 s
	RewriteEvery     time.Duration // of lists and pools, changed or not; default 60 s
	CallTimeout      time.Duration // of other calls; Stop adds the stop time-out; default 30 s
	LaunchTimeout    time.Duration // of Ensure, Start and Adopt; default 120 s
	ShutdownPatience time.Duration // for cancelled calls; default 5 s
}

func (l *Limits) fill() {
	set := func(d *time.Duration, to time.Duration) {
		if *d <= 0 {
			*d = to
		}
	}
	setInt := func(n *int, to int) {
		if *n <= 0 {
			*n = to
		}
	}
	setInt(&l.Workers, 256)
	setInt(&l.Probes, 64)
	setInt(&l.Notices, 64)
	setInt(&l.NoticesPerTarget, 8)
	setInt(&l.OrphanShare, 10)
	set(&l.ObserveInterval, time.Second)
	set(&l.VisibilityLag, 2*time.Second)
	set(&l.TakeoverGrace, 10*time.Second)
	set(&l.OrphanGrace, 60*time.Second)
	set(&l.UsageInterval, 2*time.Second)
	set(&l.AlarmInterval, time.Second)
	set(&l.QueryInterval, 10*time.Second)
	set(&l.PoolInterval, time.Second)
	set(&l.WaitInterval, 100*time.Millisecond)
	set(&l.CheckInterval, 60*time.Second)
	set(&l.RewriteEvery, 60*time.Second)
	set(&l.CallTimeout, 30*time.Second)
	set(&l.LaunchTimeout, 120*time.Second)
	set(&l.ShutdownPatience, 5*time.Second)
}

// Scheduler is created once. It works only during Run.
type Scheduler struct {
	Config
	log     hclog.Logger
	meter   *meter
	leading atomic.Bool          // during Run
	current atomic.Pointer[term] // during Run

	repository *keeper.Repository
}

// New checks the configuration. It starts nothing.
func New(c Config) (*Scheduler, error) {
	switch {
	case c.Writer == nil || c.State == nil || c.Now == nil:
		return nil, errors.New("scheduler: writer, state and clock are required")
	case c.Operations.Platform == nil:
		return nil, errors.New("scheduler: no platform")
	}
	c.Limits.fill()
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Index == nil {
		c.Index = func() uint64 { return 0 }
	}
	if c.Accepts == nil {
		c.Accepts = probe.Accepts
	}
	if c.Samples == nil {
		c.Samples = metrics.NewStore(c.Now, nil)
	}
	if c.Measured == nil {
		c.Measured = func(group autoscaling.UID, source string, batch []metrics.Sample) error {
			_, err := c.Samples.PutMeasured(group, source, batch)
			return err
		}
	}
	s := &Scheduler{Config: c, log: c.Logger.Named("scheduler")}
	s.repository = keeper.NewRepository(c.Backups, c.State, c.Compute)
	c.Samples.StampServing(s.servingCapacity)
	c.Samples.WatchPushes(s.seePushed)
	var err error
	if s.meter, err = newMeter(c.Metrics); err != nil {
		return nil, err
	}
	if c.Metrics == nil {
		return s, nil
	}
	volumes := keeper.NewMetrics(c.State, c.Now, s.leading.Load)
	return s, errors.Join(c.Metrics.Register(newGroupMetrics(s)), c.Metrics.Register(newPriceMetrics(s)),
		c.Metrics.Register(volumes), registerOutbox(c.Metrics, c.State))
}

// Run works for one term of leadership, until ctx ends. The state must have the
// cluster's record, and all entries of earlier terms must be applied. Run returns when
// everything that it started has ended. It does not wait longer than ShutdownPatience
// for calls to providers; their fence makes late effects harmless.
//
// While the state is held, Run has no effect and only waits: the term's work is begun anew when a
// state is replaced.
func (s *Scheduler) Run(ctx context.Context, epoch uint64) error {
	cluster := s.State.View().Cluster()
	if cluster == nil {
		return errors.New("scheduler: the cluster has no record of itself")
	}
	if cluster.Hold != nil {
		s.log.Warn("nothing is launched, changed or removed until the restore is confirmed", "reason", cluster.Hold.Why)
		<-ctx.Done()
		return nil
	}
	s.leading.Store(true)
	defer s.leading.Store(false)
	t := newTerm(s, providers.Fence{Cluster: string(cluster.ID), Incarnation: string(cluster.Incarnation), Epoch: epoch})
	s.current.Store(t)
	defer s.current.CompareAndSwap(t, nil)
	return t.run(ctx)
}
