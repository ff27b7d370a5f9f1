package scheduler

import (
	"bytes"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// logBuffer is a log that is read while it is written.
type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

// lines returns the lines that contain about, without their times.
func (b *logBuffer) lines(about string) (found []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for line := range strings.Lines(b.text.String()) {
		if strings.Contains(line, about) {
			_, line, _ = strings.Cut(line, " ")
			found = append(found, strings.TrimSpace(line))
		}
	}
	return found
}

func TestTheLeaderLogsWhatHappensToGroups(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		log := &logBuffer{}
		f := newFixture(t, options{log: log})
		f.configure()
		f.lead()
		defer f.resign()
		synctest.Wait() // the term has begun
		g := f.group("web", 2, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		f.setDesired("web", 1)
		f.eventually(time.Minute, "scaled in", func() bool { return f.idle(g) && f.inState(g, autoscaling.InService) == 1 })
		synctest.Wait()
		want := []string{
			`activity started: group=default/web activity=1 kind=SCALE_OUT from=0 to=2 trigger=MANUAL cause=".+"`,
			`activity ended: group=default/web activity=1 kind=SCALE_OUT status=SUCCESSFUL result=".+"`,
			`activity started: group=default/web activity=2 kind=SCALE_IN from=2 to=1 trigger=MANUAL cause=".+"`,
			`activity ended: group=default/web activity=2 kind=SCALE_IN status=SUCCESSFUL result=".+"`,
		}
		got := log.lines("activity=")
		if len(got) != len(want) {
			t.Fatalf("lines: %q", got)
		}
		for n, pattern := range want {
			if !regexp.MustCompile(pattern).MatchString(got[n]) {
				t.Errorf("line %d is %q, want %q", n, got[n], pattern)
			}
		}
	})
}

// A note is data in the state and a sentence in the log, whatever the log's format.
func TestTheLogInJSONHasSentences(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		log := &logBuffer{}
		f := newFixture(t, options{log: log, json: true})
		f.configure()
		f.lead()
		defer f.resign()
		synctest.Wait() // the term has begun
		g := f.group("web", 1, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.idle(g) && f.inState(g, autoscaling.InService) == 1 })
		synctest.Wait()
		started, ended := log.lines("activity started"), log.lines("activity ended")
		if len(started) != 1 || !strings.Contains(started[0], `"cause":"a caller created group web: desired 0 → 1"`) {
			t.Errorf("started: %q", started)
		}
		if len(ended) != 1 || !strings.Contains(ended[0], `"result":"SCALE_OUT SUCCESSFUL: 1 of 1 launched"`) {
			t.Errorf("ended: %q", ended)
		}
	})
}

func TestGaugesShowGroupsOnTheLeaderOnly(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		g := f.group("web", 2, nil)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		want := map[string]float64{"desired": 2, "min": 0, "max": 10, "in_service": 2, "pending": 0, "unhealthy": 0}
		for name, value := range want {
			if got, ok := f.gauge("autoscaling_group_" + name); !ok || got != value {
				t.Errorf("%s is %v (%t), want %v", name, got, ok, value)
			}
		}
		f.resign()
		if got, ok := f.gauge("autoscaling_group_desired"); ok {
			t.Errorf("a follower shows %v", got)
		}
	})
}

// gauge returns the value of the metric's only series.
func (f *fixture) gauge(name string) (float64, bool) {
	families, err := f.registry.Gather()
	if err != nil {
		f.t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name && len(family.GetMetric()) == 1 {
			return family.GetMetric()[0].GetGauge().GetValue(), true
		}
	}
	return 0, false
}
