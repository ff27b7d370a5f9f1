package proxmox

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

// hangQEMUs gives no response to the requests that ask all QEMUs of a node, and counts them.
func (f *fixture) hangQEMUs() (requests *int) {
	requests = new(int)
	f.intercept = func(r *http.Request) (*http.Response, error) {
		if !r.URL.Query().Has("full") {
			return f.API.RoundTrip(r)
		}
		*requests++
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return requests
}

func TestResumedGuestRunsWhileTheStatisticsStillShowItPaused(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		v.Halt = "paused"
		f.idle(1)
		f.With(func(c *cluster) { c.StatisticsHang = true })
		v.Halt = ""
		f.wantListed(providers.MachineRunning)
		f.wantProblem("")
	})
}

func TestQEMUsThatHangDoNotHideTheMachinesOfTheirNode(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(inZone(first, "pve1"))
		ended := f.launch(inZone(second, "pve1"))
		f.idle(1)
		f.With(func(c *cluster) { c.StatisticsHang = true })
		requests := f.hangQEMUs()
		ended.PowerOff()
		f.idle(2)
		f.wantListed(providers.MachineStopped, providers.MachineRunning)
		f.wantProblem("")
		if *requests != 1 {
			f.Errorf("%d requests have waited for the QEMUs, want 1", *requests)
		}
	})
}

func TestGuestIsNotSeenToRunWhileQEMUsAndStatisticsHang(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture){
		"same leader": func(*fixture) {},
		"new leader":  (*fixture).failOver,
	}, func(f *fixture, changeLeader func(*fixture)) {
		f.launch(newSpec(first))
		f.idle(1)
		f.With(func(c *cluster) { c.StatisticsHang = true })
		f.hangQEMUs()
		changeLeader(f)
		sightingAge := func() time.Duration {
			m := f.wantListed(providers.MachineRunning)[0]
			return time.Since(f.Compute.(providers.Sighter).LastSighting(m.ID).Until)
		}
		f.idle(2)
		if age := sightingAge(); age < 2*time.Minute {
			f.Errorf("it was seen to run %s ago, during the hang", age)
		}
		f.intercept = f.API.RoundTrip
		f.idle(5)
		if age := sightingAge(); age > statisticsAge {
			f.Errorf("it was last seen to run %s ago, although QEMU responds again", age)
		}
	})
}

func TestFrozenGuestStaysFrozenWhileQEMUsAndStatisticsHang(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.idle(1)
		f.With(func(c *cluster) { c.StatisticsHang = true })
		v.Halt = "io-error"
		f.idle(1)
		f.hangQEMUs()
		f.wantListed(providers.MachineBuilding)
	})
}
