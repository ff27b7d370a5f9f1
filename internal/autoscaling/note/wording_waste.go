package note

// Why machines are not rented, or were rented in vain.
var (
	HostFellSilent = define("HOST_FELL_SILENT", "the host stopped responding soon after it had joined: {problem}")
	RemovedUnused  = define("REMOVED_UNUSED", "it was removed before it served")
	RentalsLimited = define("RENTALS_LIMITED",
		"nothing has served for an hour, so only one machine is rented in each billing period; the last one: {why}")
	Demoted = define("DEMOTED",
		"{placement} goes last until {until:time}: {waves} times in a row, its new machines vanished or got a notice of their end")
	NamespaceMayNotRent = define("NAMESPACE_MAY_NOT_RENT", "host_group.namespaces does not list namespace {namespace}")
	ReservedLeavesNone  = define("RESERVED_LEAVES_NONE", "host_group.reserved leaves no capacity on its instance types")
)
