package reports_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// A listing shows the end of the machine before the call that has killed it returns.
func TestForcedEndsAreOnTheTimelineAndCounted(t *testing.T) {
	s := story.Run()
	s.ExecAll("configuration web ports=80; group web min=0 max=9 desired=1 configuration=web pools=edge/web; drive")
	group := s.Group("web").UID
	id := slices.Collect(s.View().Instances(group))[0].ID
	s.Write(func(tx *fsm.Tx) {
		reports.RecordMemoryKills(tx, reports.MemoryKills{Group: group, Instance: id, Marks: []int64{1}, LimitMiB: 128})
	})
	s.Exec("set-desired web 0")
	for range 2 { // the drain, and the wait for the balancer
		s.Advance(31 * time.Second)
		s.Write(func(tx *fsm.Tx) { lifecycle.ExpireDeadline(tx, group, id) })
	}
	s.Write(func(tx *fsm.Tx) {
		reports.RecordMachineGone(tx, reports.MachineGone{Group: group, Instance: id})
		reports.RecordMachineKilled(tx, group, id)
		reports.RecordMachineKilled(tx, group, id)
	})
	timeline := fmt.Sprint(s.View().Instance(group, id).Timeline.Entries())
	for _, want := range []string{"the drainTimeout of 30s passed in pool edge/web", "did not stop within its stopTimeout of 30s"} {
		if strings.Count(timeline, want) != 1 {
			t.Errorf("%q is not once in %s", want, timeline)
		}
	}
	ends := s.Group("web").ForcedEnds
	if len(ends) != 3 || slices.ContainsFunc(ends, func(e autoscaling.ForcedEnd) bool { return e.Count != 1 }) {
		t.Errorf("%+v", ends)
	}
}
