package v1

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/layers"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/requestlog"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Config has the parts that the handlers need beside the pipeline.
type Config struct {
	Operations control.Operations
	// Keys seal secrets. Nil: none can be set.
	Keys *secret.Keyring
	// MajorityHasKey reports whether most voters have a master key. Nil: they have all of Keys.
	MajorityHasKey func(keyID string) bool
	// Samples keeps samples, on the leader. Nil: MetricService refuses every call.
	Samples Samples
	// Shortages tells which groups are short of CPU, on any node. Nil: none is.
	Shortages explain.Shortages
	// Rules tells what the continuous rules do, on the leader. Nil: they have no status.
	Rules explain.Evaluations
	// Objection returns why a group's alarms forbid scale-in, on the leader. Nil: they never do.
	Objection func(fsm.Reader, *autoscaling.Group) note.Note
	// Busy may be nil: no instance has answered a busy check.
	Busy BusyChecks
	// MissingKeys returns the keys of a query that its source does not have, on the leader. It may be nil.
	MissingKeys func(namespace string, m autoscaling.Metric) []string
	// PollSource may be nil: no metric source can be tested.
	PollSource PollSource
	// Refresh looks at the dependencies of a request, so that Operations.Platform knows
	// them when the request is decided. It is called on the leader, before the writer,
	// and must end with ctx. Nil: Platform always knows enough.
	Refresh func(ctx context.Context, d Dependencies)
	// ListHeld lists the cluster's machines while its state is held. Nil: no provider can be asked.
	ListHeld func(context.Context, fsm.View) upkeep.Listed
	// ProbeHost logs in to a new host. Nil: none can be added.
	ProbeHost ProbeHost
	// HostProviders are the names of the providers that take added hosts.
	HostProviders []string
	// GroupWarnings returns what the settings of a compute provider make doubtful about a group. It may be nil.
	GroupWarnings func(provider string, g *autoscaling.GroupSpec) []string
	// Uncovered finds host names without a certificate on this node, and Awaited those with one to come. Nil: none.
	Uncovered, Awaited explain.UncoveredHostnames
	// Logs opens the output of an instance's machine. Nil: none is kept.
	Logs OpenLog
	Exec Exec // required for ExecInstance
	// Requests has the recent requests of this node, whose id is NodeID. It is required for QueryRequests.
	Requests *requestlog.Log
	NodeID   string
	// Engines asks the providers about their hosts' volumes and containers. Nil: they have none.
	Engines Engines
	// Repository may be nil: there are no backups.
	Repository Repository
	// Layers may be nil: no image can be pushed.
	Layers *layers.Keeper
	// TagHasMoved may be nil: no tag is looked up.
	TagHasMoved TagLookup
	// InspectImage may be nil: the facts of all images are unknown.
	InspectImage InspectImage
	// HasEnded asks the instance's host whether its machine has stopped or is gone. Nil: the state decides.
	HasEnded func(context.Context, *autoscaling.Instance) (bool, error)
	// Recheck asks a host, and fills in its answer. Nil: the state decides.
	Recheck func(context.Context, *explain.Recheck) error
	// UnpassedChecks has what the leader has seen of changed health checks. Nil: the state decides.
	UnpassedChecks explain.UnpassedChecks
	// ContainerProviders are the names of the providers that run containers, in order.
	ContainerProviders []string
	// IsDev reports that the node runs with --dev.
	IsDev bool
	// Diagnose collects the diagnostics of this node. Nil: there are none.
	Diagnose   Diagnose
	Registerer prometheus.Registerer // nil: none
}

// Dependencies are the things outside that a configuration or group depends on.
type Dependencies struct {
	Template    *autoscaling.Template // nil: none
	Balancers   []autoscaling.BalancerRef
	AccessLists []autoscaling.AccessListRef
	// Machines are those to be attached; their provider is the one of the group's
	// configuration, see assess.ProviderOf.
	Machines []MachineRef
}

// MachineRef names a machine as the platform does.
type MachineRef struct {
	Provider  string
	MachineID string
}

// Samples keeps measurements and returns points of them; *metrics.Shipper does.
type Samples interface {
	// Put takes a batch of one group's samples and returns how many it took. An
	// *autoscaling.Error (OUT_OF_RANGE, LIMIT_EXCEEDED) refuses the rest.
	Put(ctx context.Context, group autoscaling.UID, batch []metrics.Sample) (int, error)
	// Query returns a metric's points in [From, To), oldest first. Periods without
	// samples have no point.
	Query(group autoscaling.UID, q metrics.Query) ([]metrics.Point, error)
}

// api has the parts that all handlers share.
type api struct {
	server       *rpc.Server
	node         rpc.Node
	operations   control.Operations
	samples      Samples
	evaluations  explain.Evaluations
	refreshState func(context.Context, Dependencies)
	logs         logs
	diagnose     Diagnose
	keys         *secret.Keyring
	isShared     func(keyID string) bool
	uncovered    explain.UncoveredHostnames
	awaited      explain.UncoveredHostnames
	doubts       func(provider string, g *autoscaling.GroupSpec) []string
	held         *heldLister
	engines      Engines
	tagHasMoved  TagLookup
	busy         BusyChecks
	hasEnded     func(context.Context, *autoscaling.Instance) (bool, error)
	snapshots    chan struct{} // one element for each that is being sent or received
}

// Register offers the services of the API on a server. It returns where ListFindings gets its findings, for alerts.
func Register(server *rpc.Server, cfg Config) alerting.Source {
	a := &api{
		server: server, node: server.Node(), operations: cfg.Operations, samples: cfg.Samples, refreshState: cfg.Refresh, logs: newLogs(cfg.Logs),
		evaluations: cfg.Rules, diagnose: cfg.Diagnose, snapshots: make(chan struct{}, maxSnapshots),
		keys: cfg.Keys, isShared: cfg.MajorityHasKey, held: &heldLister{list: cfg.ListHeld}, uncovered: cfg.Uncovered,
		awaited: cfg.Awaited, engines: cfg.Engines, doubts: cfg.GroupWarnings, tagHasMoved: cfg.TagHasMoved,
		busy: cfg.Busy, hasEnded: cfg.HasEnded,
	}
	server.RedactWith(a.redactResponse)
	events := newEventService(a, cfg.Registerer)
	server.Background("feed", events.feed.run)
	decisions := decisionService{
		api: a, shortages: cfg.Shortages, objection: cfg.Objection, missingKeys: cfg.MissingKeys,
		recheck: cfg.Recheck, unpassed: cfg.UnpassedChecks, poll: cfg.PollSource,
	}
	if cfg.Layers != nil {
		decisions.isImageMissing = cfg.Layers.IsMissing
	}
	for _, s := range []struct {
		desc    grpc.ServiceDesc
		service any
	}{
		{pb.NamespaceService_ServiceDesc, namespaceService{api: a}},
		{pb.ConfigurationService_ServiceDesc, configurationService{
			api: a, inspectImage: cfg.InspectImage, containerProviders: cfg.ContainerProviders,
		}},
		{pb.GroupService_ServiceDesc, groupService{api: a, cache: newGroupCache()}},
		{pb.RuleService_ServiceDesc, newRuleService(a)},
		{pb.AlarmTaskService_ServiceDesc, newAlarmTaskService(a)},
		{pb.ScheduledTaskService_ServiceDesc, newScheduledTaskService(a)},
		{pb.InstanceService_ServiceDesc, instanceService{api: a, exec: cfg.Exec}},
		{pb.JobService_ServiceDesc, jobService{api: a}},
		{pb.LifecycleHookService_ServiceDesc, newLifecycleHookService(a)},
		{pb.NotificationService_ServiceDesc, newNotificationService(a)},
		{pb.ActivityService_ServiceDesc, activityService{api: a}},
		{pb.DecisionService_ServiceDesc, decisions},
		{pb.MetricService_ServiceDesc, metricService{api: a, poll: cfg.PollSource}},
		{pb.CostService_ServiceDesc, costService{api: a}},
		{pb.MetricSourceService_ServiceDesc, sourceService{api: a, poll: cfg.PollSource}},
		{pb.RequestService_ServiceDesc, requestService{api: a, log: cfg.Requests, self: cfg.NodeID}},
		{pb.EventService_ServiceDesc, events},
		{pb.AuditService_ServiceDesc, auditService{api: a, self: cfg.NodeID}},
		{pb.HostService_ServiceDesc, hostService{api: a, probe: cfg.ProbeHost, takers: cfg.HostProviders}},
		{pb.VolumeService_ServiceDesc, volumeService{api: a}},
		{pb.BackupService_ServiceDesc, newBackupService(a, cfg.Repository)},
		{pb.SecretService_ServiceDesc, secretService{api: a}},
		{pb.ImageService_ServiceDesc, imageService{api: a, layers: cfg.Layers}},
		{pb.CertificateService_ServiceDesc, certService{api: a}},
		{pb.TokenService_ServiceDesc, tokenService{api: a}},
		{pb.ClusterService_ServiceDesc, clusterService{api: a, isDev: cfg.IsDev}},
	} {
		server.Register(s.desc, s.service)
	}
	return decisions.alertSource()
}

// refresh looks at the dependencies of a request; see Config.Refresh.
func (a *api) refresh(ctx context.Context, d Dependencies) {
	if a.refreshState == nil || d.Template == nil && len(d.Balancers) == 0 && len(d.AccessLists) == 0 && len(d.Machines) == 0 {
		return
	}
	a.refreshState(ctx, d)
}
