package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// onOneHost returns a story whose configurations web and api run on a host with room for ten instances.
func onOneHost(script string) *story.Story {
	s := story.Run()
	s.Platform.Compute["small"] = nil
	s.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "small", ID: "h1", Zone: "a", Capacity: autoscaling.Resources{MemoryMiB: 1000, Instances: 10}})
	})
	s.ExecAll("configuration web provider=small; configuration api provider=small; " + script)
	return s
}

func change(s *story.Story, id string, edit func(*autoscaling.Group)) {
	s.Write(func(tx *fsm.Tx) {
		tx.ChangeGroup(s.Group(id).UID, func(g *autoscaling.Group) bool { edit(g); return true })
	})
}

// loseAll ends the group's machines, and lets no other one launch.
func loseAll(s *story.Story, id string) {
	s.Exec("suspend " + id + " LAUNCH")
	for i := range s.View().Instances(s.Group(id).UID) {
		s.Gone(i)
	}
	s.ExecAll("drive; advance 1m; drive")
}

func TestGrowthBeginsAboveTheFloorAndWhatHasServedBehindAPool(t *testing.T) {
	const web = "group web max=9 configuration=web zones=a "
	for _, c := range []struct {
		name, script string
		isOld        bool // an earlier release has written the group
		want         int32
	}{
		{name: "a new group", script: web + "desired=5", want: 1},
		{name: "its minimum", script: web + "min=3 desired=5", want: 3},
		{name: "a wake", script: web + "desired=5; drive; set-desired web 0; drive; set-desired web 5", want: 1},
		{name: "what has served", script: web + "desired=4; drive", want: 4},
		{name: "a scale-out that has not served", script: web + "desired=4; drive; set-desired web 6", want: 4},
		{name: "a scale-in", script: web + "desired=6; drive; set-desired web 2; drive; set-desired web 6", want: 2},
		{name: "an earlier release", script: web + "desired=5", isOld: true, want: 5},
	} {
		s := onOneHost(c.script)
		g := *s.Group("web")
		if c.isOld {
			g.Served = nil
		}
		if got := assess.GrowthThreshold(s.View().Reader, &g); got != max(g.Min, 1) {
			t.Errorf("%s: without a pool, growth begins at %d", c.name, got)
		}
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
		if got := assess.GrowthThreshold(s.View().Reader, &g); got != c.want {
			t.Errorf("%s: growth begins at %d, want %d\n%s", c.name, got, c.want, s.Out.String())
		}
	}
}

func TestGroupKeepsTheRoomInWhichItHasServed(t *testing.T) {
	const api = "group api max=9 configuration=api zones=a "
	for _, c := range []struct {
		name, before, after string
		want                int32
	}{
		{name: "its minimum", before: api + "min=2 desired=4; drive", after: "drive", want: 8},
		{name: "no minimum", before: api + "desired=4; drive", after: "drive", want: 9},
		{name: "never served", before: api + "min=2 desired=2 paused", after: "drive", want: 10},
		{name: "paused", before: api + "min=2 desired=2; drive", after: "pause api", want: 10},
	} {
		s := onOneHost(c.before)
		loseAll(s, "api")
		s.ExecAll(c.after + "; group web max=20 desired=20 configuration=web zones=a; drive")
		if got := s.View().Counts(s.Group("web").UID).Serving; got != c.want {
			t.Errorf("%s: the other group grows to %d, want %d\n%s", c.name, got, c.want, s.Out.String())
		}
	}
}

func reportNeed(s *story.Story, mib int32) {
	s.Write(func(tx *fsm.Tx) {
		reports.ReportMemoryNeeds(tx, s.Group("web"), []autoscaling.MemoryNeed{{MiB: mib, Provider: "small"}})
	})
}

func measure(s *story.Story, mib int32) {
	reportNeed(s, mib)
	s.Write(func(tx *fsm.Tx) { reports.ReportGrowthMeasured(tx, s.Group("web")) })
}

func TestGrowthWaitsForTheFirstMeasurement(t *testing.T) {
	for _, c := range []struct {
		name string
		then func(*story.Story)
		want int32
	}{
		{"14 s", func(s *story.Story) { s.Advance(14 * time.Second) }, 2},
		{"15 s", func(s *story.Story) { s.Advance(15 * time.Second) }, 6},
		{"a pause at size 0", func(s *story.Story) {
			s.ExecAll("update web min=0; set-desired web 0; drive; advance 1m; set-desired web 6")
		}, 1},
		{"a need alone", func(s *story.Story) { reportNeed(s, 200) }, 2},
		{"a measurement", func(s *story.Story) { measure(s, 200) }, 5},
		{"a second growth", func(s *story.Story) {
			measure(s, 200)
			s.ExecAll("set-desired web 2; drive; advance 1m; set-desired web 4")
		}, 4},
		{"a peak that has lapsed", func(s *story.Story) {
			measure(s, 200)
			s.ExecAll("set-desired web 2; drive; advance 1m")
			reportNeed(s, 20)
			s.Exec("set-desired web 4")
		}, 2},
		{"a reservation", func(s *story.Story) { change(s, "web", func(g *autoscaling.Group) { g.MemoryReservationMiB = 100 }) }, 6},
	} {
		s := onOneHost("drive")
		s.Write(func(tx *fsm.Tx) {
			tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "small", MeasuresMemory: true})
		})
		s.ExecAll("group web min=2 max=9 desired=6 configuration=web zones=a; drive")
		c.then(s)
		s.Drive()
		if got := s.View().Counts(s.Group("web").UID).Serving; got != c.want {
			t.Errorf("after %s, %d serve, want %d\n%s", c.name, got, c.want, s.Out.String())
		}
	}
}

// starve lets the kernel kill a process in each instance of the group web, whose host has run out of memory.
func starve(s *story.Story) (killed []*autoscaling.Instance) {
	killed = slices.Collect(s.View().Instances(s.Group("web").UID))
	for _, i := range killed {
		s.Write(func(tx *fsm.Tx) {
			reports.RecordMemoryKills(tx, reports.MemoryKills{Group: i.Group, Instance: i.ID, Marks: []int64{1}, Final: true})
		})
	}
	return killed
}

func TestGrowthWaitsAgainAfterAStarvedStart(t *testing.T) {
	for _, c := range []struct {
		name     string
		survives bool // the kernel kills only a child process
		then     func(*story.Story)
		want     int32
	}{
		{name: "14 s", then: func(s *story.Story) { s.Advance(14 * time.Second) }, want: 1},
		{name: "15 s", then: func(s *story.Story) { s.Advance(15 * time.Second) }, want: 6},
		{name: "a measurement", then: func(s *story.Story) { measure(s, 2000) }, want: 5},
		{name: "a failed launch", then: func(s *story.Story) {
			change(s, "web", func(g *autoscaling.Group) { g.LaunchFailures = 1 })
		}, want: 1},
		{name: "75 s of the survivor", survives: true, then: func(s *story.Story) { s.ExecAll("advance 1m; drive; advance 15s") }, want: 6},
	} {
		s := onOneHost("drive")
		s.Write(func(tx *fsm.Tx) {
			tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "small", MeasuresMemory: true})
			reports.ReportHostMemory(tx, &autoscaling.HostMemory{Provider: "small", Host: "h1"})
		})
		s.ExecAll("group web max=9 desired=6 configuration=web zones=a; drive; advance 4s")
		killed := starve(s)
		s.ExecAll("drive; advance 20s; drive")
		if queued := s.View().Counts(s.Group("web").UID).ToLaunch; queued != 0 {
			t.Fatalf("%d launches stay queued for a full host, and would pass the delay of a crash loop", queued)
		}
		s.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{Provider: "small", ID: "h2", Zone: "a", Capacity: autoscaling.Resources{MemoryMiB: 10000, Instances: 10}})
		})
		s.ExecAll("drive; advance 10s; drive")
		if !c.survives {
			s.Gone(killed[0])
			s.Drive()
		}
		c.then(s)
		s.Drive()
		if got := s.View().Counts(s.Group("web").UID).Serving; got != c.want {
			t.Errorf("after %s, %d serve, want %d\n%s", c.name, got, c.want, s.Out.String())
		}
	}
}

func TestWarmPoolYieldsToGrowthAndLeavesKeptRoom(t *testing.T) {
	s := onOneHost("group api min=2 max=2 desired=2 configuration=api zones=a; drive")
	loseAll(s, "api")
	s.Platform.Parks["small"] = []autoscaling.ParkMode{autoscaling.ParkPaused}
	s.ExecAll("group web max=20 desired=1 configuration=web zones=a; group spare max=20 desired=1 warm=10 configuration=web zones=a; drive")
	want := func(warm, serving int32) {
		t.Helper()
		for range 6 {
			s.ExecAll("advance 5s; drive")
		}
		spare, web := s.View().Counts(s.Group("spare").UID), s.View().Counts(s.Group("web").UID)
		if spare.Warm != warm || web.Serving != serving || spare.ByState[autoscaling.Terminated] != 6-warm {
			t.Errorf("want %d warm and %d serving, without churn:\n%+v\n%+v", warm, serving, spare, web)
		}
	}
	want(6, 1)
	s.Exec("set-desired web 4")
	want(3, 4)
	s.Exec("set-desired web 10")
	want(0, 7)
}
