package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestASourceThatNamesAServiceIsForItsNamespace(t *testing.T) {
	metric := autoscaling.Metric{Source: "queue", Statistic: autoscaling.StatisticAverage}
	rule := autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: metric, Target: 5, Period: time.Second}}
	for reader, want := range map[string]string{"": "<nil>", "default": "<nil>", "staging": "another namespace"} {
		b := newRuleBook(0)
		b.Ops.Ownership.Sources = map[string]string{"queue": reader}
		for what, err := range map[string]error{"rule": b.put("load", rule), "alarm": b.putAlarm(metric)} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s, with a source for %q: %v, want %q", what, reader, err, want)
			}
		}
	}
}
