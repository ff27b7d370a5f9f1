package v1

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func ruleFromJSON(t *testing.T, text string) *pb.Rule {
	t.Helper()
	m := &pb.Rule{}
	if err := protojson.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestRulesAreShownWithTheirDefaultsAndWithWhatWasGiven(t *testing.T) {
	const jobs = `"metric": {"source": "push", "name": "jobs", "statistic": "AVERAGE"}`
	for _, c := range []struct{ given, shown string }{ // nothing shown: as given
		{`{"targetTracking": {"metric": {"name": "jobs"}, "target": 80}}`,
			`{"enabled": true, "mode": "ACTIVE", "targetTracking": {` + jobs + `, "target": 80, "predictive": true, "headroom": 3, "period": "15s", "scaleInWindow": "60s"}}`},
		{`{"latency": {"objective": "0.3s"}}`,
			`{"enabled": true, "mode": "ACTIVE", "latency": {"objective": "0.3s", "percentile": 95, "headroom": 3}}`},
		{`{"enabled": true, "mode": "OBSERVE", "fromQueue": false,
			"latency": {"objective": "2s", "percentile": 99, "headroom": 0, "timeZone": "Europe/Berlin"}}`, ""},
		{`{"load": {"metric": {"name": "jobs"}, "perInstance": 2}}`,
			`{"enabled": true, "mode": "ACTIVE", "load": {` + jobs + `, "perInstance": 2, "idleAfter": "300s"}}`},
		{`{"maxScaleIn": {"count": 1}, "whenBlind": {}, "window": {"cron": "@daily", "duration": "1s", "capacity": 2}}`,
			`{"enabled": true, "mode": "ACTIVE", "maxScaleIn": {"count": 1, "window": "60s"}, "whenBlind": {"policy": "HOLD", "after": "300s"},
			"window": {"cron": "@daily", "timeZone": "UTC", "duration": "1s", "capacity": 2}}`},
		{`{"enabled": false, "mode": "OBSERVE", "spare": 1, "maxScaleIn": {"percent": 5, "window": "9s"}, "whenBlind": {"policy": "FALLBACK", "capacity": 4, "after": "0s"},
			"targetTracking": {` + jobs + `, "target": 8, "predictive": false, "headroom": 0, "ceiling": 9, "period": "1s", "scaleInWindow": "0s", "disableScaleIn": true,
			"timeZone": "Europe/Berlin"}}`, ""},
		{`{"enabled": true, "mode": "ACTIVE", "load": {` + jobs + `, "perInstance": 0.5, "period": "2s", "scaleInWindow": "3s", "idleAfter": "0s"}}`, ""},
		{`{"enabled": true, "step": {"adjustmentType": "PERCENT_CHANGE_IN_CAPACITY", "minAdjustmentMagnitude": 2, "warmup": "0s",
			"steps": [{"upperBound": 0, "adjustment": 0}, {"lowerBound": 0, "adjustment": 30}]}}`, ""},
	} {
		// The record had another kind, of which nothing must stay.
		record := autoscaling.Rule{Resets: 2, Spare: 7, Simple: &autoscaling.SimpleRule{Cooldown: new(time.Second)}}
		if err := convert.Rule(ruleFromJSON(t, c.given), &record); err != nil {
			t.Fatal(err)
		}
		if record.Resets != 2 {
			t.Errorf("%s: an update counts as a reset", c.given)
		}
		if c.shown == "" {
			c.shown = c.given
		}
		if d := cmp.Diff(ruleFromJSON(t, c.shown), ruleSpec(&record), protocmp.Transform()); d != "" {
			t.Errorf("%s: %s", c.given, d)
		}
	}
}

func TestWhatARecordCannotLackIsRequired(t *testing.T) {
	for given, field := range map[string]string{
		`{"targetTracking": {}}`:                          "target_tracking.target",
		`{"targetTracking": {"target": 1, "ceiling": 0}}`: "target_tracking.ceiling",
		`{"load": {}}`:                                    "load.per_instance",
		`{"window": {"capacity": 1}}`:                     "window.duration",
		`{"window": {"duration": "1s"}}`:                  "window.capacity",
		`{"step": {"steps": [{"adjustment": 0}, {}]}}`:    "step.steps[1].adjustment",
	} {
		err := convert.Rule(ruleFromJSON(t, given), &autoscaling.Rule{})
		if e, ok := errors.AsType[*autoscaling.Error](err); !ok || e.Field != field {
			t.Errorf("%s: got %v, want an error of field %s", given, err, field)
		}
	}
}

func TestAnActivityShowsTheDecisionOfTheRules(t *testing.T) {
	m := activitySummary(emptyReader, &autoscaling.Activity{
		Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerRule},
		Decision: &autoscaling.Decision{Winner: "cpu", Clamp: "MAX_SIZE", Recommendations: []autoscaling.Recommendation{
			{Rule: "cpu", Value: 1, Load: 2, Forecast: 3, Reserve: 4, Capacity: 5},
		}},
	})
	want := &pb.Activity_Decision{Winner: "cpu", Clamp: "MAX_SIZE", Recommendations: []*pb.Activity_Decision_Recommendation{
		{Rule: "cpu", Value: new(1.0), Load: new(2.0), Forecast: new(3.0), Reserve: new(4.0), Recommendation: new(int32(5))},
	}}
	if d := cmp.Diff(want, m.GetDecision(), protocmp.Transform()); d != "" || m.GetTrigger().GetKind() != pb.Activity_Trigger_RULE {
		t.Errorf("trigger %v: %s", m.GetTrigger(), d)
	}
}
