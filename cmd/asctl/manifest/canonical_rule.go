package manifest

import (
	"cmp"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// canonicalRule fills in the defaults of the messages that are compared as a whole, and of fields whose zero value
// stands for a default.
func canonicalRule(m *pb.Rule) {
	canonicalMetric(m.GetTargetTracking().GetMetric())
	canonicalMetric(m.GetLoad().GetMetric())
	if w := m.GetWindow(); w != nil {
		w.Cron, w.TimeZone = convert.Cron(w.Cron), cmp.Or(w.TimeZone, "UTC")
	}
	if l := m.MaxScaleIn; l != nil {
		l.Window = cmp.Or(l.Window, durationpb.New(convert.DefaultScaleInLimitWindow))
	}
	if b := m.WhenBlind; b != nil {
		b.Policy, b.After = cmp.Or(b.Policy, pb.Rule_WhenBlind_HOLD), cmp.Or(b.After, durationpb.New(convert.DefaultBlindAfter))
	}
	if m.GetFromQueue() {
		m.FromQueue = nil
	}
	switch {
	case !isTriggered(m):
		m.Mode = cmp.Or(m.Mode, pb.Rule_ACTIVE)
	case m.Mode == pb.Rule_ACTIVE:
		m.Mode = pb.Rule_MODE_UNSPECIFIED
	}
}

func isTriggered(m *pb.Rule) bool { return m.GetSimple() != nil || m.GetStep() != nil }

func lacksFromQueue(m *pb.Rule) bool {
	return isTriggered(m) || m.GetLoad() != nil || m.GetWindow() != nil
}

func canonicalMetric(m *pb.Metric) {
	if m == nil {
		return
	}
	if m.Formula == "" {
		m.Source = cmp.Or(m.Source, "push")
	}
	m.Statistic = cmp.Or(m.Statistic, pb.Metric_AVERAGE)
	for _, input := range m.Inputs {
		input.Source = cmp.Or(input.Source, "push")
		input.Statistic = cmp.Or(input.Statistic, pb.Metric_AVERAGE)
	}
}
