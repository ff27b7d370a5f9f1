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
