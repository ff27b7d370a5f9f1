package note

// Room on hosts, and who gives way.
var (
	HostLacksMemory   = define("HOST_LACKS_MEMORY", "host {host} lacks {missing} MiB of memory")
	HostKeptToRestart = define("HOST_KEPT_TO_RESTART", "host {host} keeps room for a group that restarts[: {group}]")
	HostKeptToDeploy  = define("HOST_KEPT_TO_DEPLOY", "host {host} keeps room for the deploy of a group with one instance[: {group}]")
	HostKeptForLaunch = define("HOST_KEPT_FOR_LAUNCH", "host {host} keeps room that was freed for a launch or a deploy[: {group}]")
	RoomIsFreed       = define("ROOM_IS_FREED", "waiting for instances to leave host {host}")
	GivesWay          = define("GIVES_WAY", "it is above its group's floor, and gives way to a launch on host {host}[ of group {group}]")
	LeavesOverfull    = define("LEAVES_OVERFULL", "it is above its group's floor, and host {host} is short of memory")
	InstancesGiveWay  = define("INSTANCES_GIVE_WAY", "{instance} leaves[ with {others} more]: {why}")
	SizeIsMeasured    = define("SIZE_IS_MEASURED",
		"{full}; an instance needs {need} MiB of memory, as measured; to set the size yourself, give the group a memoryReservationMib")
	SizeIsReserved = define("SIZE_IS_RESERVED", "{full}; the group reserves {reservation} MiB of memory for an instance")
	SizeIsUsed     = define("SIZE_IS_USED", "{full}; an instance uses up to {use} MiB of memory, although the group reserves {reservation}")
	StartsAnyway   = define("STARTS_ANYWAY",
		"warning: no host has enough free memory: an instance starts on host {host}, which lacks {missing} MiB; add memory or a host")
	MemoryAllowsOne   = define("MEMORY_ALLOWS_ONE", "no host has the memory for a further instance, so they are replaced one at a time")
	AwaitsMeasurement = define("AWAITS_MEASUREMENT", "further instances wait until the memory of the first one is measured")
)
