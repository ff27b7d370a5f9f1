package versions

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A refresh replaces a group's instances of a source version with those of a target version: first canaries, then waves. This
// file tells which version and which instances belong to a refresh.

// ChangedSecret returns the newest secret of the refresh's source that was last set before a time, but after the launch of an
// instance in service; "": there is none.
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

// AtRefreshGoal returns the group as if its refresh were promoted, so that it launches the version of the waves. It is read-only.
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
	back   *autoscaling.RefreshStatus // nor do those that it withdraws; may be nil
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

// MatchRefreshGoal returns a matcher for the instances that the refresh does not replace.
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

// Since returns the matcher without the instances from before a time.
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

// HasCountedFailure reports whether CountRefreshFailure has had the instance: at its machine's end, or when it became
// unhealthy for certain.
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
