package note

// Instances that take their time to leave, or that exit by design.
var (
	CooldownAfterService = define("COOLDOWN_AFTER_SERVICE", "the instances of activity {activity} ({kind}) left service")
	WaitsForHook         = define("WAITS_FOR_HOOK",
		"launches wait until leaving machines are gone; lifecycle hook {hook} holds instance {instance}")
	Withdrawn       = define("WITHDRAWN", "{why}; it is protected for a task, and leaves when its protection ends")
	ProtectsItsTask = define("PROTECTS_ITS_TASK", "it is protected for a task")
	ExitsAtOnce     = define("EXITS_AT_ONCE", "{count} new instances have exited right after their start: {reason}")
)

// Why an instance that fails a check is not replaced yet.
var (
	AwaitsOtherChecks = define("AWAITS_OTHER_CHECKS", "the next round of checks will show whether the cause is in this instance")
	AllFailChecks     = define("ALL_FAIL_CHECKS",
		"all instances fail their checks, so one is replaced after a minute, and the next once its successor is healthy")
)
