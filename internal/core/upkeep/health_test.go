package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// The reports of checks count after the grace period only, but an instance whose host returns is healthy at once.
func TestAnInstanceIsHealthyAgainWhenItsHostReturnsInTheGracePeriod(t *testing.T) {
	s := story.After("configuration web; group web max=2 desired=1 configuration=web grace=1h; drive")
	for _, lost := range []bool{true, false} {
		want := autoscaling.HealthHealthy
		if lost {
			want = autoscaling.HealthUnhealthy
		}
		i := s.InstanceNamed("i1")
		s.Write(func(tx *fsm.Tx) {
			tx.ChangeInstance(i.Group, i.ID, func(i *autoscaling.Instance) bool { i.HostLost = lost; return true })
			if _, victims := upkeep.ReplaceDue(tx.Reader, tx.Group(i.Group), tx.Now()); !lost && len(victims) > 0 {
				t.Errorf("%v would be replaced although their host is back", victims)
			}
			upkeep.MarkHealth(tx, i.Group, i.ID)
		})
		if is := s.InstanceNamed("i1").Health; is != want {
			t.Errorf("host lost %t: health %d, want %d", lost, is, want)
		}
	}
}
