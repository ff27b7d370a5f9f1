package control_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// steppedGroup has ten warm instances and the rule "steps": -3 from 20 below the threshold, else -1 below it; +1 from
// the threshold, +4 from 20 above it.
func steppedGroup(warmup *time.Duration) *story.Story {
	s := story.After("configuration web; group web min=1 max=30 desired=10 configuration=web cooldown=60s; drive; advance 60s")
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "steps"},
			Record: autoscaling.Rule{Step: &autoscaling.StepRule{
				AdjustmentType: autoscaling.ChangeInCapacity, Warmup: warmup,
				Steps: []autoscaling.RuleStep{
					{UpperBound: new(-20.0), Adjustment: -3},
					{LowerBound: new(-20.0), UpperBound: new(0.0), Adjustment: -1},
					{LowerBound: new(0.0), UpperBound: new(20.0), Adjustment: 1},
					{LowerBound: new(20.0), Adjustment: 4},
				},
			}},
		})
		return err
	})
	return s
}

// stepCase is a script, the desired capacity after it, and a part of its results.
type stepCase struct {
	script  string
	desired int32
	result  string
}

func runStepCases(t *testing.T, s *story.Story, cases []stepCase) {
	t.Helper()
	for _, c := range cases {
		result := s.ExecAll(c.script)
		if is := s.Group("web").Desired; is != c.desired || !strings.Contains(result, c.result) {
			t.Fatalf("%s: desired %d, %q; want %d, %q", c.script, is, result, c.desired, c.result)
		}
	}
}

func TestACallerExecutesAStepRule(t *testing.T) {
	const execute = "execute web/steps threshold=50 metric="
	s := steppedGroup(nil)
	runStepCases(t, s, []stepCase{
		{"execute web/steps", 10, "INVALID_ARGUMENT: metric_value: is required"},
		{"execute web/steps metric=55", 10, "INVALID_ARGUMENT: breach_threshold: is required"},
		{execute + "55", 11, "SCALE_OUT IN_PROGRESS 10 → 11"},
		{execute + "55", 11, "NO_CHANGE: nothing to do: desired 11 covers step 3, with 1 still warming up"},
		{execute + "70", 14, "SCALE_OUT IN_PROGRESS 11 → 14, 3 launched"}, // beside the running activity
		{"drive; advance 45s; " + execute + "70", 14, "with 4 still warming up"},
		{execute + "40", 14, "COOLDOWN: step rules do not scale group web in while capacity warms up: 4 of 14 (again in 15s)"},
		{"advance 15s; " + execute + "40", 13, "SCALE_IN"},
		{"drive; " + execute + "30 honor", 10, "SCALE_IN"}, // steps have started no cooldown
		{"drive; set-desired web 9; drive; " + execute + "55 honor", 9, "COOLDOWN: group web cools down"},
		{"update web scope=ALL; " + execute + "55", 9, "COOLDOWN: group web cools down"},
		{"update web scope=ALARMS; " + execute + "55", 10, "SCALE_OUT"},
		{"update-rule web/steps disabled; " + execute + "30", 10, "SCALE_IN REJECTED"},
	})
}

func TestInstancesWarmUpAsLongAsTheirStepRuleSays(t *testing.T) {
	const execute = "execute web/steps threshold=50 metric="
	runStepCases(t, steppedGroup(new(10*time.Minute)), []stepCase{
		{execute + "55; drive; advance 599s; " + execute + "55", 11, "with 1 still warming up"},
		{"advance 1s; " + execute + "40; drive", 10, ""},
		{"set-desired web 11; drive; advance 60s; " + execute + "40", 10, ""}, // others warm up as the group says
	})
}

func TestAnAlarmPassesItsValueToAStepRule(t *testing.T) {
	s := steppedGroup(nil)
	runStepCases(t, s, []stepCase{
		{"alarm web/high above=70 rules=steps; alarm web/low below=30 rules=steps", 10, ""},
		{"set-desired web 9; drive; report web/high 90", 13, ""}, // in the cooldown
	})
	for a := range s.View().Activities(s.Group("web").UID) {
		if cause := a.Cause.String(); !strings.Contains(cause, "alarm task high requested rule steps: desired 9 → 13") || !strings.Contains(cause, "90 is in step 4") {
			t.Errorf("cause: %s", cause)
		}
		break
	}
	runStepCases(t, s, []stepCase{
		{"drive; advance 60s; report web/high 71", 14, ""},
		{"drive; advance 60s; report web/low 5", 14, ""}, // the other alarm holds it
		{"report web/high 5; report web/low 5 hold", 14, ""},
		{"report web/low 5", 11, ""},
	})
}

func TestTheValueChoosesAmongTheRulesOfAnAlarm(t *testing.T) {
	const rules = "rule web/add CHANGE_IN_CAPACITY 2; rule web/sub CHANGE_IN_CAPACITY -2; " +
		"alarm web/high above=70 rules=steps,add; alarm web/low below=30 rules=sub,steps; "
	for report, desired := range map[string]int32{"high 75": 12, "high 95": 14, "low 25": 9, "low 5": 8} {
		runStepCases(t, steppedGroup(nil), []stepCase{{rules + "report web/" + report, desired, ""}})
	}
}

// Such tasks cannot be created; the state may have one all the same.
func TestTasksCannotExecuteRulesThatNeedMore(t *testing.T) {
	for want, rule := range map[string]autoscaling.Rule{
		"a schedule has no metric value": {Step: &autoscaling.StepRule{Steps: []autoscaling.RuleStep{{LowerBound: new(0.0)}}}},
		"is continuous":                  {Window: &autoscaling.WindowRule{Cron: "0 0 1 1 *", Duration: time.Hour}},
	} {
		s := story.After("configuration web; group web max=5 configuration=web; rule web/r CHANGE_IN_CAPACITY 1; task web/t in=1m rule=r")
		group := s.Group("web").UID
		s.Write(func(tx *fsm.Tx) {
			rule.Meta, rule.Group = tx.Rule(group, "r").Meta, group
			tx.PutRule(&rule)
		})
		s.ExecAll("advance 1m; run web")
		if last := s.View().ScheduledTask(group, "t").LastRun; last == nil || last.Outcome != autoscaling.RunRefused || !strings.Contains(last.Reason.String(), want) {
			t.Errorf("the last run is %+v, want it refused: %s", last, want)
		}
	}
}
