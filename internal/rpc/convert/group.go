package convert

import (
	"cmp"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The words that stand for a version of a configuration.
const (
	VersionLatest  = "LATEST"
	VersionDefault = "DEFAULT"
)

// GroupSpec reads the fields that callers write of a group in the namespace. A field that
// is not set gets its default.
func GroupSpec(m *pb.Group, namespace string) (autoscaling.GroupSpec, error) {
	g := autoscaling.DefaultGroupSpec()
	g.Min, g.Max, g.Desired = m.GetMinSize(), m.GetMaxSize(), m.GetDesiredCapacity()
	g.DesiredMode = cmp.Or(EnumName[pb.Group_DesiredMode, autoscaling.DesiredMode](m.GetDesiredMode()), g.DesiredMode)
	g.ZonePolicy = cmp.Or(EnumName[pb.Group_ZonePolicy, autoscaling.ZonePolicy](m.GetZonePolicy()), g.ZonePolicy)
	g.ZoneRebalance = m.GetZoneRebalance() == pb.Group_ON
	g.Pack = m.GetPlacement() == pb.Group_PACK
	g.OnePerHost = m.GetAntiAffinity() == pb.Group_AntiAffinity_HOST
	g.KeepUnknown, g.Exclusive = !ValueOr(m.ReplaceUnknown, true), m.GetExclusive()
	g.Failover = m.GetFailover()
	g.AllowJobs = m.GetAllowJobs()
	g.BusyCheck = readBusyCheck(m.GetBusyCheck())
	g.SingleUse = m.GetSingleUse()
	g.MaxLaunchesPerHour = m.GetMaxLaunchesPerHour()
	g.MaxConnections = m.GetMaxConnections()
	g.MemoryReservationMiB = m.GetMemoryReservationMib()
	g.Backup = BackupPolicy(m.GetBackup())
	g.ServiceNames = m.GetServiceNames()
	g.SharedVolumes = m.GetSharedVolumes()
	g.DefaultCooldown = DurationOr(m.GetDefaultCooldown(), g.DefaultCooldown)
	g.CooldownScope = cmp.Or(EnumName[pb.Group_CooldownScope, autoscaling.CooldownScope](m.GetCooldownScope()), g.CooldownScope)
	g.DefaultWarmup = PositiveOr(m.GetDefaultWarmup(), g.DefaultWarmup)
	g.AttachedLast = m.GetAttachedLast()
	g.NewInstancesProtected = m.GetNewInstancesProtected()
	g.KeepProtectedUnhealthy = m.GetKeepProtectedUnhealthy()
	g.LaunchTimeout = DurationOr(m.GetLaunchTimeout(), g.LaunchTimeout)
	g.LaunchFailureLimit = ValueOr(m.LaunchFailureLimit, g.LaunchFailureLimit)
	g.DeletionProtection = cmp.Or(
		EnumName[pb.Group_DeletionProtection_Level, autoscaling.Protection](m.GetDeletionProtection()), g.DeletionProtection)
	g.PropagatedLabels = m.GetPropagatedLabels()
	g.MaxInstanceLifetime = m.GetMaxInstanceLifetime().AsDuration()
	g.MaintenanceWindow = readMaintenanceWindow(m.GetMaintenanceWindow())
	if given := m.GetMinUptime(); given != nil {
		least := given.AsDuration()
		g.MinUptime = &least
	}
	if given := m.GetRebalanceDelay(); given != nil {
		delay := given.AsDuration()
		g.RebalanceDelay = &delay
	}
	if given := m.GetMaintenance(); given != nil {
		g.Maintenance.MinHealthyPercent = ValueOr(given.MinHealthyPercent, g.Maintenance.MinHealthyPercent)
		g.Maintenance.MaxHealthyPercent = ValueOr(given.MaxHealthyPercent, g.Maintenance.MaxHealthyPercent)
	}
	if len(m.GetZones()) > 0 {
		g.Zones = All(m.GetZones(), func(z *pb.Group_Zone) autoscaling.Zone {
			return autoscaling.Zone{Name: z.GetZone(), Network: z.GetNetwork()}
		})
	}
	g.TerminationPolicies = All(m.GetTerminationPolicies(), EnumName[pb.Group_TerminationPolicy, autoscaling.TerminationRule])
	g.Balancers = All(m.GetBalancers(), readBalancer)
	g.AccessLists = All(m.GetAccessLists(), func(l *pb.Group_AccessList) autoscaling.AccessListRef {
		return autoscaling.AccessListRef{Provider: l.GetProvider(), List: l.GetList()}
	})
	g.Suspended = All(m.GetSuspendedProcesses(), EnumName[pb.Group_Process, autoscaling.Process])
	readHealthCheck(m.GetHealthCheck(), &g.HealthCheck)
	g.Rollout, g.WarmPool, g.ScaleToZero = readRollout(m.GetRollout()), readWarmPool(m.GetWarmPool()), readScaleToZero(m.GetScaleToZero())
	g.HostGroup = readHostGroup(m.GetHostGroup())
	var err error
	for n, b := range m.GetBalancers() {
		g.Balancers[n].Concurrency, err = Concurrency(b.GetConcurrency())
		if err != nil {
			return g, autoscaling.Within(fmt.Sprintf("balancers[%d]", n), err)
		}
	}
	g.Configuration, err = readConfigurationReference(m.GetConfiguration(), namespace)
	return g, err
}

// readBalancer reads all fields but the concurrency, which may be invalid.
func readBalancer(b *pb.Group_Balancer) autoscaling.BalancerRef {
	return autoscaling.BalancerRef{
		Provider:          b.GetProvider(),
		Pool:              b.GetPool(),
		Port:              b.GetPort(),
		Weight:            ValueOr(b.Weight, autoscaling.DefaultBalancerWeight),
		DrainTimeout:      PositiveOr(b.GetDrainTimeout(), autoscaling.DefaultDrainTimeout),
		Hostnames:         b.GetHostnames(),
		RedirectHostnames: b.GetRedirectHostnames(),
		HealthPath:        b.GetHealthPath(),
		SlowStart:         b.GetSlowStart().AsDuration(),
		HealthTimeout:     b.GetHealthTimeout().AsDuration(),
		QueueTimeout:      b.GetQueueTimeout().AsDuration(),
		Affinity:          EnumName[pb.Group_Balancer_Affinity, autoscaling.Affinity](b.GetAffinity()),
		RequestHeaders:    b.GetRequestHeaders(),
	}
}

func readHealthCheck(m *pb.HealthCheck, h *autoscaling.HealthCheck) {
	if len(m.GetTypes()) > 0 {
		h.Types = All(m.GetTypes(), EnumName[pb.HealthCheck_Type, autoscaling.HealthType])
	}
	h.GracePeriod = DurationOr(m.GetGracePeriod(), h.GracePeriod)
	h.KeepFailing = m.GetKeepFailing()
	if m != nil {
		h.StormThreshold = ValueOr(m.StormThreshold, h.StormThreshold)
	}
	if p := m.GetProbe(); p != nil {
		h.Probe = &autoscaling.Probe{
			HTTPPath:           p.GetHttp(),
			Port:               p.GetPort(),
			Interval:           DurationOr(p.GetInterval(), autoscaling.DefaultProbeInterval),
			Timeout:            DurationOr(p.GetTimeout(), autoscaling.DefaultProbeTimeout),
			UnhealthyThreshold: ValueOr(p.UnhealthyThreshold, autoscaling.DefaultUnhealthyThreshold),
			HealthyThreshold:   ValueOr(p.HealthyThreshold, autoscaling.DefaultHealthyThreshold),
		}
	}
}

func readConfigurationReference(
	m *pb.Group_ConfigurationReference, namespace string,
) (autoscaling.ConfigurationRef, error) {
	id, err := LocalID("configuration.name", m.GetName(), autoscaling.ConfigurationResource(namespace, ""))
	c := autoscaling.ConfigurationRef{ID: id}
	if err != nil {
		return c, err
	}
	switch v := m.GetVersion().GetKind().(type) {
	case *structpb.Value_NumberValue:
		c.Version = int32(v.NumberValue) // the .proto file's rule: a whole number that fits
	case *structpb.Value_StringValue:
		switch v.StringValue {
		case VersionLatest:
		case VersionDefault:
			c.UseDefault = true
		default:
			n, err := strconv.ParseInt(v.StringValue, 10, 32)
			if err != nil {
				return c, autoscaling.FieldErrorf("configuration.version", "%q is not a version", v.StringValue)
			}
			c.Version = int32(n)
		}
	}
	return c, nil
}
