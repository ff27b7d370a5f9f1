package upkeep_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/core/control/controltest/story"
)

// In a group whose desired capacity follows the actual one, only launches that failed lower desired.
func TestDesiredFollowsOnlyWhatFailed(t *testing.T) {
	for _, c := range []struct {
		name, script   string
		desired, serve int
	}{
		{"launches fail", "desired=2; drive; break error=broken; set-desired web 4; drive; mend; advance 1h; drive", 2, 2},
		{"min_size is restored", "min=1 desired=1; drive; break error=broken; gone i1; drive; mend; advance 1h; drive", 1, 1},
		{"created paused", "desired=3 paused; resume web; drive", 3, 3},
		{"raised while it is paused", "desired=1; drive; pause web; set-desired web 3; drive; resume web; drive", 3, 3},
		{"paused while it launches", "desired=3; pause web; advance 1h; drive; resume web; drive", 3, 3},
		{"created without a configuration", "desired=3 configuration=; drive; update web configuration=web; drive", 3, 3},
		{"replaced while LAUNCH is suspended",
			"desired=2; drive; suspend web LAUNCH; health web i1 unhealthy; drive; unsuspend web LAUNCH; drive", 2, 2},
		{"lowered while it launches", "desired=2; step; step; set-desired web 0; drive", 0, 0},
		{"an instance that is launching is removed", "desired=1; remove web instances=i1; drive", 1, 1},
		{"a launch fails while an instance waits to leave", "desired=2; drive; hook web/out TERMINATING; set-desired web 1; drive; " +
			"break error=broken; set-desired web 3; drive; mend; advance 2h; drive", 1, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := story.After("configuration web; group web max=4 configuration=web cooldown=0s mode=FOLLOWS " + c.script)
			want := fmt.Sprintf("desired %d, in service %d, standby 0, unhealthy 0, registered 0", c.desired, c.serve)
			if is := s.Members(); is != want {
				t.Errorf("%s, want %s", is, want)
			}
		})
	}
}
