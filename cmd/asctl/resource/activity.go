package resource

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Activities are the changes that groups made or refused.
var Activities = &Kind{
	Noun:       "activity",
	Collection: "activities",
	Parent:     Groups,
	Message:    &pb.Activity{},
	Short:      "The changes that a group made or refused, with their causes",
	Example:    Example{Name: "web/42"},
	ListLimit:  50, // a group may have thousands; the newest come first
	describe:   describeActivity,
	Columns: append([]output.Column{
		output.Col("NAME", func(a *pb.Activity) string { return ShortName(a.Name) }),
		output.Col("KIND", ActivityKind),
		output.Col("STATUS", func(a *pb.Activity) string { return a.Status.String() }),
		output.Col("REASON", func(a *pb.Activity) string { return a.Reason }),
		output.Col("CAPACITY", CapacityChange),
		output.ColAt("AGE", func(a *pb.Activity, now time.Time) string { return output.Age(a.StartTime, now) }),
		output.Col("CAUSE", func(a *pb.Activity) string { return a.Cause }),
	}, output.InWide(
		output.Col("TRIGGER", func(a *pb.Activity) string { return a.GetTrigger().GetKind().String() }),
		output.Col("PROGRESS", progress),
		output.Col("START", func(a *pb.Activity) string { return output.Millis(a.StartTime) }),
		output.Col("END", func(a *pb.Activity) string { return output.Millis(a.EndTime) }),
		output.Col("CONFIGURATION", func(a *pb.Activity) string { return versionOf(a.Configuration) }),
		output.Col("REPEATS", func(a *pb.Activity) string { return count(a.Repeats) }),
		output.Col("MESSAGE", func(a *pb.Activity) string { return a.Message }),
	)...),
}

// CapacityChange returns the desired capacity before and after the activity: 2->5.
func CapacityChange(a *pb.Activity) string {
	if a.FromCapacity == nil || a.ToCapacity == nil {
		return ""
	}
	return count(a.FromCapacity) + "->" + count(a.ToCapacity)
}

func progress(a *pb.Activity) string {
	if a.ProgressPercent == nil || a.Status == pb.Activity_REJECTED {
		return ""
	}
	return count(a.ProgressPercent) + "%"
}

func describeActivity(d *output.Description, m proto.Message) {
	a := m.(*pb.Activity)
	t := a.GetTrigger()
	trigger := []string{t.GetKind().String(), t.GetSource(), t.GetPrincipal()}
	d.Fact("Name", a.Name)
	d.Fact("ARI", a.Ari)
	d.Fact("UID", a.Uid)
	d.Fact("Kind", a.Kind.String())
	d.Fact("Status", a.Status.String())
	d.Fact("Reason", a.Reason)
	d.Fact("Message", a.Message)
	d.Fact("Cause", a.Cause)
	d.Fact("Trigger", strings.Join(slices.DeleteFunc(trigger, func(s string) bool { return s == "" }), " "))
	d.Fact("Rule", t.GetRule())
	d.Fact("Request id", t.GetRequestId())
	d.Fact("Capacity", CapacityChange(a))
	d.Fact("Instances", count(a.Count))
	d.Fact("Configuration", versionOf(a.Configuration))
	d.Fact("Progress", progress(a))
	d.When("Started", a.StartTime)
	d.When("Ended", a.EndTime)
	if a.GetRepeats() > 1 {
		d.Fact("Repeats", count(a.Repeats))
		d.When("Last", a.LastTime)
	}
	for _, note := range a.Notes {
		d.Fact("Note", note)
	}
	describeDecision(d, a.GetDecision())
	var moves, victims [][]string
	for _, i := range a.Instances {
		moves = append(moves, []string{
			output.Last(i.Instance), i.Direction.String(), i.Status.String(), count(i.ProgressPercent) + "%", i.Cause, i.Error,
		})
	}
	for _, v := range a.Victims {
		victims = append(victims, []string{output.Last(v.Instance), v.Why})
	}
	d.Table("Moves", moves)
	d.Table("Chosen to leave", victims)
}

// describeDecision shows what each continuous rule recommended when the activity started.
func describeDecision(d *output.Description, decision *pb.Activity_Decision) {
	if decision == nil {
		return
	}
	d.Fact("Largest recommendation", decision.Winner)
	d.Fact("Limited by", decision.Clamp)
	rows := [][]string{{"RULE", "VALUE", "LOAD", "FORECAST", "RESERVE", "RECOMMENDATION"}}
	for _, r := range decision.Recommendations {
		rows = append(rows, []string{
			r.Rule, measure(r.Value), measure(r.Load), measure(r.Forecast), measure(r.Reserve), count(r.Recommendation),
		})
	}
	d.Table("Recommendations", rows)
}

// GoesOn reports whether the response is an activity that has not ended.
func GoesOn(response proto.Message) bool {
	activity, ok := response.(*pb.Activity)
	return ok && activity.Status == pb.Activity_IN_PROGRESS
}
