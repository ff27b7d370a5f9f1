package scheduler

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
	"github.com/asctl/as/test/tier"
)

// wavyTrace has a daily cycle, waves, a fourfold step that saturates a group, and a time without load if idles is set.
func wavyTrace(start autoscaling.Time, length time.Duration, idles bool) (trace simulate.Trace) {
	for at := time.Duration(0); at <= length; at += time.Minute {
		load := 5 + 2*math.Sin(2*math.Pi*at.Hours()/24) + 1.5*math.Sin(at.Minutes()/7)
		switch minute := int(at.Minutes()); {
		case minute >= 100 && minute < 106:
			load *= 4
		case minute >= 130 && minute < 145 && idles:
			load = 0
		}
		trace.Times, trace.Loads = append(trace.Times, start.Add(at)), append(trace.Loads, 100*load)
	}
	return trace
}

// The live group gets the load of each simulated step as a pushed metric, spread over the instances that really serve.
func TestTheLeaderDecidesAsTheSimulatorDoes(t *testing.T) {
	tier.Long(t)
	saturates, limited := tracks(80, true), tracks(70, false)
	saturates.TargetTracking.Ceiling = 100
	limited.Spare, limited.MaxScaleIn = 1, &autoscaling.ScaleInLimit{Count: 2, Window: 3 * time.Minute}
	for name, c := range map[string]struct {
		rules  []autoscaling.Rule
		length time.Duration
	}{
		"predictive":          {[]autoscaling.Rule{saturates}, 26 * time.Hour},
		"limited with window": {[]autoscaling.Rule{limited, keepsWindow("30 * * * *", 10*time.Minute, 14)}, 3 * time.Hour},
		"load":                {[]autoscaling.Rule{followsLoad(90)}, 3 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			// The simulator rounds the launch time of 50 s up to the minute.
			o, bounds := options{limits: hoursOfRules, quick: true}, func(s *autoscaling.GroupSpec) { s.Max = 40 }
			withRules(t, o, 50*time.Second, 0, bounds, func(t *testing.T, f ruled) { agreeWithSimulator(t, f, c.rules, c.length) })
		})
	}
}

func agreeWithSimulator(t *testing.T, f ruled, rules []autoscaling.Rule, length time.Duration) {
	const lead = 2 * time.Minute // in which the first instances are launched
	candidate := simulate.Candidate{Group: f.View().Group(f.web).GroupSpec}
	for n, rule := range rules {
		rule.ID = string(rune('a' + n))
		candidate.Rules = append(candidate.Rules, &rule)
	}
	isTotal := rules[0].Load != nil
	result, err := simulate.Run(wavyTrace(f.Now().Add(lead), length, isTotal), candidate,
		simulate.Options{Capacity: 100, Noise: 0.15, LaunchTime: 50 * time.Second, Series: true})
	if err != nil {
		t.Fatal(err)
	}
	want := result.Series
	f.setDesired("web", want.Serving[0])
	time.Sleep(lead)
	f.lead()
	changes := 0
	for k, load := range want.Load {
		// A total arrives near the end of the step, since it raises desired immediately.
		sampled := 2 * time.Second
		if isTotal {
			sampled = rulePeriod - 500*time.Millisecond
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if f.serving() != want.Serving[k] {
			t.Fatalf("step %d: %d instances serve, and %d in the simulator", k, f.serving(), want.Serving[k])
		}
		value := 100 * load
		if !isTotal {
			if value /= float64(f.serving()); rules[0].TargetTracking.Ceiling > 0 {
				value = min(value, 100)
			}
		}
		time.Sleep(sampled - 2*time.Second)
		f.putSample(f.web, "m", value)
		time.Sleep(rulePeriod - sampled)
		if k == 0 {
			f.resign() // the rules start together
			for _, rule := range candidate.Rules {
				f.createRule("web", rule.ID, *rule)
			}
			f.succeed()
		}
		synctest.Wait()
		if f.desired() != want.Desired[k] {
			t.Fatalf("step %d: desired is %d, and %d in the simulator: %s", k, f.desired(), want.Desired[k], f.status("a").Reason)
		}
		if k > 0 && want.Desired[k] != want.Desired[k-1] {
			changes++
		}
	}
	if changes < 20 {
		t.Errorf("only %d changes were compared", changes)
	}
	t.Logf("%d steps with %d changes", len(want.Load), changes)
}
