package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A machine may end without AS having stopped it: its program exits, its host restarts, or somebody turns it off. This file tells
// the harmless ends from failures, by the reason that was recorded, and says whether a machine that is off is worth keeping.

// HasFinished reports whether the reason is an exit with status 0, as that of a worker that has done its share.
func HasFinished(reason note.Note) bool { return reason.SameCode(note.MachineFinished("")) }

// IsInterruption reports whether the reason is a restart of the machine's engine or host, which says nothing about its
// program.
func IsInterruption(reason note.Note) bool { return reason.SameCode(note.MachineInterrupted("")) }

// ReusesMachines reports whether a machine of the group may be started again after its end. A single-use machine has had its one
// task. A rented host is declared dead (fenced) when its machine ends, and the instances on it are replaced.
func ReusesMachines(g *autoscaling.Group) bool { return !g.SingleUse && g.HostGroup == nil }

// WaitsWhileOff reports whether a leaving instance's machine is off but still exists, and a terminating hook without a job delays
// its deletion. An outside program or a person completes such a hook, and may look at the machine first.
func WaitsWhileOff(i *autoscaling.Instance) bool {
	isForProgram := func(w autoscaling.HookWait) bool { return w.Open() && w.Job == nil }
	return i.MachineRemains() && i.State == autoscaling.TerminatingWait && slices.ContainsFunc(i.Waits, isForProgram)
}
