package readiness

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestGraceTimes(t *testing.T) {
	now := autoscaling.TimeOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	ago := func(minutes time.Duration) autoscaling.Time { return now.Add(-minutes * time.Minute) }
	relay := func(reason string) Group {
		return Group{Conditions: []autoscaling.Condition{{Type: autoscaling.ConditionRelayFailing, Reason: reason, Time: ago(1)}}}
	}
	for _, test := range []struct {
		name       string
		group      Group
		doubt      Doubt
		graceStart autoscaling.Time
		want       State
	}{
		{"an old failure", Group{}, Doubt{Code: "HOST_NEEDED", Since: ago(5)}, 0, Failed},
		{"an old failure in a new wait", Group{}, Doubt{Code: "HOST_NEEDED", Since: ago(5)}, now, Waiting},
		{"a new failure in an old wait", Group{}, Doubt{Code: "HOST_NEEDED", Since: now}, ago(5), Waiting},
		{"no time is known", Group{}, Doubt{Code: "STALLED"}, 0, Waiting},
		{"a loop that may have ended", Group{}, Doubt{Code: "CRASH_LOOP", Since: ago(5), LastEnd: ago(3)}, ago(2), Waiting},
		{"a loop that goes on", Group{}, Doubt{Code: "CRASH_LOOP", Since: ago(5), LastEnd: ago(1)}, ago(2), Failed},
		{"another attempt", Group{}, Doubt{Code: "LAUNCH_FAILED", Since: ago(5), IsRetrying: true}, 0, Waiting},
		{"a late host", Group{}, Doubt{Code: "HOST_LATE"}, ago(1), Waiting},
		{"a host that stays late", Group{}, Doubt{Code: "HOST_LATE"}, ago(3), Ready},
		{"a host that lacks names", relay("NAMES_NOT_SET"), Doubt{Code: Growing}, 0, Failed},
		{"a host whose names are late", relay("NAMES_LATE"), Doubt{Code: Growing}, 0, Waiting},
		{"a relay that cannot connect", relay("NO_CONNECTION"), Doubt{Code: Growing}, 0, Failed},
		{"a code without a row", Group{}, Doubt{Code: "NEW"}, 0, Waiting},
		{"a missing rule of a paused group", Group{State: autoscaling.GroupPaused}, RuleDoubt("cpu"), 0, Failed},
	} {
		test.group.Command = func(string, ...string) string { return "" }
		if v := Judge(test.group, []Doubt{test.doubt}, Request{Demand: Version, GraceStart: test.graceStart}, now); v.State != test.want {
			t.Errorf("%s: the verdict is %+v, want state %d", test.name, v, test.want)
		}
	}
}

func TestABrokenPathHoldsNoDeployThatMayMendIt(t *testing.T) {
	now := autoscaling.TimeOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	broken := autoscaling.Condition{
		Type: autoscaling.ConditionRelayFailing, Reason: autoscaling.ReasonNoConnection, Time: now.Add(-time.Hour),
	}
	g := Group{Conditions: []autoscaling.Condition{broken}, Command: func(string, ...string) string { return "" }}
	if v := Judge(g, nil, Request{Demand: Version}, now); !v.IsUsable {
		t.Errorf("its clients may not be deployed: %+v", v)
	}
	g.Deploy = Deploy{Stage: Deploying, Reason: "refresh 1 is REPLACING"}
	if v := Judge(g, nil, Request{Demand: Version}, now); v.State != Waiting {
		t.Errorf("the wait for its own deploy ends: %+v", v)
	}
}
