package huawei

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type (
	// groupSettings are the members that creating, updating and describing a group have in common.
	groupSettings struct {
		ScalingGroupName, ScalingConfigurationId                                  string
		DesireInstanceNumber, MinInstanceNumber, MaxInstanceNumber, CoolDownTime  *int32
		HealthPeriodicAuditMethod, InstanceTerminatePolicy, MultiAzPriorityPolicy string
		HealthPeriodicAuditGracePeriod                                            *int32

		AvailableZones []string   `as:"spelling"`
		LbaasListeners []listener `as:"spelling"`
		LbListenerId   *string    `as:"spelling"`

		Networks                                               []network   `as:"kept"`
		SecurityGroups                                         []reference `as:"kept"`
		VpcId, EnterpriseProjectId, IamAgencyName, Description *string     `as:"kept"`
		HealthPeriodicAuditTime                                *int32      `as:"kept"`
		DeletePublicip, DeleteVolume                           *bool       `as:"kept"`
	}
	listener struct {
		PoolId                      string `as:"required"`
		ProtocolPort                int32
		Weight                      *int32
		ListenerId, ProtocolVersion string `as:"kept"`
	}
	network struct {
		Id                  string
		Ipv6Enable          *bool
		Ipv6Bandwidth       *reference
		AllowedAddressPairs []struct{ IpAddress string } `as:"omitempty"`
	}
)

var (
	checksBalancer = dialects.Enum[bool]{"ELB_AUDIT": true, "NOVA_AUDIT": false}
	zonePolicies   = dialects.Enum[pb.Group_ZonePolicy]{"EQUILIBRIUM_DISTRIBUTE": pb.Group_BALANCED, "PICK_FIRST": pb.Group_PRIORITY}
	// terminationPolicies has up to two native policies for each word.
	terminationPolicies = dialects.Enum[[2]pb.Group_TerminationPolicy]{
		"OLD_CONFIG_OLD_INSTANCE": {pb.Group_DEFAULT},
		"OLD_CONFIG_NEW_INSTANCE": {pb.Group_OLDEST_CONFIGURATION, pb.Group_NEWEST_INSTANCE},
		"OLD_INSTANCE":            {pb.Group_OLDEST_INSTANCE},
		"NEW_INSTANCE":            {pb.Group_NEWEST_INSTANCE},
	}
)

// apply gives a group the settings that were sent.
func (s groupSettings) apply(c *call, g *pb.Group) error {
	checks, errMethod := checksBalancer.Parse("health_periodic_audit_method", s.HealthPeriodicAuditMethod)
	zonePolicy, errZones := zonePolicies.Parse("multi_az_priority_policy", s.MultiAzPriorityPolicy)
	policies, errPolicy := terminationPolicies.Parse("instance_terminate_policy", s.InstanceTerminatePolicy)
	if err := cmp.Or(errMethod, errZones, errPolicy, s.applyBalancers(c, g)); err != nil {
		return err
	}
	isOverridden := dialects.OnlyOverrideAllows(g, s.DesireInstanceNumber)
	g.MinSize, g.MaxSize = cmp.Or(s.MinInstanceNumber, g.MinSize), cmp.Or(s.MaxInstanceNumber, g.MaxSize)
	if n := s.DesireInstanceNumber; n != nil {
		// An update would leave out a desired capacity that is unchanged, and then move it within the new bounds.
		if g.DesiredCapacity = n; !isOverridden && (*n < g.GetMinSize() || *n > g.GetMaxSize()) {
			return dialects.Errorf(autoscaling.OutOfRange,
				"desire_instance_number %d is not between min_instance_number %d and max_instance_number %d", *n, g.GetMinSize(), g.GetMaxSize())
		}
	}
	if !dialects.Passes(dialects.LastID(g.GetConfiguration().GetName()), s.ScalingConfigurationId) {
		g.Configuration = &pb.Group_ConfigurationReference{Name: s.ScalingConfigurationId}
	}
	if s.AvailableZones != nil {
		g.Zones = dialects.Map(s.AvailableZones, func(id string) *pb.Group_Zone { return &pb.Group_Zone{Zone: c.Zone(id)} })
	}
	if s.InstanceTerminatePolicy != "" {
		g.TerminationPolicies = slices.DeleteFunc(policies[:], func(p pb.Group_TerminationPolicy) bool { return p == 0 })
	}
	g.ZonePolicy, g.DefaultCooldown = cmp.Or(zonePolicy, g.ZonePolicy), cmp.Or(dialects.Duration(s.CoolDownTime), g.DefaultCooldown)
	h := cmp.Or(g.HealthCheck, &pb.HealthCheck{})
	if s.HealthPeriodicAuditMethod != "" && checks != slices.Contains(h.Types, pb.HealthCheck_BALANCER) {
		if h.Types = slices.DeleteFunc(h.Types, func(t pb.HealthCheck_Type) bool { return t == pb.HealthCheck_BALANCER }); checks {
			h.Types = append(h.Types, pb.HealthCheck_BALANCER)
		}
	}
	g.HealthCheck, h.GracePeriod = h, cmp.Or(dialects.Duration(s.HealthPeriodicAuditGracePeriod), h.GracePeriod)
	rename(c, g, s.ScalingGroupName)
	c.Remember(g, s)
	return nil
}

// classicListeners returns the listeners in lb_listener_id, which have no port and no weight.
func (s groupSettings) classicListeners() []listener {
	if s.LbListenerId == nil || *s.LbListenerId == "" {
		return nil
	}
	return dialects.Map(strings.Split(*s.LbListenerId, ","), func(id string) listener { return listener{PoolId: id} })
}

// applyBalancers replaces the balancers. A pool that stays keeps the settings that the cloud lacks.
func (s groupSettings) applyBalancers(c *call, g *pb.Group) error {
	switch {
	case s.LbaasListeners == nil && s.LbListenerId == nil:
		return nil
	case len(s.LbaasListeners) > 0 && len(s.classicListeners()) > 0:
		return dialects.Refuse("lb_listener_id", "cannot be sent with lbaas_listeners")
	}
	before := g.Balancers
	g.Balancers = dialects.Map(append(s.classicListeners(), s.LbaasListeners...), func(l listener) *pb.Group_Balancer {
		b := &pb.Group_Balancer{}
		b.Provider, b.Pool = c.Pool(l.PoolId)
		if i := slices.IndexFunc(before, func(old *pb.Group_Balancer) bool { return old.Provider == b.Provider && old.Pool == b.Pool }); i >= 0 {
			b = before[i]
		}
		b.Port, b.Weight = l.ProtocolPort, cmp.Or(l.Weight, b.Weight)
		return b
	})
	return nil
}

// settingsOf is the reverse of apply. It leaves out a termination policy that the cloud has no word for.
func settingsOf(c *call, g *pb.Group) groupSettings {
	policies := [2]pb.Group_TerminationPolicy{pb.Group_DEFAULT}
	copy(policies[:], g.GetTerminationPolicies())
	s := groupSettings{
		ScalingGroupName: c.NameOf(g), ScalingConfigurationId: dialects.LastID(g.GetConfiguration().GetName()),
		DesireInstanceNumber: g.DesiredCapacity, MinInstanceNumber: g.MinSize, MaxInstanceNumber: g.MaxSize,
		CoolDownTime: dialects.Seconds(g.GetDefaultCooldown()), InstanceTerminatePolicy: terminationPolicies.Word(policies),
		MultiAzPriorityPolicy:          zonePolicies.Word(cmp.Or(g.GetZonePolicy(), pb.Group_BALANCED)),
		HealthPeriodicAuditMethod:      checksBalancer.Word(slices.Contains(g.GetHealthCheck().GetTypes(), pb.HealthCheck_BALANCER)),
		HealthPeriodicAuditGracePeriod: new(int32(g.GetHealthCheck().GetGracePeriod().GetSeconds())),
	}
	c.Recall(g, &s)
	s.AvailableZones = dialects.Spelled(s.AvailableZones, dialects.Map(g.GetZones(), (*pb.Group_Zone).GetZone), c.Zone,
		func(zone string) string { return zone })
	pools := dialects.Map(g.GetBalancers(), func(b *pb.Group_Balancer) string { return c.PoolID(b.GetProvider(), b.GetPool()) })
	poolOf := func(l listener) string { return c.PoolID(c.Pool(l.PoolId)) }
	hasPort := slices.ContainsFunc(g.GetBalancers(), func(b *pb.Group_Balancer) bool { return b.GetPort() != 0 })
	if !hasPort && slices.Equal(dialects.Map(s.classicListeners(), poolOf), pools) {
		s.LbaasListeners = nil
		return s
	}
	s.LbListenerId = nil
	s.LbaasListeners = dialects.Spelled(s.LbaasListeners, pools, poolOf, func(id string) listener { return listener{PoolId: id} })
	for i, b := range g.GetBalancers() {
		s.LbaasListeners[i].ProtocolPort, s.LbaasListeners[i].Weight = b.GetPort(), b.Weight
	}
	return s
}
