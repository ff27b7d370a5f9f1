package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The functions here return the fields by which long lists are mostly filtered and ordered.
// Other fields work, too, and take a whole message of each record.

func instanceFields(
	groupOf func(*autoscaling.Instance) *autoscaling.Group, now autoscaling.Time,
) rpc.Fields[*autoscaling.Instance, *pb.Instance] {
	return rpc.Fields[*autoscaling.Instance, *pb.Instance]{
		"name": func(i *autoscaling.Instance, m *pb.Instance) {
			g := groupOf(i)
			m.Name = autoscaling.InstanceResource(g.Namespace, g.ID, i.ID)
		},
		"create_time":   func(i *autoscaling.Instance, m *pb.Instance) { m.CreateTime = timestamp(i.CreateTime) },
		"update_time":   func(i *autoscaling.Instance, m *pb.Instance) { m.UpdateTime = timestamp(i.StateTime) },
		"state":         func(i *autoscaling.Instance, m *pb.Instance) { m.State = pb.Instance_State(i.State) },
		"health":        func(i *autoscaling.Instance, m *pb.Instance) { m.Health = shownHealth(i, now) },
		"zone":          func(i *autoscaling.Instance, m *pb.Instance) { m.Zone = i.Zone },
		"host":          func(i *autoscaling.Instance, m *pb.Instance) { m.Host = i.Host },
		"provider":      func(i *autoscaling.Instance, m *pb.Instance) { m.Provider = i.Provider },
		"instance_type": func(i *autoscaling.Instance, m *pb.Instance) { m.InstanceType = i.InstanceType },
		"machine_id":    func(i *autoscaling.Instance, m *pb.Instance) { m.MachineId = i.MachineID },
		"protected":     func(i *autoscaling.Instance, m *pb.Instance) { m.Protected = i.Protected },
		"pool":          func(i *autoscaling.Instance, m *pb.Instance) { m.Pool = poolOf(i) },
	}
}

func groupFields(r fsm.Reader) rpc.Fields[*autoscaling.Group, *pb.Group] {
	return rpc.Fields[*autoscaling.Group, *pb.Group]{
		"name":        func(g *autoscaling.Group, m *pb.Group) { m.Name = autoscaling.GroupResource(g.Namespace, g.ID) },
		"create_time": func(g *autoscaling.Group, m *pb.Group) { m.CreateTime = timestamp(g.CreateTime) },
		"update_time": func(g *autoscaling.Group, m *pb.Group) { m.UpdateTime = timestamp(g.UpdateTime) },
		"labels":      func(g *autoscaling.Group, m *pb.Group) { m.Labels = g.Labels },
		"state": func(g *autoscaling.Group, m *pb.Group) {
			m.State = enum[pb.Group_State](pb.Group_State_value, string(g.State))
		},
		"host_group":       func(g *autoscaling.Group, m *pb.Group) { m.HostGroup = hostGroupMessage(g.HostGroup) },
		"min_size":         func(g *autoscaling.Group, m *pb.Group) { m.MinSize = new(g.Settings().Min) },
		"max_size":         func(g *autoscaling.Group, m *pb.Group) { m.MaxSize = new(g.Settings().Max) },
		"desired_capacity": func(g *autoscaling.Group, m *pb.Group) { m.DesiredCapacity = new(g.Desired) },
		"configuration":    func(g *autoscaling.Group, m *pb.Group) { m.Configuration = configurationReference(g.Configuration) },
		"counts": func(g *autoscaling.Group, m *pb.Group) {
			m.Counts = groupCounts(r.Counts(g.UID), versions.OutdatedCount(r, g))
		},
	}
}

var ruleFields = rpc.Fields[childRow[autoscaling.Rule], *pb.Rule]{
	"load":    ruleKindField[*pb.Rule_Load](func(r *autoscaling.Rule) bool { return r.Load != nil }),
	"window":  ruleKindField[*pb.Rule_Window](func(r *autoscaling.Rule) bool { return r.Window != nil }),
	"latency": ruleKindField[*pb.Rule_Latency](func(r *autoscaling.Rule) bool { return r.Latency() != nil }),
}

// ruleKindField writes the case K of a rule's kind, and keeps another case that the message has.
func ruleKindField[K any](isOfKind func(*autoscaling.Rule) bool) func(childRow[autoscaling.Rule], *pb.Rule) {
	return func(row childRow[autoscaling.Rule], m *pb.Rule) {
		if isOfKind(row.record) {
			m.Kind = ruleSpec(row.record).Kind
		} else if _, isStale := m.Kind.(K); isStale {
			m.Kind = nil
		}
	}
}

var activityFields = rpc.Fields[*autoscaling.Activity, *pb.Activity]{
	"uid":        func(a *autoscaling.Activity, m *pb.Activity) { m.Uid = string(autoscaling.ActivityUID(a.ID)) },
	"start_time": func(a *autoscaling.Activity, m *pb.Activity) { m.StartTime = timestamp(a.StartTime) },
	"end_time":   func(a *autoscaling.Activity, m *pb.Activity) { m.EndTime = timestamp(a.EndTime) },
	"kind": func(a *autoscaling.Activity, m *pb.Activity) {
		m.Kind = enum[pb.Activity_Kind](pb.Activity_Kind_value, string(a.Kind))
	},
	"status": func(a *autoscaling.Activity, m *pb.Activity) {
		m.Status = enum[pb.Activity_Status](pb.Activity_Status_value, string(a.Status))
	},
	"trigger": func(a *autoscaling.Activity, m *pb.Activity) { m.Trigger = triggerMessage(&a.Trigger) },
}
