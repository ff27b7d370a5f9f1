package note

// How a continuous rule came to its recommendation.
var (
	RecommendsForecast = define("RECOMMENDS_FORECAST",
		"load {load}, forecast {forecast} + reserve {reserve}, which at target {target} needs {capacity}")
	RecommendsTarget = define("RECOMMENDS_TARGET",
		"load {load}[ + reserve {reserve}], which at target {target} needs {capacity}")
	RecommendsLoad      = define("RECOMMENDS_LOAD", "load {load}, which at {per_instance} per instance needs {capacity}")
	RecommendsSaturated = define("RECOMMENDS_SATURATED", "the metric is saturated at {value}, so the load is an estimate; {arithmetic}")
	RecommendsSpare     = define("RECOMMENDS_SPARE", "{arithmetic}, and {spare} spare")
	RecommendsWindow    = define("RECOMMENDS_WINDOW", "the window keeps {capacity} until {end:time}")
	RecommendsNoWindow  = define("RECOMMENDS_NO_WINDOW", "the window is closed[ until {start:time}]")
	RecommendsRecent    = define("RECOMMENDS_RECENT",
		"{arithmetic}; keeps {capacity}, the highest recommendation of the last {window}")
	RecommendsWhileNew = define("RECOMMENDS_WHILE_NEW",
		"{arithmetic}; keeps {capacity}, the highest recommendation of the last {window}, since the rule is in its first hour")
	RecommendsMargin = define("RECOMMENDS_MARGIN",
		"{arithmetic}; keeps {capacity}, since scale-in needs room for {margin} more load")
	RecommendsDip = define("RECOMMENDS_DIP",
		"{arithmetic}; keeps {capacity} until {until:time}, in case the load returns to {load}")
	RecommendsOutage = define("RECOMMENDS_OUTAGE",
		"{arithmetic}; keeps {capacity} until {until:time} at the latest, since the fall from a load of {load} at {since:time} "+
			"looks like an outage; setting a size ends this hold")
	RecommendsStalled = define("RECOMMENDS_STALLED",
		"{arithmetic}; stopped growing at {capacity}, since more instances than {serving} left the metric at {value}")
	RecommendsUnproven = define("RECOMMENDS_UNPROVEN",
		"{arithmetic}; asks for {capacity} first, to see whether that lowers the metric")
	RecommendsStartup = define("RECOMMENDS_STARTUP",
		"{arithmetic}; does not grow, since the instances are starting and requests have not risen")
	RecommendsMinimum = define("RECOMMENDS_MINIMUM", "{arithmetic}; the group's minimum is {min}")
	RecommendsOutside = define("RECOMMENDS_OUTSIDE", "{arithmetic}; keeps {capacity}, which was desired less than {window} ago")
	RecommendsNotIdle = define("RECOMMENDS_NOT_IDLE", "{arithmetic}; keeps {capacity} until the metric has been 0 for {idle_after}")
	RecommendsLimited = define("RECOMMENDS_LIMITED", "{arithmetic}; max_scale_in keeps {capacity}")
	RecommendsPartial = define("RECOMMENDS_PARTIAL",
		"{arithmetic}; keeps {capacity}, since that is only a lower bound[ ({why})]")
	RecommendsBlind   = define("RECOMMENDS_BLIND", "[{why}; ]without data, the rule follows whenBlind ({policy}) and asks for size {capacity}")
	RecommendsInvalid = define("RECOMMENDS_INVALID", "the value {value}[ of a serving capacity of {serving}] is not a valid load")
)

// Why a recommendation is not followed.
var (
	RecommendationHeld    = define("RECOMMENDATION_HELD", "{arithmetic}; desired stays {desired}, since {why}")
	RecommendationAtMax   = define("RECOMMENDATION_AT_MAX", "{arithmetic}; max_size is {max}")
	ObjectsUnevaluated    = define("OBJECTS_UNEVALUATED", "rule {rule} has not been evaluated yet")
	ObjectsBlind          = define("OBJECTS_BLIND", "rule {rule} is blind[ ({why})]")
	ObjectsPartial        = define("OBJECTS_PARTIAL", "rule {rule} knows only a lower bound of the load[ ({why})]")
	ObjectsFewSamples     = define("OBJECTS_FEW_SAMPLES", "rule {rule} needs the samples until {until:time} before it scales in")
	ScaleInDisabledByRule = define("SCALE_IN_DISABLED_BY_RULE", "the rule has disable_scale_in")
)
