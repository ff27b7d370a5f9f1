package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// withOutdatedInstance returns a state in which the group has one instance of version 1 and names version 2.
func withOutdatedInstance(t *testing.T, g *autoscaling.Group) *state {
	const app = autoscaling.UID("00000000-0000-7000-8000-0000000000bb")
	st := newState(t)
	i := anInstance(autoscaling.InService, autoscaling.StepNone)
	i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Configuration, s.Version = app, 1 })
	if f := g.Refresh; f != nil {
		f.ID, f.StartTime = 4, start
		f.Source = autoscaling.VersionRef{Configuration: app, Name: "app", Version: 1, Digest: "a"}
		f.Target = autoscaling.VersionRef{Configuration: app, Name: "app", Version: 2, Digest: "b"}
	}
	st.do(t, func(tx *fsm.Tx) {
		tx.PutConfiguration(&autoscaling.Configuration{Meta: autoscaling.Meta{UID: app, Namespace: "default", ID: "app"}, Latest: 2, Default: 1})
		tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: app, Version: 1, Digest: "a"})
		tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: app, Version: 2, Digest: "b"})
		tx.PutGroup(g)
		tx.PutInstance(i)
	})
	return st
}

func TestOutdatedInstancesAreRefreshed(t *testing.T) {
	const want = "asctl group refresh web --wait"
	found := Findings(withOutdatedInstance(t, webGroup()).reader(), "default", start)
	if len(found) != 1 || found[0].Command != want {
		t.Errorf("want %s, got\n%s", want, findingsText(found))
	}
}

func TestARefreshIsExplainedInPlaceOfOutdatedInstances(t *testing.T) {
	const cause = "canary i-2 exited with status 3"
	var all strings.Builder
	for _, c := range []struct {
		refresh  autoscaling.RefreshStatus
		approval bool
	}{
		{refresh: autoscaling.RefreshStatus{State: autoscaling.RefreshCanary, Remaining: 1, WaitTime: start, Progress: "the canary serves"}},
		{refresh: autoscaling.RefreshStatus{State: autoscaling.RefreshCheckpoint, Replaced: 1, Remaining: 1, WaitTime: start}, approval: true},
		{refresh: autoscaling.RefreshStatus{State: autoscaling.RefreshReplacing, Remaining: 1, Skipped: 2, FrozenTime: start}},
		{refresh: autoscaling.RefreshStatus{State: autoscaling.RefreshRollingBack, Cause: cause, Progress: "1 instance leaves"}},
		{refresh: autoscaling.RefreshStatus{State: autoscaling.RefreshRolledBack, Cause: cause, HoldsBack: true, EndTime: start}},
	} {
		g := webGroup()
		g.Refresh, g.Rollout = &c.refresh, new(autoscaling.DefaultRollout())
		g.Rollout.RequireApproval = c.approval
		if c.refresh.HoldsBack {
			message := note.RefreshNotRolledOut("app@1", 4, "app@2", string(c.refresh.State), c.refresh.Cause)
			g.Conditions = []autoscaling.Condition{{Type: autoscaling.ConditionNotRolledOut, Message: message, Time: start}}
		}
		r := withOutdatedInstance(t, g).reader()
		e, found := Group(r, g, start), Findings(r, "default", start)
		sound(t, e)
		if message := c.refresh.Message().String(); len(found) != 1 || !strings.Contains(text(e), message) ||
			!strings.Contains(strings.ToLower(found[0].Problem+found[0].Cause), message) {
			t.Errorf("want one finding, and %q in both:\n%s%s", message, text(e), findingsText(found))
		}
		all.WriteString(text(e) + findingsText(found) + "\n")
	}
	golden(t, "refresh.txt", all.String())
}

func TestTheWatchedGroupsOfARefreshAreExplained(t *testing.T) {
	rise := note.WatchErrors(9, 20, "proxy", 1, 300)
	running := autoscaling.RefreshStatus{
		State: autoscaling.RefreshBaking, WaitTime: start, Progress: note.WatchConfirms(rise),
		Watch: &autoscaling.RefreshWatch{Baselines: []autoscaling.WatchBaseline{{Group: "proxy", Requests: 300, Errors: 1}}},
	}
	warning := note.WatchNotCompared("proxy", note.WatchLacksRequests())
	for want, f := range map[string]autoscaling.RefreshStatus{
		"watches group proxy, where 1 of 300 requests failed": running,
		"cannot watch group admin":                            running,
		"fails unless the errors":                             running,
		"not judged by the responses of proxy":                {State: autoscaling.RefreshSuccessful, EndTime: start, WatchWarning: warning},
	} {
		r := withOutdatedInstance(t, webGroup()).reader()
		g := webGroup()
		g.Refresh = &f
		g.Rollout = &autoscaling.Rollout{Watch: []string{"admin", "proxy"}}
		if got := text(Group(r, g, start)); !strings.Contains(got, want) {
			t.Errorf("want %q:\n%s", want, got)
		}
	}
}

func TestAGroupThatSleepsOrWakesIsNoFinding(t *testing.T) {
	st, g, later := newState(t), webGroup(), start.Add(time.Hour)
	g.Desired, g.Max = 0, 2
	g.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: 30 * time.Second}
	g.WarmPool = &autoscaling.WarmPoolSpec{Size: 3, Mode: autoscaling.ParkPaused}
	g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
	parked := anInstance(autoscaling.Warmed, autoscaling.StepNone)
	parked.Warm = true
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(g)
		tx.PutInstance(parked)
		tx.PutAlarmTask(&autoscaling.AlarmTask{
			Meta: autoscaling.Meta{ID: "cpu-high"}, Group: web, Period: time.Minute, EvaluationPeriods: 3,
			State: autoscaling.AlarmInsufficientData, StateReason: "no data: no instance is in service", StateTime: start,
		})
	})
	if found := Findings(st.reader(), "default", later); len(found) > 0 {
		t.Errorf("asleep:\n%s", findingsText(found))
	}
	e := Group(st.reader(), g, later)
	sound(t, e)
	for _, want := range []string{"0 desired, asleep", "waits up to 30s", "warm pool has 1 of 2 instances in mode PAUSED (max_size 2 limits"} {
		if !strings.Contains(text(e), want) || has(e, Problem) {
			t.Errorf("want %q and no problem:\n%s", want, text(e))
		}
	}

	refused := *g
	st.do(t, func(tx *fsm.Tx) {
		refused.RefusalActivity = tx.NewActivityID()
		tx.PutActivity(&autoscaling.Activity{
			ID: refused.RefusalActivity, Group: web, Kind: autoscaling.ScaleOut, Status: autoscaling.ActivityRejected,
			Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerTraffic}, StartTime: start, EndTime: start,
		})
		tx.PutGroup(&refused)
	})
	if said := text(Group(st.reader(), &refused, later)); !strings.Contains(said, "could not wake it") {
		t.Errorf("after a refused wake:\n%s", said)
	}

	awake, launching := *g, anInstance(autoscaling.Pending, autoscaling.StepStart)
	awake.Desired, launching.ID = 1, "i-00000000000000002"
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(&awake)
		tx.PutInstance(launching)
	})
	if found := Findings(st.reader(), "default", start); len(found) > 0 {
		t.Errorf("waking:\n%s", findingsText(found))
	}
}
