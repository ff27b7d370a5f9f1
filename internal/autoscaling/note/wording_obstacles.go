package note

// Why a group has less capacity in service than it should have.
var (
	OneLaunchAtATime = define("ONE_LAUNCH_AT_A_TIME", "launches have failed, so one is tried at a time[; last error: {last}]")
	AwaitsActivity   = define("AWAITS_ACTIVITY", "the next launches wait for those of activity {id}[; last error: {last}]")
	LaunchIsDue      = define("LAUNCH_IS_DUE", "the service is about to launch what is missing[; last error: {last}]")
	InstanceStarts   = define("INSTANCE_STARTS", "instance {instance} is {state}[ at step {step}][: {reason}]")
	InstanceIsKept   = define("INSTANCE_IS_KEPT", "instance {instance} is unhealthy[ ({reason})], and is not replaced yet: {why}")
	ReplacementIsDue = define("REPLACEMENT_IS_DUE", "the service is about to replace instance {instance}, which is unhealthy[: {reason}]")
	DesiredWillFall  = define("DESIRED_WILL_FALL", "the desired capacity is about to follow the actual one")
)

// Why an instance is not replaced now, or leaves before its replacement serves.
var (
	ReplacementUnderWay = define("REPLACEMENT_UNDER_WAY", "it stays until its replacement serves")
	OthersGoFirst       = define("OTHERS_GO_FIRST", "other instances are replaced first")
	GroupIsChanging     = define("GROUP_IS_CHANGING", "the group first has to reach its desired capacity")
	AwaitsProof         = define("AWAITS_PROOF",
		"a new instance has failed soon after it entered service, and no later one has lasted yet")
	KeepsProtected = define("KEEPS_PROTECTED",
		"it is protected, and the group keeps protected instances even if they are unhealthy")
	StormHolds     = define("STORM_HOLDS", "so many instances are unhealthy at once that the health check itself may be at fault")
	ChecksCompared = define("CHECKS_COMPARED",
		"refresh {id} compares the health checks of both versions, to tell a bad version from an outage")
	HostIsBack        = define("HOST_IS_BACK", "its host responds again, and its health is about to be checked")
	LostHostsUseBound = define("LOST_HOSTS_USE_BOUND", "more than max_size instances wait for lost hosts to respond; "+
		"if none of their machines runs, say so with 'asctl host lost HOST --fenced'")
	MayComeBack = define("MAY_COME_BACK", "the group has just been resumed, so its machines have until {until} to start and pass "+
		"their checks; `asctl instance remove` replaces one now")
	AwaitsNewFailure = define("AWAITS_NEW_FAILURE", "its check has had no result since its time to come back, and the last one may be "+
		"from its boot; `asctl instance remove` replaces it now")
	RecoveryYields  = define("RECOVERY_YIELDS", "groups that have lost all their instances are served first")
	CanaryIsWatched = define("CANARY_IS_WATCHED", "it is the canary of a refresh")
	WarmMakesRoom   = define("WARM_MAKES_ROOM", "instances of a warm pool have to leave to free capacity")
	MinAllowsGap    = define("MIN_ALLOWS_GAP", "min_healthy_percent is below 100")
	HasNoTraffic    = define("HAS_NO_TRAFFIC", "it is a canary, or its machine does not run")

	RefreshWaitsForClients = define("REFRESH_WAITS_FOR_CLIENTS",
		"waiting for the old instances to drain: clients with affinity stay with them, at most for drain_timeout")
)

// AwaitsWindow is why a replacement for age, or a move to another zone, does not begin.
var AwaitsWindow = define("AWAITS_WINDOW", "the maintenance window is closed[ until {opening:time}]")
