package v1

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/control/controltest/story"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestWarmInstancesAreShownApartFromTheOthers(t *testing.T) {
	s := story.After("configuration web ports=80; group web max=2 desired=0 configuration=web pools=edge/web warm=1")
	for _, c := range []struct {
		script                   string
		state                    pb.Instance_State
		pool                     pb.Instance_Pool
		next                     string
		pending, warming, warmed int32
	}{
		{"step; step; step", pb.Instance_PENDING_PROCEED, pb.Instance_WARM, "is then parked", 0, 1, 0},
		{"step", pb.Instance_PARKING, pb.Instance_WARM, "its machine is parked", 0, 1, 0},
		{"step", pb.Instance_WARMED, pb.Instance_WARM, "", 0, 0, 1},
		{"advance 1m; set-desired web 1", pb.Instance_PENDING, pb.Instance_ACTIVE, "resumed", 1, 0, 0},
	} {
		s.ExecAll(c.script)
		r, g, i := s.View().Reader, s.Group("web"), s.InstanceNamed("i1")
		if m := instanceMessage(r, g, i, s.Now); m.GetState() != c.state || m.GetPool() != c.pool || !strings.Contains(m.GetNextStep(), c.next) {
			t.Errorf("%s: %v", c.state, m)
		}
		if m := groupCounts(r.Counts(g.UID), 0); m.GetPending() != c.pending || m.GetCounted() != c.pending ||
			m.GetWarming() != c.warming || m.GetWarmed() != c.warmed {
			t.Errorf("%s: %v", c.state, m)
		}
		var activity pb.Activity
		if addOutcomes(r, r.Activity(i.Activity), &activity); len(activity.GetInstances()) != 1 {
			t.Errorf("%s: its activity lists %v", c.state, activity.GetInstances())
		}
	}
}
