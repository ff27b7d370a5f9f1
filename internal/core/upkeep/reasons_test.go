package upkeep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/explaintest"
)

// driveChecked drives the story for some minutes, and checks the reasons before each step.
func driveChecked(t *testing.T, s *story.Story, minutes int) {
	t.Helper()
	reasons := explaintest.Reasons{Always: true}
	for minute := range minutes {
		if minute > 0 {
			s.ExecAll("advance 1m")
		}
		for changed := true; changed; changed = s.Step() {
			if err := reasons.Check(s.View().Reader, s.Group("web"), s.Now); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestAKeptInstanceHasTheReasonOfTheDecision(t *testing.T) {
	const sick, old = "; health web i1 unhealthy", "; update web lifetime=30m"
	for script, want := range map[string]struct {
		kind assess.ObstacleKind
		text string
	}{
		"break error=crashed" + sick:                     {assess.ByBackoff, "last error: crashed"},
		"suspend web REPLACE_UNHEALTHY" + sick:           {assess.ByReplaceSuspension, "REPLACE_UNHEALTHY is suspended"},
		"suspend web TERMINATE" + sick:                   {assess.ByTerminateSuspension, "TERMINATE is suspended"},
		"pause web" + sick:                               {assess.ByPause, "is paused"},
		"break error=crashed" + old:                      {assess.ByBackoff, "last error: crashed"},
		"suspend web LAUNCH" + old:                       {assess.ByLaunchSuspension, "LAUNCH is suspended"},
		"suspend web TERMINATE" + old:                    {assess.ByTerminateSuspension, "TERMINATE is suspended"},
		"quotas instances=5; break error=crashed" + sick: {assess.ByBackoff, "last error: crashed"},
	} {
		t.Run(script, func(t *testing.T) {
			s := fourLaunchingFirst(script)
			driveChecked(t, s, 8)
			r, g, i := s.View().Reader, s.Group("web"), s.InstanceNamed("i1")
			if o := upkeep.WhyKept(r, g, s.Now)[i.ID]; !o.Is(want.kind) {
				t.Errorf("the obstacle is %+v", o)
			}
			for _, e := range []explain.Explanation{explain.Instance(r, i, s.Now), explain.Group(r, g, s.Now)} {
				if !strings.Contains(fmt.Sprint(e), want.text) {
					t.Errorf("no %q in %v", want.text, e)
				}
			}
			if cause := keptCause(s); i.Health == autoscaling.HealthUnhealthy && !strings.Contains(cause, want.text) {
				t.Errorf("the cause of UNHEALTHY_KEPT is %q", cause)
			}
		})
	}
}

func keptCause(s *story.Story) string {
	for _, f := range explain.Findings(s.View().Reader, "default", s.Now) {
		if f.Kind == explain.KindUnhealthyKept {
			return f.Cause
		}
	}
	return ""
}

func TestReplacementsThatTakeTurnsAreNoFinding(t *testing.T) {
	for _, script := range []string{"update web max-healthy=125", "quotas instances=5"} {
		s := fourLaunchingFirst(script + "; health web i1 unhealthy; health web i2 unhealthy")
		for changed := true; changed; changed = s.Step() {
			if cause := keptCause(s); cause != "" {
				t.Fatalf("%s: %s", script, cause)
			}
		}
		if n := firstFourInService(s); n != 2 {
			t.Errorf("%s: %d old instances serve", script, n)
		}
	}
}

func TestAShortGroupHasTheReasonOfTheDecision(t *testing.T) {
	const grows = "; update web max=8; set-desired web 8"
	for script, want := range map[string]assess.ObstacleKind{
		"break error=crashed" + grows:                    assess.ByBackoff,
		"quotas instances=6" + grows:                     assess.ByQuota,
		"suspend web LAUNCH; health web i1 unhealthy":    assess.ByLaunchSuspension,
		"update web max=8; set-desired web 8; pause web": assess.ByPause,
	} {
		t.Run(script, func(t *testing.T) {
			s := fourLaunchingFirst(script)
			driveChecked(t, s, 4)
			if o := upkeep.WhyShort(s.View().Reader, s.Group("web"), s.Now); !o.Is(want) {
				t.Errorf("the obstacle is %+v", o)
			}
		})
	}
}

func TestOldInstancesSayWhoseTurnItIs(t *testing.T) {
	s := fourLaunchingFirst("update web max-healthy=125 lifetime=30m")
	for s.View().Counts(s.Group("web").UID).Replacing == 0 && s.Step() {
	}
	found := map[*assess.Obstacle]int{}
	for _, o := range upkeep.WhyKept(s.View().Reader, s.Group("web"), s.Now) {
		found[o]++
	}
	if found[replace.ReplacementUnderWay] != 1 || found[replace.OthersGoFirst] != 3 {
		t.Errorf("the obstacles are %v", found)
	}
}
