package note

// Protection that expires.
var (
	ProtectedUntil    = define("PROTECTED_UNTIL", "{caller} protected it from scale-in until {until:time}")
	ProtectionExpired = define("PROTECTION_EXPIRED", "its protection from scale-in expired at {time:time}[; its own lasts until {own:time}]")
)

// TaskKeepsGroup refuses a deletion that honours protected tasks.
var TaskKeepsGroup = define("TASK_KEEPS_GROUP",
	"group {group} stays, since instance {instance} has a protected task: set its size to 0, and delete it when it has no instances")
