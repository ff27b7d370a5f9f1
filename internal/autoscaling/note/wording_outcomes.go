package note

// What the outcomes of requests and tasks say about a version or an instance.
var (
	RefreshTaskErrors = define("REFRESH_TASK_ERRORS",
		"{failed} of {ended} tasks of new instances failed, against {oldFailed} of {oldEnded} of old ones")
	RefreshAwaitsSuccess = define("REFRESH_AWAITS_SUCCESS", "all {outcomes} of new instances have failed so far; waiting for more")
	RefreshOnlyFailed    = define("REFRESH_ONLY_FAILED",
		"all {ended} {outcomes} of new instances failed, which is no proof against {oldFailed} of {oldEnded} of old ones")
	RefreshNoTask      = define("REFRESH_NO_TASK", "no task has ended on a new instance, so tasks have not judged the version")
	FailsMoreThanPeers = define("FAILS_MORE_THAN_PEERS",
		"{failed} of its last {ended} {outcomes} failed, against {peersFailed} of {peersEnded} of the other instances")
)
