package note

// Jobs.
var (
	JobEntered    = define("JOB_ENTERED", "job {job} is {state}[: {reason}]")
	JobTimedOut   = define("JOB_TIMED_OUT", "it did not end within its timeout of {timeout}[; {hint}]")
	JobEntryPoint = define("JOB_ENTRY_POINT",
		"{entry}: if that ignores its arguments, set `command` in the configuration, which a job replaces")
	JobCancelledBy   = define("JOB_CANCELLED_BY", "{caller} cancelled it")
	JobDrained       = define("JOB_DRAINED", "the drain of host {host} was forced")
	JobRestored      = define("JOB_RESTORED", "it was unfinished in the state that was restored")
	JobMayHaveRun    = define("JOB_MAY_HAVE_RUN", "skipped, because it may have run after the restored state was saved")
	JobsUnsupported  = define("JOBS_UNSUPPORTED", "provider {provider} runs no jobs: only the types docker and process do")
	JobStillRuns     = define("JOB_STILL_RUNS", "skipped, because the task's previous job {job} has not ended")
	JobsUnfinished   = define("JOBS_UNFINISHED", "group {group} has the unfinished job {job}: wait for it, or cancel it")
	PreDeployAwaited = define("PRE_DEPLOY_AWAITED", "waiting for the preDeploy job[ {job}][: {why}]")
	PreDeployEnded   = define("PRE_DEPLOY_ENDED", "the preDeploy job {job} is {state}: {reason}")
	PreDeployLacking = define("PRE_DEPLOY_LACKING",
		"{version} has not passed its preDeploy[ ({failure})]; another apply or `asctl group refresh` runs it again")
	PreDeployNotNeeded = define("PRE_DEPLOY_NOT_NEEDED", "its version is no longer being deployed")
)

// Exclusive groups and their volumes.
var (
	ExclusiveWaits      = define("EXCLUSIVE_WAITS", "the group is exclusive, and waits until {predecessor} is gone[; {why}]")
	ExclusiveNeedsFence = define("EXCLUSIVE_NEEDS_FENCE",
		"host {host} does not respond; if it is off, say so with `asctl host lost --fenced`")
	ExclusiveUnrecorded = define("EXCLUSIVE_UNRECORDED",
		"the group is exclusive, and its machine {machine} runs without an instance[ on host {host}]: stop it there")
	ExclusiveRefuses = define("EXCLUSIVE_REFUSES", "group {group} is exclusive, and allows no standby, attach or detach")
	VolumeStays      = define("VOLUME_STAYS",
		"volume {volume} is on host {host}[, and {why}]; `asctl group release-volume` lets the group start elsewhere, "+
			"without the data")
	VolumeHostChanged  = define("VOLUME_HOST_CHANGED", "that host was removed or has lost its data")
	VolumeHostExcluded = define("VOLUME_HOST_EXCLUDED", "the group's zones or other volumes are elsewhere")
	VolumeTaken        = define("VOLUME_TAKEN",
		"another exclusive group writes volume {volume}: choose another name, "+
			"or share it within a namespace by `sharedVolumes`")
	VolumeReleased = define("VOLUME_RELEASED", "{caller} released volume {volume}, whose data stay on host {host}")
)
