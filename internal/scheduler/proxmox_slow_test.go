package scheduler

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// slowAPI delays each request.
type slowAPI struct {
	api   http.RoundTripper
	delay atomic.Int64
}

func (s *slowAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := providers.Pause(r.Context(), time.Duration(s.delay.Load())); err != nil {
		return nil, err
	}
	return s.api.RoundTrip(r)
}

func TestProxmoxRemovesMachinesWhileEachRequestTakesSeconds(t *testing.T) {
	for name, end := range map[string]func(*pveFixture, *proxmoxtest.VM){
		"a scale-in": func(f *pveFixture, _ *proxmoxtest.VM) { f.setDesired("web", 0) },
		"a guest that ignores its shutdown": func(f *pveFixture, v *proxmoxtest.VM) {
			f.With(func(*pveCluster) { v.IsDeaf = true })
			f.setDesired("web", 0)
		},
		"a guest that powers off": func(f *pveFixture, v *proxmoxtest.VM) { f.With(func(*pveCluster) { v.PowerOff() }) },
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				slow := &slowAPI{api: f.API}
				f.transport = slow
				f.failOver()
				f.serves(f.group("web", 1, nil), 1)
				slow.delay.Store(int64(4 * time.Second))
				var v *proxmoxtest.VM
				f.With(func(c *pveCluster) { v = c.Machines()[0] })
				end(f, v)
				time.Sleep(10 * time.Minute)
				f.With(func(c *pveCluster) {
					if c.VMs[v.ID] != nil || c.Seed(v) != nil {
						t.Errorf("the machine or its seed is left\n%s", f.dump())
					}
				})
			})
		})
	}
}
