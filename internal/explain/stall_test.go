package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

const (
	twoWorkers = "configuration web; group web min=1 max=10 desired=2 configuration=web; drive; advance 10m; "
	twoAlarms  = "rule web/add CHANGE_IN_CAPACITY 1; rule web/sub CHANGE_IN_CAPACITY -1; " +
		"alarm web/high rules=add; alarm web/low below=10 rules=sub; report web/high 50; report web/low 50; "
)

// wantFinding checks that doctor has a finding with all the parts, and explain its cause. Without parts, doctor has no warning.
func wantFinding(t *testing.T, s *script.Story, statuses []autoscaling.RuleStatus, parts ...string) {
	t.Helper()
	r, g := s.View().Reader, s.Group("web")
	found := append(GroupFindings(r, g, s.Now), RuleFindings(r, r.Groups(""), fixedStatuses(statuses), s.Now)...)
	if len(parts) == 0 {
		if slices.ContainsFunc(found, func(f Finding) bool { return f.Severity > Notice }) {
			t.Errorf("a false alarm:\n%s", findingsText(found))
		}
		return
	}
	e := Group(r, g, s.Now, statuses...)
	e.AddFindings(g, found)
	for _, f := range found {
		lacks := func(part string) bool { return !strings.Contains(findingsText([]Finding{f}), part) }
		if !slices.ContainsFunc(parts, lacks) && strings.Contains(strings.ToLower(overviewText(e)), strings.ToLower(f.Cause)) {
			return
		}
	}
	t.Errorf("want %q in:\n%s%s", parts, findingsText(found), overviewText(e))
}

func TestWhatHoldsAGroupIsTold(t *testing.T) {
	const (
		out, in = "WARNING SCALE_OUT_HELD", "WARNING SCALE_IN_HELD"
		high    = "report web/high 90; advance 5m; report web/high 90"
		missed  = "task web/day in=1m min=6; advance 20m; run web"
		minima  = "task web/day in=1m min=4; task web/night in=1h min=1; advance 1m; run web; drive; advance 59m; run web; advance 5m"
		standby = "update web min=2 max=2; enter-standby web instances=i1; drive"
	)
	for _, c := range [][]string{
		{twoAlarms + "pause web; " + high, out, "paused", "asctl group resume web"},
		{twoAlarms + "pause web; " + high + "; resume web"},
		{twoAlarms + "update web max=2; pause web; " + high},
		{twoAlarms + "suspend web LAUNCH; " + high, out, "resume-processes web LAUNCH"},
		{twoAlarms + "suspend web TERMINATE; report web/low 1; advance 5m", in, "resume-processes web TERMINATE"},
		{twoAlarms + "report web/high 90; advance 2m; drive; advance 299s; report web/high 90"},
		{twoAlarms + "report web/low 1; drive; report web/low 90; report web/high 90", "NOTICE SCALE_OUT_HELD", "SCALE_IN", "group resume web"},
		{twoAlarms + "update web cooldown=1h; report web/low 1; drive; report web/low 90; " + high, out, "cools down", "group resume web"},
		{twoAlarms + "set-desired web 10; drive; report web/high 90; task web/day in=1m desired=4; advance 1m; run web",
			"WARNING TASK_AGAINST_ALARM", "set-desired web 10"},
		{twoAlarms + "pause web; task web/day in=1m rule=add; advance 6m; run web", out, "task day", "group resume web"},
		{twoAlarms + "pause web; task web/day in=1m rule=add; advance 1m; run web; advance 11m; run web",
			"WARNING TASK_NOT_RUN", "EXPIRED", "rule execute web/add"},
		{missed, "WARNING TASK_NOT_RUN", "MISSED", "group update web --min 6"},
		{"task web/day in=1m desired=6; advance 20m; run web; update web max=3", "WARNING TASK_NOT_RUN", "--desired 3"},
		{missed + "; update web max=3", "WARNING TASK_NOT_RUN", "--min 3"},
		{missed + "; update web min=8; drive"},
		{missed + "; update web min=4; drive"},
		{missed + "; update web min=6; drive"},
		{missed + "; task web/night in=1m min=1; advance 1m; run web"},
		{"task web/old in=-8760h min=6"},
		{minima, in, "stays at 4", "set-desired web 1"},
		{minima + "; set-desired web 3; set-desired web 4; drive; advance 1h"},
		{minima + "; delete-task web/day; task web/early in=23h min=4", in, "stays at 4", "set-desired web 1"},
		{twoAlarms + minima},
		{"pause web; advance 1h"},
		{"pause web; update web desired=4; advance 5m", out, "group resume web"},
		{"pause web; update web desired=1; advance 5m", in, "group resume web"},
		{"set-desired web 3; step; advance 1m"},
		{"set-desired web 3; step; advance 5m", out, "instance remove web/i-"},
		{"hook web/ready LAUNCHING; set-desired web 3; drive; advance 5m", out, "hook complete web"},
		{"quotas instances=2; set-desired web 3; advance 5m", "WARNING", "--quota instances=N"},
		{standby},
		{standby + "; exit-standby web instances=i1", "WARNING STANDBY_CANNOT_RETURN", "--max 3"},
	} {
		t.Run(strings.TrimPrefix(c[0], twoAlarms), func(t *testing.T) {
			s := script.After(strings.TrimSuffix(twoWorkers, "; "))
			t.Log(s.ExecAll(c[0]))
			wantFinding(t, s, nil, c[1:]...)
		})
	}
}

func TestAHeldRuleIsTold(t *testing.T) {
	s := script.After(twoWorkers + "pause web")
	s.Write(func(tx *fsm.Tx) {
		tx.PutRule(&autoscaling.Rule{Meta: autoscaling.Meta{ID: "queue"}, Group: s.Group("web").UID, Load: &autoscaling.LoadRule{}})
	})
	held := func(capacity int32, d time.Duration, why note.Note) []autoscaling.RuleStatus {
		return []autoscaling.RuleStatus{{
			Recommendation: autoscaling.Recommendation{Rule: "queue", Capacity: capacity}, State: autoscaling.RuleHeld,
			Wins: true, Since: s.Now.Add(-d), Reason: note.RecommendationHeld("load", 2, why),
		}}
	}
	wantFinding(t, s, held(6, stallPatience, note.GroupPaused("web")), "WARNING SCALE_OUT_HELD", "group resume web")
	wantFinding(t, s, held(0, stallPatience, note.AlarmCannotTell("high", "down")), "WARNING SCALE_IN_HELD", "set-desired web 1")
	wantFinding(t, s, held(6, time.Minute, note.GroupPaused("web")))
	wantFinding(t, s, held(0, time.Hour, note.AlarmWantsMore("high")))
}

func TestARefreshThatDoesNotAdvanceIsTold(t *testing.T) {
	for progress, want := range map[note.Note][]string{
		note.RefreshWaitsForProtection(script.Long("i1")):          {"WARNING REFRESH_HELD", "remove web/" + script.Long("i1"), "cancel-refresh", "busyCheck", "`instance unprotect` can cut"},
		note.TheProcessIsSuspended("REFRESH"):                      {"WARNING REFRESH_HELD", "resume-processes web REFRESH"},
		note.RefreshWaitsForRoom(note.RefreshLacksSurge(100, 100)): {"WARNING REFRESH_HELD", "--max 11"},
		note.RefreshWaitsForClients():                              nil,
	} {
		s := script.After(twoWorkers + "drive")
		deployImage(s, "next")
		s.Write(func(tx *fsm.Tx) {
			g := *s.Group("web")
			g.Refresh = new(*g.Refresh)
			g.Refresh.Progress = progress
			tx.PutGroup(&g)
			protectForTask(tx, g.UID, "i1")
		})
		wantFinding(t, s, nil)
		s.Advance(stallPatience)
		wantFinding(t, s, nil, want...)
	}
}

func protectForTask(tx *fsm.Tx, group autoscaling.UID, id string) {
	tx.ChangeInstance(group, autoscaling.InstanceID(script.Long(id)), func(i *autoscaling.Instance) bool {
		i.ProtectSelf(tx.Now().Add(time.Hour))
		return true
	})
}

func deployImage(s *script.Story, image string) {
	s.Write(func(tx *fsm.Tx) {
		g := *s.Group("web")
		g.Rollout = new(autoscaling.DefaultRollout())
		g.Rollout.OnChange = true
		tx.PutGroup(&g)
	})
	s.ExecAll("update-configuration web image=" + image)
}

func TestABrokenDeployAtSizeZeroOffersTheRollbackIfNoneFollowsByItself(t *testing.T) {
	s := script.After("configuration web; group web max=10 configuration=web")
	deployImage(s, "broken")
	s.Write(func(tx *fsm.Tx) {
		g := *s.Group("web")
		g.SetTrial(autoscaling.TrialReports) // as in a group with data
		tx.PutGroup(&g)
	})
	s.LaunchFails = func(*autoscaling.Instance) string { return "exit status 1" }
	s.ExecAll("set-desired web 1; drive")
	wantFinding(t, s, nil, "asctl group rollback web")
}

func TestAFailedLaunchIsToldBehindALaterOneThatWorked(t *testing.T) {
	s := script.After(twoWorkers + "hook web/up LAUNCHING timeout=10m default=ABANDON; set-desired web 3; drive; " +
		"set-desired web 4; drive; complete web CONTINUE instance=i4 hook=up; drive; advance 10m; drive; advance 10s; drive")
	wantFinding(t, s, nil, "WARNING SCALE_OUT_HELD")
}

func TestARefreshNamesTheQuotaThatAStandbyFills(t *testing.T) {
	s := script.After("configuration web; group web max=2 desired=1 configuration=web; drive; " +
		"quotas instances=1; enter-standby web instances=i1; drive")
	deployImage(s, "next")
	s.ExecAll("drive; advance 6m; drive")
	wantFinding(t, s, nil, "WARNING REFRESH_HELD", "--quota instances=N")
}

func TestAHeldAlarmIsToldDuringADeployOfWorkers(t *testing.T) {
	s := script.After(twoWorkers + twoAlarms + "update web min=0 cooldown=1h; report web/low 1; drive; advance 6m; report web/low 1")
	wantFinding(t, s, nil, "WARNING SCALE_IN_HELD", "cools down")
	s.Write(func(tx *fsm.Tx) {
		g := *s.Group("web")
		g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy"}
		tx.PutGroup(&g)
	})
	deployImage(s, "next")
	wantFinding(t, s, nil, "WARNING SCALE_IN_HELD", "cools down")
}
