package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// Each story begins in a window of 6, in a group with min_size 1. The rules are evaluated at each "|".
func TestTheCapacityOfAWindowIsReleased(t *testing.T) {
	const end, adds = "advance 2h", "rule web/add CHANGE_IN_CAPACITY 1; alarm web/high source=push rules=add; "
	for steps, want := range map[string]int32{
		"alarm web/page|" + end:                                                             1,
		adds + "report web/high 90|" + end:                                                  7,
		adds + end + "|advance 1m; report web/high 90|report web/high 1":                    2,
		adds + "report web/high 90; drive|" + end + "|report web/high 90|report web/high 1": 1,
		"rule web/sub CHANGE_IN_CAPACITY -1; alarm web/low source=push rules=sub|" + end:    6,
		"task web/cap cron=@daily max=9; task web/sale in=900h desired=2|" + end:            1,
		"task web/day in=1m desired=4; advance 1m; run web|" + end:                          4,
		"new leader|" + end:                                                                1,
		"new leader|" + end + "; set-desired web 5":                                        5,
		"pause web|" + end + "|new leader|resume web":                                      1,
		end + "|advance 1m|set-desired web 6|new leader|advance 1m":                        6,
		"set-desired web 8|advance 1m":                                                     8,
		"set-desired web 8|delete-rule web/day":                                            1,
		"set-desired web 8|update-rule web/day disabled":                                   1,
		end + "|advance 1m|set-desired web 8|delete-rule web/day":                          8,
		"update web max=3|delete-rule web/day":                                             1,
		"pause web|" + end + "|update web max=3|resume web":                                1,
		"delete-rule web/day":                                                              1,
		"pause web; update-rule web/day disabled":                                          1,
		"second window|delete-rule web/day":                                                2,
		"second window|update web min=3; delete-rule web/day|set-desired web 8|advance 1m": 8,
	} {
		s := script.After("configuration web; group web min=1 max=10 desired=1 configuration=web; drive")
		addWindow(s, "day", 6)
		rules := plan.NewRules(s.Now)
		for step := range strings.SplitSeq("advance 1s|drive; advance 10m|"+steps, "|") {
			switch step {
			case "new leader":
				rules = plan.NewRules(s.Now)
				continue
			case "second window":
				addWindow(s, "small", 2)
			default:
				s.ExecAll(step)
			}
			s.Advance(autoscaling.DefaultRulePeriod)
			if c := rules.Evaluate(s.View().Reader, s.Group("web"), s.Now, plan.RuleInputs{Operations: s.Ops}).Change; c != nil {
				s.Write(func(tx *fsm.Tx) { s.Ops.ApplyRuleChange(tx, *c) })
				s.Drive()
			}
		}
		if got := s.Group("web").Desired; got != want {
			t.Errorf("%s: desired is %d, want %d", steps, got, want)
		}
	}
}

// addWindow adds a window that is open for the story's first hour.
func addWindow(s *script.Story, id string, capacity int32) {
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: id},
			Record: autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "0 8 * * *", TimeZone: "UTC", Duration: time.Hour, Capacity: capacity}},
		})
		return err
	})
}
