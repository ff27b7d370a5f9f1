package upkeep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// unhealthyGroup returns a story with a group of twenty of which the pool finds some
// unhealthy.
func unhealthyGroup(t *testing.T, low, high, n int) *story.Story {
	t.Helper()
	s := story.Run(
		"configuration web ports=80",
		fmt.Sprintf("group web min=0 max=40 desired=20 configuration=web pools=edge/web health=PROVIDER,BALANCER grace=0s cooldown=0s min-healthy=%d max-healthy=%d", low, high),
		"drive",
	)
	s.Write(func(tx *fsm.Tx) {
		for k := range n {
			r := reports.Health{
				Group: s.Group("web").UID, Instance: autoscaling.InstanceID(story.Long(fmt.Sprintf("i%x", k+1))), Provider: "edge", Pool: "web", Message: "connection refused",
			}
			reports.RecordTargetHealth(tx, r)
		}
	})
	s.Advance(5 * time.Second) // a round of checks
	return s
}

// A balancer's checks replace at once what min_healthy_percent leaves or, in groups
// that launch first, what max_healthy_percent allows above desired; always at least
// one.
func TestMaintenanceBoundsReplacementsByTheBalancer(t *testing.T) {
	for _, c := range []struct{ low, high, leave, launch int }{
		{90, 110, 2, 2}, // the default: a tenth
		{80, 120, 4, 4},
		{0, 100, 8, 8},  // all that are unhealthy
		{99, 150, 1, 1}, // one may always move
		{100, 100, 1, 1},
		{100, 110, 0, 2}, // launch first
		{100, 130, 0, 6},
		{100, 101, 0, 1},
	} {
		t.Run(fmt.Sprintf("%d to %d", c.low, c.high), func(t *testing.T) {
			s := unhealthyGroup(t, c.low, c.high, 8)
			s.Step() // marks them
			s.Step()
			by := s.View().Counts(s.Group("web").UID)
			launched := int(by.ByState[autoscaling.Initial] + by.ByState[autoscaling.Pending])
			if left := int(by.Live) - launched - int(by.ByState[autoscaling.InService]); left != c.leave || launched != c.launch {
				t.Errorf("%d leave and %d are launched, want %d and %d", left, launched, c.leave, c.launch)
			}
			if running := int(by.ByState[autoscaling.InService]); c.leave == 0 && running != 20 {
				t.Errorf("%d serve", running)
			}
			s.Drive()
			if is := s.Members(); is != "desired 20, in service 20, standby 0, unhealthy 0, registered 20" {
				t.Errorf("it ends with %s", is)
			}
		})
	}
}

// The storm guard holds replacements by the balancer, whether removal or launch comes
// first.
func TestStormHoldsBothKindsOfReplacements(t *testing.T) {
	for _, high := range []int{100, 150} {
		s := unhealthyGroup(t, 100, high, 12)
		s.Drive()
		if is := s.Members(); is != "desired 20, in service 20, standby 0, unhealthy 12, registered 20" {
			t.Errorf("max %d: %s", high, is)
		}
		if !assess.HasCondition(s.Group("web"), autoscaling.ConditionHealthStorm) {
			t.Errorf("max %d: no storm", high)
		}
	}
}

// A machine that does not run has no capacity: it is removed at once also in groups
// that launch first.
func TestDeadMachinesAreRemovedFirstInEveryGroup(t *testing.T) {
	s := unhealthyGroup(t, 100, 110, 0)
	for n := range 15 {
		s.Exec(fmt.Sprintf("gone i%x", n+1))
	}
	s.Step() // marks them
	s.Step()
	by := s.View().Counts(s.Group("web").UID)
	if by.ByState[autoscaling.InService] != 5 || by.Counted != 20 {
		t.Errorf("%d serve, %d are counted", by.ByState[autoscaling.InService], by.Counted)
	}
}

func TestProtectedUnhealthyInstancesStayIfTheGroupKeepsThem(t *testing.T) {
	for _, percents := range []string{"min-healthy=90 max-healthy=110", "min-healthy=100 max-healthy=200"} {
		for _, keep := range []bool{false, true} {
			word, want := "", "unhealthy 0"
			if keep {
				word, want = "keep-protected", "unhealthy 1"
			}
			s := story.Run(
				"configuration web", "group web min=0 max=4 desired=2 configuration=web "+percents+" "+word, "drive",
				"protect web i1", "health web i1 unhealthy", "drive",
			)
			if is := s.Members(); is != "desired 2, in service 2, standby 0, "+want+", registered 0" {
				t.Errorf("%s keep %v: %s", percents, keep, is)
			}
		}
	}
}

// Instances whose machines ended are replaced before those whose machines still run,
// and perhaps by a heavier type. Replacements that are launched first get the room that
// is left then.
func TestReplacementsOfBothKindsKeepTheBound(t *testing.T) {
	s := story.Run(
		"configuration web ports=80 types=one:1",
		"group web min=0 max=20 desired=20 configuration=web pools=edge/web health=PROVIDER,BALANCER grace=0s cooldown=0s min-healthy=100 max-healthy=110",
		"drive",
		"update-configuration web ports=80 types=two:2,one:1",
	)
	s.Write(func(tx *fsm.Tx) {
		for _, id := range []string{"i1", "i2"} {
			r := reports.Health{Group: s.Group("web").UID, Instance: autoscaling.InstanceID(story.Long(id)), Provider: "edge", Pool: "web", Message: "connection refused"}
			reports.RecordTargetHealth(tx, r)
		}
	})
	s.Advance(5 * time.Second)
	s.Exec("gone i3")
	g := s.Group("web")
	s.Write(func(tx *fsm.Tx) {
		for _, id := range []string{"i1", "i2", "i3"} {
			upkeep.MarkHealth(tx, g.UID, autoscaling.InstanceID(story.Long(id)))
		}
		_, victims := upkeep.ReplaceDue(tx.Reader, tx.Group(g.UID), tx.Now())
		upkeep.ReplaceUnhealthy(tx, g.UID, victims)
	})
	var u autoscaling.Usage
	for i := range s.View().Instances(g.UID) {
		u.Add(i)
	}
	if bound := g.Max + g.Surge(); u.Bound > bound {
		t.Errorf("%d are counted, and the bound is %d", u.Bound, bound)
	}
	s.Drive()
	if c := s.View().Counts(g.UID); c.Unhealthy != 0 || c.Capacity < 20 {
		t.Errorf("it ends with %+v", c)
	}
}

// An instance that waits in a terminate hook after another one has taken its place does not delay
// the replacement of the next one.
func TestReplacedInstancesThatWaitToLeaveDelayNoOthers(t *testing.T) {
	s := story.After("configuration web ports=80; group web max=6 desired=3 configuration=web pools=edge/web health=PROVIDER,BALANCER grace=0s; " +
		"hook web/out TERMINATING; drive")
	for _, id := range []string{"i1", "i2"} {
		s.Write(func(tx *fsm.Tx) {
			reports.RecordTargetHealth(tx, reports.Health{
				Group: s.Group("web").UID, Instance: autoscaling.InstanceID(story.Long(id)), Provider: "edge", Pool: "web", Message: "refused",
			})
		})
		s.Advance(5 * time.Second)
		s.Drive()
		if is := s.InstanceNamed(id).State; is != autoscaling.TerminatingWait {
			t.Errorf("%s is %s", id, is)
		}
	}
}

// The replacement of an instance that waits to leave may fail. Then another one takes its place.
func TestAFailedReplacementDelaysNoOthersForEver(t *testing.T) {
	s := story.After("configuration web ports=80; group web max=6 desired=3 configuration=web pools=edge/web health=PROVIDER,BALANCER grace=0s; " +
		"hook web/out TERMINATING timeout=12h; drive; break error=broken")
	for _, id := range []string{"i1", "i2"} {
		s.Write(func(tx *fsm.Tx) {
			reports.RecordTargetHealth(tx, reports.Health{
				Group: s.Group("web").UID, Instance: autoscaling.InstanceID(story.Long(id)), Provider: "edge", Pool: "web", Message: "refused",
			})
		})
		s.ExecAll("drive; mend; advance 1h; drive")
		if is := s.InstanceNamed(id).State; is != autoscaling.TerminatingWait {
			t.Errorf("%s is %s", id, is)
		}
	}
}

// An instance stays if a caller takes the report back. Its replacement is not needed.
func TestAnInstanceThatIsReportedHealthyAgainStays(t *testing.T) {
	s := story.After("configuration web; group web max=6 desired=2 configuration=web min-healthy=100 max-healthy=150; drive; " +
		"hook web/in LAUNCHING; health web i1 unhealthy; drive")
	if is := s.InstanceNamed("i3").State; is != autoscaling.PendingWait {
		t.Fatalf("the replacement is %s", is)
	}
	s.ExecAll("health web i1; drive")
	if one, other := s.InstanceNamed("i1").State, s.InstanceNamed("i3").State; one != autoscaling.InService || !other.Final() {
		t.Errorf("the instance is %s, its replacement %s", one, other)
	}
}
