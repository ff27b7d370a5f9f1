package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func (f *pveFixture) cancelRefresh() {
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.CancelRefresh(tx, control.GroupRequest{Name: webGroup})
		return err
	})
}

func (f *pveFixture) protectAll(g autoscaling.UID, wanted func(*autoscaling.Instance) bool) {
	for _, i := range f.instances(g) {
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeInstance(g, i.ID, func(i *autoscaling.Instance) bool {
				i.Protected = wanted(i)
				return true
			})
			return nil
		})
	}
}

// unprovenEnds end the bake time of three machines without a success, and leave no machine of the old version to replace.
var unprovenEnds = map[string]func(*pveFixture, autoscaling.UID){
	"health checks are suspended": func(f *pveFixture, g autoscaling.UID) {
		f.suspend(g, autoscaling.ProcessHealthCheck)
		f.crashOne()
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
	},
	"the crashed machine is kept and protected": func(f *pveFixture, g autoscaling.UID) {
		f.suspend(g, autoscaling.ProcessReplaceUnhealthy)
		f.crashOne()
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
		f.protectAll(g, func(i *autoscaling.Instance) bool { return i.Stopped })
	},
	"the guests are frozen": func(f *pveFixture, g autoscaling.UID) {
		f.changeNewMachines(freezeGuest)
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
	},
	"the crashed machine's successor has the old version, and is protected": func(f *pveFixture, g autoscaling.UID) {
		f.crashOne()
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
		f.serves(g, 3)
		f.protectAll(g, func(i *autoscaling.Instance) bool { return i.CreateTime >= f.View().Group(g).Refresh.EndTime })
	},
	"it is cancelled": func(f *pveFixture, _ autoscaling.UID) { f.cancelRefresh() },
}

func TestProxmoxRepeatedRefreshTriesABadVersionAgain(t *testing.T) {
	tier.Long(t)
	for name, end := range unprovenEnds {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.bakeAll(3, false)
				end(f, g)
				f.afterEachBoot(2*time.Minute, crashGuest)
				f.refreshWeb()
				f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
				time.Sleep(2 * time.Minute) // for the last timer
			})
		})
	}
}

func TestProxmoxRepeatedRefreshReplacesWhatItsPredecessorHasLeft(t *testing.T) {
	tier.Long(t)
	for name, end := range unprovenEnds {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.bakeAll(3, false)
				end(f, g)
				f.refreshWeb()
				f.wantRefreshToEnd(g, autoscaling.RefreshSuccessful)
				for _, i := range f.instances(g) {
					if !i.Protected && i.CreateTime < f.View().Group(g).Refresh.StartTime {
						t.Errorf("%s is left\n%s", i.ID, f.dump())
					}
				}
			})
		})
	}
}

func TestProxmoxFastRefreshAcceptsWhatItsPredecessorHasLeft(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.bakeAll(1, false)
		f.cancelRefresh()
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, Fast: true})
			return err
		})
		f.wantRefreshAfter(time.Minute, g, autoscaling.RefreshSuccessful)
		if f.launched(g) != 2 {
			t.Errorf("it has launched a machine\n%s", f.dump())
		}
	})
}
