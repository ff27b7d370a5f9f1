package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"sync"
	"sync/atomic"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/cluster/layers"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
	"github.com/asctl/as/internal/providers/metricsource/redis"
	"github.com/asctl/as/internal/providers/notify"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/audit"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/rpc/rest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/scheduler"
	"github.com/asctl/as/internal/scheduler/acme"
	"github.com/asctl/as/internal/scheduler/diskwatch"
	"github.com/asctl/as/internal/scheduler/keeper"
	"github.com/asctl/as/internal/sys/version"
	"github.com/asctl/as/internal/trust/pki"
)

// Node is one node of a cluster with all its parts.
type Node struct {
	config   Config
	log      hclog.Logger
	registry *prometheus.Registry

	outside      *outside
	platform     *platform
	keys         masterKeys
	shipper      *metrics.Shipper
	alarms       alarmIndex
	cluster      *cluster.Node
	certificates *pki.Certificates // nil without TLS
	reports      chan struct{}     // signals new reports of this node's balancers
	traffic      *traffic
	acmePools    []*acme.Pool
	scheduler    *scheduler.Scheduler
	witness      *scheduler.Witness
	backups      *backup.Schedule
	layers       *layers.Keeper
	audit        *audit.Log // nil: none
	api          *rpc.Server
	findings     alerting.Source
	disks        *diskwatch.Watch
	http         http.Handler
	gates        *gates
	draining     draining
	lastLines    *lastLines
	traces       *sdk.TracerProvider // nil: there are none
	tracer       trace.Tracer

	lacking          atomic.Value // []string; see watchLacks
	expiring         atomic.Value // []autoscaling.Condition; see watchExpiry
	bootstrapPending atomic.Bool  // BootstrapFile has not been checked against a current state yet
	windsDown        atomic.Bool
}

// New builds a node. It opens directories and starts nothing.
func New(config Config, log hclog.Logger) (*Node, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	n := &Node{config: config, log: log, registry: prometheus.NewRegistry(), reports: make(chan struct{}, 1), lastLines: keepLastLines(log)}
	n.registry.MustRegister(goMetrics(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), buildInfo())

	n.gates = newGates(n.registry)
	var err error
	reports := &peerReports{node: func() *cluster.Node { return n.cluster }, next: make(chan struct{})}
	dependencies := providers.Dependencies{Logger: log, Metrics: n.registry, OpenSecret: n.keys.Open, SecretsOf: n.secretsOf}
	dependencies.AddedHosts, dependencies.SSHKey, dependencies.EnsureSSHKey = n.addedHosts, n.sshKey, n.ensureSSHKey
	dependencies.ClusterAccess = n.clusterAccess
	dependencies.RecordedMachine = n.recordedMachine
	dependencies.RecordedStore = n.recordedStore
	dependencies.IsLive = n.isLive
	dependencies.IsPending = n.isPending
	dependencies.LiveMachines = n.liveMachines
	dependencies.IsReleased = n.isReleased
	dependencies.LeavingFor = n.leavingFor
	dependencies.ServiceEndpoints = n.serviceEndpoints
	dependencies.PushedImage = n.pushedImage
	dependencies.Dev = config.Dev
	if n.outside, err = openProviders(config.Providers, n.webhookReach(), reports, dependencies); err != nil {
		return nil, err
	}
	if err := n.build(); err != nil {
		return nil, errors.Join(err, n.outside.close())
	}
	return n, nil
}

func (n *Node) build() error {
	c := n.config
	secrets, err := readSecrets(c.ClusterSecret)
	if err != nil {
		return fmt.Errorf("cluster-secret: %w", err)
	}
	if err := n.keys.open(&c); err != nil {
		return fmt.Errorf("master-key: %w", err)
	}
	if secrets.None() && c.Dev {
		secrets = peer.RandomSecrets()
	}
	if n.certificates, err = c.loadCertificates(); err != nil {
		return err
	}
	if n.certificates != nil {
		n.registry.MustRegister(n.certificateMetric())
	} else if secrets.None() {
		n.log.Warn("no cluster-secret is set: any process on this host can join as a node", "address", c.RaftAddr)
	}
	now := func() autoscaling.Time { return n.cluster.Now() }
	n.backups = backup.NewSchedule(c.Backup, now, n.savedState, n.log.Named("backup"), n.registry)
	n.backups.Master = &n.keys.Keyring
	n.backups.IsCurrent = n.hasCurrentState
	n.witness = scheduler.NewWitness(n.outside.compute, func() fsm.View { return n.cluster.View() })
	n.layers = n.newLayerKeeper()
	n.cluster, err = cluster.New(cluster.Config{
		NodeID: c.NodeID, DataDir: c.DataDir, RaftAddr: c.RaftAddr, AdvertiseRaft: c.AdvertiseRaftAddr,
		InitialCluster: c.InitialCluster, ClusterName: c.ClusterName, Secrets: secrets,
		Certificates: n.certificates,
		Record: autoscaling.Node{
			GRPCAddress: cmp.Or(c.AdvertiseGRPCAddr, c.GRPCAddr), HTTPAddress: cmp.Or(c.AdvertiseHTTPAddr, c.HTTPAddr),
			Version: version.String(), ProvidersDigest: c.Providers.Digest(),
		},
		Join: n.joining(), AutoJoin: c.AutoJoin, SaveOlderState: n.saveOlderState,
		DiskTimeout: c.DiskTimeout, Lead: n.lead, Postpone: upkeep.PostponeWaits,
		Reports: func() []peer.Report { return poolReports(n.outside.edges) }, ReportsChanged: n.reports,
		Problems: n.problems, Parcel: n.takeSamples, Reach: n.witness.Reach, MasterKeys: n.keys.IDs, Lacks: n.lacks,
		ServeFiles: n.layers.Serve, MayLeave: n.layers.MayLeave, Logger: n.log, Metrics: n.registry,
	})
	if err != nil {
		return err
	}
	n.outside.shareNode(n.cluster)
	n.traffic = newTraffic(n.cluster.Machine(), n.outside.edges)
	n.traffic.node, n.traffic.file = n.cluster, newTargetFile(c.DataDir, n.log)
	n.traffic.groups.node = c.NodeID
	n.traffic.certificates.keys = &n.keys.Keyring

	store := metrics.NewStore(n.cluster.Now, n.alarmTasks)
	n.shipper = metrics.NewShipper(metrics.ShipperConfig{
		Node: c.NodeID, Boot: uuid.New().String(), Store: store, Carrier: n.cluster, Now: n.cluster.Now, Keep: n.hasGroup,
	})
	n.platform = newPlatform(n.outside, store)
	operations := control.Operations{Platform: n.platform, CheckKey: n.keys.Check, Ownership: c.Providers.ownership()}
	operations.Ownership.AccessControl = c.AuthEnabled
	operations.TakesHosts = c.Providers.takesBoughtHosts
	operations.HasPrivatePorts = n.hasPrivatePorts
	operations.Revives = n.platform.revives
	operations.NeedsReadiness = n.platform.needsReadiness
	operations.WindsDown = n.windsDown.Load
	operations.CheckRedisQuery = redis.CheckQuery
	operations.CheckJQ = httpjson.CheckJQ
	operations.Compare = v1.Compare
	operations.ProviderMetrics = n.providerMetrics()
	if err := cmp.Or(n.openACMEPools(), n.openTraces()); err != nil {
		return err
	}
	node := rpcNode{Node: n.cluster, id: c.NodeID, tracer: n.tracer, risks: c.risks()}
	n.scheduler, err = scheduler.New(scheduler.Config{
		Operations: operations, Writer: cluster.Background{Node: n.cluster}, State: node, Now: n.cluster.Now, Index: n.index,
		Compute: n.outside.compute, Balancers: n.outside.balancers, AccessLists: n.outside.accessLists,
		MetricSources: n.outside.metricSources, Notifier: notify.Sender{Webhooks: n.outside.webhooks}, OpenSecret: n.keys.Open,
		Checks: n.platform, Samples: store, Measured: n.shipper.PutMeasured, Logger: n.log, Metrics: n.registry,
		Tracer: n.tracer, Replaced: n.cluster.MeetIncarnation, Peers: n.cluster, PollSource: n.pollSource,
		PoolPorts: c.Providers.poolPorts(), ProbeVersion: n.probeVersion,
		Backups: keeper.Backups{
			Location: c.Repository.Location, Settings: c.repositorySettings,
			WriteState: n.writeState, StateInterval: c.Backup.Interval,
		},
	})
	if err != nil {
		return err
	}
	operations.Floor = n.scheduler.Floor
	return n.buildAPI(node, operations)
}

// buildAPI makes the call pipeline, its handlers and the HTTP face.
func (n *Node) buildAPI(node rpc.Node, operations control.Operations) (err error) {
	log := n.log.Named("rpc")
	server, client := n.grpcCredentials()
	var issuers *oidc.Verifier
	if len(n.config.Issuers) > 0 {
		if issuers, err = oidc.New(n.config.Issuers); err != nil {
			return err
		}
	}
	n.audit = audit.New(n.config.NodeID, n.config.Audit, n.log.Named("audit"), n.registry)
	n.api, err = rpc.New(rpc.Config{
		Audit: n.audit, Limits: n.config.Limits, Tracer: n.tracer,
		Node: node, LastKnown: n.cluster.LastKnown, Logger: log, Registerer: n.registry, Credentials: server,
		Auth: rpc.Auth{
			Enabled: n.config.AuthEnabled, Cluster: n.config.ClusterName, Secret: n.bootstrapSecret, Issuers: issuers, Keys: &n.keys.Keyring,
			CheckNode: n.checkNode,
		},
		DialOptions: []grpc.DialOption{grpc.WithTransportCredentials(client)},
	})
	if err != nil {
		return err
	}
	images := newImageFinder(n.outside.compute, n.keys.Open)
	n.api.Background("image pulls", images.pulls.run)
	n.disks = diskwatch.New(n.outside.compute)
	n.findings = v1.Register(n.api, v1.Config{
		Operations: operations, Samples: n.shipper, Shortages: n.scheduler.Samples.CPUShortage, Refresh: n.platform.Look,
		Rules: n.scheduler, Objection: n.scheduler.AlarmObjection, Keys: &n.keys.Keyring, ListHeld: n.scheduler.ListHeld,
		Logs: n.outside.openLog, Diagnose: n.diagnose, Registerer: n.registry, MajorityHasKey: n.cluster.MajorityHasKey,
		ProbeHost: n.probeHost, HostProviders: n.hostProviders(), Exec: n.outside.exec, Engines: engines{n.outside.compute, n.disks},
		TagHasMoved: n.newTagLookup(), MissingKeys: n.scheduler.MissingKeys, GroupWarnings: n.config.Providers.groupWarnings,
		Uncovered: n.uncovered(false), Awaited: n.uncovered(true), Repository: n.scheduler.Repository(), Busy: n.scheduler,
		PollSource:   n.pollSource,
		InspectImage: images.inspect, ContainerProviders: images.providerNames(), IsDev: n.config.Dev,
		HasEnded: n.outside.hasEnded, Recheck: n.outside.recheck, UnpassedChecks: n.scheduler.UnpassedChecks,
		NodeID: n.config.NodeID, Requests: n.outside.requests, Layers: n.layers,
	})
	n.http, err = rest.New(n.api, rest.Config{
		Hosts: n.config.httpHosts(), Ready: n.ready, Gatherer: n.registry, MetricsOpen: n.config.MetricsOpen, Logger: log,
		Dialects: n.dialectHandler(),
	})
	return err
}

// index returns the position of the applied state, in the numbers that traffic reports.
func (n *Node) index() uint64 {
	_, sequence := n.cluster.View().LogPosition()
	return sequence
}

// savedState returns the state for a backup, and Raft's index of an entry that it includes.
func (n *Node) savedState() (fsm.View, uint64) {
	index := n.cluster.AppliedIndex() // read first: the state may be newer
	return n.cluster.View(), index
}

func (n *Node) writeState(ctx context.Context, to io.Writer) error {
	state, index := n.savedState()
	return backup.Write(ctx, to, state, index, &n.keys.Keyring)
}

func (n *Node) saveOlderState(state fsm.View, index uint64) (string, error) {
	return backup.SaveOlderState(n.config.DataDir, state, index, &n.keys.Keyring)
}

// hasCurrentState reports whether the node leads or keeps up with a leader, in a cluster that has been bootstrapped.
func (n *Node) hasCurrentState() bool {
	isReady, _ := n.cluster.Ready()
	return isReady && n.cluster.View().Cluster() != nil
}

// takeSamples receives the samples that the leader sends. The cluster's node is built first, and receives them only
// while it runs.
func (n *Node) takeSamples(from string, parcel []byte) []byte { return n.shipper.Receive(from, parcel) }

func (n *Node) alarmTasks(group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
	return n.alarms.reading(n.cluster.View().Reader, group)
}

func (n *Node) hasGroup(uid autoscaling.UID) bool {
	g := n.cluster.View().Group(uid)
	return g != nil && g.State != autoscaling.GroupDeleted
}

// lead runs one term of leadership: the scheduler and the active checks of the built-in balancers.
func (n *Node) lead(ctx context.Context, leadership cluster.Leadership) error {
	ctx, stop := context.WithCancel(ctx)
	var wait sync.WaitGroup
	defer wait.Wait()
	defer stop()
	ship := n.shipper.Lead(leadership.Term)
	wait.Go(func() { ship(ctx) })
	wait.Go(func() { n.manageCertificates(ctx) })
	wait.Go(func() { n.resealKeys(ctx) })
	wait.Go(func() { n.lookOut(ctx) })
	wait.Go(func() { n.watchDisks(ctx) })
	if n.config.AuthEnabled {
		wait.Go(func() { n.makeInstanceKey(ctx) })
	}
	for _, e := range n.outside.edges {
		wait.Go(func() { _ = e.Checker.Run(ctx) }) // ends with ctx and returns nil
	}
	n.markEngines(ctx)
	return n.scheduler.Run(ctx, leadership.Term)
}
