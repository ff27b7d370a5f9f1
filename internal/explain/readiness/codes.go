package readiness

// Code is the kind of a doubt, which is a reason not to call a group ready. Callers see it in the API's message Readiness.
// The table in effects.go says whether a code makes a caller wait, fail or warn.
type Code string

// The group is held back on purpose.
const (
	Deleting         Code = "DELETING"           // it is being deleted
	Halted           Code = "HALTED"             // a pause or a suspended process holds back capacity or a task
	DeployHalted     Code = "DEPLOY_HALTED"      // the same for a deploy
	VolumeHasBackup  Code = "VOLUME_HAS_BACKUP"  // a launch does not create a volume that has a backup
	BackupsNotListed Code = "BACKUPS_NOT_LISTED" // the volume may have one
)

// A deploy is not over.
const (
	Deploying       Code = "DEPLOYING"         // a refresh runs
	PreDeploy       Code = "PRE_DEPLOY"        // the preDeploy job runs without a refresh
	PreDeployFailed Code = "PRE_DEPLOY_FAILED" // that job has failed
	RolledBack      Code = "ROLLED_BACK"       // the refresh has failed
	Outdated        Code = "OUTDATED"          // an instance has another version, and no refresh runs
	KeptSettings    Code = "KEPT_SETTINGS"     // the version that the group went back to keeps earlier settings
)

// Capacity is missing.
const (
	Short         Code = "SHORT"          // for none of the following reasons
	Growing       Code = "GROWING"        // the minimum serves, but not all that the rules ask for
	LaunchWaits   Code = "LAUNCH_WAITS"   // launches wait for a predecessor, a job or a host
	LaunchFailed  Code = "LAUNCH_FAILED"  // launches fail
	LaunchBlocked Code = "LAUNCH_BLOCKED" // a condition prevents launches
	LaunchDelayed Code = "LAUNCH_DELAYED" // launches pause after a loop
	Stalled       Code = "STALLED"        // nothing is launched, as on full hosts
	HostSilent    Code = "HOST_SILENT"    // a host does not respond
	HostNeeded    Code = "HOST_NEEDED"    // the same, and nothing is replaced without a person
)

// The instances are not known to work.
const (
	HostLate          Code = "HOST_LATE"          // a host has not confirmed in time that they still run
	MachineDown       Code = "MACHINE_DOWN"       // one is stopped or paused, or all fail a pool's check
	CrashLoop         Code = "CRASH_LOOP"         // they fail one after another, soon after they enter service
	ExitLoop          Code = "EXIT_LOOP"          // the same for workers that exit with status 0
	InstancesCrashing Code = "INSTANCES_CRASHING" // the finding of that name
	Starting          Code = "STARTING"           // it is too early to tell whether the program stays up
	Unproven          Code = "UNPROVEN"           // the same, although it listens, or its changed check has no result
	ImageCheckFails   Code = "IMAGE_CHECK_FAILS"  // the image's health check fails in a worker that answers
	Unanswered        Code = "UNANSWERED"         // no worker of the version has answered its busy check
	Untried           Code = "UNTRIED"            // the same, and none is in service
)

// Other services cannot connect.
const (
	PortClosed        Code = "PORT_CLOSED"        // the service names lead to no port
	NamesLate         Code = "NAMES_LATE"         // the relays, which forward those names, are still being written
	RelayFailing      Code = "RELAY_FAILING"      // a host does not take the names
	NoConnection      Code = "NO_CONNECTION"      // a relay's connections fail, although the group listens
	CannotPublish     Code = "CANNOT_PUBLISH"     // a host starts no container with published ports
	DependencyMissing Code = "DEPENDENCY_MISSING" // the finding of that name
)

// The group would not scale.
const (
	RuleMissing     Code = "RULE_MISSING"      // the rule that the caller names does not exist
	SourceFailing   Code = "SOURCE_FAILING"    // that rule gets no number
	RuleBlind       Code = "RULE_BLIND"        // a rule has no data
	QueueNotCounted Code = "QUEUE_NOT_COUNTED" // the finding of that name
	QueueStalled    Code = "QUEUE_STALLED"     // the finding of that name
)
