package v1

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkFields compares single fields with those of whole messages. The message is used
// again, as a list does it.
func checkFields[R any, M proto.Message](t *testing.T, fields rpc.Fields[R, M], message func(R) M, records ...R) {
	t.Helper()
	for name, write := range fields {
		var none M
		shown := none.ProtoReflect().New()
		f := shown.Descriptor().Fields().ByName(name)
		if f == nil {
			t.Fatalf("%s has no field %q", shown.Descriptor().Name(), name)
		}
		for i, r := range records {
			write(r, shown.Interface().(M))
			whole := message(r).ProtoReflect()
			if shown.Has(f) != whole.Has(f) || !shown.Get(f).Equal(whole.Get(f)) {
				t.Errorf("record %d: %s is %v, the message has %v", i, name, shown.Get(f), whole.Get(f))
			}
		}
		shown.Clear(f)
		shown.Range(func(other protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
			t.Errorf("%s also writes %s", name, other.Name())
			return true
		})
	}
}

func TestSingleFieldsAreThoseOfWholeMessages(t *testing.T) {
	r, now := fsm.NewMachine().View().Reader, autoscaling.Time(2000)
	group := &autoscaling.Group{
		Meta: autoscaling.Meta{UID: "u", Namespace: "default", ID: "web", CreateTime: 1000, UpdateTime: 1500, Labels: map[string]string{"a": "b"}},
		GroupSpec: autoscaling.GroupSpec{
			Min: 1, Desired: 2, Max: 3, Configuration: autoscaling.ConfigurationRef{ID: "web", Version: 4},
		},
		GroupStatus: autoscaling.GroupStatus{State: autoscaling.GroupPaused},
	}
	checkFields(t, groupFields(r), func(g *autoscaling.Group) *pb.Group { return groupMessage(r, now, g) }, group, &autoscaling.Group{})
	checkFields(t, instanceFields(func(*autoscaling.Instance) *autoscaling.Group { return group }, now),
		func(i *autoscaling.Instance) *pb.Instance { return instanceMessage(r, group, i, now) },
		&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Zone: "a", Provider: "sim", InstanceType: "small"},
			ID:           "i-1", State: autoscaling.InService, Health: autoscaling.HealthHealthy, GraceUntil: 3000,
			MachineID: "m-1", Protected: true, CreateTime: 1000, StateTime: 1100,
		},
		&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{}, ID: "i-2", Warm: true})
	type ruleRow = childRow[autoscaling.Rule]
	latency := &autoscaling.TrackingRule{Latency: &autoscaling.LatencyObjective{Percentile: 99}}
	var rules []ruleRow
	for _, rule := range []*autoscaling.Rule{
		{Load: &autoscaling.LoadRule{}}, {Window: &autoscaling.WindowRule{Capacity: 2}}, {TargetTracking: latency},
		{TargetTracking: &autoscaling.TrackingRule{}}, {Simple: &autoscaling.SimpleRule{}},
	} {
		rules = append(rules, ruleRow{record: rule})
	}
	checkFields(t, ruleFields, func(row ruleRow) *pb.Rule { return ruleMessage(r, group, row.record) }, rules...)
	checkFields(t, activityFields, func(a *autoscaling.Activity) *pb.Activity { return activitySummary(r, a) },
		&autoscaling.Activity{
			ID: 7, Kind: autoscaling.ScaleOut, Status: autoscaling.ActivityFailed, StartTime: 1000, EndTime: 1100,
			Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerManual, Source: "s", Rule: "r", Principal: "p", RequestID: "q"},
		},
		&autoscaling.Activity{ID: 8})
}
