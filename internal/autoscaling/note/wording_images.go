package note

// What a launch finds out about its image.
var (
	ImageNotRenewed = define("IMAGE_NOT_RENEWED",
		"warning: the version keeps the image that host {host} had for its tag, which may be old: {problem}")
	RollbackLacksImage = define("ROLLBACK_LACKS_IMAGE", "the rollback has failed: {problem}")
)
