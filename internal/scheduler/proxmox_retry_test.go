package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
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

// unprovenEnds end the bake time of three machines without a success.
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
	"the frozen group has grown by an old machine": func(f *pveFixture, g autoscaling.UID) {
		f.changeNewMachines(freezeGuest)
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
		f.setDesired("web", 4)
		f.serves(g, 4)
	},
	"the version was edited and restored": func(f *pveFixture, g autoscaling.UID) {
		f.changeNewMachines(freezeGuest)
		f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
		f.setDesired("web", 4)
		f.serves(g, 4)
		f.editApp(func(t *autoscaling.Template) { t.UserData = "" })
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
	},
	"its rollback has skipped protected machines": func(f *pveFixture, g autoscaling.UID) {
		f.protectAll(g, func(*autoscaling.Instance) bool { return true })
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.RollbackGroup(tx, control.GroupRequest{Name: webGroup})
			return err
		})
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
		f.protectAll(g, func(*autoscaling.Instance) bool { return false })
	},
	"another version has superseded it": func(f *pveFixture, _ autoscaling.UID) {
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#!/bin/sh" })
		f.refreshWeb()
		time.Sleep(20 * time.Second)
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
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

func TestProxmoxRepeatedRefreshHeedsTheAlarmThatFailedItsPredecessor(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.bakeAll(1, false)
		f.alarm("web", "errors", 1, func(a *autoscaling.AlarmTask) {
			a.Rules = nil
			a.FailsRefresh = true
			a.Threshold = 5
			a.Comparison = "GREATER_THAN"
		})
		for range 2 {
			f.push(g, 100, 10*time.Second, 12*time.Minute)
			f.wantRefreshAfter(0, g, autoscaling.RefreshFailed)
			f.refreshWeb()
		}
	})
}

func TestProxmoxRepeatedRefreshDoesNotCompareAVersionWithItself(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, _ := f.bakeBehindPool()
		f.eventually(10*time.Minute, "only the new machine is left", func() bool { return len(f.instances(g)) == 1 })
		f.cancelRefresh()
		baseline := autoscaling.CohortTraffic{Requests: 900}
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(g, func(g *autoscaling.Group) bool {
				g.Refresh = new(*g.Refresh)
				g.Refresh.Traffic.Old = baseline
				return true
			})
			return nil
		})
		f.refreshWeb()
		targets := plan.PoolShares(f.View().Reader, g)[0].Targets
		if got := f.View().Group(g).Refresh.Traffic.Old; got != baseline || targets[0].Cohort != "" {
			t.Errorf("it compares with %+v and the cohort %q", got, targets[0].Cohort)
		}
	})
}

func TestProxmoxRefreshOfAllWatchesTheReplacementsOfItsCanary(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
		g := f.group("web", 2, withBakeTime(6*time.Minute))
		f.serves(g, 2)
		time.Sleep(3 * time.Minute)
		f.afterEachBoot(2*time.Minute, crashGuest)
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, All: true})
			return err
		})
		time.Sleep(25 * time.Second)
		f.changeNewMachines(stopAsRoot)
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
		f.With(func(c *pveCluster) { c.OnBoot = nil })
		time.Sleep(3 * time.Minute) // for the last timer
	})
}

func TestProxmoxRefreshKeepsItsTrialWhenTheLastOldInstanceIsRemoved(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, withBakeTime(6*time.Minute))
		f.serves(g, 1)
		old := []string{string(f.instances(g)[0].ID)}
		f.afterEachBoot(3*time.Minute, crashGuest)
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
		f.setDesired("web", 2)
		f.serves(g, 2)
		f.refreshWeb()
		time.Sleep(20 * time.Second)
		f.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) {
			return f.ops.RemoveInstances(tx, control.RemoveInstancesRequest{Group: webGroup, Instances: old, Decrement: true})
		})
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
		time.Sleep(4 * time.Minute) // for the last timer
	})
}

func TestProxmoxRefreshFailsIfMostMachinesOfItsVersionWereFrozenBefore(t *testing.T) {
	for name, prepare := range map[string]func(*pveFixture) autoscaling.UID{
		"a scale-out has launched them": func(f *pveFixture) autoscaling.UID {
			g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
				withBakeTime(time.Minute)(s)
				s.Rollout.AutoRollback = false
			})
			f.serves(g, 1)
			f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
			f.setDesired("web", 4)
			f.serves(g, 4)
			return g
		},
		"they are protected": func(f *pveFixture) autoscaling.UID {
			g := f.bakeAll(2, false)
			f.cancelRefresh()
			f.protectAll(g, func(*autoscaling.Instance) bool { return true })
			return g
		},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := prepare(f)
				f.changeNewMachines(freezeGuest)
				f.refreshWeb()
				f.wantRefreshToEnd(g, autoscaling.RefreshFailed)
			})
		})
	}
}
