package manifest

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// neverOmitted are the fields that scaling, operators and other API dialects control, and those that only create can set.
var neverOmitted = []string{
	"desired_capacity", "paused", "suspended_processes", "external_names", "dialect_fields", "hooks", "webhook.secret",
}

// Omitted returns the paths of the fields that the document does not set, and that have another value than their default
// in the server's resource. An update that names them as well resets them.
func (d *Document) Omitted(current proto.Message) []string {
	// Defaults may depend on other fields, so they are judged in the resource as the document leaves it.
	merged := d.Merged(current)
	if g, ok := merged.(*pb.Group); ok && g.Configuration != nil &&
		d.canonical(g).(*pb.Group).Configuration.Name != d.canonical(current).(*pb.Group).GetConfiguration().GetName() {
		g.Configuration.Version = nil // a version belongs to one configuration
	}
	// A reset may change the default of another field. The loop ends, because a field that is reset is not found again.
	var omitted []string
	for paths := d.notDefault(merged); len(paths) > 0; paths = d.notDefault(merged) {
		omitted = append(omitted, paths...)
		merged = without(merged, paths...)
	}
	return omitted
}

// Merged returns a copy of the server's resource with the fields that the document sets.
func (d *Document) Merged(current proto.Message) proto.Message {
	merged := proto.Clone(current)
	spec := proto.Clone(d.Spec)
	for _, path := range d.applied() {
		copyField(merged, spec, path)
	}
	return merged
}

// notDefault returns the paths of the fields that the document does not set, and without which m means something else.
func (d *Document) notDefault(m proto.Message) []string {
	kept := d.meaning(m)
	return slices.DeleteFunc(d.unset(m.ProtoReflect(), ""), func(path string) bool {
		return path != "labels" && reflect.DeepEqual(d.meaning(without(m, path)), kept)
	})
}

// without returns a copy of m in which the fields are cleared.
func without(m proto.Message, paths ...string) proto.Message {
	reset := proto.Clone(m)
	empty := m.ProtoReflect().New().Interface()
	for _, path := range paths {
		copyField(reset, empty, path)
	}
	return reset
}

// unset returns the paths of the fields that m has and the document does not set.
func (d *Document) unset(m protoreflect.Message, prefix string) []string {
	var paths []string
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		path := prefix + string(field.Name())
		switch {
		case !m.Has(field), slices.Contains(d.Paths, path), slices.Contains(neverOmitted, path):
		case slices.ContainsFunc(d.Paths, func(set string) bool { return strings.HasPrefix(set, path+".") }):
			paths = append(paths, d.unset(m.Get(field).Message(), path+".")...)
		case path == "labels" || reserved(field, prefix) == "":
			paths = append(paths, path)
		}
	}
	return paths
}

// copyField gives the field of to the value that it has in from, or clears it.
func copyField(to, from proto.Message, path string) {
	source, field := locate(from.ProtoReflect(), path)
	if holder, _ := locate(to.ProtoReflect(), path); !source.Has(field) {
		if holder.Has(field) {
			holder.Clear(field)
		}
		return
	}
	target, segments := to.ProtoReflect(), strings.Split(path, ".")
	for _, segment := range segments[:len(segments)-1] {
		target = target.Mutable(target.Descriptor().Fields().ByName(protoreflect.Name(segment))).Message()
	}
	target.Set(field, source.Get(field))
}

// meaning returns a value that is equal for resources which the server stores alike. Mistakes are left to the server.
func (d *Document) meaning(m proto.Message) any {
	m = proto.Clone(m)
	switch m := m.(type) {
	case *pb.Group:
		g, _ := convert.GroupSpec(m, d.Namespace)
		autoscaling.NormalizeGroup(&g)
		return g
	case *pb.Rule:
		if step := m.GetStep(); step != nil { // as Parse has it
			step.AdjustmentType = cmp.Or(step.AdjustmentType, pb.Rule_CHANGE_IN_CAPACITY)
		}
		var r autoscaling.Rule
		_ = convert.Rule(m, &r)
		if r.Load != nil { // an update that omits the fixed defaults keeps them
			fixed := autoscaling.LoadRule{Period: autoscaling.DefaultRulePeriod, ScaleInWindow: autoscaling.DefaultScaleInWindow}
			r.Load = r.Load.KeepingPaceOf(&fixed)
		}
		return r
	case *pb.AlarmTask:
		var a autoscaling.AlarmTask
		_ = convert.AlarmTask(m, d.Namespace, d.Group, &a)
		return a
	case *pb.ScheduledTask:
		var t autoscaling.ScheduledTask
		_ = convert.ScheduledTask(m, d.Namespace, d.Group, &t)
		return t
	case *pb.Configuration:
		m.StopTimeout = cmp.Or(m.StopTimeout, durationpb.New(autoscaling.DefaultStopTimeout))
		if len(m.ProviderConfig.GetFields()) == 0 {
			m.ProviderConfig = nil
		}
	case *pb.LifecycleHook:
		h := autoscaling.DefaultLifecycleHook()
		m.HeartbeatTimeout = cmp.Or(m.HeartbeatTimeout, durationpb.New(h.HeartbeatTimeout))
		m.DefaultResult = cmp.Or(m.DefaultResult, pb.LifecycleHook_Result(pb.LifecycleHook_Result_value[string(h.DefaultResult)]))
	case *pb.Notification:
		m.Enabled = cmp.Or(m.Enabled, new(true))
	case *pb.NotificationTarget:
		m.Enabled = cmp.Or(m.Enabled, new(true))
		if w := m.GetWebhook(); w != nil {
			w.Timeout = cmp.Or(w.Timeout, durationpb.New(autoscaling.DefaultWebhookTimeout))
		}
	}
	encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	return encoded
}
