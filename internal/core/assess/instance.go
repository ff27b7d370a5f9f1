package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// ActivityOf returns the activity that moves the instance now, or moved it last.
func ActivityOf(i *autoscaling.Instance) autoscaling.ActivityID {
	switch {
	case i.Leaving != 0:
		return i.Leaving
	case i.Moving != 0:
		return i.Moving
	}
	return i.Activity
}

// FirstServed returns when the instance first entered service, if it has.
func FirstServed(line autoscaling.Timeline) (at autoscaling.Time, ok bool) {
	for e := range line.All() {
		if EntersService(e) {
			return e.Time, true
		}
	}
	return 0, false
}

// EntersService reports whether the entry is one with which an instance entered service.
func EntersService(e autoscaling.TimelineEntry) bool {
	return e.State == autoscaling.InService && e.Step == autoscaling.StepNone
}

// LeftAt returns when the instance began to leave.
func LeftAt(i *autoscaling.Instance) autoscaling.Time {
	for e := range i.Timeline.All() {
		if e.Step == autoscaling.StepNone && (e.State.LeavingForGood() || e.State == autoscaling.Detaching || e.State.Final()) {
			return e.Time
		}
	}
	return i.StateTime
}

// HasLeftService reports whether all instances of a scale-in or a detachment have left service.
func HasLeftService(a *autoscaling.Activity) bool {
	onlyRemoves := a.Removals > 0 && a.Launches+a.ToLaunch == 0
	return onlyRemoves && a.LastServed != 0 && a.ToRemove+a.Draining == 0
}

// StayingInstances returns the first instances of the group that have not begun to leave,
// at most the given number.
func StayingInstances(r fsm.Reader, group autoscaling.UID, most int) []autoscaling.InstanceID {
	var staying []autoscaling.InstanceID
	for i := range r.Instances(group) {
		if len(staying) >= most {
			break
		}
		if IsStaying(i) {
			staying = append(staying, i.ID)
		}
	}
	return staying
}

// HasTimelineMessage reports whether an entry of the instance's timeline has the message.
func HasTimelineMessage(i *autoscaling.Instance, message note.Note) bool {
	return slices.ContainsFunc(i.Timeline.Entries(), func(e autoscaling.TimelineEntry) bool { return e.Message == message })
}

// HasFinished reports whether the reason is an exit with status 0, as that of a worker that has done its share.
func HasFinished(reason note.Note) bool { return reason.SameCode(note.MachineFinished("")) }

// CountsKills reports whether the timeline entry counts the kills of an instance's processes, at its limit or by its host.
func CountsKills(e autoscaling.TimelineEntry) bool {
	return e.Message.SameCode(note.KilledAtLimit(0, "")) || e.Message.SameCode(note.KilledByHost("", ""))
}

// LifetimeEnd returns when the instance has to be replaced because of its age; 0:
// never, or the instance has not served yet. Protected instances are replaced too,
// but not during a task. Time on standby counts; an instance that is
// there is replaced after it has come back.
func LifetimeEnd(g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	if g == nil || g.MaxInstanceLifetime == 0 {
		return 0
	}
	return autoscaling.LifetimeEnd(g.MaxInstanceLifetime, ServedAt(i), i.ID)
}

// ServedAt returns when the instance first entered service; 0: it has not.
func ServedAt(i *autoscaling.Instance) autoscaling.Time {
	if at, ok := FirstServed(i.Timeline); ok {
		return at
	}
	if i.Served {
		return i.CreateTime // the timeline of an older record may lack the entry
	}
	return 0
}

// IsInterruption reports whether the reason is a restart of the machine's engine or host, which says nothing about its
// program.
func IsInterruption(reason note.Note) bool { return reason.SameCode(note.MachineInterrupted("")) }

// Portion is how much capacity one function of the writer launches or removes, so that no
// change delays all others for long.
const Portion = 100

// IsStaying reports whether the instance has neither left nor begun to leave.
func IsStaying(i *autoscaling.Instance) bool { return i.State.Staying() }

// ReusesMachines reports whether a machine of the group is of any use after its end. A single-use one has had its task,
// and a host is fenced.
func ReusesMachines(g *autoscaling.Group) bool { return !g.SingleUse && g.HostGroup == nil }

// WaitsWhileOff reports whether a machine that is off waits for a program or a person.
func WaitsWhileOff(i *autoscaling.Instance) bool {
	isForProgram := func(w autoscaling.HookWait) bool { return w.Open() && w.Job == nil }
	return i.MachineRemains() && i.State == autoscaling.TerminatingWait && slices.ContainsFunc(i.Waits, isForProgram)
}
