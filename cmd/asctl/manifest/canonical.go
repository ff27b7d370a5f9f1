package manifest

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// canonical returns a copy in which equal meanings have equal values: references are full names, versions are set, and
// items of lists have their defaults.
func (d *Document) canonical(m proto.Message) proto.Message {
	m = proto.Clone(m)
	namespace := "namespaces/" + d.Namespace
	rules := namespace + "/groups/" + d.Group + "/rules/"
	targets := namespace + "/notificationTargets/"
	switch m := m.(type) {
	case *pb.Configuration:
		for _, t := range m.InstanceTypes {
			setDefault(&t.Weight, 1)
		}
	case *pb.Group:
		if c := m.Configuration; c != nil {
			c.Name = FullName(c.Name, namespace+"/configurations/")
			c.Version = version(c.Version)
		}
		for _, b := range m.Balancers {
			setDefault(&b.Weight, 1)
			if b.SlowStart.AsDuration() == 0 {
				b.SlowStart = nil
			}
			canonicalQueue(b)
			for n, name := range b.Hostnames {
				b.Hostnames[n] = autoscaling.NormalHostname(name)
			}
			for n, name := range b.RedirectHostnames {
				b.RedirectHostnames[n] = autoscaling.NormalHostname(name)
			}
			if b.DrainTimeout == nil {
				b.DrainTimeout = durationpb.New(30 * time.Second)
			}
		}
		canonicalGroupOptions(m)
		for _, h := range m.Hooks {
			h.Name = output.Last(h.Name)
			canonicalHook(h, namespace)
		}
	case *pb.LifecycleHook:
		canonicalHook(m, namespace)
	case *pb.Notification:
		m.Target = FullName(m.Target, targets)
		slices.Sort(m.EventTypes)
	case *pb.NotificationTarget:
		if w := m.GetWebhook(); w.GetFormat() == pb.Webhook_CLOUDEVENTS {
			w.Format = pb.Webhook_FORMAT_UNSPECIFIED
		}
	case *pb.AlarmTask:
		for i := range m.Rules {
			m.Rules[i] = FullName(m.Rules[i], rules)
		}
		canonicalMetric(m.Metric)
	case *pb.Rule:
		canonicalRule(m)
	case *pb.ScheduledTask:
		m.TimeZone = cmp.Or(m.TimeZone, "UTC")
		if r, ok := m.Recurrence.(*pb.ScheduledTask_Cron); ok {
			r.Cron = convert.Cron(r.Cron)
		}
		if r, ok := m.Action.(*pb.ScheduledTask_Rule); ok {
			r.Rule = FullName(r.Rule, rules)
		}
	}
	return m
}

func setDefault(field **int32, value int32) {
	if *field == nil {
		*field = &value
	}
}

// FullName returns the full name of a reference, which may be an id.
func FullName(reference, prefix string) string {
	if reference == "" || strings.Contains(reference, "/") {
		return reference
	}
	return prefix + reference
}

// version returns LATEST for an unset version, and a number for a text that is a number.
func version(v *structpb.Value) *structpb.Value {
	switch kind := v.GetKind().(type) {
	case *structpb.Value_NumberValue:
		return v
	case *structpb.Value_StringValue:
		if n, err := strconv.ParseFloat(kind.StringValue, 64); err == nil {
			return structpb.NewNumberValue(n)
		}
		return v
	}
	return structpb.NewStringValue("LATEST")
}
