package ess

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var activityStatuses = dialects.Enum[pb.Activity_Status]{
	"InProgress": pb.Activity_IN_PROGRESS, "Successful": pb.Activity_SUCCESSFUL, "Warning": pb.Activity_PARTIAL,
	"Failed": pb.Activity_FAILED, "Rejected": pb.Activity_REJECTED,
}

// triggerTypes lacks the triggers that are the service's own.
var triggerTypes = map[pb.Activity_Trigger_Kind]string{
	pb.Activity_Trigger_MANUAL: "Api", pb.Activity_Trigger_CUSTOM: "Api", pb.Activity_Trigger_ALARM: "Cms",
}

type activityRef struct{ ScalingActivityId string }

// started returns the response for the result of a native call.
func started(a *pb.Activity, err error) (activityRef, error) {
	return activityRef{idOf(a.GetName())}, err
}

type activity struct {
	ScalingActivityId, ScalingGroupId, StatusCode, StatusMessage, Description, Cause string
	ErrorCode, ErrorMessage, TriggerSourceType, TotalCapacity                        string
	Progress, ScalingInstanceNumber, CreatedCapacity, DestroyedCapacity              int32
	StartTime, EndTime                                                               time.Time

	CreatedInstances   []string `item:"CreatedInstance"`
	DestroyedInstances []string `item:"DestroyedInstance"`
}

type activityList struct {
	paged
	ScalingActivities []activity `item:"ScalingActivity"`
}

func statusCode(a *pb.Activity) string { return cmp.Or(activityStatuses.Word(a.Status), "Failed") }

func describeActivities(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, StatusCode string
	ScalingActivityIds         []string `in:"ScalingActivityId"`
},
) (activityList, error) {
	q := dialects.Query[*pb.Activity]{Parent: within(c, in.ScalingGroupId)}
	switch status, err := activityStatuses.Parse("StatusCode", in.StatusCode); {
	case err != nil:
		return activityList{}, err
	case len(in.ScalingActivityIds) > 0:
		q.Keep = func(a *pb.Activity) bool { return dialects.Passes(statusCode(a), in.StatusCode) }
	case status == pb.Activity_FAILED:
		q.Filter = "status = FAILED OR status = CANCELLED"
	case in.StatusCode != "":
		q.Filter = "status = " + status.String()
	}
	rows, page, err := describe(ctx, c, activities, in.paging, in.ScalingActivityIds, q)
	return activityList{page, dialects.Map(rows, activityOf)}, err
}

func activityOf(a *pb.Activity) activity {
	out := activity{
		ScalingActivityId: idOf(a.Name), ScalingGroupId: groupID(a.Name), StatusCode: statusCode(a), Cause: a.Cause,
		StatusMessage: a.Message, ErrorMessage: a.Message, TriggerSourceType: cmp.Or(triggerTypes[a.Trigger.GetKind()], "Ess"),
		TotalCapacity: strconv.Itoa(int(a.GetToCapacity())), Progress: 100, ScalingInstanceNumber: a.GetCount(),
		StartTime: dialects.Time(a.StartTime), EndTime: dialects.Time(a.EndTime),
	}
	if a.Status == pb.Activity_IN_PROGRESS {
		out.Progress = a.GetProgressPercent()
	}
	if a.Reason != "" {
		out.ErrorCode = cmp.Or(errorCodes[autoscaling.Reason(a.Reason)], a.Reason)
	}
	words := []string{fmt.Sprintf("%s of %d instances", a.Kind, a.GetCount())}
	for _, entry := range a.Instances {
		id := idOf(entry.Instance)
		words = append(words, id)
		switch done := entry.Status == pb.Activity_SUCCESSFUL; {
		case done && entry.Direction == pb.Activity_InstanceEntry_LAUNCH:
			out.CreatedInstances, out.CreatedCapacity = append(out.CreatedInstances, id), out.CreatedCapacity+1
		case done && entry.Direction == pb.Activity_InstanceEntry_TERMINATE:
			out.DestroyedInstances, out.DestroyedCapacity = append(out.DestroyedInstances, id), out.DestroyedCapacity+1
		}
	}
	out.Description = strings.Join(words, " ")
	return out
}
