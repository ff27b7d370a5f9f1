package lifecycle

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// SetRefresh gives the caller's own copy of a group its new or changed refresh. It emits an event if the refresh has
// entered another state, and keeps the condition NOT_ROLLED_OUT true.
func SetRefresh(tx *fsm.Tx, g *autoscaling.Group, f autoscaling.RefreshStatus) {
	if f.State == autoscaling.RefreshSuccessful {
		f = WithEarlierSource(f)
	}
	was := g.Refresh
	g.Refresh = &f
	movePins(tx.Reader, g, was)
	isNew := was == nil || was.ID != f.ID
	if isNew {
		mayBeInGap := was.Is(autoscaling.RefreshCancelled) && was.HadOpenPorts
		isStopped := len(g.ServiceNames) > 0 && ReturningInstance(tx.Reader, g) != nil
		f.HadOpenPorts = mayBeInGap || isStopped || len(UsualPorts(tx.Reader, g)) > 0
	}
	if isNew || was.State != f.State {
		f.WatchWarning = watchWarning(g)
		if !f.Runs() {
			f.EndTime, f.WaitTime, f.FrozenTime, f.Owed, f.Approved = tx.Now(), 0, 0, 0, false
		}
		if isNew || !f.Advances() && f.State != autoscaling.RefreshRolledBack {
			mismatches := g.Mismatches
			ResetLaunchFailures(tx, g) // they were those of another version
			if !isNew {
				g.Mismatches = mismatches // each names its version
			}
		}
		e := GroupEvent(g, autoscaling.EventRefreshChanged, "", note.RefreshEntered(f.ID, f.Source.String(), f.Target.String(),
			string(f.State), f.Message()))
		e.Details = autoscaling.NewDetails("refresh", decimal(f.ID), "state", string(f.State),
			"source", f.Source.String(), "target", f.Target.String())
		tx.Emit(e)
	}
	if named, _ := NamedVersion(tx.Reader, g); f.Runs() || !f.HoldsBack || named == nil || named.Digest == f.Source.Digest {
		ClearCondition(tx, g, autoscaling.ConditionNotRolledOut)
		return
	}
	RaiseCondition(tx, g, autoscaling.ConditionNotRolledOut, string(f.State),
		note.RefreshNotRolledOut(f.Source.String(), f.ID, f.Target.String(), string(f.State), f.Cause))
}

// EnterRollback returns the refresh on its way back to its source.
func EnterRollback(f autoscaling.RefreshStatus, cause note.Note, now autoscaling.Time) autoscaling.RefreshStatus {
	f.State, f.Cause, f.Progress = autoscaling.RefreshRollingBack, cause, ""
	f.CancelAsked = false
	f.Replaced, f.Remaining = 0, f.Replaced
	f.RollbackTime, f.ProgressTime = now, now
	f.EndTime, f.WaitTime, f.FrozenTime, f.Owed, f.Approved, f.HoldsBack = 0, 0, 0, 0, false, false
	return f
}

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

// AtRefreshGoal returns a copy of the group that launches what the waves of its refresh do. It is only for reading.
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

// Matches reports whether the instance was launched from such a version.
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

// CountRefreshFailure counts an instance that has failed to launch or become unhealthy, if a refresh is to judge it.
func CountRefreshFailure(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	g := tx.Group(i.Group)
	if g == nil || !g.Refresh.Advances() || i.HostLost || i.Warm || i.CreateTime < g.Refresh.StartTime {
		return
	}
	if IsInterruption(reason) || mayRunElsewhere(tx.Reader, i) {
		return
	}
	if goal := MatchRefreshGoal(tx.Reader, g.Refresh); !goal.Matches(i) {
		return
	}
	c, f := *g, *g.Refresh
	if isFinishedWorker(g, i, reason, tx.Now()) {
		countFinish(tx, &f, i, reason)
	} else {
		f.Failures++
		f.LastFailure = note.RefreshInstanceFailed(i.ID, reason)
	}
	c.Refresh = &f
	tx.PutGroup(&c)
}

// HasCountedFailure reports whether CountRefreshFailure has had the instance: at its machine's end, or when it became
// unhealthy for certain.
func HasCountedFailure(i *autoscaling.Instance) bool {
	isCertainlyUnhealthy := i.Health == autoscaling.HealthUnhealthy && !i.UnhealthySource().IsFallible()
	return i.Stopped || isCertainlyUnhealthy
}

// launchesCanaries reports whether the instances that the activity launches now are canaries.
func launchesCanaries(g *autoscaling.Group, a *autoscaling.Activity) bool {
	if !g.Refresh.HasCanaries() {
		return false
	}
	return a.Kind == autoscaling.Refresh || g.Refresh.Owed > 0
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

// owesCapacity reports whether the group's next launch completes a wave, and so differs from its other launches.
func owesCapacity(g *autoscaling.Group) bool {
	return g.Refresh.Advances() && g.Refresh.Owed > 0 && !g.Refresh.Promoted
}

// payRefresh counts a launch against what a wave of the refresh has removed. g is the caller's own copy.
func payRefresh(g *autoscaling.Group, capacity int32) {
	if g.Refresh != nil && g.Refresh.Owed > 0 {
		f := *g.Refresh
		f.Owed = max(0, f.Owed-capacity)
		g.Refresh = &f
	}
}
