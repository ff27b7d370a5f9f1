package plan_test

import "testing"

func TestAHostIsGivenBackOnlyInTheWindowOfItsGroups(t *testing.T) {
	playHosts(t, "hosts; web n=3 window=9; 2m", map[string]string{
		"it waits":         "fixed; 50m; ? hosts [3], started 3, maintenance window is closed; 15m; ? machines [], dips 0",
		"unless it's idle": "scale web 0; 15m; ? machines []",
	})
}
