package ess

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func groupOperations() table {
	return table{
		"CreateScalingGroup":         dialects.Op(createGroup),
		"ModifyScalingGroup":         dialects.Op(modifyGroup),
		"DeleteScalingGroup":         dialects.Op(deleteGroup),
		"DescribeScalingGroups":      dialects.Op(describeGroups),
		"ListTagResources":           dialects.Op(listTagResources),
		"EnableScalingGroup":         dialects.Op(enableGroup),
		"DisableScalingGroup":        dialects.Op(disableGroup),
		"SetGroupDeletionProtection": dialects.Op(setDeletionProtection),
		"SuspendProcesses":           dialects.Op(suspendProcesses),
		"ResumeProcesses":            dialects.Op(resumeProcesses),
	}
}

var (
	groupStates     = dialects.Enum[pb.Group_State]{"Active": pb.Group_ACTIVE, "Inactive": pb.Group_PAUSED, "Deleting": pb.Group_DELETING}
	zonePolicies    = dialects.Enum[pb.Group_ZonePolicy]{"PRIORITY": pb.Group_PRIORITY, "BALANCE": pb.Group_BALANCED}
	healthChecks    = dialects.Enum[pb.HealthCheck_Type]{"ECS": pb.HealthCheck_PROVIDER, "LOAD_BALANCER": pb.HealthCheck_BALANCER}
	removalPolicies = dialects.Enum[pb.Group_TerminationPolicy]{
		"OldestInstance": pb.Group_OLDEST_INSTANCE, "NewestInstance": pb.Group_NEWEST_INSTANCE,
		"OldestScalingConfiguration": pb.Group_OLDEST_CONFIGURATION,
	}
	processes = dialects.Enum[pb.Group_Process]{
		"ScaleOut": pb.Group_LAUNCH, "ScaleIn": pb.Group_TERMINATE, "HealthCheck": pb.Group_HEALTH_CHECK,
		"AlarmNotification": pb.Group_ALARM, "ScheduledAction": pb.Group_SCHEDULED,
	}
)

type groupRef struct {
	ScalingGroupId string `as:"required"`
}

// groupMembers are what both creation and modification set.
type groupMembers struct {
	ScalingGroupName, MultiAZPolicy, HealthCheckType, ScalingPolicy         string
	MinSize, MaxSize, DesiredCapacity, DefaultCooldown, MaxInstanceLifetime *int32
	GroupDeletionProtection                                                 *bool
	HealthCheckTypes                                                        []string
	RemovalPolicies                                                         []string `in:"RemovalPolicy"`
	VSwitchIds                                                              []string `as:"spelling"`
}

func (in groupMembers) apply(c *call, g *pb.Group) (err error) {
	isOverridden := dialects.OnlyOverrideAllows(g, in.DesiredCapacity)
	g.MinSize, g.MaxSize = cmp.Or(in.MinSize, g.MinSize), cmp.Or(in.MaxSize, g.MaxSize)
	g.DefaultCooldown = cmp.Or(dialects.Duration(in.DefaultCooldown), g.DefaultCooldown)
	g.MaxInstanceLifetime = cmp.Or(dialects.Duration(in.MaxInstanceLifetime), g.MaxInstanceLifetime)
	if desired := in.DesiredCapacity; desired != nil {
		// An update that leaves desired as it is would move it with the bounds.
		if !isOverridden && *desired < g.GetMinSize() {
			return dialects.Refuse("DesiredCapacity", "is below MinSize %d", g.GetMinSize()).WithCode("IncorrectCapacity.MinSize")
		} else if !isOverridden && *desired > g.GetMaxSize() {
			return dialects.Refuse("DesiredCapacity", "is above MaxSize %d", g.GetMaxSize()).WithCode("IncorrectCapacity.MaxSize")
		}
		if g.DesiredCapacity = desired; g.DesiredMode == pb.Group_FOLLOWS {
			g.DesiredMode = pb.Group_MAINTAINED
		}
	}
	if in.GroupDeletionProtection != nil {
		g.DeletionProtection = pb.Group_DeletionProtection_NONE
		if *in.GroupDeletionProtection {
			g.DeletionProtection = pb.Group_DeletionProtection_ALL
		}
	}
	if in.VSwitchIds != nil {
		g.Zones = dialects.Map(zonesOf(c, in.VSwitchIds), func(zone string) *pb.Group_Zone { return &pb.Group_Zone{Zone: zone} })
	}
	if in.RemovalPolicies != nil {
		sent := slices.DeleteFunc(slices.Clone(in.RemovalPolicies), func(policy string) bool { return policy == "" })
		if g.TerminationPolicies, err = removalPolicies.ParseAll("RemovalPolicies", sent); err != nil {
			return err
		}
	}
	c.Remember(g, in)
	return cmp.Or(only("ScalingPolicy", in.ScalingPolicy, "release"), in.applyHealthChecks(g),
		setWord(&g.ZonePolicy, zonePolicies, "MultiAZPolicy", in.MultiAZPolicy))
}

// applyHealthChecks turns the balancer's check on or off. That of the machine is always made.
func (in groupMembers) applyHealthChecks(g *pb.Group) error {
	if in.HealthCheckType == "" && len(in.HealthCheckTypes) == 0 {
		return nil
	}
	types, err := healthChecks.ParseAll("HealthCheckType", slices.Concat(in.HealthCheckTypes, []string{in.HealthCheckType}))
	g.HealthCheck = cmp.Or(g.HealthCheck, &pb.HealthCheck{Types: []pb.HealthCheck_Type{pb.HealthCheck_PROVIDER}})
	g.HealthCheck.Types = slices.DeleteFunc(g.HealthCheck.Types, func(t pb.HealthCheck_Type) bool { return t == pb.HealthCheck_BALANCER })
	if slices.Contains(types, pb.HealthCheck_BALANCER) {
		g.HealthCheck.Types = append(g.HealthCheck.Types, pb.HealthCheck_BALANCER)
	}
	return err
}

// zonesOf returns the zones of vSwitches, each once.
func zonesOf(c *call, vSwitches []string) (zones []string) {
	seen := map[string]bool{}
	for _, zone := range dialects.Map(vSwitches, c.Zone) {
		if !seen[zone] {
			seen[zone], zones = true, append(zones, zone)
		}
	}
	return zones
}

type createGroupRequest struct {
	groupMembers
	ClientToken, GroupType, VSwitchId string
	LoadBalancerIds, DBInstanceIds    []string
	LoadBalancerConfigs               []loadBalancer `in:"LoadBalancerConfig"`
	VServerGroups                     []vServerGroup `in:"VServerGroup"`
	LifecycleHooks                    []hookMembers  `in:"LifecycleHook"`
	ResourceGroupId                   string         `as:"kept"`
	DBInstances                       []struct {
		DBInstanceId string `as:"required"`
		databaseKind
	} `in:"DBInstance"`
	Tags []struct {
		Key       string `as:"required"`
		Value     string
		Propagate bool
	} `in:"Tag"`
}

func createGroup(ctx context.Context, c *call, in createGroupRequest) (out groupRef, err error) {
	if in.MinSize == nil || in.MaxSize == nil {
		return out, dialects.Refuse("MinSize and MaxSize", "are required")
	}
	g := &pb.Group{
		Paused: true, DesiredMode: pb.Group_FOLLOWS, ZonePolicy: pb.Group_PRIORITY, AttachedLast: true, KeepProtectedUnhealthy: true,
		TerminationPolicies: []pb.Group_TerminationPolicy{pb.Group_OLDEST_CONFIGURATION, pb.Group_OLDEST_INSTANCE},
		Labels:              map[string]string{},
		HealthCheck:         &pb.HealthCheck{Types: []pb.HealthCheck_Type{pb.HealthCheck_PROVIDER}, KeepFailing: true},
	}
	if len(in.VSwitchIds) == 0 && in.VSwitchId != "" {
		in.VSwitchIds = []string{in.VSwitchId}
	}
	for _, t := range in.Tags {
		if g.Labels[t.Key] = t.Value; t.Propagate {
			g.PropagatedLabels = append(g.PropagatedLabels, t.Key)
		}
	}
	for _, db := range in.DBInstances {
		in.DBInstanceIds, err = append(in.DBInstanceIds, db.DBInstanceId), cmp.Or(err, db.check())
	}
	for i, members := range in.LifecycleHooks {
		h, hookErr := members.newHook(c)
		h.Name = dialects.ID(cmp.Or(members.LifecycleHookName, "hook-"+strconv.Itoa(i+1)))
		c.SetName(h, members.LifecycleHookName)
		g.Hooks, err = append(g.Hooks, h), cmp.Or(err, hookErr)
	}
	targets := slices.Concat(balancerTargets(in.LoadBalancerIds, in.LoadBalancerConfigs), vServerTargets(in.VServerGroups))
	err = cmp.Or(err, only("GroupType", in.GroupType, "ECS"), in.apply(c, g), attachPools(c, g, targets), attachLists(c, g, in.DBInstanceIds))
	if err != nil {
		return out, err
	}
	c.Keep(g, "ResourceGroupId", in.ResourceGroupId)
	out.ScalingGroupId, err = createAs(ctx, c, groups, c.Namespace(), in.ScalingGroupName, g)
	return out, err
}

func modifyGroup(ctx context.Context, c *call, in struct {
	groupRef
	groupMembers
	ActiveScalingConfigurationId string
	DisableDesiredCapacity       bool
},
) (none, error) {
	if in.DisableDesiredCapacity && in.DesiredCapacity != nil {
		return none{}, dialects.Refuse("DisableDesiredCapacity", "excludes DesiredCapacity")
	}
	return modify(ctx, c, groups, in.ScalingGroupId, in.ScalingGroupName, func(g *pb.Group) error {
		if in.DisableDesiredCapacity {
			g.DesiredMode = pb.Group_FOLLOWS
		}
		return cmp.Or(in.apply(c, g), activate(ctx, c, g, in.ActiveScalingConfigurationId))
	})
}

func setDeletionProtection(ctx context.Context, c *call, in struct {
	groupRef
	GroupDeletionProtection *bool `as:"required"`
},
) (none, error) {
	members := groupMembers{GroupDeletionProtection: in.GroupDeletionProtection}
	return modify(ctx, c, groups, in.ScalingGroupId, "", func(g *pb.Group) error { return members.apply(c, g) })
}

func enableGroup(ctx context.Context, c *call, in struct {
	groupRef
	ActiveScalingConfigurationId string
},
) (none, error) {
	_, err := modify(ctx, c, groups, in.ScalingGroupId, "", func(g *pb.Group) error {
		if in.ActiveScalingConfigurationId == "" && g.GetConfiguration().GetName() == "" {
			return dialects.Refuse("ActiveScalingConfigurationId", "is required while the group has no active configuration").
				WithCode("MissingActiveScalingConfiguration")
		}
		return activate(ctx, c, g, in.ActiveScalingConfigurationId)
	})
	if err == nil {
		_, err = c.Groups.ResumeGroup(ctx, &pb.ResumeGroupRequest{Name: groups.name(c, in.ScalingGroupId)})
	}
	return none{}, err
}

func disableGroup(ctx context.Context, c *call, in groupRef) (none, error) {
	_, err := c.Groups.PauseGroup(ctx, &pb.PauseGroupRequest{Name: groups.name(c, in.ScalingGroupId)})
	return none{}, err
}

func deleteGroup(ctx context.Context, c *call, in struct {
	groupRef
	ForceDelete bool
},
) (none, error) {
	name := groups.name(c, in.ScalingGroupId)
	_, err := c.Groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: name, Force: in.ForceDelete, SkipHooks: in.ForceDelete})
	if dialects.Unless(err, autoscaling.NotFound, autoscaling.GroupIsDeleting) != nil {
		return none{}, err
	}
	// A replayed request may meet a new group with the same id.
	if g, getErr := dialects.Get[*pb.Group](ctx, c, name); !dialects.Is(getErr, autoscaling.NotFound) && g.GetState() != pb.Group_DELETING {
		return none{}, cmp.Or(getErr, err)
	}
	deleted, deleteErr := deleteConfigurationsOf(ctx, c, dialects.LastID(name))
	if deleted > 0 { // an earlier attempt may have deleted only the group
		err = nil
	}
	return none{}, cmp.Or(deleteErr, dialects.Unless(err, autoscaling.GroupIsDeleting))
}

type processesRequest struct {
	groupRef
	ClientToken string
	Processes   []string `in:"Process" as:"required"`
}

// native returns the processes, each once. The cloud documents their names in two cases.
func (in processesRequest) native() (list []pb.Group_Process, err error) {
	words := slices.Sorted(maps.Keys(processes))
	for _, sent := range in.Processes {
		err = cmp.Or(err, only("Processes", sent, words...))
	}
	for _, word := range words {
		if slices.ContainsFunc(in.Processes, func(sent string) bool { return strings.EqualFold(sent, word) }) {
			list = append(list, processes[word])
		}
	}
	return list, err
}

func suspendProcesses(ctx context.Context, c *call, in processesRequest) (none, error) {
	list, err := in.native()
	if err == nil {
		_, err = c.Groups.SuspendProcesses(ctx, &pb.SuspendProcessesRequest{Name: groups.name(c, in.ScalingGroupId), Processes: list})
	}
	return none{}, err
}

func resumeProcesses(ctx context.Context, c *call, in processesRequest) (none, error) {
	list, err := in.native()
	if err == nil {
		_, err = c.Groups.ResumeProcesses(ctx, &pb.ResumeProcessesRequest{Name: groups.name(c, in.ScalingGroupId), Processes: list})
	}
	return none{}, err
}
