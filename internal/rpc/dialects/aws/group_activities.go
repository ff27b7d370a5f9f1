package aws

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// activityStatuses lacks REJECTED: Terraform fails an apply on any new activity that has failed.
var activityStatuses = map[pb.Activity_Status]string{
	pb.Activity_IN_PROGRESS: "InProgress", pb.Activity_SUCCESSFUL: "Successful", pb.Activity_PARTIAL: "Failed",
	pb.Activity_FAILED: "Failed", pb.Activity_CANCELLED: "Cancelled",
}

var activityKinds = map[pb.Activity_Kind]string{
	pb.Activity_SCALE_OUT: "Launching instances", pb.Activity_SCALE_IN: "Terminating instances", pb.Activity_REMOVE: "Terminating instances",
	pb.Activity_REPLACE: "Replacing instances", pb.Activity_ATTACH: "Attaching instances", pb.Activity_DETACH: "Detaching instances",
	pb.Activity_ENTER_STANDBY: "Moving instances to Standby", pb.Activity_EXIT_STANDBY: "Moving instances out of Standby",
	pb.Activity_REBALANCE: "Rebalancing zones", pb.Activity_REFRESH: "Refreshing instances", pb.Activity_DELETE_GROUP: "Deleting the group",
	pb.Activity_WARM_POOL: "Changing the warm pool", pb.Activity_MOVE_VOLUME: "Moving volumes",
}

type activityDescription struct {
	ActivityId, AutoScalingGroupName           string
	AutoScalingGroupARN, AutoScalingGroupState string
	Description, Details                       string
	Cause                                      string `as:"always"`
	StartTime, EndTime                         time.Time
	StatusCode, StatusMessage                  string
	Progress                                   int32
}

func (g *groupView) describeActivity(a *pb.Activity) activityDescription {
	d := activityDescription{
		ActivityId: a.GetUid(), AutoScalingGroupName: g.name, AutoScalingGroupARN: g.arn, Description: activityKinds[a.GetKind()],
		Cause: activityCause(a), Details: "{}", StartTime: dialects.Time(a.GetStartTime()), EndTime: dialects.Time(a.GetEndTime()),
		StatusCode: activityStatuses[a.GetStatus()], StatusMessage: a.GetMessage(), Progress: a.GetProgressPercent(),
	}
	if g.Group == nil {
		d.AutoScalingGroupState = "Deleted"
	}
	if a.GetStatus() == pb.Activity_IN_PROGRESS {
		d.Progress = min(d.Progress, 99) // nomad-autoscaler takes 100 for the end
	}
	var ids []string
	for _, i := range a.GetInstances() {
		ids, d.StatusMessage = append(ids, dialects.LastID(i.GetInstance())), cmp.Or(d.StatusMessage, i.GetError())
	}
	if len(ids) > 0 {
		d.Description += ": " + strings.Join(ids, ", ")
	}
	return d
}

// activityCause adds to the native cause the phrases by which clients recognize a change of size.
func activityCause(a *pb.Activity) string {
	verb := map[pb.Activity_Kind]string{pb.Activity_SCALE_OUT: "increasing", pb.Activity_SCALE_IN: "shrinking"}[a.GetKind()]
	if verb == "" {
		return a.GetCause()
	}
	phrase := fmt.Sprintf("%s the capacity from %d to %d", verb, a.GetFromCapacity(), a.GetToCapacity())
	if t := a.GetTrigger(); t.GetKind() == pb.Activity_Trigger_MANUAL && t.GetRule() == "" {
		phrase = "a user request explicitly set group desired capacity changing the desired capacity, " + phrase
	}
	return a.GetCause() + " (" + phrase + ")"
}

type describeActivitiesRequest struct {
	ActivityIds          []string
	AutoScalingGroupName string
	IncludeDeletedGroups bool
	Filters              []groupFilter
	groupPaging
}

// activityAnyOf returns the native filter for a field that has one of the values. Without values, no activity passes it.
func activityAnyOf(field string, values []string) string {
	return cmp.Or(strings.Join(dialects.Map(values, func(v string) string { return field + "=" + v }), " OR "), "status=STATUS_UNSPECIFIED")
}

// filter returns the native filter of the request.
func (in describeActivitiesRequest) filter() (string, error) {
	terms := []string{"status != REJECTED"}
	for _, f := range in.Filters {
		switch comparison := map[string]string{"StartTimeLowerBound": ">=", "StartTimeUpperBound": "<="}[f.Name]; {
		case f.Name == "Status":
			statuses := slices.DeleteFunc(slices.Sorted(maps.Keys(activityStatuses)), func(s pb.Activity_Status) bool {
				return !selects(f.Values, activityStatuses[s])
			})
			terms = append(terms, activityAnyOf("status", dialects.Map(statuses, pb.Activity_Status.String)))
		case comparison == "":
			return "", dialects.Refuse("Filters.Name", "must be Status, StartTimeLowerBound or StartTimeUpperBound, not %.100q", f.Name)
		default:
			text := strings.Join(f.Values, ",")
			t, err := time.Parse(time.RFC3339Nano, text)
			if err != nil {
				t, err = time.Parse("2006-01-02T15:04:05", text)
			}
			if err != nil {
				return "", dialects.Refuse("Filters.Values", "of %s must be one time such as 2030-01-02T15:04:05Z", f.Name)
			}
			terms = append(terms, "start_time "+comparison+" "+dialects.Quote(t.UTC().Format(time.RFC3339Nano)))
		}
	}
	const idsInFilter = 32 // more make it too long, and are selected from the rows
	if n := len(in.ActivityIds); n > 0 && n <= idsInFilter {
		uids := slices.DeleteFunc(slices.Clone(in.ActivityIds), func(id string) bool { return !autoscaling.IsUID(id) })
		terms = append(terms, activityAnyOf("uid", dialects.Map(uids, dialects.Quote)))
	}
	return dialects.And(terms...), nil
}

// parent returns the full name of the request's group, and enters its view.
func (in describeActivitiesRequest) parent(ctx context.Context, c *call, views groupViews) (string, error) {
	name := in.AutoScalingGroupName
	if name == "" && in.IncludeDeletedGroups {
		return "", dialects.Refuse("IncludeDeletedGroups", "needs AutoScalingGroupName")
	} else if name == "" {
		return c.Group("-"), nil
	}
	g, err := findGroup(ctx, c, name)
	if dialects.Is(err, autoscaling.NotFound) && in.IncludeDeletedGroups {
		parent := c.Group(dialects.ID(name))
		views[parent] = &groupView{name: name}
		return parent, nil
	} else if err == nil {
		views[g.GetName()] = newGroupView(c, g)
	}
	return g.GetName(), err
}

func describeActivities(ctx context.Context, c *call, in describeActivitiesRequest) (out struct {
	Activities []activityDescription
	NextToken  string
}, _ error) {
	views := groupViews{}
	size, errSize := in.size(groupMaxRecords)
	filter, errFilter := in.filter()
	parent, errParent := in.parent(ctx, c, views)
	if err := cmp.Or(errSize, errFilter, errParent); err != nil {
		return out, err
	}
	if len(in.ActivityIds) > groupMaxRecords {
		return out, dialects.Refuse("ActivityIds", "must have at most %d values", groupMaxRecords)
	}
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Activity]{
		Parent: parent, Filter: filter, Size: size, Token: in.NextToken,
		Keep: func(a *pb.Activity) bool { return selects(in.ActivityIds, a.GetUid()) },
	})
	for _, a := range page.Rows {
		g, err := views.of(ctx, c, a.GetName())
		if err != nil {
			return out, err
		}
		out.Activities = append(out.Activities, g.describeActivity(a))
	}
	out.NextToken = page.Next
	return out, err
}
