package v1

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupMessage shows a group. now tells a running cooldown from one that is over.
func groupMessage(r fsm.Reader, now autoscaling.Time, g *autoscaling.Group) *pb.Group {
	return showGroup(r, now, g).message()
}

// shownGroup has everything that the message of a group is made of.
type shownGroup struct {
	record    *autoscaling.Group
	cluster   string
	counts    fsm.Counts
	outdated  int32
	launch    autoscaling.VersionRef
	trial     note.Note
	coolsDown bool
	cost      groupCost
	need      *autoscaling.MemoryNeed
	users     string // ids, with spaces
	// Groups that have one of these never hit the cache.
	preDeploy *pb.Group_PreDeployStatus
	volumes   *map[string]string
}

func showGroup(r fsm.Reader, now autoscaling.Time, g *autoscaling.Group) shownGroup {
	return shownGroup{
		record: g, cluster: r.ClusterName(), counts: r.Counts(g.UID), outdated: versions.OutdatedCount(r, g),
		launch: assess.RefOf(r, assess.ConfigurationOf(r, g)), coolsDown: g.CooldownUntil > now,
		trial:     storage.DescribeTrial(r, g),
		preDeploy: preDeployMessage(r, g), volumes: volumeHosts(r, g), cost: costOf(r, g),
		need:  admission.MeasuredNeed(g, assess.ConfigurationOf(r, g)),
		users: strings.Join(convertAll(explain.UsersOf(r, g), func(user *autoscaling.Group) string { return user.ID }), " "),
	}
}

func (s shownGroup) message() *pb.Group {
	g := s.record
	m := groupSpecMessage(&g.Meta, g.Settings())
	m.Name = autoscaling.GroupResource(g.Namespace, g.ID)
	m.Ari = autoscaling.GroupARI(s.cluster, g.Namespace, g.ID)
	m.Uid = string(g.UID)
	m.CreateTime, m.UpdateTime = timestamp(g.CreateTime), timestamp(g.UpdateTime)
	m.Etag = g.Etag()
	m.State = enum[pb.Group_State](pb.Group_State_value, string(g.State))
	m.Conditions = convertAll(g.Conditions, conditionMessage)
	m.Counts, m.Cost = groupCounts(s.counts, s.outdated), s.cost.message()
	if s.coolsDown {
		m.CooldownUntil = timestamp(g.CooldownUntil)
	}
	m.LaunchConfiguration, m.Refresh = versionReference(s.launch), refreshMessage(g, s.trial)
	m.ImageDigest = g.PinOf(s.launch.Digest).ImageDigest
	m.PreDeployStatus, m.VolumeHosts = s.preDeploy, valueOr(s.volumes, nil)
	m.Override = overrideMessage(g)
	m.TimedPause = orderMessage(g.TimedPause)
	m.UsedBy = strings.Fields(s.users)
	if s.need != nil {
		m.MemoryNeed = &pb.Group_MemoryNeed{MemoryMib: s.need.MiB, UpdateTime: timestamp(s.need.Time)}
	}
	m.Generation = int32(min(g.Generation, math.MaxInt32))
	return m
}

// showTaskSettings adds the fields that say when a worker ends.
func showTaskSettings(g *autoscaling.GroupSpec, m *pb.Group) {
	m.BusyCheck = convert.BusyCheckMessage(g.BusyCheck)
	m.SingleUse = g.SingleUse
	m.MaxLaunchesPerHour = g.MaxLaunchesPerHour
	if g.MaxInstanceLifetime > 0 {
		m.MaxInstanceLifetime = duration(g.MaxInstanceLifetime)
	}
}

// groupSpecMessage shows the fields of a group that callers write.
func groupSpecMessage(meta *autoscaling.Meta, g *autoscaling.GroupSpec) *pb.Group {
	// A message's pointers must not lead into the record.
	low, high, desired, limit, unknown := g.Min, g.Max, g.Desired, g.LaunchFailureLimit, !g.KeepUnknown
	healthyLow, healthyHigh := g.Maintenance.Percents()
	m := &pb.Group{
		Labels:                 meta.Labels,
		ExternalNames:          meta.ExternalNames,
		DialectFields:          meta.DialectFields,
		MinSize:                &low,
		MaxSize:                &high,
		DesiredCapacity:        &desired,
		DesiredMode:            enum[pb.Group_DesiredMode](pb.Group_DesiredMode_value, string(g.DesiredMode)),
		Configuration:          configurationReference(g.Configuration),
		ZonePolicy:             enum[pb.Group_ZonePolicy](pb.Group_ZonePolicy_value, string(g.ZonePolicy)),
		ZoneRebalance:          pb.Group_OFF,
		Placement:              pb.Group_SPREAD,
		AntiAffinity:           pb.Group_AntiAffinity_NONE,
		DefaultCooldown:        duration(g.DefaultCooldown),
		CooldownScope:          enum[pb.Group_CooldownScope](pb.Group_CooldownScope_value, string(g.CooldownScope)),
		HealthCheck:            healthCheckMessage(&g.HealthCheck),
		AttachedLast:           g.AttachedLast,
		NewInstancesProtected:  g.NewInstancesProtected,
		KeepProtectedUnhealthy: g.KeepProtectedUnhealthy,
		ReplaceUnknown:         &unknown,
		LaunchTimeout:          duration(g.LaunchTimeout),
		LaunchFailureLimit:     &limit,
		DeletionProtection:     enum[pb.Group_DeletionProtection_Level](pb.Group_DeletionProtection_Level_value, string(g.DeletionProtection)),
		PropagatedLabels:       g.PropagatedLabels,
		Maintenance:            &pb.Group_Maintenance{MinHealthyPercent: &healthyLow, MaxHealthyPercent: &healthyHigh},
		MaintenanceWindow:      convert.MaintenanceWindowMessage(g.MaintenanceWindow),
		Rollout:                rolloutMessage(g.Rollout),
		WarmPool:               warmPoolMessage(g.WarmPool),
		ScaleToZero:            scaleToZeroMessage(g.ScaleToZero),
		Exclusive:              g.Exclusive,
		Failover:               g.Failover,
		AllowJobs:              g.AllowJobs,
		MaxConnections:         g.MaxConnections,
		MemoryReservationMib:   g.MemoryReservationMiB,
		Backup:                 backupPolicyMessage(g.Backup),
		HostGroup:              hostGroupMessage(g.HostGroup),
		ServiceNames:           g.ServiceNames,
		SharedVolumes:          g.SharedVolumes,
	}
	showTaskSettings(g, m)
	if g.MinUptime != nil {
		m.MinUptime = duration(*g.MinUptime)
	}
	if g.RebalanceDelay != nil {
		m.RebalanceDelay = duration(*g.RebalanceDelay)
	}
	if g.ZoneRebalance {
		m.ZoneRebalance = pb.Group_ON
	}
	if g.Pack {
		m.Placement = pb.Group_PACK
	}
	if g.OnePerHost {
		m.AntiAffinity = pb.Group_AntiAffinity_HOST
	}
	if g.DefaultWarmup > 0 {
		m.DefaultWarmup = duration(g.DefaultWarmup)
	}
	m.Zones = convertAll(g.Zones, func(z autoscaling.Zone) *pb.Group_Zone {
		return &pb.Group_Zone{Zone: z.Name, Network: z.Network}
	})
	m.TerminationPolicies = convertAll(g.TerminationPolicies, func(p autoscaling.TerminationRule) pb.Group_TerminationPolicy {
		return enum[pb.Group_TerminationPolicy](pb.Group_TerminationPolicy_value, string(p))
	})
	m.Balancers = convertAll(g.Balancers, func(b autoscaling.BalancerRef) *pb.Group_Balancer {
		weight := b.Weight
		entry := &pb.Group_Balancer{
			Provider: b.Provider, Pool: b.Pool, Port: b.Port, Weight: &weight, DrainTimeout: duration(b.DrainTimeout),
			Hostnames: slices.Clone(b.Hostnames), HealthPath: b.HealthPath, Concurrency: convert.ConcurrencyValue(b.Concurrency),
			Affinity: enum[pb.Group_Balancer_Affinity](pb.Group_Balancer_Affinity_value, string(b.Affinity)),
		}
		entry.RequestHeaders = b.RequestHeaders
		entry.RedirectHostnames = slices.Clone(b.RedirectHostnames)
		if b.HealthTimeout > 0 {
			entry.HealthTimeout = duration(b.HealthTimeout)
		}
		if b.QueueTimeout > 0 {
			entry.QueueTimeout = duration(b.QueueTimeout)
		}
		if b.SlowStart > 0 {
			entry.SlowStart = duration(b.SlowStart)
		}
		return entry
	})
	m.AccessLists = convertAll(g.AccessLists, func(l autoscaling.AccessListRef) *pb.Group_AccessList {
		return &pb.Group_AccessList{Provider: l.Provider, List: l.List}
	})
	m.SuspendedProcesses = convertAll(g.Suspended, func(p autoscaling.Process) pb.Group_Process {
		return enum[pb.Group_Process](pb.Group_Process_value, string(p))
	})
	return m
}

func configurationReference(c autoscaling.ConfigurationRef) *pb.Group_ConfigurationReference {
	if c.ID == "" {
		return nil
	}
	m := &pb.Group_ConfigurationReference{Name: c.ID}
	switch {
	case c.UseDefault:
		m.Version = structpb.NewStringValue(convert.VersionDefault)
	case c.Version > 0:
		m.Version = structpb.NewNumberValue(float64(c.Version))
	default:
		m.Version = structpb.NewStringValue(convert.VersionLatest)
	}
	return m
}

func healthCheckMessage(h *autoscaling.HealthCheck) *pb.HealthCheck {
	storm := h.StormThreshold
	m := &pb.HealthCheck{GracePeriod: duration(h.GracePeriod), StormThreshold: &storm, KeepFailing: h.KeepFailing}
	m.Types = convertAll(h.Types, func(t autoscaling.HealthType) pb.HealthCheck_Type {
		return enum[pb.HealthCheck_Type](pb.HealthCheck_Type_value, string(t))
	})
	if p := h.Probe; p != nil {
		unhealthy, healthy := p.UnhealthyThreshold, p.HealthyThreshold
		m.Probe = &pb.HealthCheck_Probe{
			Port: p.Port, Interval: duration(p.Interval), Timeout: duration(p.Timeout),
			UnhealthyThreshold: &unhealthy, HealthyThreshold: &healthy,
		}
		if p.HTTPPath != "" {
			m.Probe.Check = &pb.HealthCheck_Probe_Http{Http: p.HTTPPath}
		} else {
			m.Probe.Check = &pb.HealthCheck_Probe_Tcp{Tcp: true}
		}
	}
	return m
}

func conditionMessage(c autoscaling.Condition) *pb.Condition {
	return &pb.Condition{Type: string(c.Type), Status: pb.Condition_TRUE, Reason: c.Reason, Message: c.Message.String(), Time: timestamp(c.Time)}
}

func groupCounts(c fsm.Counts, outdated int32) *pb.Group_Counts {
	sum := func(states ...autoscaling.InstanceState) *int32 {
		var n int32
		for _, s := range states {
			n += c.ByState[s]
		}
		return &n
	}
	unhealthy, counted, total := c.Unhealthy, c.Capacity, c.Live
	warming := c.Warming + c.ByState[autoscaling.Parking]
	return &pb.Group_Counts{
		Initial:     sum(autoscaling.Initial),
		Pending:     sum(autoscaling.Pending, autoscaling.PendingProceed),
		Waiting:     sum(autoscaling.PendingWait, autoscaling.TerminatingWait),
		InService:   sum(autoscaling.InService),
		Standby:     sum(autoscaling.Standby, autoscaling.EnteringStandby),
		Terminating: sum(autoscaling.Terminating, autoscaling.TerminatingProceed, autoscaling.Detaching),
		Unhealthy:   &unhealthy,
		Counted:     &counted,
		Total:       &total,
		Outdated:    &outdated,
		Warmed:      sum(autoscaling.Warmed),
		Warming:     &warming,
	}
}

func volumeHosts(r fsm.Reader, g *autoscaling.Group) (hosts *map[string]string) {
	for _, home := range admission.DecideVolumes(r, g, assess.ConfigurationOf(r, g)).Holding {
		hosts = cmp.Or(hosts, &map[string]string{})
		(*hosts)[home.Name] = home.Host
	}
	return hosts
}
