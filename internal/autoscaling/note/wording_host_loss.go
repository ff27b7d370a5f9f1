package note

// Hosts whose loss no health check confirms.
var (
	HostPresumedLost = define("HOST_PRESUMED_LOST",
		"host {host} has not responded since {since:time} and counts as lost, although no health check confirms that: "+
			"its instances are replaced, unless a second one might do harm")
	NodeReachesHost = define("NODE_REACHES_HOST", "node {node} reaches its engine, and only the leader does not")
	NodeHasNotSaid  = define("NODE_HAS_NOT_SAID",
		"no health check confirms that, and node {node} has not said whether it reaches its engine")
)

// Why a second instance might do harm.
var (
	GroupKeepsUnknown = define("GROUP_KEEPS_UNKNOWN", "has replace_unknown off")
	GroupWritesVolume = define("GROUP_WRITES_VOLUME", "writes volume {volume}")
	GroupHasMaxOne    = define("GROUP_HAS_MAX_ONE", "has max_size 1")
	GroupHasVolume    = define("GROUP_HAS_VOLUME", "has volume {volume}")
	GroupMayHaveData  = define("GROUP_MAY_HAVE_DATA", "may have a volume that is not recorded yet")
)
