package note

// What a launch finds out about its image.
var (
	ImageNotRenewed = define("IMAGE_NOT_RENEWED",
		"warning: host {host} launches the image that it has for the tag, which may be old: {problem}")
	RollbackLacksImage = define("ROLLBACK_LACKS_IMAGE", "the rollback has failed: {problem}")
)
