package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func (f *pveFixture) runningVMs() (running, all int) {
	f.With(func(c *pveCluster) {
		for _, v := range c.Machines() {
			all++
			if v.Runs() {
				running++
			}
		}
	})
	return running, all
}

func TestProxmoxLosesItsLeaderDuringEachCallOfParkingAndResuming(t *testing.T) {
	tier.Long(t)
	for _, fate := range []fate{neverArrives, arrives, arrivesLate} {
		t.Run(string(fate), func(t *testing.T) {
			inAttachWorld(t, "proxmox", func(t *testing.T, w *attachWorld) {
				w.must(func(tx *fsm.Tx) error {
					spec := tx.Group(w.web).GroupSpec
					spec.Max = 1
					spec.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkStopped, Reuse: true}
					_, err := w.ops.UpdateGroup(tx, control.UpdateGroupRequest{Name: webGroup, Spec: spec})
					return err
				})
				n := 1
				for isFatal := true; isFatal; n++ {
					hasDiedParking := w.resizeWithDeath(0, n, fate)
					hasDiedResuming := w.resizeWithDeath(1, n, fate)
					isFatal = hasDiedParking || hasDiedResuming
				}
				if t.Logf("the longer call has %d requests", n-2); n < 10 {
					t.Fail()
				}
				if launched := w.launched(w.web); fate != arrivesLate && launched != 1 {
					t.Errorf("%d instances were launched\n%s", launched, w.dump())
				}
			})
		})
	}
}

// resizeWithDeath parks or resumes the instance, and kills the leader in its nth request about a machine. A late request
// of the previous call arrives after this one, and may cost the machine.
func (w *attachWorld) resizeWithDeath(desired, n int, fate fate) (hasDied bool) {
	w.t.Helper()
	var earlier faultyAPI
	w.change(func() {
		earlier.api, earlier.late = w.api, w.late
		w.late, w.path, w.countdown, w.fate = nil, "/qemu/", n, fate
	})
	isSettled := func() bool {
		w.pass(time.Second)
		running, all := w.pve.runningVMs()
		serving, warmed := w.inState(w.web, autoscaling.InService), w.inState(w.web, autoscaling.Warmed)
		if serving > running && fate != arrivesLate {
			w.t.Fatalf("a stopped machine is in service\n%s", w.dump())
		}
		return serving == desired && warmed == 1-desired && running == desired && all == 1 && len(w.instances(w.web)) == 1
	}
	w.setDesired("web", int32(desired))
	w.eventually(20*time.Minute, "the group has its size", isSettled)
	w.change(func() { hasDied, w.countdown = w.countdown == 0, 0 })
	earlier.deliverLate()
	w.pass(40 * time.Second)
	w.eventually(20*time.Minute, "the group has its size again", isSettled)
	return hasDied
}

func TestProxmoxResumesOnlyWhatFitsTheNode(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 0, func(s *autoscaling.GroupSpec) {
			s.Zones = []autoscaling.Zone{{Name: "pve1"}}
			s.WarmPool = &autoscaling.WarmPoolSpec{Size: 3, Mode: autoscaling.ParkStopped}
		})
		f.waitForPool(g, 0, 3)
		f.With(func(c *pveCluster) { c.Nodes["pve1"].MemoryMiB = 1100 }) // for two machines
		f.setDesired("web", 3)
		for range 120 {
			time.Sleep(time.Second)
			if running, _ := f.runningVMs(); running > 2 {
				t.Fatalf("%d machines run\n%s", running, f.dump())
			}
		}
		for _, i := range f.instances(g) {
			if i.State == autoscaling.InService && !i.Resumed() {
				t.Errorf("%s is a new machine", i.ID)
			}
		}
		if f.inState(g, autoscaling.InService) != 2 || !strings.Contains(f.story(0), "the parked VM") {
			t.Error(f.story(0))
		}
	})
}

func TestProxmoxWarmPoolOutlastsARestartOfItsNodes(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 0, func(s *autoscaling.GroupSpec) {
			s.Max = 2
			s.WarmPool = &autoscaling.WarmPoolSpec{Size: 2, Mode: autoscaling.ParkStopped}
		})
		f.waitForPool(g, 0, 2)
		time.Sleep(5 * time.Minute)
		f.With(func(c *pveCluster) {
			for _, node := range c.Nodes {
				node.Booted = time.Now()
			}
		})
		f.failOver()
		f.wantFewRequests()
		f.setDesired("web", 2)
		f.waitForPool(g, 2, 0)
		f.wantFewRequests()
		if f.launched(g) != 2 {
			t.Error(f.dump())
		}
	})
}

func TestProxmoxRestoredStateNamesParkedMachinesThatItDoesNotKnow(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.resign()
		g := f.group("web", 0, func(s *autoscaling.GroupSpec) {
			s.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkStopped}
		})
		saved := f.View()
		f.failOver()
		f.waitForPool(g, 0, 1)
		unknown := f.instances(g)[0].MachineID
		f.replace(upkeep.Restore(saved))
		f.replace(upkeep.ConfirmRestore(true, f.scheduler.ListHeld(t.Context(), f.View())))
		f.failOver()
		time.Sleep(5 * time.Minute)
		if named := f.unrecorded(); len(named) != 1 || !strings.HasSuffix(named[0], unknown) {
			t.Fatalf("doctor says %q\n%s", named, f.dump())
		}
		f.must(func(tx *fsm.Tx) error {
			return f.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: unknown})
		})
		time.Sleep(5 * time.Minute)
		f.waitForPool(g, 0, 1)
		if running, all := f.runningVMs(); running != 0 || all != 1 {
			t.Errorf("%d of %d machines run\n%s", running, all, f.dump())
		}
	})
}
