package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func (s *story) crashFinding() (Finding, bool) {
	found := GroupFindings(s.View().Reader, s.Group("web"), s.Now)
	n := slices.IndexFunc(found, func(f Finding) bool { return f.Kind == KindCrashing })
	if n < 0 {
		return Finding{}, false
	}
	return found[n], true
}

// crashAfter ends the instances that have been in service for some time.
func (s *story) crashAfter(uptime time.Duration) {
	for _, i := range slices.Collect(s.View().Instances(s.Group("web").UID)) {
		if i.State == autoscaling.InService && s.Now.Sub(i.StateTime) >= uptime {
			s.endMachine(i, `exit status 1; last output: "KeyError: 'TOKEN'"`)
		}
	}
}

func TestACrashLoopIsOneErrorThatLasts(t *testing.T) {
	s := newSite(t)
	s.want(1)
	const tick = 5 * time.Second
	for passed := time.Duration(0); passed < 5*time.Minute; passed += tick {
		s.crashAfter(15 * time.Second)
		s.Drive()
		f, isFound := s.crashFinding()
		isRight := isFound && f.Severity == Error && strings.Contains(f.Cause, "KeyError")
		if passed > 2*time.Minute && !isRight {
			t.Fatalf("after %s, the finding is %+v", passed, f)
		}
		s.Advance(tick)
	}
	if n := strings.Count(overviewText(s.overview()), "failed in service"); n != 1 {
		t.Error(overviewText(s.overview()))
	}
}

func TestACrashLoopBesideASteadyInstanceIsAWarningThatEnds(t *testing.T) {
	s := newSite(t)
	s.want(2)
	s.Drive()
	s.Advance(time.Hour)
	for n := range minCrashRounds {
		s.endMachine(s.nth(2+n), "exit status 1")
		s.Drive()
		s.Advance(time.Second)
	}
	if f, _ := s.crashFinding(); f.Severity != Warning {
		t.Errorf("the finding is %+v", f)
	}
	s.Advance(crashToldFor)
	if f, isFound := s.crashFinding(); isFound {
		t.Errorf("it stays: %+v", f)
	}
}

func TestInstancesThatEndTogetherAreNoCrashLoop(t *testing.T) {
	s := newSite(t)
	s.want(3)
	s.Drive()
	s.Advance(time.Hour)
	s.crashAfter(0)
	s.Drive()
	if f, isFound := s.crashFinding(); isFound {
		t.Errorf("%+v", f)
	}
}
