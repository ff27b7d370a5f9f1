package autoscaling

// Trial says what AS does about the version of a successful refresh that it has not seen to work.
type Trial string

// The states of a trial, in order of life. A successful request or task ends it.
const (
	NoTrial           Trial = ""
	TrialAwaitsLaunch Trial = "AWAITS_LAUNCH" // the group's next launch starts a refresh, if a rollback is safe
	TrialReports      Trial = "REPORTS"       // failures are only reported
	TrialFailing      Trial = "FAILING"       // the version has had failures, and no success
)

// NoProbePath is the Rollout.ProbePath with which AS sends no requests of its own.
const NoProbePath = "none"

// ProbeRequests is the number of requests in one probe of a version.
const ProbeRequests = 5

// ProbeResult is what the responses of one probe have in common.
type ProbeResult string

// The results of a probe.
const (
	ProbeUnclear  ProbeResult = ""         // they differ, or one did not come in time
	ProbeResponds ProbeResult = "RESPONDS" // all have a status below 500
	ProbeFails    ProbeResult = "FAILS"    // all have a status from 500, or were cut off
)

// ProbeBaseline is the last probe of a version that the group has run. The probes of its next version are compared with it.
type ProbeBaseline struct {
	Digest string      `cbor:"1,keyasint,omitempty"`
	Path   string      `cbor:"2,keyasint,omitempty"` // Rollout.ProbePath at that time
	Result ProbeResult `cbor:"3,keyasint,omitempty"`
	Time   Time        `cbor:"4,keyasint,omitempty" time:"since"`
}

// IsOnTrial reports whether the refresh has succeeded without having seen its version work. f may be nil.
func (f *RefreshStatus) IsOnTrial() bool { return f != nil && f.Trial != NoTrial }

// TriesVersion reports whether the refresh f of the group probes its version, and may leave it on trial.
func (g *Group) TriesVersion(f *RefreshStatus) bool {
	rollout := g.RolloutOrDefault()
	isOneOff := rollout.PreDeploy != nil && rollout.PreDeploy.OwnCommand
	isExempt := f.Fast || f.SkipsTrial || isOneOff || rollout.MaxErrorPercent >= 100
	return !isExempt && f.Source.Digest != f.Target.Digest
}

// TrialWithoutInstance returns the trial that the refresh f leaves if it succeeds while no instance can show its version.
func (g *Group) TrialWithoutInstance(f *RefreshStatus) Trial {
	switch {
	case !g.TriesVersion(f):
		return NoTrial
	case f.IsRetrial:
		return TrialReports
	}
	return TrialAwaitsLaunch
}

// SetTrial changes the trial of the caller's own copy of a group, which has a refresh.
func (g *Group) SetTrial(t Trial) {
	g.Refresh = new(*g.Refresh)
	g.Refresh.Trial = t
}
