package control_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

// A request for the capacity that is there already succeeds, also during a cooldown, and
// leaves nothing behind.
func TestSettingTheDesiredCapacityThatIsThereSucceeds(t *testing.T) {
	s := story.Run("configuration web", "group web min=0 max=9 desired=2 configuration=web scope=ALL", "drive")
	_, before := s.View().LogPosition()
	out := s.ExecAll("set-desired web 2")
	if _, after := s.View().LogPosition(); after != before || !strings.Contains(out, "SUCCESSFUL 2 → 2") {
		t.Errorf("%s, and %d events", out, after-before)
	}
	s.Exec("delete web force")
	if out := s.ExecAll("set-desired web 0"); !strings.Contains(out, "REJECTED 2 → 2, GROUP_DELETING") {
		t.Error(out)
	}
}

// A group that is being deleted cannot be created again before it is gone.
func TestAGroupIsNotCreatedWhileItsNameIsBeingDeleted(t *testing.T) {
	s := story.Run("configuration web", "group web min=0 max=9 desired=2 configuration=web", "drive")
	s.WantRefused(t, "group web max=9", autoscaling.AlreadyExists)
	s.Exec("delete web force")
	s.WantRefused(t, "group web max=9", autoscaling.GroupIsDeleting)
	s.Drive()
	if is := s.Result("group web max=9"); is != "" {
		t.Error(is)
	}
}

// A configuration stays while instances run that were launched from it, and the group
// counts them as outdated until they are replaced.
func TestConfigurationsOfRunningInstancesStay(t *testing.T) {
	s := story.Run("configuration a", "configuration b", "group web min=0 max=9 desired=3 configuration=a", "drive")
	outdated := func(want int32) {
		t.Helper()
		if is := versions.OutdatedCount(s.View().Reader, s.Group("web")); is != want {
			t.Errorf("%d instances are outdated, want %d", is, want)
		}
	}
	outdated(0)
	s.Exec("update web configuration=b")
	outdated(3)
	s.WantRefused(t, "delete-configuration a", autoscaling.InUse)
	s.Exec("set-desired web 1")
	s.Drive()
	outdated(1)
	s.Exec("gone i3")
	s.Exec("gone i2")
	s.Exec("gone i1")
	s.Drive()
	outdated(0)
	if is := s.Result("delete-configuration a"); is != "" {
		t.Error(is)
	}
	s.Exec("update-configuration b ports=81")
	outdated(1)
}

// A cooldown of scope ALL refuses bounds that would move desired, and accepts others.
func TestACooldownForAllRefusesBoundsThatMoveDesired(t *testing.T) {
	s := story.After("configuration web; group web min=1 max=9 desired=2 configuration=web scope=ALL cooldown=60s; drive")
	s.WantRefused(t, "update web min=4", autoscaling.Cooldown)
	s.WantRefused(t, "update web min=0 max=1", autoscaling.Cooldown)
	for _, accepted := range []string{"update web min=2 max=8", "update web min=4"} {
		if is := s.Result(accepted); is != "" {
			t.Errorf("%s: %s", accepted, is)
		}
		s.Exec("advance 60s")
	}
}

// Requests that are refused in turns have one record each.
func TestRefusalsOfSeveralSourcesAreCounted(t *testing.T) {
	s := story.After("configuration web; group web max=9 desired=2 configuration=web; rule web/add CHANGE_IN_CAPACITY 1; " +
		"rule web/sub CHANGE_IN_CAPACITY -1; pause web")
	for range 5 {
		s.ExecAll("execute web/add; execute web/sub")
	}
	var repeats []int32
	g := s.Group("web")
	for a := range s.View().Activities(g.UID) {
		if a.Status == autoscaling.ActivityRejected {
			repeats = append(repeats, a.Repeats)
		}
	}
	if newest := s.View().Activity(g.RefusalActivity); len(repeats) != 2 || repeats[0] != 5 || repeats[1] != 5 || !strings.HasSuffix(newest.Trigger.Rule, "/sub") {
		t.Errorf("%v, the newest of %q", repeats, newest.Trigger.Rule)
	}
}
