package proxmox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestShutdownIsOrderlyOnANodeWhoseClockLagsMoreThanItsUptime(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.ClockLead = -2 * time.Hour })
		f.launch(newSpec(first)).PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestPowerFailureIsNoOrderlyEndWithoutItsUsualSigns(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture){
		"the token has lost a right": func(f *fixture) { f.With(func(c *cluster) { c.Denied = "Sys.Audit" }) },
		"the boot has set the clock": func(f *fixture) {
			f.intercept = func(r *http.Request) (*http.Response, error) {
				response, err := f.API.RoundTrip(r)
				if err == nil { // earlier tasks keep their dates
					response.Header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
				}
				return response, err
			}
		},
	}, func(f *fixture, hide func(*fixture)) {
		f.With(func(c *cluster) { c.ClockLead = 10 * time.Minute })
		v := f.launch(newSpec(first))
		time.Sleep(5 * time.Minute)
		v.PowerOff()
		f.With(func(c *cluster) { c.Nodes[v.Node].Booted = time.Now() })
		hide(f)
		f.failOver()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestGuestThatPowersOffDuringABackupDoesNotRun(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		v.Halt = "shutdown"
		f.wantListed(providers.MachineBuilding)
		time.Sleep(time.Minute)
		f.wantListed(providers.MachineBuilding)
		v.PowerOff()
		if m := f.wantListed(providers.MachineStopped)[0]; !m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}

func TestStopByOthersWithTheSameTokenIsNoOrderlyEnd(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		stop := httptest.NewRequest(http.MethodPost, fmt.Sprintf("/api2/json/nodes/%s/qemu/%d/status/stop", v.Node, v.ID), nil)
		stop.Header.Set("Authorization", "PVEAPIToken="+proxmoxtest.Token)
		f.ServeHTTP(httptest.NewRecorder(), stop)
		if m := f.wantListed(providers.MachineStopped)[0]; !m.Interrupted || m.PoweredOff {
			f.Errorf("listed as: %s", m.Message)
		}
	})
}
