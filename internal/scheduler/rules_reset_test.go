package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func (f ruled) resetRule(id string) (refusal error) {
	f.must(func(tx *fsm.Tx) error {
		name := control.ChildName{Namespace: "default", Group: "web", ID: id}
		_, refusal = f.ops.ResetRule(tx, control.ChildRequest{Name: name})
		return nil
	})
	return refusal
}

func TestAResetRuleForgetsUnderThisLeaderAndTheNext(t *testing.T) {
	tier.Long(t)
	for _, failsOver := range []bool{false, true} {
		withRules(t, options{limits: hoursOfRules, quick: true}, 0, 4, nil, func(t *testing.T, f ruled) {
			f.createRule("web", "cpu", tracks(80, true))
			f.serve(200, 16*time.Minute)
			if err := f.resetRule("cpu"); err != nil {
				t.Fatal(err)
			}
			if failsOver {
				f.otherNodeLeads()
			}
			f.serve(200, 5*time.Minute)
			if l := f.View().Learned(f.web, "cpu"); l == nil || l.Observed > autoscaling.Slot {
				t.Errorf("failover %t: five minutes after the reset it has learned %+v", failsOver, l)
			}
		})
	}
}

func TestResetAndTimeZoneAreRefusedWhereTheyCannotAct(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 1, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "cpu", tracks(80, true))
		f.createRule("web", "jobs", followsLoad(10))
		createIn := func(zone string) (refusal error) {
			rule := tracks(80, true)
			rule.TargetTracking.TimeZone = zone
			f.must(func(tx *fsm.Tx) error {
				_, refusal = f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
					Parent: webGroup, NewMeta: control.NewMeta{ID: "local"}, Record: rule,
				})
				return nil
			})
			return refusal
		}
		for want, err := range map[string]error{
			"only target tracking rules learn": f.resetRule("jobs"),
			"not an IANA time zone":            createIn("Berlin"),
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}
