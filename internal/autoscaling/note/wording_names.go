package note

// Service names and their relays.
var (
	AwaitsOpenPort = define("AWAITS_OPEN_PORT",
		"no port behind its service names accepts connections yet (tried: {ports})")
	RelayFailed = define("RELAY_FAILED",
		"the service names of namespace {namespace} cannot be set on host {host}: {error}")
	NamesInUse = define("NAMES_IN_USE",
		"it is not parked, because connections through its service names are still open and would freeze")
)
