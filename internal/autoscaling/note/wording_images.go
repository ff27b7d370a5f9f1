package note

// What a launch finds out about its image.
var (
	ImageNotRenewed = define("IMAGE_NOT_RENEWED",
		"warning: host {host} launches the image that it has for the tag, which may be old: {problem}")
	RollbackLacksImage = define("ROLLBACK_LACKS_IMAGE", "the rollback has failed: {problem}")
)

// RollbackFollowsTag is the warning of a rollback to an image that was built or loaded on its host.
var RollbackFollowsTag = define("ROLLBACK_FOLLOWS_TAG",
	"the rollback does not bring an earlier build of {image} back: that image has no digest, so each launch gets what "+
		"its tag names on the host; give each build its own tag")
