package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

const (
	// A group may lose as many instances in a row as it wants to have, within these
	// bounds, before its launches wait.
	minEarlyFailures, maxEarlyFailures = 3, 100
	// Failures further apart than wavePause belong to different waves. Failures further
	// apart than failureMemory are not in a row.
	wavePause     = 4 * time.Second
	failureMemory = 30 * time.Minute
)

// earlyFailureHold returns until when launches wait because the group's instances fail
// soon after they enter service, one after another; 0: launches need not wait. Such
// launches have worked, so that no back-off holds the next one. last is the newest
// instance that failed.
//
// Only instances of the configuration version that the group launches from now count: a
// new version is tried at once.
//
// The result depends only on the instances that the state still remembers: it needs no
// record, and every leader decides the same.
func earlyFailureHold(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (until autoscaling.Time, last *autoscaling.Instance) {
	counts := r.Counts(g.UID)
	if counts.ByState[autoscaling.Initial]+counts.ToLaunch == 0 {
		return 0, nil // no instance would have to wait
	}
	return holdAfterEarlyFailures(r, g, now)
}

// holdAfterEarlyFailures is earlyFailureHold, also if no instance waits.
func holdAfterEarlyFailures(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (until autoscaling.Time, last *autoscaling.Instance) {
	version := assess.ConfigurationOf(r, g)
	if version == nil {
		return 0, nil
	}
	failures := latestEarlyFailures(r, g, version)
	if !mayHold(r, g, failures) {
		return 0, nil // without looking at all instances
	}
	allowed := allowedEarlyFailures(g)
	for i := range r.Instances(g.UID) {
		if failedEarly(g, version, i) {
			failures = append(failures, i)
		}
	}
	failures = slices.DeleteFunc(failures, func(i *autoscaling.Instance) bool {
		return admission.IsAvoided(r, g, i.Zone, i.InstanceType, now)
	})
	if int32(len(failures)) <= allowed {
		return 0, nil
	}
	slices.SortStableFunc(failures, func(a, b *autoscaling.Instance) int { return int(b.UnhealthySince() - a.UnhealthySince()) })
	if hasFinished(g, failures[0]) {
		return holdAfterFinishes(g, failures, now)
	}
	row, waves := 1, int32(1)
	for ; row < len(failures); row++ {
		apart := failures[row-1].UnhealthySince().Sub(failures[row].UnhealthySince())
		if apart > failureMemory || hasFinished(g, failures[row]) {
			break
		}
		if apart > wavePause {
			waves++
		}
	}
	newest := failures[0]
	if int32(row) <= allowed || hasProvenSince(r, g, newest, now) {
		return 0, nil
	}
	until = newest.UnhealthySince().Add(placement.BackoffDelay(string(g.UID), admission.FailuresForPause(r, g, waves)))
	if until <= now {
		return 0, nil
	}
	return until, newest
}

// hasFinished reports whether the instance is a worker that exited with status 0.
func hasFinished(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return assess.HasFinished(i.UnhealthyReason()) && assess.IsWorker(g, i)
}

// holdAfterFinishes keeps workers that exit with status 0 from spinning: in each BackoffBase, the group replaces as many
// as it wants to have. The pause never grows. ended has the newest instance first.
func holdAfterFinishes(
	g *autoscaling.Group, ended []*autoscaling.Instance, now autoscaling.Time,
) (until autoscaling.Time, last *autoscaling.Instance) {
	wanted := int(max(g.Desired, 1))
	if len(ended) < wanted {
		return 0, nil
	}
	until = ended[wanted-1].UnhealthySince().Add(placement.BackoffBase)
	if until <= now {
		return 0, nil
	}
	return until, ended[0]
}

// MayHoldLaunches reports whether launches may have to wait because instances fail early. It reads
// no live instances, so only a Survey tells whether they have to.
func MayHoldLaunches(r fsm.Reader, g *autoscaling.Group) bool {
	version := assess.ConfigurationOf(r, g)
	return version != nil && mayHold(r, g, latestEarlyFailures(r, g, version))
}

// mayHold reports whether the final instances that failed early, and all live ones that may have,
// are more than the group may lose.
func mayHold(r fsm.Reader, g *autoscaling.Group, failures []*autoscaling.Instance) bool {
	counts := r.Counts(g.UID)
	leaving := counts.Live - counts.Counted - counts.Warm - counts.WarmLeaving
	return int32(len(failures))+leaving+counts.Unhealthy > allowedEarlyFailures(g)
}

func allowedEarlyFailures(g *autoscaling.Group) int32 {
	return min(max(minEarlyFailures, g.Desired), maxEarlyFailures)
}

// hasProvenSince reports whether an instance that entered service after the failure has
// served long enough to show that it does not fail in the same way.
func hasProvenSince(r fsm.Reader, g *autoscaling.Group, failure *autoscaling.Instance, now autoscaling.Time) bool {
	proof := provingTime(g, failure.UnhealthySource())
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && i.MachineRunning && i.Health != autoscaling.HealthUnhealthy &&
			i.StateTime > failure.UnhealthySince() && now >= i.StateTime.Add(proof) {
			return true
		}
	}
	return false
}

// latestEarlyFailures returns the final instances of the group that failed early after
// the last one that did not, the newest first.
func latestEarlyFailures(r fsm.Reader, g *autoscaling.Group, version *autoscaling.ConfigurationVersion) []*autoscaling.Instance {
	var failures []*autoscaling.Instance
	for i := range r.FinalInstances(g.UID) { // the newest first
		switch {
		case !i.Served:
		case failedEarly(g, version, i):
			failures = append(failures, i)
		default:
			return failures
		}
	}
	return failures
}

// failedEarly reports whether an instance of the version became unhealthy soon after it
// entered service, and with the data that the group has now.
func failedEarly(g *autoscaling.Group, version *autoscaling.ConfigurationVersion, i *autoscaling.Instance) bool {
	if i.UnhealthySince() <= g.VolumeRestoreTime || i.Configuration != version.Configuration || i.Version != version.Version {
		return false
	}
	if assess.IsInterruption(i.UnhealthyReason()) {
		return false
	}
	served, ok := assess.FirstServed(i.Timeline)
	return ok && i.UnhealthySince() < served.Add(provingTime(g.For(i), i.UnhealthySource()))
}

// provingTime returns how long an instance has to serve before its failure says nothing
// about launches. Failures of checks count only after the grace period, and the probe
// finds them only after several attempts.
func provingTime(g *autoscaling.Group, source autoscaling.HealthSource) time.Duration {
	proof := versions.ShortService
	if source.IsFallible() {
		proof += g.HealthCheck.GracePeriod
	}
	if p := g.HealthCheck.Probe; p != nil && source == autoscaling.SourceProbe {
		proof += p.Interval * time.Duration(p.UnhealthyThreshold)
	}
	return proof
}

// awaitsProof reports whether a group that launches first keeps its healthy instances for now: an instance of the
// version that would replace them has failed early, and no newer one has lasted yet. A version that crashes some seconds
// after it enters service would otherwise replace them all.
func awaitsProof(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	version := assess.ConfigurationOf(r, g)
	if version == nil || !g.Maintenance.LaunchFirst() {
		return false
	}
	var newest *autoscaling.Instance
	consider := func(i *autoscaling.Instance) {
		isNewer := newest == nil || i.UnhealthySince() > newest.UnhealthySince()
		if isNewer && failedEarly(g, version, i) && !hasFinished(g, i) {
			newest = i
		}
	}
	for i := range r.Instances(g.UID) {
		consider(i)
	}
	for i := range r.FinalInstances(g.UID) { // the newest first
		if now.Sub(i.EndTime) > failureMemory {
			break
		}
		consider(i)
	}
	return newest != nil && now.Sub(newest.UnhealthySince()) <= failureMemory && !hasProvenSince(r, g, newest, now)
}
