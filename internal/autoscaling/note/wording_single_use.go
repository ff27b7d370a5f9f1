package note

// Instances that take one task each, and the bound on launches.
var (
	TaskDone           = define("TASK_DONE", "it has finished its task: {end}")
	InstanceDone       = define("INSTANCE_DONE", "instance {instance} has finished its task")
	InstancesDone      = define("INSTANCES_DONE", "{number} instances have finished their tasks")
	EndedBeforeService = define("ENDED_BEFORE_SERVICE", "the machine ended before it entered service[: {message}]")
	NoTaskTaken        = define("NO_TASK_TAKEN", "instances finish, but no task leaves the backlog")
	MayHaveTask        = define("MAY_HAVE_TASK", "it may have a task, and the single-use group has no busyCheck")
	SurplusMayWork     = define("SURPLUS_MAY_WORK",
		"{number} above desired: the remaining single-use instances may have tasks")
	ReplacedMayWork   = define("REPLACED_MAY_WORK", "instance {instance} stays, because it may have a task")
	AwaitsFreshSample = define("AWAITS_FRESH_SAMPLE",
		"{arithmetic}; an instance has finished since, so only a newer sample adds capacity")
	CanaryAwaitsLaunch = define("CANARY_AWAITS_LAUNCH", "waiting for the next launch, which is the canary[: {obstacle}]")
	LaunchLimitReached = define("LAUNCH_LIMIT_REACHED",
		"the group has used its maxLaunchesPerHour of {limit}[, until {time}]")
)
