package note

// Growth, and the room that it leaves for others.
var (
	HostLacksMemory   = define("HOST_LACKS_MEMORY", "host {host} lacks {missing} MiB of memory")
	HostKeptToRestart = define("HOST_KEPT_TO_RESTART", "host {host} keeps room for a group that restarts[: {group}]")
	HostKeptToDeploy  = define("HOST_KEPT_TO_DEPLOY", "host {host} keeps room for the deploy of a group with one instance[: {group}]")
	SizeIsMeasured    = define("SIZE_IS_MEASURED",
		"{full}; an instance needs {need} MiB of memory, as measured; to set the size yourself, give the group a memoryReservationMib")
	SizeIsReserved = define("SIZE_IS_RESERVED", "{full}; the group reserves {reservation} MiB of memory for an instance")
	StartsAnyway   = define("STARTS_ANYWAY",
		"warning: no host has enough free memory: an instance starts on host {host}, which lacks {missing} MiB; add memory or a host")
	MemoryAllowsOne   = define("MEMORY_ALLOWS_ONE", "no host has the memory for a further instance, so they are replaced one at a time")
	AwaitsMeasurement = define("AWAITS_MEASUREMENT", "further instances wait until the memory of the first one is measured")
)
