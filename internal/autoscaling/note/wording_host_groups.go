package note

// Why hosts are bought, or are not.
var (
	BuysHosts       = define("BUYS_HOSTS", "renting {n} host(s): {why...; }")
	HostForPending  = define("HOST_FOR_PENDING", "group {group} has instances or jobs that fit on no host")
	HostForForecast = define("HOST_FOR_FORECAST", "group {group} is expected to grow within the launch time of a host")
	HostForSpare    = define("HOST_FOR_SPARE", "less than the spare capacity is free")
	HostIsComing    = define("HOST_IS_COMING", "waiting for a host of group {group}")
	NoHostBought    = define("NO_HOST_BOUGHT", "{full}; host group {group} rents none: {why}")
	StatesNoSize    = define("STATES_NO_SIZE",
		"the configuration states neither CPU nor memory (a need counts once it is measured)")
	NeedsFixedHost  = define("NEEDS_FIXED_HOST", "a writable volume needs a fixed host")
	FitsNoHostType  = define("FITS_NO_HOST_TYPE", "none of its types and zones has the size, zone and labels that are needed")
	HostSizeUnknown = define("HOST_SIZE_UNKNOWN", "the CPU and memory of its instance types are not known")
	HostsAtMax      = define("HOSTS_AT_MAX", "it has reached its max_size of {max}")
	BoughtHostsFail = define("BOUGHT_HOSTS_FAIL", "launches fail on {n} of its hosts")
	HostsFollowNeed = define("HOSTS_FOLLOW_NEED", "the desired capacity of a host group follows the need for hosts")
	HostJoined      = define("HOST_JOINED", "host {host} of group {group} has joined")

	KeepsDataOffRented = define("KEEPS_DATA_OFF_RENTED", "its data in {path} would be lost with a rented host, which has no backups: "+
		"add a fixed host, list the path in disposablePaths, or give it a hostSelector that only rented hosts match")
)

// Why a bought host stays or leaves.
var (
	HostNeededBy     = define("HOST_NEEDED_BY", "the instances of group {group} do not all fit elsewhere")
	HostKeptAhead    = define("HOST_KEPT_AHEAD", "group {group} is expected to need it")
	HostKeptSpare    = define("HOST_KEPT_SPARE", "it provides spare capacity")
	HostKeptByMin    = define("HOST_KEPT_BY_MIN", "the group is at its min_size")
	HostKeptBy       = define("HOST_KEPT_BY", "{instance} of group {group} cannot move: {why}")
	IsProtected      = define("IS_PROTECTED", "it is protected")
	IsOnStandby      = define("IS_ON_STANDBY", "it is on standby")
	IsDeploying      = define("IS_DEPLOYING", "a refresh is under way")
	HostRunsJob      = define("HOST_RUNS_JOB", "job {job} runs on it")
	HostsAreReplaced = define("HOSTS_ARE_REPLACED", "hosts are being replaced")
	HostNotDueYet    = define("HOST_NOT_DUE_YET", "it is needless, and scale_in_after ends at {time:time}")
	HostIsPaid       = define("HOST_IS_PAID", "it is needless, but paid for until {time:time}")
	HostAwaitsTurn   = define("HOST_AWAITS_TURN", "it is needless, and waits until host {host} is empty")
	HostEmpties      = define("HOST_EMPTIES", "its instances are moving to other hosts")
	MoveAwaitsMemory = define("MOVE_AWAITS_MEMORY", "no other host has the memory that it needs")
	HostDrainBegins  = define("HOST_DRAIN_BEGINS", "host {host} is drained: {why}")
	HostDrainEnds    = define("HOST_DRAIN_ENDS", "host {host} takes instances again: {why}")
	HostIsNeedless   = define("HOST_IS_NEEDLESS", "the host is empty, and has been needless since {time:time}")
	GivesHostsBack   = define("GIVES_HOSTS_BACK", "giving back {n} needless host(s)")
	OnEmptiestHost   = define("ON_EMPTIEST_HOST", "to empty a rented host")
)
