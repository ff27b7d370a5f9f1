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
	DemandFollows = define("DEMAND_FOLLOWS",
		"{arrivals} requests/s arrive, and an instance completed {rate} while requests queued, which needs {capacity}")
	DemandKept = define("DEMAND_KEPT",
		"keeps {capacity}, since requests queued at {time:time}; that falls by a tenth each minute from {until:time}")
	GrowthDidNotHelp = define("GROWTH_DID_NOT_HELP",
		"requests queue, but growing from {from} to {to} took the responses only from {before} to {after} a second")
	DemandWaits = define("DEMAND_WAITS", "{why}; keeps {capacity}, and adds nothing before {until:time}")
)
