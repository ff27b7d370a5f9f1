package aws

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupSettings are the members that CreateAutoScalingGroup and UpdateAutoScalingGroup share.
type groupSettings struct {
	launchSource
	MinSize, MaxSize, DesiredCapacity *int32
	DefaultCooldown                   *int32
	DefaultInstanceWarmup             *int32
	HealthCheckGracePeriod            *int32
	MaxInstanceLifetime               *int32
	NewInstancesProtectedFromScaleIn  *bool
	InstanceMaintenancePolicy         *groupMaintenance
	groupSpelling
}

// groupSpelling are the settings that a group remembers as they were sent.
type groupSpelling struct {
	AvailabilityZones   []string `as:"spelling"`
	VPCZoneIdentifier   *string  `as:"spelling"`
	HealthCheckType     string   `as:"spelling"`
	TerminationPolicies []string `as:"spelling"`
	DeletionProtection  string   `as:"spelling"`
	DesiredCapacityType *string  `as:"spelling" only:"units"`

	ServiceLinkedRoleARN             *string                                     `as:"kept"`
	AvailabilityZoneDistribution     *zoneDistribution                           `as:"kept"`
	CapacityReservationSpecification *capacityReservation                        `as:"kept"`
	InstanceLifecyclePolicy          *struct{ RetentionTriggers groupRetention } `as:"kept"`

	CapacityRebalance *bool   `as:"kept" keep:"CapacityRebalance"`
	PlacementGroup    *string `as:"kept" keep:"PlacementGroup"`
}

// These accept only the values that ask for what each group does anyway.
type (
	groupRetention struct {
		TerminateHookAbandon string `only:"terminate"`
	}
	zoneDistribution struct {
		CapacityDistributionStrategy string `only:"balanced-best-effort"`
	}
	capacityReservation struct {
		CapacityReservationPreference string `only:"default,none"`
	}
)

// groupCleared is the number that removes a setting.
const groupCleared = -1

var (
	groupTerminationPolicies = dialects.Enum[pb.Group_TerminationPolicy]{
		"Default": pb.Group_DEFAULT, "OldestInstance": pb.Group_OLDEST_INSTANCE, "NewestInstance": pb.Group_NEWEST_INSTANCE,
		"OldestLaunchConfiguration": pb.Group_OLDEST_CONFIGURATION, "OldestLaunchTemplate": pb.Group_OLDEST_CONFIGURATION,
		"ClosestToNextInstanceHour": pb.Group_CLOSEST_TO_NEXT_INSTANCE_HOUR,
	}
	groupProtections = dialects.Enum[pb.Group_DeletionProtection_Level]{
		"none": pb.Group_DeletionProtection_NONE, "prevent-force-deletion": pb.Group_DeletionProtection_FORCE_ONLY,
		"prevent-all-deletion": pb.Group_DeletionProtection_ALL,
	}
	groupHealthChecks = dialects.Enum[pb.HealthCheck_Type]{"EC2": pb.HealthCheck_PROVIDER, "ELB": pb.HealthCheck_BALANCER}
)

// apply changes what was sent, and nothing else.
func (s groupSettings) apply(ctx context.Context, c *call, g *pb.Group) error {
	isOverridden := dialects.OnlyOverrideAllows(g, s.DesiredCapacity)
	g.MinSize, g.MaxSize = cmp.Or(s.MinSize, g.MinSize), cmp.Or(s.MaxSize, g.MaxSize)
	if n := s.DesiredCapacity; n != nil {
		if !isOverridden && (*n < g.GetMinSize() || *n > g.GetMaxSize()) { // an update would clamp a value that has not changed
			return dialects.Errorf(autoscaling.OutOfRange, "DesiredCapacity %d must be between MinSize %d and MaxSize %d",
				*n, g.GetMinSize(), g.GetMaxSize())
		}
		g.DesiredCapacity = n
	}
	g.DefaultCooldown = cmp.Or(dialects.Duration(s.DefaultCooldown), g.DefaultCooldown)
	g.HealthCheck.GracePeriod = cmp.Or(dialects.Duration(s.HealthCheckGracePeriod), g.HealthCheck.GracePeriod)
	g.MaxInstanceLifetime = cmp.Or(dialects.Duration(s.MaxInstanceLifetime), g.MaxInstanceLifetime)
	g.DefaultWarmup = cmp.Or(dialects.Duration(s.DefaultInstanceWarmup), g.DefaultWarmup)
	if g.DefaultWarmup.GetSeconds() == groupCleared {
		g.DefaultWarmup = nil
	}
	dialects.Set(&g.NewInstancesProtected, s.NewInstancesProtectedFromScaleIn)
	if m := s.InstanceMaintenancePolicy; m != nil {
		m.apply(c, g)
	}
	s.applyZones(c, g)
	if err := s.applyWords(g); err != nil {
		return err
	}
	c.Remember(g, s.groupSpelling)
	if !s.isSent() {
		return nil
	}
	return s.launchSource.makeOwn(ctx, c, g)
}

// applyZones sets the zones of the subnets, or else those that were sent. Zones that are sent back as they were described
// change nothing: nomad-autoscaler sends them with each new capacity, and may have no right to edit the group.
func (s *groupSpelling) applyZones(c *call, g *pb.Group) {
	sent := groupWords(s.VPCZoneIdentifier)
	if len(sent) == 0 {
		if len(s.AvailabilityZones) == 0 || groupSameSet(s.AvailabilityZones, groupSpellingOf(c, g).AvailabilityZones) {
			s.AvailabilityZones = nil
			return
		}
		sent, s.VPCZoneIdentifier = s.AvailabilityZones, new("")
	}
	if zones := groupUnique(dialects.Map(sent, c.Zone)); !groupSameSet(zones, groupZones(g)) {
		g.Zones = dialects.Map(zones, func(zone string) *pb.Group_Zone { return &pb.Group_Zone{Zone: zone} })
	}
}

func (s groupSpelling) applyWords(g *pb.Group) error {
	policies, errPolicies := groupTerminationPolicies.ParseAll("TerminationPolicies", s.TerminationPolicies)
	protection, errProtection := groupProtections.Parse("DeletionProtection", s.DeletionProtection)
	checks, errChecks := groupHealthChecks.ParseAll("HealthCheckType", groupWords(&s.HealthCheckType))
	if s.TerminationPolicies != nil {
		g.TerminationPolicies = groupUnique(policies)
	}
	g.DeletionProtection = cmp.Or(protection, g.DeletionProtection)
	if h := g.HealthCheck; len(checks) > 0 { // a probe stays, since no request can name it
		probes := slices.DeleteFunc(h.Types, func(t pb.HealthCheck_Type) bool { return t != pb.HealthCheck_PROBE })
		h.Types = groupUnique(slices.Concat([]pb.HealthCheck_Type{pb.HealthCheck_PROVIDER}, checks, probes))
	}
	return cmp.Or(errPolicies, errProtection, errChecks)
}

// groupSpellingOf returns the settings as they were sent where that still is true, and otherwise the native ones.
func groupSpellingOf(c *call, g *pb.Group) (s groupSpelling) {
	c.Recall(g, &s)
	zones, asIs := groupZones(g), func(zone string) string { return zone }
	s.AvailabilityZones = dialects.Spelled(s.AvailabilityZones, zones, c.Zone, asIs)
	if subnets := groupWords(s.VPCZoneIdentifier); len(subnets) > 0 && !groupSameSet(dialects.Map(subnets, c.Zone), zones) {
		s.VPCZoneIdentifier = new(strings.Join(dialects.Spelled(subnets, zones, c.Zone, asIs), ","))
	}
	policies := g.GetTerminationPolicies()
	if len(policies) == 0 {
		policies = []pb.Group_TerminationPolicy{pb.Group_DEFAULT}
	}
	if sent, _ := groupTerminationPolicies.ParseAll("", s.TerminationPolicies); !slices.Equal(groupUnique(sent), policies) {
		s.TerminationPolicies = dialects.Map(policies, func(p pb.Group_TerminationPolicy) string {
			return cmp.Or(groupTerminationPolicies.Word(p), p.String())
		})
	}
	switch balancer := slices.Contains(g.GetHealthCheck().GetTypes(), pb.HealthCheck_BALANCER); {
	case balancer && !strings.Contains(s.HealthCheckType, "ELB"):
		s.HealthCheckType = "ELB"
	case !balancer:
		s.HealthCheckType = "EC2"
	}
	if s.DeletionProtection != "" || g.GetDeletionProtection() != pb.Group_DeletionProtection_NONE {
		s.DeletionProtection = groupProtections.Word(g.GetDeletionProtection())
	}
	return s
}

func groupZones(g *pb.Group) []string { return dialects.Map(g.GetZones(), (*pb.Group_Zone).GetZone) }

// groupWords splits a list with commas.
func groupWords(list *string) []string {
	if list == nil {
		return nil
	}
	return strings.FieldsFunc(*list, func(r rune) bool { return r == ',' || r == ' ' })
}

// groupUnique returns the first of each value.
func groupUnique[T comparable](values []T) []T {
	unique, seen := []T{}, map[T]bool{}
	for _, v := range values {
		if !seen[v] {
			unique, seen[v] = append(unique, v), true
		}
	}
	return unique
}

func groupSameSet(a, b []string) bool {
	return slices.Equal(slices.Compact(slices.Sorted(slices.Values(a))), slices.Compact(slices.Sorted(slices.Values(b))))
}
