package note

// Cloud machines that are off, attachments that fail, and the ports of pools.
var (
	StoppedMachineMustGo = define("STOPPED_MACHINE_MUST_GO", "its machine is off, and must not delay a successor or the group's deletion")
	AttachFailed         = define("ATTACH_FAILED", "machine {machine} could not be attached")
	WarmPoolWithoutPort  = define("WARM_POOL_WITHOUT_PORT",
		"the warm pool has no port at which to check its instances: list it in the ports of configuration {configuration}")
)
