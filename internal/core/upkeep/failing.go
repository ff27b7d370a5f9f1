package upkeep

import (
	"iter"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
)

// This file decides whether to replace an outlier: an instance that fails nearly all its requests while its peers work.

// failingPause is the least time between two such replacements. If the next instance fails too, the cause is not in the instance.
const failingPause = time.Hour

// ReportOutcomes judges the series of the group's instances that are in service. Outcomes within the grace period, or within a
// default_warmup that the group has set, make no outlier.
func ReportOutcomes(
	r fsm.Reader, g *autoscaling.Group, all iter.Seq[outcome.Series], kind outcome.Kind, now autoscaling.Time,
) outcome.Report {
	var serving []outcome.Series
	for s := range all {
		if i := r.Instance(g.UID, s.Instance.ID); i != nil && i.State == autoscaling.InService {
			s.WarmTime = max(i.GraceUntil, i.StateTime.Add(g.For(i).DefaultWarmup))
			serving = append(serving, s)
		}
	}
	return outcome.ReportOf(serving, kind, now)
}

// WhyOutlierStays returns why an instance that fails more than its peers is only reported; "": it is replaced.
func WhyOutlierStays(r fsm.Reader, g *autoscaling.Group, o *outcome.Outlier, now autoscaling.Time) string {
	i := r.Instance(g.UID, o.Instance)
	if i == nil || i.State != autoscaling.InService {
		return "it is not in service"
	}
	hasAffinity := slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool {
		return b.Affinity == autoscaling.AffinityInstance
	})
	for _, row := range []struct {
		holds bool
		why   string
	}{
		{o.Kind == outcome.Tasks, "it may have drawn the tasks that fail anywhere"},
		{g.HealthCheck.KeepFailing, "the group has healthCheck.keepFailing"},
		{i.Origin == autoscaling.OriginAttached, "it is attached"},
		{g.Exclusive || len(g.SharedVolumes) > 0, "the group has volumes"},
		{o.IsSticky || hasAffinity, "its pool binds clients or paths to it, and those may fail anywhere"},
		{g.State != autoscaling.GroupActive, "the group is paused"},
		{assess.Suspends(g, autoscaling.ProcessReplaceUnhealthy), "REPLACE_UNHEALTHY is suspended"},
		{g.Refresh.Runs(), "a refresh judges the instances"},
		{!disruption.Decide(r, g, i, disruption.Silence, now).MayGo(), "it is protected"},
		{g.FailingInstance != nil && now.Sub(g.FailingInstance.StartTime) < failingPause, "another one has failed within the hour"},
	} {
		if row.holds {
			return row.why
		}
	}
	return ""
}

// FailingDue reports whether RecordFailing has something to write. o may be nil.
func FailingDue(r fsm.Reader, g *autoscaling.Group, o *outcome.Outlier, now autoscaling.Time) bool {
	return o != nil && WhyOutlierStays(r, g, o, now) == ""
}

// RecordFailing marks the outlier as the group's failing instance, which gets no more requests and is replaced.
func RecordFailing(tx *fsm.Tx, group autoscaling.UID, o *outcome.Outlier) {
	if g := tx.Group(group); g == nil || !FailingDue(tx.Reader, g, o, tx.Now()) {
		return
	}
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		g.FailingInstance = &autoscaling.FailingInstance{Instance: o.Instance, StartTime: tx.Now(), Reason: o.Describe()}
		return true
	})
}
