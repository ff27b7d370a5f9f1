package upkeep

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RefreshStep is the next change of a group's refresh.
type RefreshStep struct {
	kind             stepKind
	state            autoscaling.RefreshState // that the refresh enters; "": it stays
	message          note.Note                // its progress from then on, or the cause of its failure
	instances        []autoscaling.InstanceID
	checkpoint, owed int32
	keep             judge.Memory

	tally *RefreshTally // what the step rests on
}

type stepKind string

const (
	stepStart   stepKind = "start"    // ends the hold by an earlier refresh's alarm
	stepWave    stepKind = "wave"     // replaces the instances
	stepEnter   stepKind = "enter"    // enters a state without a wait
	stepSkip    stepKind = "skip"     // passes the waits of the canary and the checkpoints
	stepWait    stepKind = "wait"     // starts or continues a wait
	stepEndWait stepKind = "end wait" // promotes the instances, which are canaries
	stepPromote stepKind = "promote"  // promotes the instances of a wave, which have warmed up
	stepBlock   stepKind = "block"    // says why no wave starts
	stepOwe     stepKind = "owe"      // sets the capacity that convergence launches for the refresh
	stepHold    stepKind = "hold"     // enters a phase of comparing health checks
	stepWatch   stepKind = "watch"    // records what the watched groups show
	stepCount   stepKind = "count"    // records what the counters of tasks show
	stepSay     stepKind = "say"      // says what the verdict waits for
	stepFreeze  stepKind = "freeze"
	stepResume  stepKind = "resume"
	stepFail    stepKind = "fail"
	stepRemove  stepKind = "remove" // removes the instances without a replacement
)

// Urgent reports whether the step precedes all other decisions, and does not wait for a new leader to learn the health
// of instances.
func (s *RefreshStep) Urgent() bool {
	return s.takesBack() || s.kind == stepHold || s.kind == stepCount
}

func (s *RefreshStep) takesBack() bool { return s.kind == stepFail || s.kind == stepRemove }

// StepRefresh takes the step, unless what it rests on has changed. Then the next pass decides again.
func StepRefresh(tx *fsm.Tx, s *RefreshStep) {
	t, g := s.tally, tx.Group(s.tally.g.UID)
	if g == nil || g.Revision != t.g.Revision || g.Refresh.ID != t.f.ID || g.Refresh.State != t.f.State {
		return
	}
	is, was := tx.Counts(g.UID), t.r.Counts(g.UID)
	sameCounts := is.Capacity == was.Capacity && is.Serving == was.Serving && is.Unhealthy == was.Unhealthy
	if unchanged := sameCounts && g.Refresh.Equal(*t.f); !unchanged && !s.takesBack() {
		return
	}
	if s.kind == stepRemove {
		removeUnwanted(tx, g, s.instances)
		return
	}
	g = tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		f := *g.Refresh
		t.count(&f, tx.Now())
		s.change(&f, g.RolloutOrDefault(), tx.Now())
		lifecycle.SetRefresh(tx, g, f)
		return true
	})
	switch s.kind {
	case stepWave:
		startWave(tx, g, s.instances)
	case stepEndWait, stepPromote:
		promoteCanaries(tx, g, s.instances)
	}
}

// change applies the step to the record.
func (s *RefreshStep) change(f *autoscaling.RefreshStatus, rollout autoscaling.Rollout, now autoscaling.Time) {
	if awaitsTasks(f.Progress) && !awaitsTasks(s.message) {
		f.ProgressTime = max(f.ProgressTime, now.Add(-stallTimeout/2)) // what follows the tasks needs some time, too
	}
	switch s.kind {
	case stepStart:
		lifecycle.EndAlarmHold(f, s.message, now)
	case stepWave:
		replacesFinishedCanary := f.Finished > 0 && f.WaitTime != 0
		if replacesFinishedCanary || f.Is(autoscaling.RefreshCheckpoint) {
			return // the wait goes on
		}
		stopWaiting(f, now)
	case stepBlock, stepEnter:
		stopWaiting(f, now)
		f.HoldsBack = s.state == autoscaling.RefreshRolledBack
	case stepSkip:
		stopWaiting(f, now)
		versions.PassCheckpoints(f, rollout)
	case stepWait:
		f.WaitTime = cmp.Or(f.WaitTime, now)
		f.Checkpoint = max(f.Checkpoint, s.checkpoint)
		if s.state == autoscaling.RefreshBaking {
			f.Promoted = true
			s.recordOutcomes(f)
		}
	case stepEndWait:
		stopWaiting(f, now)
		s.recordOutcomes(f)
		last := len(rollout.Checkpoints) - 1
		f.Promoted = f.Promoted || last < 0 || f.Checkpoint >= rollout.Checkpoints[last]
	case stepHold:
		if f.Is(autoscaling.RefreshCanary) && now < f.StartTime.Add(stallTimeout) { // outages may recur for ever
			stopWaiting(f, now)
		}
		f.LastFailure, f.ProgressTime = s.keep.LastFailure, now
	case stepWatch:
		f.Watch = s.keep.Watch
	case stepCount:
		f.Tasks = s.keep.Tasks
	case stepOwe:
		f.Owed = s.owed
	case stepFreeze:
		f.FrozenTime = cmp.Or(f.FrozenTime, now)
	case stepResume:
		frozenFor := now.Sub(f.FrozenTime)
		if f.WaitTime != 0 {
			f.WaitTime = min(f.WaitTime.Add(frozenFor), now)
		}
		f.ProgressTime, f.FrozenTime = min(f.ProgressTime.Add(frozenFor), now), 0
	case stepFail:
		s.fail(f, now)
		return
	}
	if s.state == autoscaling.RefreshSuccessful {
		f.Trial = s.keep.Trial
	}
	f.State, f.Progress = cmp.Or(s.state, f.State), s.message
}

func (s *RefreshStep) fail(f *autoscaling.RefreshStatus, now autoscaling.Time) {
	if f.State == autoscaling.RefreshRollingBack {
		f.State, f.Progress, f.HoldsBack = s.state, s.message, true
		return
	}
	s.recordOutcomes(f)
	if s.state == autoscaling.RefreshRollingBack {
		*f = lifecycle.EnterRollback(*f, s.message, now)
		return
	}
	f.State, f.Cause, f.Progress, f.HoldsBack = s.state, s.message, "", true
}

func (s *RefreshStep) recordOutcomes(f *autoscaling.RefreshStatus) {
	f.Traffic = s.keep.Traffic
	f.OldTasks = s.keep.OldTasks
}

func stopWaiting(f *autoscaling.RefreshStatus, now autoscaling.Time) {
	if f.WaitTime != 0 {
		f.WaitTime, f.Approved, f.ProgressTime = 0, false, now
	}
}
