package note

// What a latency rule believes, and why.
var (
	Believes = define("BELIEVES",
		"an instance carries about {rate} requests/s within {objective}[; last exceeded at {time:time}][; {why}]")
	LimitNotFound       = define("LIMIT_NOT_FOUND", "that is a guess, since the limit has not been reached yet")
	LatencyTooFew       = define("LATENCY_TOO_FEW", "there are too few requests to judge, so the target stays")
	LatencySurge        = define("LATENCY_SURGE", "the instances have lately had more than that")
	LatencyOneInstance  = define("LATENCY_ONE_INSTANCE", "only one instance is slow")
	LatencyLaunching    = define("LATENCY_LAUNCHING", "waiting for the instances that are launching")
	LatencyAsksWitness  = define("LATENCY_ASKS_WITNESS", "an extra instance gets one request at a time, to see whether load is the cause")
	LatencyQueue        = define("LATENCY_QUEUE", "requests were slow because they waited for each other")
	LatencyDearerDeploy = define("LATENCY_DEARER_DEPLOY", "the new version carries less")
	LatencyNotFromLoad  = define("LATENCY_NOT_FROM_LOAD", "requests are slow even one at a time, so more instances cannot help")
	RecommendsWitness   = define("RECOMMENDS_WITNESS", "{why}, and 1 as the witness")
)
