package providers

import (
	"context"
	"time"
)

// MaxKillMarks bounds MemoryKills.Marks.
const MaxKillMarks = 1000

// UnknownKill is the message about a SIGKILL whose sender the platform does not name.
const UnknownKill = "SIGKILL came from a person, a stop that timed out, or the host's OOM killer, which dmesg would show"

// MemoryKills are the processes of a machine that the kernel has killed for memory, as far as the provider knows them.
type MemoryKills struct {
	// Marks has a positive number for each of the last kills, in ascending order, such as its time on the host or its
	// serial number. Every node gives a kill the same mark.
	Marks []int64
	// LimitMiB is the limit that the machine has reached; 0: its host ran out of memory.
	LimitMiB int32
}

// Last returns the mark of the last kill, or 0. k may be nil.
func (k *MemoryKills) Last() int64 {
	if k == nil || len(k.Marks) == 0 {
		return 0
	}
	return k.Marks[len(k.Marks)-1]
}

// KillReporter is implemented by compute providers that know how a stop went. StopOrKill is Stop, and reports whether
// the machine had to be killed after the timeout.
type KillReporter interface {
	StopOrKill(ctx context.Context, fence Fence, host, instance string, timeout time.Duration) (killed bool, err error)
}

// StopMachine stops a machine. The result has only Killed.
func StopMachine(ctx context.Context, c Compute, fence Fence, host, instance string, timeout time.Duration) (Machine, error) {
	reporter, ok := c.(KillReporter)
	if !ok {
		return Machine{}, c.Stop(ctx, fence, host, instance, timeout)
	}
	killed, err := reporter.StopOrKill(ctx, fence, host, instance, timeout)
	return Machine{Killed: killed}, err
}
