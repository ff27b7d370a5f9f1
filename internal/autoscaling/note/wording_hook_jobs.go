package note

// The jobs of lifecycle hooks.
var (
	HookJobDecided    = define("HOOK_JOB_DECIDED", "hook {hook}: {outcome}")
	HookJobFailed     = define("HOOK_JOB_FAILED", "the job of hook {hook} did not succeed for instance {instance}: {outcome}")
	HookJobNotStarted = define("HOOK_JOB_NOT_STARTED", "its job cannot start: {why}")
	HookJobUnplaced   = define("HOOK_JOB_UNPLACED", "it could not start within the hook's heartbeatTimeout: {why}")
	HookJobEnded      = define("HOOK_JOB_ENDED", "its job had ended, or could not start")
	HookJobUnrecorded = define("HOOK_JOB_UNRECORDED", "its job may have run, but the state has no record of it")
	HookMachineIsDown = define("HOOK_MACHINE_IS_DOWN", "the machine of the instance does not run, or its host is lost")
	HookWaitsForJob   = define("HOOK_WAITS_FOR_JOB", "waits for the job of hook {hook}")
	HookJobNotAllowed = define("HOOK_JOB_NOT_ALLOWED", "a token that is limited to groups has set it, and the machine is attached")
	HookIsNewer       = define("HOOK_IS_NEWER", "hook {hook} has changed since the instance was launched")
	JobGroupMissing   = define("JOB_GROUP_MISSING", "group {group} does not exist, or is being deleted")
	JobGroupInUse     = define("JOB_GROUP_IN_USE",
		"hook {user}/{hook} runs its jobs in group {group}: delete that hook or its group first")
)
