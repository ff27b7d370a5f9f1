package v1

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warn tells the caller which settings of a created or updated resource have no effect. The first release accepted them,
// so they cannot be refused.
func (a *api) warn(ctx context.Context, response proto.Message) {
	if !response.ProtoReflect().IsValid() { // the request failed
		return
	}
	switch m := response.(type) {
	case *pb.Group:
		if spec, err := convert.GroupSpec(m, groupName(m.GetName()).Namespace); err == nil {
			meta := autoscaling.Meta{Namespace: namespaceOf(m.GetName()), ID: groupName(m.GetName()).ID}
			a.warnOfProvider(ctx, &autoscaling.Group{Meta: meta, GroupSpec: spec})
			a.warnOfSignal(ctx, &autoscaling.Group{Meta: meta, GroupSpec: spec})
			for _, warning := range append(autoscaling.GroupWarnings(&spec), a.uncovered.Problems(spec.Balancers)...) {
				rpc.Warn(ctx, "group "+groupName(m.GetName()).ID+": "+warning)
			}
			warnOfVersion(ctx, a.node.View().Reader, &autoscaling.Group{Meta: meta, GroupSpec: spec})
		}
		a.warnOfSleep(ctx, groupName(m.GetName()))
		a.warnOfNames(ctx, m, groupName(m.GetName()))
		a.warnOfKeeping(ctx, groupName(m.GetName()))
	case *pb.LifecycleHook:
		a.warnOfKeeping(ctx, groupOf(childName(m.GetName())), m)
	case *pb.Rule:
		a.warnOfMetric(ctx, m)
		a.warnOfUnreachedRule(ctx, m)
		a.warnOfSleep(ctx, groupOf(childName(m.GetName())))
	case *pb.Configuration:
		a.warnOfCloudGroups(ctx, m)
		if t, err := template(m); err == nil {
			a.warnOfTemplate(ctx, configurationName(m.GetName()).ID, &t)
			view := a.node.View()
			for g := range view.GroupsUsing(autoscaling.UID(m.GetUid())) {
				warnOfVolumes(ctx, view.Reader, g, &autoscaling.ConfigurationVersion{Template: t})
				warnOfSingleUse(ctx, view.Reader, g, &autoscaling.ConfigurationVersion{Template: t})
			}
			if field, _ := a.operations.Platform.UnusedField(&t); field != "" {
				rpc.Warn(ctx, fmt.Sprintf("configuration %s: provider %q does not give %s to its machines",
					configurationName(m.GetName()).ID, t.Provider, field))
			}
		}
	case *pb.AlarmTask:
		a.warnOfInputs(ctx, "alarm", m)
		a.warnOfAlarmWithoutStep(ctx, m)
		name := childName(m.GetName())
		task := autoscaling.AlarmTask{
			Metric: autoscaling.Metric{Source: m.GetMetric().GetSource(), Name: m.GetMetric().GetName()},
			Period: m.GetPeriod().AsDuration(), EvaluationPeriods: m.GetEvaluationPeriods(),
		}
		if err := autoscaling.ValidateCondition(&task); err != nil {
			rpc.Warn(ctx, fmt.Sprintf("alarm %s/%s will not work as written: %v", name.Group, name.ID, err))
		}
	}
}

func (a *api) warnOfSleep(ctx context.Context, name control.GroupName) {
	view := a.node.View()
	if g := view.GroupByID(name.Namespace, name.ID); g != nil {
		for rule := range view.Rules(g.UID) {
			if warning := autoscaling.SleepWarning(&g.GroupSpec, rule); warning != "" {
				rpc.Warn(ctx, "group "+g.ID+": "+warning)
			}
		}
	}
}

// drainWarnings names the groups that a drain cannot move, or moves without their data, or has no room for.
func drainWarnings(r fsm.Reader, h control.HostName, now autoscaling.Time) (warnings []string) {
	for g := range r.Groups("") {
		warnings = append(warnings, explain.DrainWarnings(r, g, h.Provider, h.ID)...)
		if _, own := r.HostUse(g.UID, h.Provider, h.ID); own.Instances == 0 {
			continue
		}
		if o := admission.ReplacementStart(r, g, now, disruption.Drain).Obstacle(); o.Is(assess.ByFullHosts) {
			warnings = append(warnings, fmt.Sprintf("group %s may shrink, because no other host has room for it: %s", g.ID, o.Why))
		}
	}
	return warnings[:min(len(warnings), 20)] // clients limit the size of headers
}

func warnAll(ctx context.Context, warnings []string) {
	for _, warning := range warnings {
		rpc.Warn(ctx, warning)
	}
}

// warnOfVersion warns if the group gets no suitable hosts, or writes a volume that it does not follow.
func warnOfVersion(ctx context.Context, r fsm.Reader, g *autoscaling.Group) {
	v, _ := assess.NamedVersion(r, g)
	visible := rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID))
	if warning := explain.HostWarning(r, g); warning != "" && visible {
		rpc.Warn(ctx, "group "+g.ID+": "+warning)
	}
	if warning := explain.ReservationWarning(r, g, v); warning != "" && visible {
		rpc.Warn(ctx, "group "+g.ID+": "+warning)
	}
	warnOfVolumes(ctx, r, g, v)
	warnOfWriters(ctx, g, v)
	warnOfSingleUse(ctx, r, g, v)
}

func warnOfSingleUse(ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	for _, warning := range explain.SingleUseWarnings(r, g, v) {
		if rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID)) {
			rpc.Warn(ctx, "group "+g.ID+": "+warning)
		}
	}
}

func warnOfWriters(ctx context.Context, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	visible := rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID))
	volumes := slices.DeleteFunc(v.WritableVolumes(), g.Shares)
	if len(volumes) > 0 && !g.Exclusive && visible {
		rpc.Warn(ctx, fmt.Sprintf("group %s writes volume %s: without `exclusive: true`, a deploy runs two writers, "+
			"and a drain leaves the data behind; if several writers are safe, list it in `sharedVolumes`", g.ID, volumes[0]))
	}
}

func warnOfVolumes(ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	for _, warning := range explain.VolumeWarnings(r, g, v) {
		if rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID)) {
			rpc.Warn(ctx, warning)
		}
	}
}
