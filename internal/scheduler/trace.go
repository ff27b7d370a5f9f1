package scheduler

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// trace makes a span for each machine that a call was about. Errors are named by their class only: a provider's own
// words may have secrets.
func (l *lane) trace(effects []plan.Machine, results []providers.Result, began time.Time) {
	if l.t.Tracer == nil {
		return
	}
	view := l.t.State.View()
	for n, m := range effects {
		i := m.Instance
		g := view.Group(i.Group)
		if g == nil {
			continue
		}
		_, span := l.t.Tracer.Start(context.Background(), "machine "+m.Action.String(), trace.WithTimestamp(began),
			trace.WithSpanKind(trace.SpanKindClient), trace.WithAttributes(
				attribute.String("as.group", autoscaling.GroupResource(g.Namespace, g.ID)),
				attribute.String("as.activity", autoscaling.ActivityResource(g.Namespace, g.ID, i.Activity)),
				attribute.String("as.instance", string(i.ID)),
				attribute.String("as.provider", i.Provider), attribute.String("as.host", i.Host),
			))
		if err := results[n].Err; err != nil {
			span.SetStatus(codes.Error, string(providers.ClassOf(err)))
		}
		span.End()
	}
}
