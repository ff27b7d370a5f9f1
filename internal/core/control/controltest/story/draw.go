package story

import (
	"fmt"

	"pgregory.net/rapid"
)

// DrawMaintenanceCommand draws a command that makes the service replace instances by
// itself, or keeps it from that.
func DrawMaintenanceCommand(t *rapid.T) string {
	percents := func() string {
		low := rapid.IntRange(0, 100).Draw(t, "min healthy")
		return fmt.Sprintf("update web min-healthy=%d max-healthy=%d", low, rapid.IntRange(100, 100+low).Draw(t, "max healthy"))
	}
	switch rapid.IntRange(0, 7).Draw(t, "upkeep") {
	case 0:
		return percents()
	case 1:
		return fmt.Sprintf("update web lifetime=%ds", rapid.SampledFrom([]int{0, 60, 300, 3600}).Draw(t, "lifetime"))
	case 2:
		return "update web rebalance=" + rapid.SampledFrom([]string{"on", "off"}).Draw(t, "rebalance")
	case 3:
		return "update web zones=" + rapid.SampledFrom([]string{"a", "b,c", "a,b,c", "c,a"}).Draw(t, "zones")
	case 4:
		return "full " + rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "zone")
	case 5:
		return "roomy " + rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "zone")
	case 6:
		return "suspend web ZONE_REBALANCE"
	}
	return "rebalance web"
}
