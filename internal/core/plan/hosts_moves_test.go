package plan_test

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

// The host in zone a has one container each of web and db. Both fit elsewhere, but web's takes the place that db's
// needs. The drain is cancelled, and web moves back to balance its zones.
func TestADrainThatRebalancingUndoesIsNotRepeated(t *testing.T) {
	tier.Long(t)
	const opening = `fixed b; hosts zones=a,b; web min=2 n=2 zones=a,b rebalance; api min=3 n=3 cpu=1500 zones=b; 2m;
		db n=1 cpu=1500; 10m; ? hosts [2 2], started 7`
	playHosts(t, opening, map[string]string{
		"under a constant load": "20m; ? started 9; 12h; ? started 9, hosts [2 2], dips 0",
		"by a new leader":       "20m; leader; 1h; ? started 9",
		"with hourly billing":   "hourly; 5h; ? started 9",
		"until a day is over":   "20m; api min=1; scale api 1; 25h; ? hosts [2], dips 0; scale db 0; 25h; ? machines []",
		"until the load falls":  "20m; web min=1; scale web 1; 15m; ? machines [b/medium]",
		"unless none was tried": "scale db 0; 15m; ? machines [b/medium]",
	})
}

// The fixed host has capacity for one more container, which a replacement takes for 10 seconds.
func TestNoHostIsRentedForTheTimeOfAMove(t *testing.T) {
	tier.Long(t)
	playHosts(t, "fixed; hosts zones=a,b; web min=2 n=2 zones=a healthy=100,150; api n=1; 10m", map[string]string{
		"between zones":       "web zones=a,b rebalance; 0s; ? fixed [4]; scale api 2; 2m; ? api 2/2, bought 0",
		"of an unhealthy one": "sicken web; 0s; ? fixed [4]; scale api 2; 2m; ? api 2/2, bought 0",
		"for a job":           "web zones=a,b rebalance; 0s; run api 10s; 2m; ? job SUCCEEDED, bought 0",
		"unless more follow":  "web zones=b rebalance; 0s; scale api 2; 0s; ? bought 1",
		"unless more wait":    "web zones=a,b rebalance; 0s; scale api 3; 0s; ? bought 1",
	})
}

// The rented host has the one instance of db. That fits on the fixed host once the warm instances there have given way.
func TestADrainGetsTheRoomOfWarmInstances(t *testing.T) {
	const ending = "; 1h; ? machines [], db 1/1 warm 0, dips 0, bought 1"
	playHosts(t, "hosts types=small; db n=1 cpu=2000; 2m; fixed; web n=2; 1m", map[string]string{
		"of its own group":                   "db warm=1; 1m; ? db 1/1 warm 1" + ending + ", started 5",
		"before its own pool fills the room": "web warm=2; 1m; db warm=1; 1m; ? web 2/2 warm 2" + ending + ", started 6",
	})
}
