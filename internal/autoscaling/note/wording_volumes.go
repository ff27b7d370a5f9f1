package note

// What a launch finds on the hosts.
var (
	LaunchRefused   = define("LAUNCH_REFUSED", "not started: {why}")
	LaunchWaits     = define("LAUNCH_WAITS", "waiting: {why}")
	VolumeHasWriter = define("VOLUME_HAS_WRITER",
		"the group is exclusive, and container {container} writes volume {volume} on host {host}: stop it there")
	VolumeOnSeveralHosts = define("VOLUME_ON_SEVERAL_HOSTS",
		"hosts {hosts} each have a volume {volume}: choose the one with the data by `hostSelector`, "+
			"or remove the other volumes")
	VolumeMissing = define("VOLUME_MISSING",
		"volume {volume} is gone from host {host}, and exists on {others}: copy it back, "+
			"or let the group start without it by `asctl group release-volume`")
	VolumeNotShared = define("VOLUME_NOT_SHARED",
		"volume {volume} on host {host} belongs to a group that has not shared it: choose another name, "+
			"or ask an editor of both groups")
	VolumeHasStranger = define("VOLUME_HAS_STRANGER",
		"container {container} writes volume {volume} on host {host}, and is of no group that lists it in "+
			"`sharedVolumes`: stop it there, or mount the volume read-only")
	VolumeNotListed = define("VOLUME_NOT_LISTED",
		"group {group} writes volume {volume}, too: list it in `sharedVolumes` of both groups, or choose another name")
	VolumeOfOtherNamespace = define("VOLUME_OF_OTHER_NAMESPACE",
		"a group of another namespace has volume {volume}, and only groups of one namespace can share it: "+
			"choose another name")
	MovedToVolume     = define("MOVED_TO_VOLUME", "placed on host {host}, which has its volumes")
	VolumeWrittenToo  = define("VOLUME_WRITTEN_TOO", "warning: container {container} also writes volume {volume} on host {host}")
	VolumeStartsEmpty = define("VOLUME_STARTS_EMPTY",
		"warning: volume {volume} is new and empty on host {host}; the group has used the one on host {other}")
	VolumeWasRemoved = define("VOLUME_WAS_REMOVED",
		"warning: volume {volume} was removed from host {host} after instance {instance} wrote it, and starts empty")
	VolumeLeftBehind = define("VOLUME_LEFT_BEHIND",
		"warning: the group starts without volume {volume}, which it had at {path}; the data stays on host {host}")
	VolumeUnkept = define("VOLUME_UNKEPT", "the image declares VOLUME {path}, whose data would be lost with each instance: "+
		"mount a named volume there, make the group exclusive, or list the path in disposablePaths")
	VolumeUnkeptWarning = define("VOLUME_UNKEPT_WARNING", "warning: {why}")
	VolumeCreatedBlind  = define("VOLUME_CREATED_BLIND",
		"warning: volume {volume} is new and empty, and host {hosts} does not respond, which may have the data")
	VolumesAtOnePath = define("VOLUMES_AT_ONE_PATH",
		"the group has had volume {volume} on host {host} and volume {other} on host {elsewhere} at {path}: "+
			"mount the one with the data there by its name, or remove the other with `docker volume rm` on its host")
	VolumeIsOutdated = define("VOLUME_IS_OUTDATED", "a move has taken its data to a host that does not respond")
	VolumeAwaitsMove = define("VOLUME_AWAITS_MOVE", "volume {volume} is being moved from host {host} to host {target}")
	ImageAwaited     = define("IMAGE_AWAITED", "the instance keeps running until host {host} has the new image[: {why}]")
	ImageRefused     = define("IMAGE_REFUSED", "the instance was not stopped, because its successor could not start: {why}")
)
