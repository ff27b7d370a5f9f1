package versions

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A refresh deploys a version. It replaces the instances of the version that the group ran (the source) with those of the new
// one (the target): first a few on trial (canaries), then the rest in batches (waves). Its goal is the version that the waves
// launch: the target while it advances, and else the source, as in a rollback. Other launches, as for growth, keep to the source
// until the refresh is promoted, usually once the target has passed its checkpoints.
//
// This file tells which instances have the goal already, and so may stay. Versions are compared by the digest of their content,
// so two with the same content count as one.

// ChangedSecret returns a secret whose new value may have made the refresh fail, or "". A rollback does not restore that value,
// so the user is told. before is the time of the failure. The result is the source's secret that was set last by then, if an
// instance in service was launched before that change.
func ChangedSecret(r fsm.Reader, g *autoscaling.Group, before autoscaling.Time) (found string) {
	v := r.ConfigurationVersion(g.Refresh.Source.Configuration, g.Refresh.Source.Version)
	if v == nil || len(v.Template.Secrets()) == 0 {
		return ""
	}
	since := before
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService {
			since = min(since, i.CreateTime)
		}
	}
	for _, id := range slices.Sorted(maps.Values(v.Template.Secrets())) {
		if s := r.Secret(g.Namespace, id); s != nil && since < s.UpdateTime && s.UpdateTime <= before {
			found, since = id, s.UpdateTime
		}
	}
	return found
}

// AtRefreshGoal returns the group as if its refresh were promoted, so that all its launches have the goal. The result must not
// be changed.
func AtRefreshGoal(g *autoscaling.Group) *autoscaling.Group {
	if g.Refresh == nil {
		return g
	}
	c, f := *g, *g.Refresh
	f.Promoted = true
	c.Refresh = &f
	return &c
}

// VersionMatcher recognizes the instances of all versions that have one digest.
type VersionMatcher struct {
	r      fsm.Reader
	digest string
	since  autoscaling.Time           // older instances do not match
	back   *autoscaling.RefreshStatus // nor do those with the new image that this refresh takes back; may be nil
	seen   []seenVersion
}

type seenVersion struct {
	configuration autoscaling.UID
	version       int32
	matches       bool
}

// MatchVersion returns a matcher for the digest.
func MatchVersion(r fsm.Reader, digest string) VersionMatcher {
	return VersionMatcher{r: r, digest: digest}
}

// MatchRefreshGoal returns a matcher for the instances that the refresh does not replace. The digest alone does not always tell.
// A refresh of all instances, as for a moved image tag, also replaces the target's instances from before its start. Its rollback
// replaces (withdraws) those that got the new image, although their version is the same.
func MatchRefreshGoal(r fsm.Reader, f *autoscaling.RefreshStatus) VersionMatcher {
	m := MatchVersion(r, f.Goal().Digest)
	if f.ReplacesAll() && f.Advances() {
		m.since = f.StartTime
	}
	if f.GoesBack() {
		m.back = f
	}
	return m
}

// Since returns a copy of the matcher that also excludes the instances created before t.
func (m *VersionMatcher) Since(t autoscaling.Time) VersionMatcher {
	return VersionMatcher{r: m.r, digest: m.digest, since: max(m.since, t), back: m.back}
}

// Matches reports whether the instance was launched from a version with the matcher's digest, and is not excluded.
func (m *VersionMatcher) Matches(i *autoscaling.Instance) bool {
	if i.CreateTime < m.since || i.Origin == autoscaling.OriginAttached || m.back.Withdraws(i, m.digest) {
		return false
	}
	for _, s := range m.seen {
		if s.version == i.Version && s.configuration == i.Configuration {
			return s.matches
		}
	}
	v := m.r.ConfigurationVersion(i.Configuration, i.Version)
	matches := v != nil && v.Digest == m.digest
	m.seen = append(m.seen, seenVersion{i.Configuration, i.Version, matches})
	return matches
}

// HasCountedFailure reports whether lifecycle.CountRefreshFailure has seen the instance already, so that it must not count
// again. That happens when its machine ends, or when it becomes unhealthy for certain.
func HasCountedFailure(i *autoscaling.Instance) bool {
	isCertainlyUnhealthy := i.Health == autoscaling.HealthUnhealthy && !i.UnhealthySource().IsFallible()
	return i.Stopped || isCertainlyUnhealthy
}

// WarmingUp returns the canaries of a refresh that has a warm-up.
func WarmingUp(r fsm.Reader, g *autoscaling.Group) (found []*autoscaling.Instance) {
	if !g.Refresh.HasCanaries() || g.Refresh.Warmup == 0 {
		return nil
	}
	for i := range r.InstancesSince(g.UID, g.Refresh.StartTime) {
		if i.Canary {
			found = append(found, i)
		}
	}
	return found
}

// OwesCapacity reports whether a wave has removed instances to make room, and the group's next launch has to replace them.
func OwesCapacity(g *autoscaling.Group) bool {
	return g.Refresh.Advances() && g.Refresh.Owed > 0 && !g.Refresh.Promoted
}
