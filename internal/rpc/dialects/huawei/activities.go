package huawei

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func activityOperations() table {
	const all = "scaling_activity_log/{scaling_group_id}"
	return table{"GET" + v1 + all: dialects.Op(listActivities), "GET" + v2 + all: dialects.Op(listActivities)}
}

var (
	// activityTypes has the kinds that are not NORMAL. The spelling is the cloud's. No activity has the last three types.
	activityTypes = dialects.Enum[pb.Activity_Kind]{
		"MANNUAL_ADD": pb.Activity_ATTACH, "MANNUAL_REMOVE": pb.Activity_DETACH, "MANNUAL_DELETE": pb.Activity_REMOVE,
		"AUDIT_CHECK_DELETE": pb.Activity_REPLACE, "ENTER_STANDBY": pb.Activity_ENTER_STANDBY, "EXIT_STANDBY": pb.Activity_EXIT_STANDBY,
		"NORMAL": pb.Activity_SCALE_OUT, "ELB_CHECK_DELETE": -1, "DIFF": -1, "MODIFY_ELB": -1,
	}
	activityStatuses = dialects.Enum[pb.Activity_Status]{
		"DOING": pb.Activity_IN_PROGRESS, "SUCCESS": pb.Activity_SUCCESSFUL, "FAIL": pb.Activity_FAILED,
	}
)

func typeOf(a *pb.Activity) string   { return cmp.Or(activityTypes.Word(a.GetKind()), "NORMAL") }
func statusOf(a *pb.Activity) string { return cmp.Or(activityStatuses.Word(a.GetStatus()), "FAIL") }

type (
	movedInstance struct{ InstanceId, InstanceName, FailedReason string }
	activity      struct {
		Id, Status, Type, Description string
		StartTime, EndTime            time.Time
		InstanceValue, DesireValue    int32
		// ScalingValue is a number for Huawei, and a text for Open Telekom Cloud.
		ScalingValue any
		// The lists are of movedInstance in version 2, and ids with commas between them in version 1.
		InstanceAddedList, InstanceDeletedList, InstanceRemovedList, InstanceStandbyList, InstanceFailedList any
	}
	activityList struct {
		pageInfo
		ScalingActivityLog []activity
	}
)

func listActivities(ctx context.Context, c *call, in struct {
	ScalingGroupId, LogId, Type, Status string
	StartTime, EndTime                  time.Time
	paging
},
) (activityList, error) {
	types := strings.Split(in.Type, ",")
	_, errType := activityTypes.ParseAll("type", types)
	_, errStatus := activityStatuses.Parse("status", in.Status)
	if err := cmp.Or(errType, errStatus); err != nil {
		return activityList{}, err
	}
	q := dialects.Query[*pb.Activity]{Parent: c.Group(in.ScalingGroupId), Filter: "status != REJECTED"}
	if in.LogId+in.Type+in.Status != "" || !in.StartTime.IsZero() || !in.EndTime.IsZero() {
		q.Keep = func(a *pb.Activity) bool {
			start := a.GetStartTime().AsTime().Truncate(time.Second) // as responses have it
			hasType := in.Type == "" || slices.Contains(types, typeOf(a))
			return dialects.Passes(a.GetUid(), in.LogId) && dialects.Passes(statusOf(a), in.Status) && hasType &&
				!start.Before(in.StartTime) && (in.EndTime.IsZero() || !start.After(in.EndTime))
		}
	}
	rows, info, err := readPage(ctx, c, in.paging, q)
	return activityList{info, dialects.Map(rows, func(a *pb.Activity) activity { return describeActivity(c, a) })}, err
}

func describeActivity(c *call, a *pb.Activity) activity {
	var added, deleted, removed, standby, failed []movedInstance
	for _, e := range a.GetInstances() {
		id := dialects.LastID(e.GetInstance())
		switch i, direction := (movedInstance{InstanceId: id, InstanceName: id}), e.GetDirection(); {
		case e.GetStatus() == pb.Activity_FAILED:
			i.FailedReason = e.GetError()
			failed = append(failed, i)
		case e.GetStatus() != pb.Activity_SUCCESSFUL:
		case direction == pb.Activity_InstanceEntry_TERMINATE:
			deleted = append(deleted, i)
		case direction != pb.Activity_InstanceEntry_LAUNCH && strings.HasSuffix(typeOf(a), "STANDBY"):
			standby = append(standby, i)
		case direction == pb.Activity_InstanceEntry_DETACH:
			removed = append(removed, i)
		default:
			added = append(added, i)
		}
	}
	list := func(instances []movedInstance) any {
		if isV2(c) {
			return instances
		}
		return strings.Join(dialects.Map(instances, func(i movedInstance) string { return i.InstanceId }), ",")
	}
	out := activity{
		Id: a.GetUid(), Status: statusOf(a), Type: typeOf(a), Description: strings.TrimSpace(a.GetCause() + " " + a.GetMessage()),
		StartTime: dialects.Time(a.GetStartTime()), EndTime: dialects.Time(a.GetEndTime()),
		InstanceValue: a.GetFromCapacity(), DesireValue: a.GetToCapacity(), ScalingValue: a.GetCount(),
		InstanceAddedList: list(added), InstanceDeletedList: list(deleted), InstanceRemovedList: list(removed),
		InstanceStandbyList: list(standby), InstanceFailedList: list(failed),
	}
	if isOTC(c) {
		out.ScalingValue = strconv.Itoa(int(a.GetCount()))
	}
	return out
}
