package note

// The connections of a group with max_connections.
var (
	ConnectionsMayRunOut = define("CONNECTIONS_MAY_RUN_OUT",
		"{clients}; at their largest sizes and in a deploy they need {need} connections, and {service} takes {limit}")
	ConnectionClients = define("CONNECTION_CLIENTS", "{clients..., }")
	ConnectionsKept   = define("CONNECTIONS_KEPT", "group {group} keeps {each} for each instance")
	ConnectionsOfRest = define("CONNECTIONS_OF_REST", "other containers keep {count}")
	ConnectionsUsedUp = define("CONNECTIONS_USED_UP", "the {limit} connections that {service} takes are used up")
	ConnectionsTooFew = define("CONNECTIONS_TOO_FEW",
		"of the {limit} connections that {service} takes, too few are left for new instances of {group}")
	RefreshLackedConnections = define("REFRESH_LACKED_CONNECTIONS", "{shortage}; meanwhile, {cause}")
)
