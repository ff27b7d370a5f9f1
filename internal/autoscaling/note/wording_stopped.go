package note

var (
	// StoppedMachineMustGo says why the hooks of an instance whose machine is off are no longer waited for.
	StoppedMachineMustGo = define("STOPPED_MACHINE_MUST_GO", "its machine is off, and must not delay a successor or the group's deletion")
	// AttachFailed says why desired capacity is lowered again: an existing machine that a user added has not joined.
	AttachFailed = define("ATTACH_FAILED", "machine {machine} could not be attached")
	// WarmPoolWithoutPort refuses a warm pool whose instances cannot be probed at the port that the group's balancer uses.
	WarmPoolWithoutPort = define("WARM_POOL_WITHOUT_PORT",
		"the warm pool has no port at which to check its instances: list it in the ports of configuration {configuration}")
)
