package note

// What a refresh does and waits for, and why it has failed.
var (
	RefreshEntered          = define("REFRESH_ENTERED", "refresh {id} from {source} to {target} is {state}[: {message}]")
	RefreshCauseAndProgress = define("REFRESH_CAUSE_AND_PROGRESS", "{cause}; {progress}")
	RefreshReplaces         = define("REFRESH_REPLACES", "refresh {id} replaces {count} of the instances by {version}")
	RefreshReplacesInstance = define("REFRESH_REPLACES_INSTANCE", "refresh {id} replaces it by an instance of {version}")
	RefreshTakesBack        = define("REFRESH_TAKES_BACK", "refresh {id} is {state}, so canaries and launches of other versions leave")
	RefreshWakes            = define("REFRESH_WAKES", "refresh {id} needs an instance to compare with")
	RefreshNotRolledOut     = define("REFRESH_NOT_ROLLED_OUT",
		"the group launches {source} and not the version that it names, since refresh {id} to {target} is {state}[: {cause}]")

	RefreshStarts          = define("REFRESH_STARTS", "starting")
	RefreshNothingServes   = define("REFRESH_NOTHING_SERVES", "no instance was in service, so there was nothing to replace")
	RefreshApproved        = define("REFRESH_APPROVED", "{caller} has ended the wait")
	RefreshWaitsForCanary  = define("REFRESH_WAITS_FOR_CANARY", "waiting for the canaries to enter service")
	RefreshWaitsForWave    = define("REFRESH_WAITS_FOR_WAVE", "waiting for the new instances to enter service")
	RefreshWaitsForLaunch  = define("REFRESH_WAITS_FOR_LAUNCH", "waiting for {instance}, which is {state}[ at step {step}][: {reason}]")
	RefreshWaitsForDesired = define("REFRESH_WAITS_FOR_DESIRED", "waiting for the group to reach its desired capacity[: {error}]")
	RefreshWaitsForSource  = define("REFRESH_WAITS_FOR_SOURCE",
		"waiting for the group to reach its desired capacity with {source}[: {error}; if that no longer starts, use a fast refresh]")
	RefreshWaitsForProtection = define("REFRESH_WAITS_FOR_PROTECTION",
		"waiting for the protection of {instance} to expire[: it runs job {job}, which `asctl job cancel` ends]")
	RefreshWaitsForUnprotect = define("REFRESH_WAITS_FOR_UNPROTECT", "waiting for the protection of {instance} to be removed")
	RefreshWaitsForStandby   = define("REFRESH_WAITS_FOR_STANDBY", "waiting for {instance} to leave standby")
	RefreshWaitsForRoom      = define("REFRESH_WAITS_FOR_ROOM", "waiting until a new instance can be launched: {why}")
	RefreshLacksSurge        = define("REFRESH_LACKS_SURGE",
		"maintenance (min_healthy_percent {min}, max_healthy_percent {max}) and max_size allow none now")
	RefreshWatchesCanaries   = define("REFRESH_WATCHES_CANARIES", "watching the canaries")
	RefreshWatchesCheckpoint = define("REFRESH_WATCHES_CHECKPOINT", "watching the new instances at {percent} %")
	RefreshBakes             = define("REFRESH_BAKES", "watching the new instances")
	RefreshWaitsForApproval  = define("REFRESH_WAITS_FOR_APPROVAL", "{watching}, and waiting for approval")

	RefreshInstanceFailed  = define("REFRESH_INSTANCE_FAILED", "{instance} failed: {reason}")
	RefreshFailsPool       = define("REFRESH_FAILS_POOL", "it fails the health check of pool {pool}[: {reason}]")
	RefreshInstancesFailed = define("REFRESH_INSTANCES_FAILED", "{failed} of {all} new instances failed; {last}")
	RefreshAlarmed         = define("REFRESH_ALARMED", "alarm task {alarm} entered ALARM: {reason}")
	RefreshErrors          = define("REFRESH_ERRORS",
		"{errors} of {requests} requests to new instances failed, against {oldErrors} of {oldRequests} to old ones")
	RefreshLatency      = define("REFRESH_LATENCY", "the p90 latency of new instances is {new}, against {old} of old ones")
	RefreshStalled      = define("REFRESH_STALLED", "nothing was replaced for an hour of {waiting}")
	RefreshNotApproved  = define("REFRESH_NOT_APPROVED", "it was not approved within 24 hours")
	RefreshCancelledBy  = define("REFRESH_CANCELLED_BY", "{caller} cancelled it")
	RefreshRolledBackBy = define("REFRESH_ROLLED_BACK_BY", "{caller} rolled it back")
	RefreshSuperseded   = define("REFRESH_SUPERSEDED", "refresh {id} has taken its place")
	RefreshNotNeeded    = define("REFRESH_NOT_NEEDED", "the group names another version now")

	RefreshUnanswered = define("REFRESH_UNANSWERED",
		"{percent} % of {requests} requests to new instances got no complete response, against {oldPercent} % to old ones")
	RefreshClientErrors = define("REFRESH_CLIENT_ERRORS",
		"{percent} % of {requests} requests to new instances got a 4xx status, against {oldPercent} % to old ones")
	RefreshTooLittleTraffic = define("REFRESH_TOO_LITTLE_TRAFFIC", "too little traffic to compare the versions: "+
		"the balancers reported {requests} requests to new instances and {oldRequests} to old ones, and AS needs {least} each")
	RefreshWaitsForResponses = define("REFRESH_WAITS_FOR_RESPONSES", "waiting for new instances to answer open requests")
	RefreshWaitsForWarmup    = define("REFRESH_WAITS_FOR_WARMUP", "new instances are slow; waiting for them to warm up")
	RefreshWarmsUp           = define("REFRESH_WARMS_UP", "waiting for the new instances' warm-up of {warmup}")
	RefreshComparesChecks    = define("REFRESH_COMPARES_CHECKS", "new instances fail health checks; watching the old ones")
	RefreshWaitsForOutage    = define("REFRESH_WAITS_FOR_OUTAGE", "both versions fail health checks; waiting up to 10 minutes")
	RefreshWaitsForRecovery  = define("REFRESH_WAITS_FOR_RECOVERY", "old instances have recovered; waiting for the new ones")
	RefreshFailedInOutage    = define("REFRESH_FAILED_IN_OUTAGE", "{cause}; old instances fail their health checks, too")
	RefreshFailedAlone       = define("REFRESH_FAILED_ALONE", "{cause}; no old instance was left to rule out an outage")
	RefreshKeepsSecret       = define("REFRESH_KEEPS_SECRET", "{cause}; secret {secret} keeps its new value, which every launch gets")
)

// RefreshWaitsForAlarm is why a refresh does not start its canary.
var RefreshWaitsForAlarm = define("REFRESH_WAITS_FOR_ALARM",
	"an earlier refresh has left alarm task {alarm} in ALARM, so it could not judge this version; "+
		"waiting for it to return to OK, at most until {until:time}; to go on now: asctl group continue-refresh {group} -n {namespace}")

// RefreshTasksFailed is what the counters of a load rule say against a refresh.
var RefreshTasksFailed = define("REFRESH_TASKS_FAILED",
	"{failed} of {ended} tasks failed, against {oldFailed} of {oldEnded} before the refresh")

// What the groups of rollout.watch say about a refresh.
var (
	WatchErrors = define("WATCH_ERRORS",
		"{errors} of {requests} requests to group {group} failed, against {oldErrors} of {oldRequests} before the refresh")
	WatchConfirms       = define("WATCH_CONFIRMS", "{rise}; watching whether that lasts")
	WatchWasInterrupted = define("WATCH_WAS_INTERRUPTED",
		"watching group {group} for longer, because of the gap of a deploy or a change of leader")
	WatchNotCompared   = define("WATCH_NOT_COMPARED", "the new version was not judged by the responses of {groups}: {why}")
	WatchHadNoWait     = define("WATCH_HAD_NO_WAIT", "the refresh was fast, or had nothing to replace")
	WatchLacksGroups   = define("WATCH_LACKS_GROUPS", "no such group had a balancer when the refresh started")
	WatchLacksRequests = define("WATCH_LACKS_REQUESTS",
		"too few requests succeeded before the refresh, or could be counted during it")
)
