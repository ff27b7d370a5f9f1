package upkeep_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

// driveToRest ends what keeps the group from resting and drives it there.
func driveToRest(s *story.Story) {
	for _, line := range []string{"mend", "roomy a", "roomy b", "roomy c", "update web lifetime=0s", "unsuspend web ZONE_REBALANCE LAUNCH TERMINATE", "resume web", "drive"} {
		s.Exec(line)
	}
	for range 4 { // back-offs, and the pause after a rebalancing that failed
		s.Exec("advance 11m")
		s.Exec("drive")
	}
}

// Replacements that are launched first never lower the capacity that serves and never
// exceed max_healthy_percent, whatever fails.
func TestLaunchFirstNeverLowersTheServingCapacity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		high := rapid.IntRange(101, 200).Draw(t, "max healthy")
		s := &story.Story{World: controltest.New()}
		for _, line := range []string{
			"configuration web ports=80",
			fmt.Sprintf("group web min=0 max=6 desired=6 configuration=web zones=a,b,c pools=edge/web min-healthy=100 max-healthy=%d rebalance=on lifetime=5m cooldown=0s", high),
			"drive",
		} {
			s.Exec(line)
		}
		check := func(after string) {
			g := s.Group("web")
			c := s.View().Counts(g.UID)
			if serving := c.ByState[autoscaling.InService]; serving < 6 {
				t.Fatalf("after %q %d serve", after, serving)
			}
			if most := 6 + g.Surge(); c.Counted > most {
				t.Fatalf("after %q %d are counted, %d may be", after, c.Counted, most)
			}
		}
		for range rapid.IntRange(1, 40).Draw(t, "deeds") {
			var deed string
			switch rapid.IntRange(0, 9).Draw(t, "deed") {
			case 0, 1, 2:
				deed = "step"
			case 3:
				deed = fmt.Sprintf("advance %ds", rapid.IntRange(0, 400).Draw(t, "seconds"))
			case 4:
				deed = fmt.Sprintf("health web i%x unhealthy", rapid.IntRange(1, 40).Draw(t, "instance"))
			case 5:
				deed = "update web zones=" + rapid.SampledFrom([]string{"a", "b,c", "a,b,c", "c,a"}).Draw(t, "zones")
			case 6:
				deed = rapid.SampledFrom([]string{"full", "roomy"}).Draw(t, "room") + " " + rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "zone")
			case 7:
				deed = rapid.SampledFrom([]string{"break error=broken", "mend"}).Draw(t, "launches")
			case 8:
				deed = fmt.Sprintf("%s web i%x", rapid.SampledFrom([]string{"protect", "unprotect"}).Draw(t, "protection"), rapid.IntRange(1, 40).Draw(t, "instance"))
			case 9:
				deed = rapid.SampledFrom([]string{"rebalance web", "drive", "suspend web TERMINATE", "unsuspend web TERMINATE", "pause web", "resume web"}).Draw(t, "else")
			}
			s.Exec(deed)
			check(deed)
		}
		for _, i := range membersOf(s) {
			s.Exec("unprotect web " + i)
		}
		driveToRest(s)
		check("rest")
		g := s.Group("web")
		if c := s.View().Counts(g.UID); c.Live != 6 || c.Unhealthy > 0 {
			t.Fatalf("it does not come to rest: %+v", c)
		}
		for a := range s.View().RunningActivities(g.UID) {
			t.Fatalf("activity %d (%s) does not end: %s", a.ID, a.Kind, a.Cause)
		}
		spread := placement.Spread{Group: &g.GroupSpec}
		for i := range s.View().Instances(g.UID) {
			spread.Add(i)
		}
		if uneven := spread.Uneven(); uneven != "" {
			t.Fatalf("at rest %s: %v", uneven, g.Conditions)
		}
	})
}

func membersOf(s *story.Story) (ids []string) {
	for i := range s.View().Instances(s.Group("web").UID) {
		ids = append(ids, story.Short(i.ID))
	}
	return ids
}

// While only age removes instances, removal first keeps min_healthy_percent in service.
func TestRemoveFirstKeepsMinHealthyPercent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		low := rapid.IntRange(0, 99).Draw(t, "min healthy")
		desired := rapid.IntRange(1, 12).Draw(t, "desired")
		s := &story.Story{World: controltest.New()}
		for _, line := range []string{
			"configuration web",
			fmt.Sprintf("group web min=0 max=12 desired=%d configuration=web min-healthy=%d max-healthy=100 lifetime=5m cooldown=0s", desired, low),
			"drive",
		} {
			s.Exec(line)
		}
		for range rapid.IntRange(1, 60).Draw(t, "deeds") {
			deed := rapid.SampledFrom([]string{"step", "step", "step", "advance 30s", "advance 400s"}).Draw(t, "deed")
			s.Exec(deed)
			g := s.Group("web")
			c := s.View().Counts(g.UID)
			if serving := c.ByState[autoscaling.InService]; serving < int32(desired)-g.Dip() || c.Counted > int32(desired) {
				t.Fatalf("%d of %d serve, %d are counted; %d may be away", serving, desired, c.Counted, g.Dip())
			}
		}
	})
}

// Weighted groups come to rest with any types, because a replacement never weighs more
// than the instance that it replaces.
func TestMaintenanceOfWeightedGroupsEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		types := rapid.SampledFrom([]string{"small:1,big:3", "big:3,small:1", "two:2", "big:4,two:2", "five:5,three:3"}).Draw(t, "types")
		s := &story.Story{World: controltest.New()}
		for _, line := range []string{
			"configuration web types=" + types,
			fmt.Sprintf("group web min=0 max=24 desired=%d configuration=web zones=a,b,c rebalance=on lifetime=5m cooldown=0s", rapid.IntRange(1, 24).Draw(t, "desired")),
			"drive",
		} {
			s.Exec(line)
		}
		for range rapid.IntRange(1, 25).Draw(t, "deeds") {
			deed := story.DrawMaintenanceCommand(t)
			switch rapid.IntRange(0, 5).Draw(t, "else") {
			case 0:
				deed = fmt.Sprintf("set-desired web %d", rapid.IntRange(0, 24).Draw(t, "desired"))
			case 1:
				deed = fmt.Sprintf("advance %ds", rapid.IntRange(0, 700).Draw(t, "seconds"))
			case 2, 3:
				deed = "step"
			}
			s.Exec(deed)
			g := s.Group("web")
			for i := range s.View().Instances(g.UID) {
				was := s.View().Instance(g.UID, i.Replaces)
				if i.Replacing() && was != nil && i.Capacity() > was.Capacity() {
					t.Fatalf("%s counts for %d and replaces %s, which counts for %d", i.ID, i.Capacity(), was.ID, was.Capacity())
				}
			}
		}
		driveToRest(s)
		term, sequence := s.View().LogPosition()
		s.Exec("drive")
		if t2, s2 := s.View().LogPosition(); t2 != term || s2 != sequence {
			t.Fatal("it does not rest")
		}
		g := s.Group("web")
		if c := s.View().Counts(g.UID); c.Capacity < g.Desired || c.Live != c.Counted {
			t.Fatalf("it rests with %d of %d: %+v, %v", c.Capacity, g.Desired, c, g.Conditions)
		}
	})
}

// The timeline is bounded but keeps the entry of first entering service, from which the
// lifetime counts.
func TestStandbyDoesNotExtendTheLifetime(t *testing.T) {
	s := story.After("configuration web ports=80; group web max=4 desired=2 configuration=web pools=edge/web lists=files/db lifetime=24h cooldown=0s hooks=warm LAUNCHING default=CONTINUE; drive; advance 1h; expire; drive")
	until := s.InstanceNamed("i1").LifetimeUntil
	for range 30 {
		for _, line := range []string{"advance 1m", "enter-standby web instances=i1 decrement", "drive", "exit-standby web instances=i1", "drive"} {
			s.Exec(line)
		}
	}
	if i := s.InstanceNamed("i1"); i.State != autoscaling.InService || i.LifetimeUntil != until {
		t.Errorf("it is %s, and its lifetime ends at %s, not at %s", i.State, i.LifetimeUntil, until)
	}
}

func TestAnUnhealthyInstanceThatOutweighsTheSurgeLeavesFirst(t *testing.T) {
	for high, wantStay := range map[int]bool{110: false, 150: true} {
		s := story.After("configuration web ports=80 types=two:2")
		s.Exec(fmt.Sprintf("group web max=8 desired=4 configuration=web pools=edge/web min-healthy=100 max-healthy=%d", high))
		for _, line := range []string{"drive", "advance 10m", "health web i1 unhealthy", "advance 10m", "step"} {
			s.Exec(line)
		}
		if stays := s.InstanceNamed("i1").State == autoscaling.InService; stays != wantStay {
			t.Errorf("with %d %%, the unhealthy instance stays: %t", high, stays)
		}
		s.Exec("drive")
		if members := fmt.Sprint(membersOf(s)); members != "[i2 i3]" {
			t.Errorf("with %d %%, the group has %s", high, members)
		}
	}
}

func TestOneSurplusLetsOnlyOneUnhealthyInstanceLeaveFirst(t *testing.T) {
	s := &story.Story{World: controltest.New()}
	s.ExecAll("configuration web ports=80")
	s.ExecAll("group web max=3 desired=3 configuration=web pools=edge/web min-healthy=100 max-healthy=101 cooldown=0s; drive")
	s.ExecAll("protect web i1; protect web i2; protect web i3; set-desired web 2; drive")
	s.ExecAll("health web i1 unhealthy; health web i2 unhealthy; step")
	if serving := s.View().Counts(s.Group("web").UID).Serving; serving != 2 {
		t.Fatalf("%d instances serve of the desired 2", serving)
	}
}
