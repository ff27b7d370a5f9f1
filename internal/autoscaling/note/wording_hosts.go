package note

// Hosts that callers add and remove.
var (
	HostAdded    = define("HOST_ADDED", "{caller} added host {host} at {address}")
	HostReplaced = define("HOST_REPLACED", "{caller} replaced host {host} with the one at {address}")
	HostRemoving = define("HOST_REMOVING", "{caller} asked to remove host {host}")
	HostRemoved  = define("HOST_REMOVED", "host {host} is empty, and was removed")
)
