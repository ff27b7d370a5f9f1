package note

// Removals with a deadline.
var (
	RemovedWithin    = define("REMOVED_WITHIN", "{caller} asked that {instances} of group {group} be gone within {duration}")
	AwaitsSuccessor  = define("AWAITS_SUCCESSOR", "must be gone by {deadline}; leaves service by {until}")
	NoSuccessorYet   = define("NO_SUCCESSOR_YET", "instance {instance} left service before a successor served, because of its deadline")
	KilledAtDeadline = define("KILLED_AT_DEADLINE", "killed, because the deadline of its removal has passed")
	DeadlinePassed   = define("DEADLINE_PASSED", "the deadline of its removal has passed")
	HasDeadline      = define("HAS_DEADLINE", "its removal has a deadline")
	RemoveThemselves = define("REMOVE_THEMSELVES", "{number} instances in a row have asked for their own removal")
)
