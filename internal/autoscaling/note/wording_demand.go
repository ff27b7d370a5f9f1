package note

// How the queue in the balancers came to its demand size.
var (
	DemandMeasured = define("DEMAND_MEASURED",
		"{arrivals} requests/s arrive and {serving} instances complete {completed}, so {capacity} are needed")
	DemandMeasuredOnOne = define("DEMAND_MEASURED_ON_ONE",
		"{arrivals} requests/s arrive and 1 instance completes {completed}, so {capacity} are needed")
	DemandBounded = define("DEMAND_BOUNDED",
		"{arrivals} requests/s arrive and a capacity of {serving} completes {completed}; "+
			"asks for {capacity} first, to see whether that completes more")
	DemandBacklog = define("DEMAND_BACKLOG",
		"{queued} requests wait and a capacity of {serving} completes {completed} a second; "+
			"asks for {capacity} until they are served")
	DemandFollows = define("DEMAND_FOLLOWS",
		"{arrivals} requests/s arrive, and an instance completed {rate} while requests queued, which needs {capacity}")
	DemandKept = define("DEMAND_KEPT",
		"keeps {capacity}, since requests queued at {time:time}; that falls by a tenth each minute from {until:time}")
	GrowthDidNotHelp = define("GROWTH_DID_NOT_HELP",
		"requests queue, but growing from {from} to {to} took the responses only from {before} to {after} a second")
	DemandWaits = define("DEMAND_WAITS", "{why}; keeps {capacity}, and adds nothing before {until:time}")
)

// What follows from a scale-out whose instances fail.
var (
	NewInstancesFail = define("NEW_INSTANCES_FAIL",
		"after growing from {from} to {to}, the new instances failed {new} % of their requests and the old ones {old} %")
	GrowthFailedFor = define("GROWTH_FAILED_FOR", "{failure}; {cause}")
	GrowthRemoves   = define("GROWTH_REMOVES", "{why}; the newest are removed one at a time, until the errors end")
	GrowthHolds     = define("GROWTH_HOLDS", "{why}; the rules ask for at most {capacity} until {until:time}")
	GrowthRetries   = define("GROWTH_RETRIES", "{why}; tries {capacity} before it asks for more")
)
