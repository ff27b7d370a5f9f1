package note

// Instances that stay for their tasks.
var (
	SurplusIsBusy = define("SURPLUS_IS_BUSY",
		"{number} above desired: the remaining instances are busy; they leave when they are idle, and get their stop signal at {until}")
	TooFewIdle   = define("TOO_FEW_IDLE", "{removed} of {wanted} can leave now; the others leave when they are idle")
	IsIdle       = define("IS_IDLE", "it is idle")
	BusyTooLong  = define("BUSY_TOO_LONG", "it was not idle within the maxBusyTime of {limit}")
	BusyFails    = define("BUSY_FAILS", "its busy check has failed for {duration}")
	SilentWorker = define("SILENT_WORKER", "instance {instance} is replaced, because {reason}")
	StaysForTask = define("STAYS_FOR_TASK", "instance {instance} has not answered its busy check with idle")
	ManyFinish   = define("MANY_FINISH", "as many instances as max_size ({number}) are still finishing their tasks")
)

// The stop of an instance that may end its task first.
var (
	Signalled    = define("SIGNALLED", "got its stop signal, and may finish its task until {until}")
	CannotSignal = define("CANNOT_SIGNAL",
		"provider {provider} cannot send a stop signal alone, so the machine is stopped when it is idle, or at {until}")
	KilledIdle   = define("KILLED_IDLE", "killed, because it was idle and had not stopped within its stopTimeout of {timeout}")
	KilledBusy   = define("KILLED_BUSY", "killed, because it was not idle within its maxBusyTime of {limit}")
	KilledForced = define("KILLED_FORCED", "killed without waiting for its task, because its removal was forced")
	ForcedOutBy  = define("FORCED_OUT_BY", "{caller} has removed it regardless of its task")
)
