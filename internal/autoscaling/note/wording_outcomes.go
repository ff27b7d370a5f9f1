package note

// What the outcomes of requests and tasks say about a version or an instance.
var (
	RefreshTaskErrors = define("REFRESH_TASK_ERRORS",
		"{failed} of {ended} tasks of new instances failed, against {oldFailed} of {oldEnded} of old ones")
	RefreshAwaitsSuccess = define("REFRESH_AWAITS_SUCCESS", "no {outcomes} of new instances have succeeded so far; waiting for more")
	RefreshOnlyFailed    = define("REFRESH_ONLY_FAILED",
		"all {ended} {outcomes} of new instances failed, which is no proof against {oldFailed} of {oldEnded} of old ones")
	RefreshOnlyConnections = define("REFRESH_ONLY_CONNECTIONS",
		"a pool in mode tcp sees no responses, so only connections have judged the version")
	RefreshNoResponse  = define("REFRESH_NO_RESPONSE", "requests to new instances are open, and none has had a response")
	RefreshNoTask      = define("REFRESH_NO_TASK", "no task has ended on a new instance, so tasks have not judged the version")
	FailsMoreThanPeers = define("FAILS_MORE_THAN_PEERS",
		"{failed} of its last {ended} {outcomes} failed, against {peersFailed} of {peersEnded} of the other instances")
)

// The probe of a version, and its trial.
var (
	ProbeAwaited       = define("PROBE_AWAITED", "waiting for {instance} to respond to the probe of its version")
	ProbeAwaitsWarmup  = define("PROBE_AWAITS_WARMUP", "{instance} fails its probe ({last}); waiting for the end of its warm-up")
	ProbeFailed        = define("PROBE_FAILED", "all {count} requests of a probe to {instance} failed ({last}), and none to the old version")
	RefreshTriesLaunch = define("REFRESH_TRIES_LAUNCH", "trying the version that refresh {id} has left on trial")
	TrialAwaitsLaunch  = define("TRIAL_AWAITS_LAUNCH",
		"{target} is on trial: its next launch starts a refresh, which returns to {source} if it fails")
	TrialReports = define("TRIAL_REPORTS", "{target} is on trial: AS has not seen it work, and reports its failures without a rollback")
	TrialFailing = define("TRIAL_FAILING", "{target} is on trial, and has failed all its requests or tasks")
)
