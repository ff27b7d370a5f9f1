package note

// Overrides and pauses that end by themselves.
var (
	Overridden      = define("OVERRIDDEN", "{caller} overrode group {group} with min {min} and max {max} until {end}[ ({reason})]")
	OverrideCleared = define("OVERRIDE_CLEARED", "{caller} cleared the override of group {group}")
	OverrideEnded   = define("OVERRIDE_ENDED", "the override of group {group} ended")
	OutsideOverride = define("OUTSIDE_OVERRIDE",
		"desired capacity {desired} is not between {min} and {max}, the bounds of group {group} until its override ends at {end}")
	PausedUntil = define("PAUSED_UNTIL", "{caller} paused group {group} until {end}[ ({reason})]")
	PauseEnded  = define("PAUSE_ENDED", "the pause of group {group} ended")
)
