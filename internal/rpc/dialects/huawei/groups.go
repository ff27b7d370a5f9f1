package huawei

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func groupOperations() table {
	const one = v1 + "scaling_group/{scaling_group_id}"
	return table{
		"POST" + v1 + "scaling_group": dialects.Op(createGroup),
		"GET" + v1 + "scaling_group":  dialects.Op(listGroups),
		"GET" + one:                   dialects.Op(getGroup),
		"PUT" + one:                   dialects.Op(updateGroup),
		"DELETE" + one:                dialects.Op(deleteGroup),
		"POST" + one + "/action":      dialects.Op(actOnGroup),
	}
}

type (
	groupRef struct{ ScalingGroupId string }
	group    struct {
		groupRef
		groupSettings
		ScalingGroupStatus, ScalingConfigurationName string
		CurrentInstanceNumber                        int32
		IsScaling                                    bool
		CreateTime                                   time.Time
		Tags                                         []tag
	}
	groupList struct {
		pageInfo
		ScalingGroups []group
	}
)

var groupStates = dialects.Enum[pb.Group_State]{
	"INSERVICE": pb.Group_ACTIVE, "PAUSED": pb.Group_PAUSED, "DELETING": pb.Group_DELETING, "ERROR": -1, "FREEZED": -1, // no group is
}

// createGroup creates a paused group: the cloud's clients resume it once it has its hooks and policies.
func createGroup(ctx context.Context, c *call, in struct {
	groupSettings
	Tags []tag
},
) (out groupRef, err error) {
	if in.ScalingGroupName == "" {
		return out, dialects.Refuse("scaling_group_name", "is required")
	}
	if in.HealthPeriodicAuditMethod == "" && (len(in.LbaasListeners) > 0 || len(in.classicListeners()) > 0) {
		in.HealthPeriodicAuditMethod = "ELB_AUDIT"
	}
	if in.HealthPeriodicAuditMethod == "ELB_AUDIT" {
		in.HealthPeriodicAuditGracePeriod = cmp.Or(in.HealthPeriodicAuditGracePeriod, new(int32(600)))
	}
	g := &pb.Group{MaxSize: new(int32(0)), AttachedLast: true, Paused: true, HealthCheck: &pb.HealthCheck{KeepFailing: true}}
	addTags(g, in.Tags)
	if err := in.apply(c, g); err != nil {
		return out, err
	}
	g, err = dialects.CreateRenamable(ctx, c, c.Namespace(), in.ScalingGroupName, "", g)
	return groupRef{groupID(g.GetName())}, err
}

func updateGroup(ctx context.Context, c *call, in struct {
	groupRef
	groupSettings
},
) (groupRef, error) {
	g, err := dialects.Update(ctx, c, c.Group(in.ScalingGroupId), func(g *pb.Group) error { return in.apply(c, g) })
	return groupRef{groupID(g.GetName())}, err
}

func describeGroups(ctx context.Context, c *call, groups ...*pb.Group) ([]group, error) {
	configurationOf := func(g *pb.Group) string {
		return configurationName(c, dialects.LastID(g.GetConfiguration().GetName()))
	}
	names, err := namesOf[*pb.Configuration](ctx, c, groups, configurationOf)
	return dialects.Map(groups, func(g *pb.Group) group {
		n := g.GetCounts()
		return group{
			groupRef: groupRef{groupID(g.GetName())}, groupSettings: settingsOf(c, g), ScalingGroupStatus: groupStates.Word(g.GetState()),
			ScalingConfigurationName: names[configurationOf(g)], CreateTime: dialects.Time(g.GetCreateTime()), Tags: tagsOf(g),
			CurrentInstanceNumber: n.GetPending() + n.GetWaiting() + n.GetInService() + n.GetStandby() + n.GetTerminating(),
			IsScaling:             n.GetInitial()+n.GetPending()+n.GetWaiting()+n.GetTerminating() > 0,
		}
	}), err
}

func getGroup(ctx context.Context, c *call, in groupRef) (out struct{ ScalingGroup group }, err error) {
	g, err := dialects.Get[*pb.Group](ctx, c, c.Group(in.ScalingGroupId))
	if err != nil {
		return out, err
	}
	groups, err := describeGroups(ctx, c, g)
	out.ScalingGroup = groups[0]
	return out, err
}

func listGroups(ctx context.Context, c *call, in struct {
	ScalingGroupName, ScalingConfigurationId, ScalingGroupStatus, EnterpriseProjectId string
	paging
},
) (groupList, error) {
	if _, err := groupStates.Parse("scaling_group_status", in.ScalingGroupStatus); err != nil {
		return groupList{}, err
	}
	q := dialects.Query[*pb.Group]{Parent: c.Namespace()}
	if in.ScalingGroupName+in.ScalingConfigurationId+in.ScalingGroupStatus+in.EnterpriseProjectId != "" {
		q.Keep = func(g *pb.Group) bool {
			kept := struct{ EnterpriseProjectId string }{"0"} // the default project
			c.Recall(g, &kept)
			return strings.Contains(c.NameOf(g), in.ScalingGroupName) &&
				dialects.Passes(groupStates.Word(g.GetState()), in.ScalingGroupStatus) &&
				dialects.Passes(dialects.LastID(g.GetConfiguration().GetName()), in.ScalingConfigurationId) &&
				(in.EnterpriseProjectId == "all_granted_eps" || dialects.Passes(kept.EnterpriseProjectId, in.EnterpriseProjectId))
		}
	}
	rows, info, err := readPage(ctx, c, in.paging, q)
	if err != nil {
		return groupList{}, err
	}
	groups, err := describeGroups(ctx, c, rows...)
	return groupList{info, groups}, err
}

func deleteGroup(ctx context.Context, c *call, in struct{ ScalingGroupId, ForceDelete string }) (none, error) {
	force, err := yesNo.Parse("force_delete", in.ForceDelete)
	if err == nil {
		_, err = c.Groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: c.Group(in.ScalingGroupId), Force: force})
	}
	return none{}, err
}

func actOnGroup(ctx context.Context, c *call, in struct{ ScalingGroupId, Action string }) (_ none, err error) {
	switch name := c.Group(in.ScalingGroupId); in.Action {
	case "resume":
		_, err = c.Groups.ResumeGroup(ctx, &pb.ResumeGroupRequest{Name: name})
	case "pause":
		_, err = c.Groups.PauseGroup(ctx, &pb.PauseGroupRequest{Name: name})
	default:
		err = dialects.Refuse("action", "must be resume or pause")
	}
	return none{}, err
}
