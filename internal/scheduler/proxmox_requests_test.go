package scheduler

import (
	"maps"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func (f *pveFixture) trackCPU() {
	rule := tracks(50, false)
	rule.TargetTracking.Metric = providerCPU
	f.createRule("web", "cpu", rule)
}

func TestProxmoxMachinesOutsideThePoolCostFewRequests(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.Min = 4 })
		f.serves(g, 4)
		f.trackCPU()
		var deleted, returned *proxmoxtest.VM
		f.With(func(c *pveCluster) {
			deleted = c.Machines()[0]
			returned = c.Machines()[1]
			deleted.Pool = ""
			returned.Pool = ""
		})
		time.Sleep(time.Minute)
		f.wantFewRequests()
		f.With(func(c *pveCluster) {
			delete(c.VMs, deleted.ID)
			returned.Pool = proxmoxtest.Pool
		})
		time.Sleep(3 * time.Minute)
		if f.launched(g) != 5 || f.inState(g, autoscaling.InService) != 4 {
			t.Errorf("want only the deleted machine replaced\n%s", f.dump())
		}
	})
}

func TestProxmoxDeletedMachineOnStandbyCostsFewRequests(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) { s.Min = 2 })
		f.serves(g, 2)
		f.trackCPU()
		id := string(f.instances(g)[0].ID)
		f.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) {
			return f.ops.EnterStandby(tx, control.EnterStandbyRequest{Group: webGroup, Instances: []string{id}})
		})
		time.Sleep(time.Minute)
		f.With(func(c *pveCluster) {
			maps.DeleteFunc(c.VMs, func(_ int, v *proxmoxtest.VM) bool { return v.Config["name"] == "as-"+id })
		})
		time.Sleep(time.Minute)
		f.wantFewRequests()
		f.deleteWeb()
		f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
	})
}
