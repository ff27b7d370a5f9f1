package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// ruleStory is a story whose group follows a Scaler.
type ruleStory struct {
	*story
	scaler *scaling.Scaler
	totals map[string]float64 // by rule; the others have no data
}

func (s *ruleStory) RuleStatuses(autoscaling.UID, ...string) []autoscaling.RuleStatus {
	return s.scaler.Statuses()
}

func (s *ruleStory) addRule(id string, rule autoscaling.Rule) {
	s.run(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{Parent: webName, NewMeta: control.NewMeta{ID: id}, Record: rule})
		return err
	})
}

// follow evaluates the rules for a time, and applies what they decide.
func (s *ruleStory) follow(d time.Duration) {
	for range d / autoscaling.DefaultRulePeriod {
		s.Advance(autoscaling.DefaultRulePeriod)
		g := s.Group("web")
		rules := control.ContinuousRules(s.View().Reader, g.UID)
		s.scaler.SetRules(rules)
		fleet := scaling.Fleet{Desired: g.Desired, Min: g.Min, Max: g.Max, LaunchTime: 90 * time.Second}
		to := s.scaler.Step(s.Now, fleet, func(rule *autoscaling.Rule) scaling.Observation {
			total, known := s.totals[rule.ID]
			o := scaling.Observation{Value: total, Serving: float64(g.Desired), Known: known, Why: note.Text("the source is down")}
			if rule.TargetTracking != nil {
				o.Value /= o.Serving
			}
			return o
		})
		if to == g.Desired {
			continue
		}
		change := control.RuleChange{Group: g, Rules: rules, To: to, Decision: s.scaler.Decision()}
		for _, status := range s.scaler.Statuses() {
			if status.Wins {
				change.Reason = status.Reason
			}
		}
		s.Write(func(tx *fsm.Tx) { s.Ops.ApplyRuleChange(tx, change) })
		s.Drive()
	}
}

func (s *ruleStory) findings(evaluations Evaluations) []Finding {
	return RuleFindings(s.View().Reader, s.View().Groups(""), evaluations, s.Now)
}

func (s *ruleStory) tell(title string) {
	e := Group(s.View().Reader, s.Group("web"), s.Now, s.scaler.Statuses()...)
	sound(s.t, e)
	for i := range e.Statements {
		e.Statements[i].Links = nil
	}
	s.out.WriteString("## " + title + "\n\n" + text(e) + findingsText(s.findings(s)) + "\n")
}

func newRuleStory(t *testing.T) *ruleStory {
	s := &ruleStory{story: newStory(t), totals: map[string]float64{"cpu": 330, "queue": 45, "trial": 45}}
	s.scaler = scaling.NewScaler(s.Now)
	s.want(2)
	s.Drive()
	s.addRule("cpu", autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{
		Metric: autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU, Statistic: autoscaling.StatisticAverage},
		Target: 80, Predictive: true, Headroom: 3, Period: autoscaling.DefaultRulePeriod, ScaleInWindow: time.Minute,
	}})
	perInstance := func(n float64) *autoscaling.LoadRule {
		return &autoscaling.LoadRule{
			Metric: autoscaling.Metric{Source: autoscaling.MetricSourcePush, Name: "jobs", Statistic: autoscaling.StatisticAverage}, PerInstance: n, Period: autoscaling.DefaultRulePeriod,
		}
	}
	s.addRule("queue", autoscaling.Rule{Load: perInstance(20), WhenBlind: &autoscaling.BlindPolicy{Policy: autoscaling.BlindFallback, Capacity: 4, After: time.Hour}})
	s.addRule("trial", autoscaling.Rule{Load: perInstance(5), Observes: true})
	s.addRule("old", autoscaling.Rule{Load: perInstance(1), Disabled: true})
	s.addRule("night", autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "0 3 * * *", TimeZone: "UTC", Duration: time.Minute, Capacity: 6}})
	return s
}

func TestStoryOfContinuousRules(t *testing.T) {
	s := newRuleStory(t)
	s.tell("before the first evaluation")
	s.follow(time.Minute)
	s.tell("one rule sets the capacity")
	s.explain("an instance that it launched", 3)

	s.totals = map[string]float64{"cpu": 100, "trial": 45}
	s.follow(10 * time.Minute)
	s.tell("a blind rule prevents scale-in")

	s.totals["queue"] = 500
	s.follow(time.Minute)
	s.tell("at max_size")
	golden(t, "rules.txt", s.out.String())
}

func TestTenMinutesAtMaxSizeAreAFindingUnderAnyLeader(t *testing.T) {
	s := newRuleStory(t)
	s.totals["queue"] = 500
	s.follow(time.Minute)
	held := func(evaluations Evaluations) *Finding {
		all := s.findings(evaluations)
		if i := slices.IndexFunc(all, func(f Finding) bool { return f.Kind == KindHeldAtMax }); i >= 0 {
			return &all[i]
		}
		return nil
	}
	slot := s.Now - s.Now%autoscaling.Time(autoscaling.Slot.Microseconds())
	s.Advance(slot.Add(autoscaling.Slot).Sub(s.Now))
	s.Write(func(tx *fsm.Tx) {
		tx.PutHistorySlot(s.Group("web").UID, autoscaling.HistorySlot{Start: slot, Recommendation: 25, Desired: 10}, 9*time.Minute)
	})
	if f := held(s); f != nil {
		t.Errorf("after 9 minutes: %+v", f)
	}
	s.follow(time.Minute)
	if f := held(s); f == nil || !strings.Contains(f.Problem, "max_size 10 for 10m") || !strings.HasPrefix(f.Cause, "Rule queue recommends 25: load 500") {
		t.Errorf("after 10 minutes: %+v", f)
	}
	if held(nil) == nil {
		t.Error("a node without statuses has no finding")
	}
	s.totals["queue"] = 200
	s.follow(autoscaling.DefaultRulePeriod)
	if f := held(s); f != nil {
		t.Errorf("max_size is enough again: %+v", f)
	}
}

type fixedStatus autoscaling.Recommendation

func (r fixedStatus) RuleStatuses(autoscaling.UID, ...string) []autoscaling.RuleStatus {
	return []autoscaling.RuleStatus{{Recommendation: autoscaling.Recommendation(r), State: autoscaling.RuleHeld}}
}

func TestAReserveThatFillsTheGroupIsNamed(t *testing.T) {
	s := newRuleStory(t)
	s.want(10)
	slot := s.Now - s.Now%autoscaling.Time(autoscaling.Slot.Microseconds())
	s.Write(func(tx *fsm.Tx) {
		tx.PutHistorySlot(s.Group("web").UID, autoscaling.HistorySlot{Start: slot}, time.Hour)
	})
	for _, c := range []struct {
		load, reserve float64
		isNamed       bool
		command       string
	}{{300, 14620, true, "rule reset web/cpu"}, {750, 100, true, "--max"}, {900, 2000, false, "--max"}} {
		all := s.findings(fixedStatus{Rule: "cpu", Load: c.load, Forecast: c.load, Reserve: c.reserve, Capacity: 11})
		if len(all) != 1 {
			t.Fatalf("%+v", all)
		}
		if f := all[0]; strings.Contains(f.Cause, "reserve") != c.isNamed || !strings.Contains(f.Command, c.command) {
			t.Errorf("load %g + reserve %g: %+v", c.load, c.reserve, f)
		}
	}
}
