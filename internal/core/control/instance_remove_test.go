package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// launchingFirst returns a story with the instances i1 to i4 in a group with a surge of 2. The next activity is 2.
func launchingFirst(hosts ...int64) *story.Story {
	s := story.Run("configuration web ports=80")
	for n, room := range hosts {
		s.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{
				Provider: "sim", ID: fmt.Sprint("h", n+1), Zone: "a", Capacity: autoscaling.Resources{Instances: room},
			})
		})
	}
	s.ExecAll("group web min=0 max=4 desired=4 configuration=web zones=a pools=edge/web min-healthy=100 max-healthy=150 cooldown=0s; drive")
	return s
}

// driveWithin drives the story, and fails if fewer than least instances serve or more than most count.
func driveWithin(t *testing.T, s *story.Story, least, most int32) {
	t.Helper()
	for more := true; more; more = s.Step() {
		if c := s.View().Counts(s.Group("web").UID); c.ByState[autoscaling.InService] < least || c.Counted > most {
			t.Fatalf("%d serve and %d count, want at least %d and at most %d", c.ByState[autoscaling.InService], c.Counted, least, most)
		}
	}
}

// wantRemoval checks how activity 2 has ended, and which of the first four instances are still in service.
func wantRemoval(t *testing.T, s *story.Story, status autoscaling.ActivityStatus, staying string, texts ...string) {
	t.Helper()
	a := s.View().Activity(2)
	said := fmt.Sprint(a.Message, a.Notes)
	if a.Status != status {
		t.Errorf("the activity is %s, want %s: %s", a.Status, status, said)
	}
	for _, text := range texts {
		if !strings.Contains(said, text) {
			t.Errorf("the activity says %q, without %q", said, text)
		}
	}
	var found []string
	for _, id := range []string{"i1", "i2", "i3", "i4"} {
		if s.InstanceNamed(id).State == autoscaling.InService {
			found = append(found, id)
		}
	}
	if got := strings.Join(found, ","); got != staying {
		t.Errorf("in service: %q, want %q", got, staying)
	}
}

func TestRemovedInstancesLeaveWhenTheirReplacementsServe(t *testing.T) {
	for name, c := range map[string]struct {
		hosts  []int64
		before string
		most   int32
	}{
		"within the surge":       {nil, "show web", 6},
		"one more on the hosts":  {[]int64{3, 2}, "show web", 5},
		"one more in the quota":  {nil, "quotas instances=5", 5},
		"a surge of less than 1": {nil, "update web max-healthy=101", 5},
		"protected":              {nil, "protect web i1", 6},
	} {
		t.Run(name, func(t *testing.T) {
			s := launchingFirst(c.hosts...)
			s.ExecAll(c.before + "; remove web instances=i1,i2,i3,i4")
			driveWithin(t, s, 4, c.most)
			wantRemoval(t, s, autoscaling.ActivitySuccessful, "")
			if a := s.View().Activity(2); a.LaunchesDone != 4 || a.RemovalsDone != 4 || len(a.Notes) > 0 {
				t.Errorf("%d launched, %d removed, notes %v", a.LaunchesDone, a.RemovalsDone, a.Notes)
			}
		})
	}
}

func TestARemovedInstanceStaysIfItsReplacementFails(t *testing.T) {
	s := launchingFirst()
	s.ExecAll("break error=crashed; remove web instances=i1,i2,i3")
	driveWithin(t, s, 4, 6)
	wantRemoval(t, s, autoscaling.ActivityFailed, "i1,i2,i3,i4", "crashed", "3 instances not removed")

	// The next request waits for the backoff.
	s.ExecAll("mend; remove web instances=i1; drive; advance 1m")
	driveWithin(t, s, 4, 6)
	if got := s.InstanceNamed("i1").State; got != autoscaling.Terminated {
		t.Errorf("after the second request i1 is %s", got)
	}
}

func TestARemovedInstanceStaysIfItsReplacementNeverPassesItsCheck(t *testing.T) {
	s := launchingFirst()
	s.Exec("remove web instances=i1")
	for s.InstanceNamed("i5").Step != autoscaling.StepCheck {
		s.Step()
	}
	s.ExecAll("advance 11m; expire")
	driveWithin(t, s, 4, 5)
	wantRemoval(t, s, autoscaling.ActivityFailed, "i1,i2,i3,i4", "CHECK")
}

func TestARemovalStopsWhenAReplacementEndsAfterItServed(t *testing.T) {
	s := launchingFirst()
	s.ExecAll("update web max-healthy=125; remove web instances=i1,i2,i3,i4")
	for s.InstanceNamed("i5").State != autoscaling.InService {
		s.Step()
	}
	s.ExecAll("gone i5; drive")
	wantRemoval(t, s, autoscaling.ActivityCancelled, "i3,i4", "2 instances not removed", "is unhealthy")
}

func TestARemovalStopsWhenItCannotGoOn(t *testing.T) {
	for meanwhile, c := range map[string]struct{ staying, why string }{
		"remove web instances=i5":     {"i1,i3,i4", "did not enter service"},
		"suspend web TERMINATE":       {"i1,i2,i3,i4", "TERMINATE"},
		"step; step; pause web":       {"i3,i4", "paused"},
		"delete web force":            {"", ""},
		"set-desired web 3; step":     {"i2,i3,i4", "did not enter service"},
		"step; suspend web LAUNCH":    {"i3,i4", "LAUNCH"},
		"step; quotas instances=1000": {"i4", ""},
	} {
		t.Run(meanwhile, func(t *testing.T) {
			s := launchingFirst()
			s.ExecAll("remove web instances=i1,i2,i3; " + meanwhile + "; drive")
			status := autoscaling.ActivityCancelled
			if c.staying == "i4" {
				status = autoscaling.ActivitySuccessful
			}
			wantRemoval(t, s, status, c.staying, c.why)
		})
	}
}

func TestInstancesThatDoNotServeAreRemovedImmediately(t *testing.T) {
	for _, before := range []string{"health web i1 unhealthy", "gone i1", "enter-standby web instances=i1; drive"} {
		s := launchingFirst()
		s.ExecAll(before + "; remove web instances=i1,i2")
		if i1, i2 := s.InstanceNamed("i1"), s.InstanceNamed("i2"); i1.Leaving == 0 || i2.Leaving != 0 {
			t.Errorf("%s: i1 is %s, i2 is %s", before, i1.State, i2.State)
		}
		s.Drive()
		a := s.View().Activity(s.InstanceNamed("i1").Leaving)
		if is := s.Members(); is != "desired 4, in service 4, standby 0, unhealthy 0, registered 4" ||
			a.Status != autoscaling.ActivitySuccessful || a.RemovalsDone != 2 {
			t.Errorf("%s: %s; the activity is %s and removed %d", before, is, a.Status, a.RemovalsDone)
		}
	}
}

func TestWithoutCapacityBesideThemRemovedInstancesLeaveFirstOneAtATime(t *testing.T) {
	for why, begin := range map[string]func() *story.Story{
		"host h1": func() *story.Story { return launchingFirst(2, 2) },
		"quota":   func() *story.Story { s := launchingFirst(); s.Exec("quotas instances=4"); return s },
	} {
		t.Run(why, func(t *testing.T) {
			s := begin()
			s.Exec("remove web instances=i1,i2,i3")
			driveWithin(t, s, 3, 4)
			wantRemoval(t, s, autoscaling.ActivitySuccessful, "i4", "leave before", why)

			s = begin()
			s.ExecAll("break error=crashed; remove web instances=i1,i2,i3")
			driveWithin(t, s, 3, 4)
			wantRemoval(t, s, autoscaling.ActivityPartial, "i2,i3,i4", "crashed", "2 instances not removed")
		})
	}
}

func TestARemovalThatCannotStartIsRefused(t *testing.T) {
	for before, why := range map[string]string{
		"suspend web LAUNCH":         "LAUNCH",
		"remove web instances=i1":    "is starting",
		"remove web instances=i2,i3": "max_healthy_percent",
		"quotas instances=3":         "quota",
	} {
		s := launchingFirst()
		s.Exec(before)
		if got := s.ExecAll("remove web instances=i1"); !strings.Contains(got, "REJECTED") || !strings.Contains(got, why) {
			t.Errorf("after %q: %s", before, got)
		}
		if got := s.ExecAll("remove web instances=i1 decrement"); strings.Contains(got, "REJECTED") {
			t.Errorf("after %q, with decrement: %s", before, got)
		}
	}
}

func TestActivitiesSayWhyInstancesLeaveFirstDespiteMinHealthyPercent(t *testing.T) {
	for script, why := range map[string]string{
		"update web max-healthy=100; remove web instances=i1": "max_healthy_percent is 100",
		"enter-standby web instances=i1":                      "standby and detach",
		"detach web instances=i1":                             "standby and detach",
	} {
		s := launchingFirst()
		s.ExecAll(script + "; drive")
		wantRemoval(t, s, autoscaling.ActivitySuccessful, "i2,i3,i4", "leave before", why)
	}
}

func TestWithTheDefaultMaintenanceRemovedInstancesLeaveImmediately(t *testing.T) {
	s := launchingFirst()
	got := s.ExecAll("update web min-healthy=90 max-healthy=110; remove web instances=i1,i2,i3")
	if !strings.HasSuffix(got, "REMOVE IN_PROGRESS 4 → 4, 3 launched, 3 removed\n") {
		t.Error(got)
	}
}

func TestAWorkerThatWaitsForItsRemovalCannotProtectItself(t *testing.T) {
	s := launchingFirst()
	s.Exec("remove web instances=i1,i2,i3")
	expiry := time.Hour
	err := s.Do(func(tx *fsm.Tx) error {
		_, err := s.Ops.SetInstanceProtection(tx, control.SetInstanceProtectionRequest{
			Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{story.Long("i3")},
			Protected: true, BySelf: true, ExpireAfter: &expiry,
		})
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "is being replaced") {
		t.Errorf("the result is %v", err)
	}
}

// Whatever fails, removals keep the bounds of maintenance and end, and succeed only if all their instances have left.
func TestRemovalsKeepTheServingCapacity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := launchingFirst()
		s.Exec(rapid.SampledFrom([]string{"show web", "quotas instances=5", "update web max-healthy=200"}).Draw(t, "limit"))
		group := s.Group("web")
		for range rapid.IntRange(1, 40).Draw(t, "commands") {
			n := rapid.IntRange(1, 10).Draw(t, "instance")
			s.Exec(rapid.SampledFrom([]string{
				"step", "step", "step", "drive", "advance 1m", "break error=crashed", "mend", "pause web", "resume web",
				fmt.Sprintf("remove web instances=i%x", n), fmt.Sprintf("remove web instances=i%x,i%x,i%x", n, n+1, n+2),
			}).Draw(t, "command"))
			if c := s.View().Counts(group.UID); c.ByState[autoscaling.InService] < 4 || c.Counted > 4+group.Surge() {
				t.Fatalf("%d serve, %d count", c.ByState[autoscaling.InService], c.Counted)
			}
		}
		s.ExecAll("mend; resume web; drive; advance 11m; drive; advance 11m; drive")
		for a := range s.View().Activities(group.UID) {
			if a.Status == autoscaling.ActivityInProgress ||
				a.Status == autoscaling.ActivitySuccessful && len(a.Victims) > 0 && s.View().FindInstance(a.Victims[0].Instance).State.Counted() {
				t.Fatalf("activity %d is %s", a.ID, a.Status)
			}
		}
	})
}

func TestRemovingACanaryOrItsVictim(t *testing.T) {
	for _, which := range []string{"canary", "victim", "both"} {
		t.Run(which, func(t *testing.T) {
			s := launchingFirst()
			s.ExecAll("update web max-healthy=125; update-configuration web ports=80 image=v2")
			s.MustDo(func(tx *fsm.Tx) error {
				_, err := s.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: control.GroupName{Namespace: "default", ID: "web"}})
				return err
			})
			s.Drive()
			canary := s.InstanceNamed("i5")
			if !canary.Canary || canary.State != autoscaling.InService {
				t.Fatalf("i5 is %s, canary: %v", canary.State, canary.Canary)
			}
			victim := story.Short(canary.Replaces)
			named := map[string]string{"canary": "i5", "victim": victim, "both": victim + ",i5"}[which]
			s.Exec("remove web instances=" + named)
			driveWithin(t, s, 4, 5)
			for _, id := range []string{"i5", victim} {
				if got := s.InstanceNamed(id).State; got.Final() != strings.Contains(named, id) {
					t.Errorf("%s is %s", id, got)
				}
			}
			for range 4 {
				s.Exec("advance 1m")
				driveWithin(t, s, 4, 5)
			}
			if r := s.Group("web").Refresh; r.State != autoscaling.RefreshSuccessful {
				t.Errorf("the refresh is %s", r.State)
			}
		})
	}
}

func TestARemovalStopsWhenAResumedReplacementEnds(t *testing.T) {
	s := launchingFirst()
	s.ExecAll("update web max=5 max-healthy=125 warm=1; drive; advance 1m; gone i1; remove web instances=i1,i2,i3,i4")
	for s.InstanceNamed("i5").State != autoscaling.InService {
		s.Step()
	}
	s.ExecAll("gone i5; drive")
	if got := s.InstanceNamed("i3").State; got != autoscaling.InService {
		t.Errorf("the removal went on, and i3 is %s", got)
	}
}
