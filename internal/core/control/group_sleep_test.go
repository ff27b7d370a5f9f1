package control_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// sleepy has the group "web", which scales to zero and has one instance.
type sleepy struct{ *story.Story }

func newSleepy(t *testing.T) sleepy {
	s := sleepy{story.After("configuration web ports=80; group web min=0 max=5 desired=1 configuration=web pools=edge/web cooldown=60s; drive")}
	if err := s.edit(sleepsAfterAMinute); err != nil {
		t.Fatal(err)
	}
	return s
}

func sleepsAfterAMinute(g *autoscaling.GroupSpec) {
	g.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: time.Second}
}

func (s sleepy) edit(change func(*autoscaling.GroupSpec)) error {
	return s.Do(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"}, change))
		return err
	})
}

// sleep and wake return the desired capacity.
func (s sleepy) sleep() int32 {
	s.Write(func(tx *fsm.Tx) { s.Ops.Sleep(tx, s.Group("web").UID, s.Group("web").Generation) })
	return s.Group("web").Desired
}

func (s sleepy) wake() int32 {
	s.Write(func(tx *fsm.Tx) { s.Ops.Wake(tx, s.Group("web").UID) })
	return s.Group("web").Desired
}

func (s sleepy) newest() *autoscaling.Activity {
	for a := range s.View().Activities(s.Group("web").UID) {
		return a
	}
	return nil
}

func TestSleepAndWakePassEveryCooldownAndStartNone(t *testing.T) {
	s := newSleepy(t)
	s.ExecAll("update web scope=ALL; advance 1s")
	until := s.Group("web").CooldownUntil
	if until <= s.Now || s.sleep() != 0 || s.newest().Cause.String() != "group web had no request for 1m0s: desired 1 → 0" {
		t.Fatalf("cooldown until %s: %s", until, s.newest().Cause)
	}
	if s.wake() != 1 { // the instance still drains
		t.Fatal(s.newest().Message)
	}
	woken := s.newest()
	if s.wake(); woken.Trigger.Kind != autoscaling.TriggerTraffic || s.newest().ID != woken.ID {
		t.Errorf("woken by %s, and again in activity %d", woken.Trigger.Kind, s.newest().ID)
	}
	s.Drive()
	if c := s.View().Counts(woken.Group); c.Live != 1 || c.Serving != 1 || s.Group("web").CooldownUntil != until {
		t.Errorf("%s; cooldown until %s, want %s", s.Members(), s.Group("web").CooldownUntil, until)
	}
}

func TestWhatKeepsAnIdleGroupAwake(t *testing.T) {
	for _, script := range []string{
		"update web min=1", "pause web", "protect web i1", "suspend web LAUNCH", "suspend web TERMINATE", "suspend web LOAD_BALANCER",
		"pool edge/web problem=gone",
	} {
		s := newSleepy(t)
		if out := s.ExecAll(script); strings.Contains(out, "! ") || s.sleep() != 1 {
			t.Errorf("%s: %s: %s", script, out, s.Members())
		}
	}
	s := newSleepy(t)
	g := *s.Group("web")
	g.Refresh = &autoscaling.RefreshStatus{State: autoscaling.RefreshBaking}
	if s.Ops.MaySleep(s.View().Reader, &g, s.Now) {
		t.Error("a group may sleep during a refresh")
	}
	s.ExecAll("set-desired web 2")
	if s.Write(func(tx *fsm.Tx) { s.Ops.Sleep(tx, g.UID, g.Generation) }); s.Group("web").Desired != 2 {
		t.Error("a decision from before the change of desired was written")
	}
}

func TestWhatKeepsAGroupAsleep(t *testing.T) {
	for _, script := range []string{"pause web", "update web max=0", "suspend web LAUNCH"} {
		s := newSleepy(t)
		s.sleep()
		if out := s.ExecAll("drive; " + script); strings.Contains(out, "! ") || s.wake() != 0 {
			t.Errorf("%s: %s: %s", script, out, s.Members())
		}
	}
}

func TestAWakeWhoseLaunchFailsIsNotRepeated(t *testing.T) {
	s := newSleepy(t)
	if err := s.edit(func(g *autoscaling.GroupSpec) { g.DesiredMode = autoscaling.DesiredFollows }); err != nil {
		t.Fatal(err)
	}
	s.sleep()
	s.ExecAll("drive; break error=boom")
	for range 20 {
		s.wake()
		s.Drive()
	}
	if g := s.Group("web"); g.Desired != 1 || g.LaunchFailures != 1 {
		t.Errorf("desired %d after %d failed launches, want the backoff after one", g.Desired, g.LaunchFailures)
	}
	if s.ExecAll("mend; advance 10m; drive"); s.View().Counts(s.Group("web").UID).Serving != 1 {
		t.Error(s.Members())
	}
}

func TestRulesNeitherWakeAGroupNorTakeItsLastInstance(t *testing.T) {
	runStepCases(t, newSleepy(t).Story, []stepCase{
		{"rule web/up CHANGE_IN_CAPACITY 2; rule web/down CHANGE_IN_CAPACITY -9; execute web/up", 3, "SCALE_OUT"},
		{"drive; execute web/down", 1, "SCALE_IN IN_PROGRESS 3 → 1"},
		{"drive; execute web/down", 1, "NO_CHANGE: nothing to do: group web keeps a capacity of 1"},
		{"set-desired web 0; drive; advance 60s; execute web/up", 0, "WRONG_STATE: group web is asleep"},
		{"alarm web/high above=70 rules=up; report web/high 80", 0, ""},
		{"task web/rule in=10s rule=up; advance 10s; run web; task-state web/rule", 0, "REFUSED"},
		{"task web/morning in=10s desired=2; advance 10s; run web", 2, ""},
		{"drive; task web/night in=90s desired=0; advance 90s; run web", 0, ""},
	})
}

func TestScaleToZeroNeedsBuiltInBalancers(t *testing.T) {
	s := sleepy{story.After("configuration web ports=80; group web min=0 max=5 configuration=web")}
	s.Platform.Pools["haproxy/web"] = assess.PoolStatus{HasHealthCheck: true, CannotHold: true}
	edge := autoscaling.BalancerRef{Provider: "edge", Pool: "web", Weight: 1}
	other := autoscaling.BalancerRef{Provider: "haproxy", Pool: "web", Weight: 1}
	use := func(want string, balancers ...autoscaling.BalancerRef) {
		t.Helper()
		before := s.Group("web").Revision
		got := ""
		if err := s.edit(func(g *autoscaling.GroupSpec) { sleepsAfterAMinute(g); g.Balancers = balancers }); err != nil {
			got = story.Describe(err)
		}
		isRefused := strings.HasPrefix(got, "INVALID_ARGUMENT: scale_to_zero: ") && s.Group("web").Revision == before
		if isRefused != (want != "") || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%v: %q, want %q", balancers, got, want)
		}
	}
	use("the group has no balancer")
	use("balancer haproxy cannot hold requests", other)
	use("", edge)
	use("balancer haproxy cannot hold requests", edge, other)
	use("the group has no balancer")
}
