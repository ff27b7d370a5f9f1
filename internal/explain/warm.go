package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// describeWarm describes the part that the instance has in the warm pool, or returns "".
func describeWarm(i *autoscaling.Instance) string {
	switch {
	case i.Warm && i.State.Launching():
		return fmt.Sprintf("it is launched for the warm pool: it does not count towards desired, joins no load balancer, "+
			"and is parked as %s when it is ready", i.ParkMode)
	case i.Warm && i.State == autoscaling.Warmed:
		return fmt.Sprintf("its machine is parked as %s, and keeps its capacity on the host and in the quota", i.ParkMode)
	case i.Resumed() && i.State.Launching() && !i.Served:
		return "it comes from the warm pool, so it waits neither for min_uptime nor for launch hooks"
	}
	return ""
}

func wordsWarmPoolShort(reason string) conditionWords {
	switch reason {
	case assess.ReasonModeLacking:
		return conditionWords{Warning, "the pool stays empty until it has a mode of the provider; the group launches as without it", ""}
	case assess.ReasonReadinessUnknown:
		return conditionWords{Warning, "the pool is not filled until the group has one of these", ""}
	case assess.ReasonWarmRemoved:
		return conditionWords{Warning, "the pool is filled after a growing pause; a program must not ask for its removal when it is parked",
			"activity list GROUP"}
	case "LAUNCHES_FAIL":
		return conditionWords{Warning, "one instance at a time is launched for the pool, after a growing pause", "activity list GROUP"}
	}
	return conditionWords{Notice, "the pool is filled when there is free capacity for it", ""}
}
