package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// HasFinished reports whether the reason is an exit with status 0, as that of a worker that has done its share.
func HasFinished(reason note.Note) bool { return reason.SameCode(note.MachineFinished("")) }

// IsInterruption reports whether the reason is a restart of the machine's engine or host, which says nothing about its
// program.
func IsInterruption(reason note.Note) bool { return reason.SameCode(note.MachineInterrupted("")) }

// ReusesMachines reports whether a machine of the group is of any use after its end. A single-use one has had its task,
// and a host is fenced.
func ReusesMachines(g *autoscaling.Group) bool { return !g.SingleUse && g.HostGroup == nil }

// WaitsWhileOff reports whether a machine that is off waits for a program or a person.
func WaitsWhileOff(i *autoscaling.Instance) bool {
	isForProgram := func(w autoscaling.HookWait) bool { return w.Open() && w.Job == nil }
	return i.MachineRemains() && i.State == autoscaling.TerminatingWait && slices.ContainsFunc(i.Waits, isForProgram)
}
