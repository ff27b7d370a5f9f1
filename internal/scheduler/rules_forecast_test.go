package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// serveUnevenly gives a predictive rule a shortfall to measure.
func (f ruled) serveUnevenly(minutes int) {
	for n := range minutes {
		f.serve(float64(1000+300*(n%2)), time.Minute)
	}
}

func TestTheForecastIsMadeOnRequestAndReadDuringAnEvaluation(t *testing.T) {
	tier.Long(t)
	bounds := func(s *autoscaling.GroupSpec) { s.Max = 100 }
	withRules(t, options{limits: hoursOfRules, quick: true}, time.Second, 15, bounds, func(t *testing.T, f ruled) {
		f.createRule("web", "a", tracks(80, true))
		f.serveUnevenly(12)
		rules := f.scheduler.current.Load().rules
		if got := rules.forecast(f.web, time.Minute); got != 0 {
			t.Errorf("a forecast of %d was made without a host group", got)
		}
		f.serveUnevenly(2)
		rules.read(f.web, func(*plan.Rules) {
			if got := rules.forecast(f.web, time.Minute); got <= f.desired() {
				t.Errorf("the forecast is %d, want more than the desired %d", got, f.desired())
			}
		})
		time.Sleep(10 * time.Minute)
		if got := rules.forecast(f.web, time.Minute); got != 0 {
			t.Errorf("a blind rule has a forecast of %d", got)
		}
	})
}

// The instances need no host here, so only the forecast can buy one.
func TestAHostGroupBuysForTheLeadersForecast(t *testing.T) {
	tier.Long(t)
	for _, predictive := range []bool{true, false} {
		withRules(t, options{limits: hoursOfRules, quick: true}, time.Second, 0, nil, func(t *testing.T, f ruled) {
			sized := func(id string, size int32) func(*autoscaling.GroupSpec) {
				f.must(func(tx *fsm.Tx) error {
					_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
						Namespace: "default", NewMeta: control.NewMeta{ID: id},
						Template: autoscaling.Template{Provider: "sim", CPUMillis: size, MemoryMiB: size},
					})
					return err
				})
				return func(s *autoscaling.GroupSpec) { s.Max, s.Configuration.ID = 100, id }
			}
			f.web = f.group("api", 15, sized("small", 100))
			f.createRule("api", "a", tracks(80, predictive))
			f.serveUnevenly(12)
			hosts := ruled{f.fixture, f.group("hosts", 0, sized("large", 8000))}
			hosts.changeGroup(func(g *autoscaling.Group) { g.HostGroup = &autoscaling.HostGroup{Provider: "sim"} })
			f.serveUnevenly(2)
			bought := hosts.countActivities(func(a *autoscaling.Activity) bool {
				return strings.Contains(a.Cause.String(), "expected to grow")
			})
			if (bought > 0) != predictive {
				t.Errorf("predictive is %t, and hosts were bought ahead %d times", predictive, bought)
			}
		})
	}
}
