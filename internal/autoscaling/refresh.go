package autoscaling

import (
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// RefreshState is the state of a refresh, in order of life.
//
//	CANARY ─► REPLACING ─► BAKING ─► SUCCESSFUL
//	           │  ▲
//	           ▼  │                  from each of the four: ─► ROLLING_BACK ─► ROLLED_BACK
//	        CHECKPOINT                                      ─► FAILED, CANCELLED
type RefreshState string

// The states of a refresh.
const (
	RefreshCanary      RefreshState = "CANARY"
	RefreshReplacing   RefreshState = "REPLACING"
	RefreshCheckpoint  RefreshState = "CHECKPOINT"
	RefreshBaking      RefreshState = "BAKING"
	RefreshRollingBack RefreshState = "ROLLING_BACK"
	RefreshSuccessful  RefreshState = "SUCCESSFUL"
	RefreshRolledBack  RefreshState = "ROLLED_BACK"
	RefreshFailed      RefreshState = "FAILED"
	RefreshCancelled   RefreshState = "CANCELLED"
)

// RefreshStatus is a group's newest refresh. It replaces instances by new ones of Target, and goes back to Source if
// they fail. Its methods that ask for a state accept nil.
type RefreshStatus struct {
	ID     int32        `cbor:"1,keyasint,omitempty"` // from 1
	State  RefreshState `cbor:"2,keyasint,omitempty"`
	Source VersionRef   `cbor:"3,keyasint,omitempty"`
	Target VersionRef   `cbor:"4,keyasint,omitempty"`
	All    bool         `cbor:"5,keyasint,omitempty"` // instances of Target that are older than the refresh are replaced, too
	Fast   bool         `cbor:"6,keyasint,omitempty"` // without canaries and waits
	// UnprovenTime is the start of the first refresh before this one since which none has succeeded or was wholly rolled back.
	// Retries is set if instances of Target are left from that time. They prove nothing, so they are replaced, too.
	UnprovenTime Time `cbor:"45,keyasint,omitempty" time:"since"`
	Retries      bool `cbor:"44,keyasint,omitempty"`
	// EarlierEndTime is set until an alarm no longer holds the refresh. It is the end of the last one that was not held.
	EarlierEndTime Time `cbor:"47,keyasint,omitempty" time:"since"`
	// Warmup is how long a new instance is in service before it takes the place of an old one. Until then it is a canary.
	Warmup time.Duration `cbor:"26,keyasint,omitempty"`
	// With WaitsForProtected and WaitsForStandby, such old instances are not skipped: the refresh fails if they stay.
	WaitsForProtected bool `cbor:"55,keyasint,omitempty"`
	WaitsForStandby   bool `cbor:"56,keyasint,omitempty"`
	// PreDeployJob runs or ran with Target. With CancelAsked, the refresh is cancelled when the group's job ends.
	PreDeployJob InstanceID `cbor:"27,keyasint,omitempty"`
	CancelAsked  bool       `cbor:"28,keyasint,omitempty"`
	// RedoesPreDeploy is set until the job has run again for a Target that the group launches or runs already.
	RedoesPreDeploy bool `cbor:"40,keyasint,omitempty"`
	// EarlierSource is set if the refresh only repeats a preDeploy job. It is the Source of the deploy of Target.
	EarlierSource VersionRef `cbor:"41,keyasint,omitempty"`
	// EarlierImage is the pin that Target had before a refresh with All: this one, or one that it has superseded.
	// RenewalTime is when that refresh started.
	EarlierImage ImagePin `cbor:"29,keyasint,omitempty"`
	RenewalTime  Time     `cbor:"30,keyasint,omitempty" time:"since"`

	// Promoted is set when the last wait before BAKING has ended: the group launches Target from then on.
	Promoted bool `cbor:"7,keyasint,omitempty"`
	// HoldsBack makes the group launch Source after the refresh has ended, until the named version changes.
	HoldsBack bool `cbor:"8,keyasint,omitempty"`
	// Owed is the capacity that a wave has removed to make room, and that has not been launched yet.
	Owed int32 `cbor:"9,keyasint,omitempty"`
	// Checkpoint is the highest one that was reached, in percent.
	Checkpoint int32 `cbor:"10,keyasint,omitempty"`
	// Approved is set when a caller has ended the present wait.
	Approved bool `cbor:"11,keyasint,omitempty"`

	Replaced  int32 `cbor:"12,keyasint,omitempty"`
	Remaining int32 `cbor:"13,keyasint,omitempty"`
	Skipped   int32 `cbor:"14,keyasint,omitempty"`
	// Failures counts the new instances that failed to launch or became unhealthy. LastFailure is about the newest one.
	Failures    int32     `cbor:"15,keyasint,omitempty"`
	LastFailure note.Note `cbor:"16,keyasint,omitempty"`
	// Finished counts the new workers that have exited with status 0 after some work. QuickExits counts those that did so
	// right after their start.
	Finished   int32 `cbor:"42,keyasint,omitempty"`
	QuickExits int32 `cbor:"43,keyasint,omitempty"`
	// Progress is what the refresh waits for, and Cause why it does not go on to Target.
	Progress note.Note      `cbor:"17,keyasint,omitempty"`
	Cause    note.Note      `cbor:"18,keyasint,omitempty"`
	Traffic  RefreshTraffic `cbor:"19,keyasint,omitempty"`
	// Watch is nil until the baselines are taken. WatchWarning is why the refresh has succeeded without a comparison.
	Watch        *RefreshWatch `cbor:"31,keyasint,omitempty"`
	WatchWarning note.Note     `cbor:"32,keyasint,omitempty"`
	// Tasks is zero until the counters of a load rule have been read.
	Tasks RefreshTasks `cbor:"46,keyasint,omitempty"`
	// OldTasks are those with which the totals of new workers were last compared.
	OldTasks TaskCounts `cbor:"50,keyasint,omitempty"`
	// Trial is set only while the refresh is SUCCESSFUL. IsRetrial is set if the first launch of a version on trial has started it.
	Trial     Trial `cbor:"60,keyasint,omitempty"`
	IsRetrial bool  `cbor:"61,keyasint,omitempty"`
	// SkipsTrial is set if the caller wants neither a probe nor a trial.
	SkipsTrial bool `cbor:"62,keyasint,omitempty"`
	// HadOpenPorts is set if the group's service names led to a port at the start. A gap then lasts until one is open.
	HadOpenPorts bool `cbor:"33,keyasint,omitempty"`

	StartTime    Time `cbor:"20,keyasint,omitempty" time:"since"`
	RollbackTime Time `cbor:"21,keyasint,omitempty" time:"since"`
	EndTime      Time `cbor:"22,keyasint,omitempty" time:"since"`
	// WaitTime is when the present wait began, and ProgressTime when the refresh last got on. Both move by the time for
	// which the refresh was frozen, which it is since FrozenTime.
	WaitTime     Time `cbor:"23,keyasint,omitempty" time:"since"`
	ProgressTime Time `cbor:"24,keyasint,omitempty" time:"since"`
	FrozenTime   Time `cbor:"25,keyasint,omitempty" time:"since"`
}

// HasCanaries reports whether the instances that the refresh launches now are canaries. f may be nil.
func (f *RefreshStatus) HasCanaries() bool {
	if f.Is(RefreshReplacing) || f.Is(RefreshRollingBack) {
		return f.Warmup > 0
	}
	return f.Is(RefreshCanary)
}

// VersionRef identifies a version of a configuration, also after that was deleted.
type VersionRef struct {
	Configuration UID    `cbor:"1,keyasint,omitempty"`
	Name          string `cbor:"2,keyasint,omitempty"` // the configuration's id
	Version       int32  `cbor:"3,keyasint,omitempty"`
	Digest        string `cbor:"4,keyasint,omitempty"`
}

// String returns the version as callers name it: web@3.
func (v VersionRef) String() string { return v.Name + "@" + strconv.Itoa(int(v.Version)) }

// RefreshTraffic is what the balancers have seen of a group's instances within RefreshWindow.
type RefreshTraffic struct {
	New CohortTraffic `cbor:"1,keyasint,omitempty"`
	Old CohortTraffic `cbor:"2,keyasint,omitempty"`
}

// CohortTraffic is the traffic of the new or of the old instances. Each attempt counts as a request.
type CohortTraffic struct {
	Requests   int64         `cbor:"1,keyasint,omitempty"`
	Errors     int64         `cbor:"2,keyasint,omitempty"`
	LatencyP90 time.Duration `cbor:"3,keyasint,omitempty"`
	// IsUntimed is set for the counts of a balancer that measures no latency, and keeps no requests.
	IsUntimed bool `cbor:"4,keyasint,omitempty"`
}

const (
	// RefreshWindow is how far back the traffic of a refresh is compared, and RefreshInterval how often.
	RefreshWindow   = time.Minute
	RefreshInterval = 2 * time.Second
	// ApprovalTimeout is how long a refresh waits for an approval before it fails.
	ApprovalTimeout = 24 * time.Hour
)

// Advances reports whether the refresh is on its way to Target. New instances are judged as long as it is.
func (f *RefreshStatus) Advances() bool {
	return f.Is(RefreshCanary) || f.Is(RefreshReplacing) || f.Is(RefreshCheckpoint) || f.Is(RefreshBaking)
}

// Runs reports whether the refresh has not ended.
func (f *RefreshStatus) Runs() bool { return f.Advances() || f.Is(RefreshRollingBack) }

// Is reports whether there is a refresh in the state.
func (f *RefreshStatus) Is(s RefreshState) bool { return f != nil && f.State == s }

// Governs reports whether the refresh, and not the group's configuration, determines what the group launches.
func (f *RefreshStatus) Governs() bool { return f.Runs() || f != nil && f.HoldsBack }

// ReplacesAll reports whether the instances of Target that are older than the refresh count as old ones.
func (f *RefreshStatus) ReplacesAll() bool { return f.All || f.Retries }

// MayHaveRaised reports whether an alarm that enters ALARM now may be about the refresh's unproven version.
func (f *RefreshStatus) MayHaveRaised(a *AlarmTask, now Time) bool {
	hasJustGivenUp := f.GoesBack() && now < f.EndTime.Add(a.SettleTime())
	return f.Runs() || hasJustGivenUp
}

// AwaitsAlarm reports whether the refresh starts nothing, because an earlier one has left an alarm in ALARM.
func (f *RefreshStatus) AwaitsAlarm() bool { return f.Is(RefreshCanary) && f.EarlierEndTime != Never }

// KeepsVersion reports whether the refresh only leads back to Source, so that it has no version to try.
func (f *RefreshStatus) KeepsVersion() bool { return f.Source.Digest == f.Target.Digest && !f.All }

// Goal returns the version that the refresh's waves launch.
func (f *RefreshStatus) Goal() VersionRef {
	if f.Advances() {
		return f.Target
	}
	return f.Source
}

// LaunchVersion returns the version that all other launches use while the refresh governs them.
func (f *RefreshStatus) LaunchVersion() VersionRef {
	if f.Promoted || f.Owed > 0 {
		return f.Goal()
	}
	return f.Source
}

// OldLaunchesUntil returns up to when a successful refresh takes back the launches of other versions.
func (f *RefreshStatus) OldLaunchesUntil() Time {
	if f.PreDeployJob != "" { // the group has launched Source while it ran
		return f.EndTime
	}
	return f.StartTime
}

// Message returns what the refresh waits for, or why it has failed.
func (f *RefreshStatus) Message() note.Note {
	switch {
	case f.Cause == "":
		return f.Progress
	case f.Progress == "":
		return f.Cause
	}
	return note.RefreshCauseAndProgress(f.Cause, f.Progress)
}

// NeedsApproval reports whether only a caller can end the present wait of the group's refresh.
func (g *Group) NeedsApproval() bool {
	return g.Rollout != nil && g.Rollout.RequireApproval && (g.Refresh.Is(RefreshCanary) || g.Refresh.Is(RefreshCheckpoint))
}

// IsAtTimedCheckpoint reports whether the group's refresh is at a checkpoint that needs no approval.
func (g *Group) IsAtTimedCheckpoint() bool {
	return g.Refresh.Is(RefreshCheckpoint) && !g.NeedsApproval()
}

// RefreshWaitEnd returns when the present wait of the group's refresh is over; Never if there is none.
func (g *Group) RefreshWaitEnd() Time {
	f := g.Refresh
	switch {
	case f == nil || f.WaitTime == Never:
		return Never
	case g.NeedsApproval():
		return f.WaitTime.Add(ApprovalTimeout)
	case f.State == RefreshBaking:
		return f.WaitTime.Add(g.RolloutOrDefault().BakeTime)
	}
	return f.WaitTime.Add(g.RolloutOrDefault().CheckpointDelay)
}
