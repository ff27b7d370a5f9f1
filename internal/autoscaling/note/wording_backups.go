package note

// The course of a backup.
var (
	BackupQueued       = define("BACKUP_QUEUED", "waiting for its turn at the repository")
	BackupReads        = define("BACKUP_READS", "volume {volume}: read {done} MiB")
	BackupStops        = define("BACKUP_STOPS", "the group is stopped for backup {job}")
	BackupStopTimedOut = define("BACKUP_STOP_TIMED_OUT",
		"the group was stopped for {limit}: give it a `backup.dump` command, or the method `files`")
	BackupInterrupted = define("BACKUP_INTERRUPTED", "the leader has changed twice during the backup")
	BackupPreempted   = define("BACKUP_PREEMPTED", "a deploy, a move or a restore has begun; a scheduled backup follows it")
)

// Why a group does not create a volume.
var (
	VolumeHasBackup = define("VOLUME_HAS_BACKUP",
		"no host has {volume}, which has a backup: restore it with `asctl apply --restore` or "+
			"`asctl volume restore --all -n {namespace}`, or start empty with `asctl group release-volume {group}`")
	BackupsNotListed = define("BACKUPS_NOT_LISTED",
		"{volume} may have a backup, and the repository has not been read yet[: {problem}]; "+
			"to start empty, run `asctl group release-volume {group}`")
	BackupReleased = define("BACKUP_RELEASED", "{caller} allowed an empty start beside the group's backups")
)

// The course of a volume's restore.
var (
	VolumeAwaitsRestore    = define("VOLUME_AWAITS_RESTORE", "volume {volume} is being restored on host {host}")
	VolumeRestoreRequested = define("VOLUME_RESTORE_REQUESTED", "{caller} asked to restore volume {volumes} on host {host}")
	VolumeRestored         = define("VOLUME_RESTORED", "volume {volumes} is restored on host {host}")
	VolumeRestoreReverts   = define("VOLUME_RESTORE_REVERTS", "putting the old data back: {why}")
	VolumeRestoreFailed    = define("VOLUME_RESTORE_FAILED", "nothing is restored: {why}")
	RestoreLacksHost       = define("RESTORE_LACKS_HOST", "a restore needs a host of provider {provider} that is not rented")
	RestoreSeparates       = define("RESTORE_SEPARATES",
		"group {group} also needs volume {volume} on host {host}: restore there, and then run `asctl volume move`")
	RestoreSkipped  = define("RESTORE_SKIPPED", "not loaded into volume {volume}: {error}")
	RestoreKeepsOld = define("RESTORE_KEEPS_OLD",
		"the old data of volume {volume} stays in volume {backup} on host {host}, until you delete that")
)
