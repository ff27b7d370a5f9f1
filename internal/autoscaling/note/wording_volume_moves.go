package note

// The course of a volume's move.
var (
	MoveRequested = define("MOVE_REQUESTED", "{caller} asked to move volume {volumes} from host {source} to host {target}")
	MoveChecks    = define("MOVE_CHECKS", "checking the hosts")
	MoveStops     = define("MOVE_STOPS", "stopping the instances")
	MoveCopies    = define("MOVE_COPIES", "copied {done} MiB[ of {all} MiB]")
	MoveSwitches  = define("MOVE_SWITCHES", "switching to the copy on host {host}")
	MoveRetries   = define("MOVE_RETRIES", "trying again: {why}")
	MoveSucceeded = define("MOVE_SUCCEEDED", "volume {volumes} is on host {target}; the old copy stays on host {source}")
	MoveFailed    = define("MOVE_FAILED", "the data stays on host {source}: {why}")
	MoveBacksUp   = define("MOVE_BACKS_UP",
		"warning: host {host} has a volume {volume} already, whose content goes to volume {backup}")
)

// Why a move does not take place.
var (
	MoveCancelled   = define("MOVE_CANCELLED", "{caller} cancelled the move")
	MoveForgotten   = define("MOVE_FORGOTTEN", "the state was restored: `asctl volume list` shows where the volume is")
	MoveHostGone    = define("MOVE_HOST_GONE", "host {host} is gone, or has lost its data")
	MoveNotStopped  = define("MOVE_NOT_STOPPED", "{instance} of group {group} has not stopped")
	MoveLacksVolume = define("MOVE_LACKS_VOLUME", "host {host} does not have the data of volume {volume}")
	MoveLacksSpace  = define("MOVE_LACKS_SPACE", "host {host} has {free} MiB of free disk space, and needs {needed} MiB")
	MoveLacksRoom   = define("MOVE_LACKS_ROOM", "host {host} lacks the capacity for the instances of group {group}")
	MoveExcluded    = define("MOVE_EXCLUDED",
		"the zones, the `hostSelector` or the image of group {group} do not allow host {host}")
	MoveMeetsUser = define("MOVE_MEETS_USER",
		"a container that does not move mounts volume {volume} on host {host}; `asctl volume list` shows it: "+
			"remove it, or list the volume in its group's `sharedVolumes`")
	MoveMeetsOwner = define("MOVE_MEETS_OWNER", "volume {volume} on host {host} belongs to a group that does not move")
)

// Other requests about volumes.
var (
	MoveKeepsGroup = define("MOVE_KEEPS_GROUP",
		"a volume of group {group} is being moved: wait, or run `asctl volume cancel-move`")
	MoveKeepsHost = define("MOVE_KEEPS_HOST", "volume {volume} is being copied from it")
	VolumeDeleted = define("VOLUME_DELETED", "{caller} deleted volume {volume} on host {host}")
)
