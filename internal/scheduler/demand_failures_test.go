package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/test/tier"
)

// wakeFailures keep a group from serving for the given time.
var wakeFailures = map[string]func(sleeping, time.Duration){
	"launches fail": func(f sleeping, d time.Duration) {
		cloud := f.cloud.(*simtest.Cloud)
		cloud.SetFault(func(op simtest.Op, _, _ string) error {
			if op == simtest.OpStart {
				return providers.Errorf(providers.Failed, "no database")
			}
			return nil
		})
		time.Sleep(d)
		cloud.SetFault(func(simtest.Op, string, string) error { return nil })
	},
	"instances crash": func(f sleeping, d time.Duration) {
		for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
			f.crash(f.web)
		}
	},
}

func (f sleeping) reportIn(wait time.Duration, d providers.Demand) {
	time.AfterFunc(wait, func() { f.report(d, true) })
}

func (f sleeping) serves() bool { return f.inState(f.web, autoscaling.InService) == 1 }

func TestAHeldRequestGetsALaunchSoonAfterFailures(t *testing.T) {
	tier.Long(t)
	for name, fail := range wakeFailures {
		t.Run(name, func(t *testing.T) {
			withSleeper(t, 0, func(t *testing.T, f sleeping) {
				f.reportIn(time.Second, providers.Demand{Requests: 1, Open: 1, Held: 1})
				fail(f, 200*time.Second)
				if n := f.launched(f.web); n > 200/5+4 {
					t.Errorf("%d launches", n)
				}
				f.eventually(8*time.Second, "it serves", f.serves)
			})
		})
	}
}

func TestAGroupSleepsAgainAfterAFailedWake(t *testing.T) {
	tier.Long(t)
	for name, fail := range wakeFailures {
		t.Run(name, func(t *testing.T) {
			withSleeper(t, 0, func(t *testing.T, f sleeping) {
				f.reportIn(time.Second, providers.Demand{Requests: 1, Open: 1, Held: 1})
				f.reportIn(2*time.Minute, providers.Demand{Requests: 1})
				fail(f, 2*time.Minute+testIdleTime+5*time.Second)
				f.wantAfter(0, 0, "without requests")
				f.report(providers.Demand{Requests: 2, Open: 1, Held: 1}, true)
				f.eventually(8*time.Second, "it serves", f.serves)
			})
		})
	}
}

func TestASlowStartOutlastsTheIdleTimeDespiteEarlierFailures(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		f.changeGroup(func(g *autoscaling.Group) { g.LaunchFailures, g.MinUptime = 2, new(3*testIdleTime) })
		f.report(providers.Demand{Requests: 1, Open: 1, Held: 1}, true)
		f.reportIn(time.Second, providers.Demand{Requests: 1})
		f.eventually(4*testIdleTime, "it serves", f.serves)
		f.wantAfter(testIdleTime/2, 1, "just started")
	})
}
