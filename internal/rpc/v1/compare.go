package v1

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Compare lists the fields that differ between two versions of a record, for control.Operations.Compare. It compares them as
// the API shows them, so that an event names the fields that callers know, and a new field needs no code here.
func Compare(was, is any) []control.FieldChange {
	a, b := specOf(was).ProtoReflect(), specOf(is).ProtoReflect()
	return changedFields("", a.Descriptor(), protoreflect.ValueOfMessage(a), protoreflect.ValueOfMessage(b))
}

// specOf shows the fields of a record that callers write.
func specOf(record any) proto.Message {
	switch r := record.(type) {
	case *autoscaling.Group:
		return groupSpecMessage(&r.Meta, r.Settings())
	case *autoscaling.Rule:
		return ruleSpec(r)
	case *autoscaling.AlarmTask:
		return alarmTaskSpec(r)
	case *autoscaling.ScheduledTask:
		return scheduledTaskSpec(r)
	case *autoscaling.LifecycleHook:
		return lifecycleHookSpec(r)
	case *autoscaling.Notification:
		return notificationSpec(r)
	case *autoscaling.NotificationTarget:
		return notificationTargetSpec(r)
	case *autoscaling.MetricSource:
		return sourceSpec(r)
	case *autoscaling.Namespace:
		return &pb.Namespace{Labels: r.Labels, ExternalNames: r.ExternalNames, Quotas: quotaMap(r)}
	case *autoscaling.Host:
		m := &pb.Host{}
		showHostSettings(r.Settings, m)
		return m
	case control.ConfigurationAt:
		c := r.Configuration
		m := &pb.Configuration{
			Labels: c.Labels, ExternalNames: c.ExternalNames, DefaultVersion: c.Default, DialectFields: r.Version.DialectFields,
		}
		showTemplate(&r.Version.Template, m)
		return m
	}
	panic(fmt.Sprintf("v1: %T has no message", record))
}
