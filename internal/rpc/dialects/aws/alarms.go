package aws

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var alarmStates = dialects.Enum[pb.AlarmTask_State]{
	"OK": pb.AlarmTask_OK, "ALARM": pb.AlarmTask_ALARM, "INSUFFICIENT_DATA": pb.AlarmTask_INSUFFICIENT_DATA,
}

func alarmARN(c *call, a *pb.AlarmTask) string { return arn(c, "cloudwatch", "alarm:"+c.NameOf(a)) }

func alarmRules(a *pb.AlarmTask) []string { return dialects.Map(a.GetRules(), dialects.LastID) }

// alarmsByName returns the alarms of all groups. Tasks that asctl has created go by their id; of those that share one, the
// first has the name.
func alarmsByName(ctx context.Context, c *call) (map[string]*pb.AlarmTask, error) {
	all, err := dialects.All[*pb.AlarmTask](ctx, c, c.Group("-"), "")
	alarms := map[string]*pb.AlarmTask{}
	for _, a := range all {
		if name := c.NameOf(a); alarms[name] == nil || a.GetExternalNames()["aws"] != "" {
			alarms[name] = a
		}
	}
	return alarms, err
}

func putAlarm(ctx context.Context, c *call, in struct {
	AlarmName string `as:"required"`
	alarmSettings
	Tags []ec2Tag
}) (none, error) {
	group, rules, err := in.target(ctx, c)
	if err != nil {
		return none{}, err
	}
	alarms, err := alarmsByName(ctx, c)
	if err != nil {
		return none{}, err
	}
	was := alarms[in.AlarmName]
	write := func(a *pb.AlarmTask) error {
		c.SetName(a, in.AlarmName)
		if was.GetExternalNames()["aws"] == "" { // AWS ignores the tags of an alarm that exists
			alarmAddTags(a, in.Tags)
		}
		return in.write(c, a, c.NameOf(group), rules)
	}
	// A task that only has the same id is not this alarm: ids are unique only in their group.
	if was.GetExternalNames()["aws"] == "" || dialects.GroupOf(was.GetName()) == group.GetName() {
		_, err = dialects.Put(ctx, c, group.GetName(), in.AlarmName, write)
		return none{}, err
	}
	// The alarm moves to another group. Its name is unique, so the old task goes first, once the new one is known to be valid.
	a, id := &pb.AlarmTask{Labels: maps.Clone(was.GetLabels())}, dialects.ID(in.AlarmName)
	if err = write(a); err == nil {
		c.SetName(a, "")
		_, err = c.Alarms.CreateAlarmTask(ctx, &pb.CreateAlarmTaskRequest{
			Parent: group.GetName(), AlarmTaskId: id, AlarmTask: a, ValidateOnly: true,
		})
	}
	if err == nil {
		err = dialects.Delete[*pb.AlarmTask](ctx, c, was.GetName())
	}
	if err == nil {
		c.SetName(a, in.AlarmName)
		_, err = dialects.Create(ctx, c, group.GetName(), id, a)
	}
	return none{}, err
}

type alarmDescription struct {
	AlarmName, AlarmArn, StateValue, StateReason string
	alarmSettings
	OKActions, InsufficientDataActions                                                    []string
	AlarmConfigurationUpdatedTimestamp, StateUpdatedTimestamp, StateTransitionedTimestamp time.Time
}

// alarmStateOf counts missing datapoints as good ones if the alarm asks for that. They never breach natively either, so both
// states act alike. An alarm that AS does not evaluate, or whose metric it cannot measure, is never shown as OK.
func alarmStateOf(ctx context.Context, c *call, a *pb.AlarmTask, views groupViews) (pb.AlarmTask_State, error) {
	var sent struct{ TreatMissingData string }
	c.Recall(a, &sent)
	isWatched := a.GetEnabled() && !strings.HasPrefix(a.GetMetric().GetName(), metricUnmeasured)
	if !isWatched || a.GetState() != pb.AlarmTask_INSUFFICIENT_DATA || !strings.EqualFold(sent.TreatMissingData, "notBreaching") {
		return a.GetState(), nil
	}
	g, err := views.of(ctx, c, a.GetName())
	if err != nil {
		return a.GetState(), err
	}
	if isMissing, err := latencyIsMissing(ctx, c, g.Group, a.GetMetric()); isMissing || err != nil {
		return a.GetState(), err
	}
	return pb.AlarmTask_OK, nil
}

type alarmQuery struct {
	AlarmNames, AlarmTypes                    []string
	AlarmNamePrefix, StateValue, ActionPrefix string
	groupPaging
}

// selected returns the descriptions of all alarms that the query selects, by name.
func (q alarmQuery) selected(ctx context.Context, c *call) (rows []alarmDescription, _ error) {
	state, stateErr := alarmStates.Parse("StateValue", q.StateValue)
	_, err := dialects.Enum[bool]{"MetricAlarm": true, "CompositeAlarm": false, "LogAlarm": false}.ParseAll("AlarmTypes", q.AlarmTypes)
	if err := cmp.Or(stateErr, err); err != nil || !selects(q.AlarmTypes, "MetricAlarm") {
		return nil, err
	}
	alarms, err := alarmsByName(ctx, c)
	if err != nil {
		return nil, err
	}
	views := groupViews{}
	for _, name := range slices.Sorted(maps.Keys(alarms)) {
		a := alarms[name]
		if !selects(q.AlarmNames, name) || !strings.HasPrefix(name, q.AlarmNamePrefix) {
			continue
		}
		shown, err := alarmStateOf(ctx, c, a, views)
		if err != nil {
			return nil, err
		}
		if cmp.Or(state, shown) != shown {
			continue
		}
		settings, err := alarmSettingsOf(ctx, c, a, views)
		if err != nil {
			return nil, err
		}
		hasPrefix := func(action string) bool { return strings.HasPrefix(action, q.ActionPrefix) }
		if q.ActionPrefix == "" || slices.ContainsFunc(settings.AlarmActions, hasPrefix) {
			rows = append(rows, alarmDescription{
				AlarmName: name, AlarmArn: alarmARN(c, a), StateValue: alarmStates.Word(shown), StateReason: a.GetStateReason(),
				alarmSettings: settings, AlarmConfigurationUpdatedTimestamp: dialects.Time(a.GetUpdateTime()),
				StateUpdatedTimestamp: dialects.Time(a.GetStateTime()), StateTransitionedTimestamp: dialects.Time(a.GetStateTime()),
			})
		}
	}
	return rows, nil
}

func describeAlarms(ctx context.Context, c *call, in alarmQuery) (out struct {
	MetricAlarms    []alarmDescription
	CompositeAlarms []emptyResult
	NextToken       string
}, _ error) {
	rows, err := in.selected(ctx, c)
	if err == nil {
		out.MetricAlarms, out.NextToken, err = groupPage(rows, in.groupPaging, defaultRecords)
	}
	return out, err
}

func deleteAlarms(ctx context.Context, c *call, in struct {
	AlarmNames []string `as:"required"`
}) (none, error) {
	alarms, err := alarmsByName(ctx, c)
	for _, name := range in.AlarmNames {
		if a := alarms[name]; a != nil && err == nil {
			err = dialects.Unless(dialects.Delete[*pb.AlarmTask](ctx, c, a.GetName()), autoscaling.NotFound)
		}
	}
	return none{}, err
}

type alarmResource struct {
	ResourceARN string `as:"required"`
}

func (r alarmResource) find(ctx context.Context, c *call) (*pb.AlarmTask, error) {
	parts := strings.SplitN(r.ResourceARN, ":", 7)
	if len(parts) != 7 || parts[2] != "cloudwatch" || parts[5] != "alarm" {
		return nil, dialects.Refuse("ResourceARN", "must be the ARN of an alarm")
	}
	alarms, err := alarmsByName(ctx, c)
	if err == nil && alarms[parts[6]] == nil {
		err = dialects.Errorf(autoscaling.NotFound, "the alarm %.255q was not found", parts[6]).WithCode("ResourceNotFoundException")
	}
	return alarms[parts[6]], err
}

func (r alarmResource) edit(ctx context.Context, c *call, change func(*pb.AlarmTask)) (emptyResult, error) {
	a, err := r.find(ctx, c)
	if err == nil {
		_, err = dialects.Update(ctx, c, a.GetName(), func(a *pb.AlarmTask) error { change(a); return nil })
	}
	return emptyResult{}, err
}

func alarmAddTags(a *pb.AlarmTask, tags []ec2Tag) {
	if a.Labels == nil {
		a.Labels = map[string]string{}
	}
	for _, tag := range tags {
		a.Labels[tag.Key] = tag.Value
	}
}

func listAlarmTags(ctx context.Context, c *call, in alarmResource) (out struct{ Tags []ec2Tag }, _ error) {
	a, err := in.find(ctx, c)
	out.Tags = ec2TagsOf(a.GetLabels())
	return out, err
}

func tagAlarm(ctx context.Context, c *call, in struct {
	alarmResource
	Tags []ec2Tag
}) (emptyResult, error) {
	return in.edit(ctx, c, func(a *pb.AlarmTask) { alarmAddTags(a, in.Tags) })
}

func untagAlarm(ctx context.Context, c *call, in struct {
	alarmResource
	TagKeys []string
}) (emptyResult, error) {
	return in.edit(ctx, c, func(a *pb.AlarmTask) {
		maps.DeleteFunc(a.Labels, func(key, _ string) bool { return slices.Contains(in.TagKeys, key) })
	})
}
