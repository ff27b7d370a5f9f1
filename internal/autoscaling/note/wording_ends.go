package note

// What a limit, a timeout or a host has ended, with the setting that changes it.
var (
	KilledAtLimit = define("KILLED_AT_LIMIT",
		"the memory limit of {limit} MiB has killed {processes}: raise memoryMib")
	KilledByHost = define("KILLED_BY_HOST",
		"host {host} ran out of memory and has killed {processes}: give each configuration there a memoryMib, "+
			"or reserve more of the host's memory")
	OneProcess    = define("ONE_PROCESS", "1 process")
	Processes     = define("PROCESSES", "{count} processes")
	KilledAtStop  = define("KILLED_AT_STOP", "killed, because it did not stop within its stopTimeout of {timeout}")
	DrainCutShort = define("DRAIN_CUT_SHORT",
		"the drainTimeout of {timeout} passed in pool {pool}: requests and connections that are still open end with the instance")
	RaiseTimeout = define("RAISE_TIMEOUT", "raise it with {setting}")
)

// MachineUnreachable is why a launch waits for a machine that has started, and may not have ended.
var MachineUnreachable = define("MACHINE_UNREACHABLE", "the machine is frozen or unreachable")

// MachineFinished is MachineEnded for a program that exited with status 0, which is no failure.
var MachineFinished = define("MACHINE_FINISHED", "the machine ended[: {message}]")
