package judge

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
)

// On a quiet site no visitor tries a version, so the leader requests one path from an old and a new instance. Only the plainest
// difference counts: the new one fails each request, and the old one none. A probe never proves a version.

// Probe is the leader's last probe of an instance.
type Probe struct {
	Path               string // Rollout.ProbePath
	Result             autoscaling.ProbeResult
	Last               string // the last request and its response, for people
	StartTime, EndTime autoscaling.Time
}

// ProbesVersions reports whether the group's settings let the leader probe it.
func ProbesVersions(g *autoscaling.Group) bool {
	rollout := g.RolloutOrDefault()
	return len(g.Balancers) > 0 && !g.SingleUse && rollout.ProbePath != autoscaling.NoProbePath && rollout.MaxErrorPercent < 100
}

func (j *judgment) mayProbe() bool { return j.Probes != nil && ProbesVersions(j.g) }

// probeSince returns a probe of the instance that has started since a time. Without one, it asks for it and reports false.
func (j *judgment) probeSince(i *autoscaling.Instance, since autoscaling.Time) (Probe, bool) {
	if p, isKnown := j.Probes[i.ID]; isKnown && p.Path == j.limits.ProbePath && p.StartTime >= since {
		return p, true
	}
	if j.now < since {
		j.wakeAt(since)
		return Probe{}, false
	}
	j.ask.Probe = append(j.ask.Probe, i)
	j.poll()
	return Probe{}, false
}

func (j *judgment) keepBaseline(digest string, p Probe) {
	j.keep.Baseline = &autoscaling.ProbeBaseline{Digest: digest, Path: p.Path, Result: p.Result, Time: p.StartTime}
}

// baseline returns the group's stored probe, or nil if it has none of the present path.
func (j *judgment) baseline() *autoscaling.ProbeBaseline {
	if b := j.g.ProbeBaseline; b != nil && b.Path == j.limits.ProbePath {
		return b
	}
	return nil
}

// oldestServing returns the instance of the version that has been in service longest, or nil.
func (j *judgment) oldestServing(digest string, among iter.Seq[*autoscaling.Instance]) (oldest *autoscaling.Instance) {
	version := versions.MatchVersion(j.r, digest)
	for i := range among {
		serves := i.State == autoscaling.InService && !i.HostLost && !i.FailsCheck() && !j.g.IsFailing(i)
		if serves && version.Matches(i) && (oldest == nil || i.StateTime < oldest.StateTime) {
			oldest = i
		}
	}
	return oldest
}

// probeLaunchVersion keeps one probe of the version that the group launches, for a deploy that finds no instance.
func (j *judgment) probeLaunchVersion(digest string) {
	if b := j.baseline(); !j.mayProbe() || b != nil && b.Digest == digest {
		return
	}
	i := j.oldestServing(digest, j.r.Instances(j.g.UID))
	if i == nil {
		return
	}
	if p, isKnown := j.probeSince(i, i.StateTime.Add(warmup(j.g))); isKnown {
		j.keepBaseline(digest, p)
	}
}

// awaitBaseline has an old instance probed at the start of the refresh. A canary that leaves one in service need not wait.
func (j *judgment) awaitBaseline() *Verdict {
	if b := j.baseline(); !j.mayProbe() || !j.g.TriesVersion(j.f) || b != nil && b.Time >= j.f.StartTime {
		return nil
	}
	old := j.oldestServing(j.f.Source.Digest, slices.Values(j.Others))
	if old == nil {
		return nil
	}
	if p, isKnown := j.probeSince(old, j.f.StartTime); isKnown {
		j.keepBaseline(j.f.Source.Digest, p)
	}
	if len(j.serving) == 0 && j.oldSound > j.limits.Canaries && j.f.Is(autoscaling.RefreshCanary) {
		return nil
	}
	return &Verdict{Scope: StopsWaves, Why: j.describeProbe(old, j.f.StartTime)}
}

// judgeProbes has a new instance probed at the end of a wait in which none has had a success. Only an instance that fails is
// given the rest of its warm-up, so a good deploy takes no longer.
func (j *judgment) judgeProbes() *Verdict {
	i := j.oldestServing(j.f.Target.Digest, slices.Values(j.serving))
	if i == nil || !j.mayProbe() || !j.g.TriesVersion(j.f) || j.hasWorked() {
		return nil
	}
	due := j.end
	if j.g.NeedsApproval() { // the person should not have to find a broken canary
		due = j.f.WaitTime.Add(j.limits.CheckpointDelay)
	}
	if j.now < due {
		return nil
	}
	p, isKnown := j.probeSince(i, due)
	if !isKnown {
		return extendWait(j.describeProbe(i, due))
	}
	if p.Result != autoscaling.ProbeFails {
		return nil
	}
	return j.judgeFailedProbe(i, p)
}

// judgeFailedProbe compares the probe of a new instance with a later one of an old instance, or else with the stored one.
func (j *judgment) judgeFailedProbe(i *autoscaling.Instance, failed Probe) *Verdict {
	old := j.baseline()
	if serving := j.oldestServing(j.f.Source.Digest, slices.Values(j.Others)); serving != nil {
		p, isKnown := j.probeSince(serving, failed.EndTime)
		if !isKnown {
			return extendWait(j.describeProbe(serving, failed.EndTime))
		}
		j.keepBaseline(j.f.Source.Digest, p) // an outage that it shows also excuses the bake time
		old = j.keep.Baseline
	}
	if old == nil || old.Result != autoscaling.ProbeResponds {
		return nil
	}
	if _, isWarm := j.probeSince(i, i.StateTime.Add(warmup(j.g))); !isWarm {
		return extendWait(note.ProbeAwaitsWarmup(i.ID, failed.Last))
	}
	return failWait(note.ProbeFailed(autoscaling.ProbeRequests, i.ID, failed.Last))
}

// describeProbe names a probe only if it is slow. Most take milliseconds.
func (j *judgment) describeProbe(i *autoscaling.Instance, since autoscaling.Time) note.Note {
	if j.now < since.Add(autoscaling.RefreshInterval) {
		return j.f.Progress
	}
	return note.ProbeAwaited(i.ID)
}
