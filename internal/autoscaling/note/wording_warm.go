package note

// Warm pools.
var (
	WarmFills       = define("WARM_FILLS", "the warm pool has {have} of {want} instances")
	WarmRemoves     = define("WARM_REMOVES", "instance {instance} leaves the warm pool[ with {others} more]: {why}")
	ForWarmPool     = define("FOR_WARM_POOL", "it is launched for the warm pool")
	WarmTaken       = define("WARM_TAKEN", "it is taken out of the warm pool")
	WarmReused      = define("WARM_REUSED", "{why}; the warm pool keeps it")
	WarmSurplus     = define("WARM_SURPLUS", "the pool is above its size of {size}")
	WarmRuns        = define("WARM_RUNS", "its machine runs although it was parked")
	WarmOutdated    = define("WARM_OUTDATED", "the group launches another version, or has been refreshed")
	WarmOtherMode   = define("WARM_OTHER_MODE", "it is parked as {was}, and the pool's mode is {mode}")
	WarmOtherZone   = define("WARM_OTHER_ZONE", "the group no longer has the zone {zone}")
	WarmGivesWay    = define("WARM_GIVES_WAY", "a launch needs its capacity on the host or in the quota")
	WarmFailed      = define("WARM_FAILED", "the warm pool is filled more slowly after a failure: {error}")
	WarmRemoved     = define("WARM_REMOVED", "{waves} times in a row, a request has removed new machines of the warm pool")
	WarmStaysOut    = define("WARM_STAYS_OUT", "it belongs to the warm pool")
	InWarmPool      = define("IN_WARM_POOL", "instance {instance} is {state} in the warm pool, where it can only be removed")
	ParkModeLacking = define("PARK_MODE_LACKING", "provider {provider} cannot park machines as {mode}[; it has {modes}]")
	ParkingTimedOut = define("PARKING_TIMED_OUT", "step {step} of parking did not finish in time[: {last}]")
	StillRunning    = define("STILL_RUNNING", "the provider has not parked the machine yet")

	WarmLacksReadiness = define("WARM_LACKS_READINESS", "a warm pool of provider {provider} needs a probe, a load balancer "+
		"or a launch hook, so that no machine is stopped during its first boot")
)
