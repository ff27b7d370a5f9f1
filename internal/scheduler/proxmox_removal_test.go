package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxGuestMayFinishAfterASignalThatWasHeldUp(t *testing.T) {
	const maxBusyTime, outage = 5 * time.Minute, 8 * time.Minute
	for name, holdUp := range map[string]func(*pveCluster, *proxmoxtest.VM){
		"backup":        func(c *pveCluster, v *proxmoxtest.VM) { c.Backup(v, outage) },
		"offline node":  func(c *pveCluster, v *proxmoxtest.VM) { c.Nodes[v.Node].Offline = true },
		"expired token": func(c *pveCluster, _ *proxmoxtest.VM) { c.Token = "another" },
	} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
				s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: maxBusyTime}
			})
			f.serves(g, 1)
			var v *proxmoxtest.VM
			f.With(func(c *pveCluster) {
				v = c.Machines()[0]
				v.IsDeaf = true
				holdUp(c, v)
			})
			f.deleteWeb()
			time.Sleep(outage)
			f.With(func(c *pveCluster) {
				c.Nodes[v.Node].Offline = false
				c.Token = proxmoxtest.Token
			})
			time.Sleep(maxBusyTime - time.Second)
			f.With(func(*pveCluster) {
				if !v.Runs() {
					t.Errorf("%s: it was killed less than maxBusyTime after its signal", name)
				}
			})
			f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
		})
	}
}

func TestProxmoxStuckDeletionCostsFewRequests(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		f.serves(f.group("web", 1, nil), 1)
		f.With(func(c *pveCluster) { c.Machines()[0].Config["lock"] = "backup" })
		f.setDesired("web", 0)
		time.Sleep(3 * time.Minute)
		f.With(func(c *pveCluster) { c.Requests = 0 })
		time.Sleep(5 * time.Minute)
		f.With(func(c *pveCluster) {
			if c.Requests > 5*30 { // idle listings, and about one attempt a minute
				f.t.Errorf("%d requests in five minutes", c.Requests)
			}
			delete(c.Machines()[0].Config, "lock")
		})
		f.eventually(90*time.Second, "nothing is left", f.isEmpty)
	})
}

func TestProxmoxBusyMachineMayFinishOnceItsNotesAreBack(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		})
		f.serves(g, 1)
		var notes string
		f.With(func(c *pveCluster) {
			v := c.Machines()[0]
			v.IsDeaf = true
			notes = v.Config["description"]
			v.Config["description"] = "a worker"
		})
		f.deleteWeb()
		time.Sleep(5 * time.Minute)
		f.With(func(c *pveCluster) { c.Machines()[0].Config["description"] = notes })
		time.Sleep(8 * time.Minute)
		if f.isEmpty() {
			t.Fatalf("its task is cut\n%s", f.dump())
		}
		f.With(func(c *pveCluster) { c.Machines()[0].PowerOff() })
		f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
	})
}
