package reports

import (
	"math/bits"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

const (
	// While kills go on, the pause between two writes about an instance doubles within these bounds.
	minKillPause = time.Second
	maxKillPause = time.Minute
	// A kill has an event if the instance's count has doubled, or after quietKills without one.
	quietKills = 10 * time.Minute
)

// MemoryKills are the processes of a machine that were killed for memory; see providers.MemoryKills.
type MemoryKills struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	Marks    []int64
	LimitMiB int32
	// Final says that the machine has ended, so that no later report follows.
	Final bool
}

// HasNewKills reports whether a kill with the mark is still to be recorded. A job has its own result instead.
func HasNewKills(i *autoscaling.Instance, mark int64) bool {
	return mark > i.MemoryKills().Mark && !i.ID.IsJob()
}

// RecordMemoryKills counts the kills that are new on the instance and its group. It does nothing shortly after the
// last write: listings repeat the report until it is recorded.
func RecordMemoryKills(tx *fsm.Tx, r MemoryKills) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || len(r.Marks) == 0 || !HasNewKills(i, slices.Max(r.Marks)) {
		return
	}
	was := i.MemoryKills()
	pause := min(max(was.LastTime.Sub(was.FirstTime), minKillPause), maxKillPause)
	isEarly := was.Count > 0 && tx.Now() < was.LastTime.Add(pause)
	if isEarly && !r.Final {
		return
	}
	kills := addKills(was, r.Marks, tx.Now())
	end := autoscaling.ForcedEnd{
		Kind: autoscaling.EndMemoryLimit, Count: kills.Count - was.Count, MemoryMiB: r.LimitMiB, Place: i.Host,
		Message: note.KilledAtLimit(r.LimitMiB, countProcesses(kills.Count)),
	}
	if r.LimitMiB == 0 {
		end.Kind = autoscaling.EndHostMemory
		end.Message = note.KilledByHost(i.Host, countProcesses(kills.Count))
		lifecycle.RecordStarvedStart(tx, i)
	}
	c := *i
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.MemoryKills = &kills })
	c.Timeline = autoscaling.NewTimeline(slices.DeleteFunc(c.Timeline.Entries(), assess.CountsKills)...)
	lifecycle.AddTimelineEntry(tx, &c, autoscaling.StepCheck, end.Message)
	lifecycle.PutInstance(tx, &c)
	lifecycle.CountForcedEnd(tx, &c, end)
	hasDoubled := bits.Len(uint(kills.Count)) > bits.Len(uint(was.Count))
	if hasDoubled || tx.Now() >= was.LastTime.Add(quietKills) {
		tx.Emit(lifecycle.InstanceEvent(tx, &c, autoscaling.EventInstanceHealth, end.Message))
	}
}

func addKills(was autoscaling.MemoryKills, marks []int64, now autoscaling.Time) autoscaling.MemoryKills {
	kills := was
	for _, mark := range marks {
		if mark > was.Mark {
			kills.Count++
			kills.Mark = max(kills.Mark, mark)
		}
	}
	kills.LastTime = now
	if was.Count == 0 {
		kills.FirstTime = now
	}
	return kills
}

func countProcesses(n int32) note.Note {
	if n == 1 {
		return note.OneProcess()
	}
	return note.Processes(n)
}

// RecordMachineKilled is RecordMachineStopped for a machine that did not stop within its timeout. A listing may have
// shown its end already.
func RecordMachineKilled(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil {
		return
	}
	timeout := assess.StopTimeout(i)
	recordKill(tx, i, note.KilledAtStop(timeout), timeout)
}

// RecordFinishingKilled is RecordMachineKilled for an instance that was allowed to finish its task.
func RecordFinishingKilled(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, why note.Note) {
	switch i := lifecycle.LiveInstance(tx, group, id); {
	case i == nil:
	case why.SameCode(note.KilledBusy("")):
		recordKill(tx, i, why, i.Finish().Limit)
	case why.SameCode(note.KilledAtStop("")):
		recordKill(tx, i, why, assess.StopTimeout(i))
	default:
		recordKill(tx, i, why, 0)
	}
}

// recordKill records a kill. timeout is the limit that may have cut a task; 0: none has.
func recordKill(tx *fsm.Tx, i *autoscaling.Instance, message note.Note, timeout time.Duration) {
	if assess.HasTimelineMessage(i, message) {
		return
	}
	g := tx.Group(i.Group)
	hasWorked := i.Served || i.Finish() != nil                    // a worker takes tasks from its start
	mayHaveWork := timeout > 0 && hasWorked && g.HostGroup == nil // a host was drained before
	if mayHaveWork {
		lifecycle.CountForcedEnd(tx, i, autoscaling.ForcedEnd{
			Kind: autoscaling.EndStopTimeout, Count: 1, Timeout: timeout, Place: i.Host, Message: message,
		})
	}
	c := *i
	if isAt(i, autoscaling.TerminatingProceed, autoscaling.StepStop) {
		c.MachineRunning = false
		c.Stopped = true
		lifecycle.FinishStep(tx, &c, message)
		return
	}
	lifecycle.AddTimelineEntry(tx, &c, autoscaling.StepStop, message)
	lifecycle.EmitInstanceEvent(tx, g, &c, autoscaling.EventInstanceStep, autoscaling.StepStop, message)
	lifecycle.PutInstance(tx, &c)
}
