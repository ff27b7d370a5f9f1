package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestAlarmsAreEvaluatedAsSamplesArriveButNotMoreOften(t *testing.T) {
	tier.Long(t)
	const seconds = 100
	for every, most := range map[time.Duration]int{
		10 * time.Millisecond:   seconds + 1, // a flood
		990 * time.Millisecond:  seconds + 1,
		1010 * time.Millisecond: seconds + 1,
		10 * time.Second:        seconds + seconds/10 + 1,
		time.Hour:               seconds + 1, // none
	} {
		var p alarmPace
		start := time.Unix(1e9, 0)
		evaluations, fresh := 0, time.Time{}
		see := func(now time.Time, evaluated bool) {
			if evaluated {
				evaluations++
				fresh, p.rests = time.Time{}, false
			}
			if !fresh.IsZero() && now.Sub(fresh) > time.Second {
				t.Fatalf("samples every %s: one is not seen within a second", every)
			}
		}
		for passed := 5 * time.Millisecond; passed < seconds*time.Second; passed += 5 * time.Millisecond {
			now := start.Add(passed)
			if passed%every == 0 {
				if fresh.IsZero() {
					fresh = now
				}
				see(now, p.arrive(now, time.Second))
			}
			if (passed+300*time.Millisecond)%time.Second == 0 {
				see(now, p.tick(now, time.Second))
			}
		}
		if evaluations > most {
			t.Errorf("samples every %s: %d evaluations in %d s, want at most %d", every, evaluations, seconds, most)
		}
	}
}

// TestAlarmsWithoutDataRest looks at the evaluations of an alarm that gets no samples, as a
// leader may have by the thousand.
func TestAlarmsWithoutDataRest(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		g := f.group("web", 0, nil)
		f.ruleAndAlarm("web")
		f.scheduler.Samples.Listen(f.Now())
		time.Sleep(time.Minute) // the whole window is known
		a := newTerm(f.scheduler, providers.Fence{}).alarms
		a.note(f.View(), g)
		ticks := func(n int) (evaluated int) {
			for range n {
				time.Sleep(time.Second)
				groups := a.due()
				evaluated += len(groups)
				if due := a.evaluate(groups); len(due) > 0 {
					a.write(t.Context(), due)
				}
			}
			return evaluated
		}
		if n := ticks(10); n != 2 {
			t.Errorf("evaluated %d times without data: want once to write why, and once more", n)
		}
		a.note(f.View(), g)
		if n := ticks(10); n != 1 {
			t.Errorf("evaluated %d times after a change of the group, want once", n)
		}
		if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "requests", Value: 1}}); err != nil {
			t.Fatal(err)
		}
		groups := a.arrived([]metrics.Arrival{{Group: g, Source: autoscaling.MetricSourcePush}})
		if len(groups) != 1 {
			t.Error("not evaluated when samples arrive")
		}
		a.evaluate(groups)
		if n := ticks(10); n != 10 {
			t.Errorf("evaluated %d times in ten seconds with data: time can change the result", n)
		}
	})
}

func TestBreachScalesOutBeforeTheNextTick(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{limits: Limits{AlarmInterval: 30 * time.Second}})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultCooldown = time.Second })
		f.ruleAndAlarm("web")
		time.Sleep(65 * time.Second) // the window is known, the cooldown over, and a tick 5 s ago
		if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{
			{Metric: "requests", Value: 500, Time: f.Now().Add(-15 * time.Second)}, {Metric: "requests", Value: 500},
		}); err != nil {
			t.Fatal(err)
		}
		f.eventually(50*time.Millisecond, "two more", func() bool { return f.View().Group(g).Desired == 3 })
		if state := f.View().AlarmTask(g, "busy").State; state != autoscaling.AlarmAlarm {
			t.Errorf("the alarm is %s", state)
		}
	})
}
