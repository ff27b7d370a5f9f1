package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

func TestProxmoxMachineThatEndsJustBeforeItsMinUptimeHasFailed(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) {
			c.OnBoot = func(v *proxmoxtest.VM) {
				time.AfterFunc(28*time.Second, func() { f.With(func(*pveCluster) { v.PowerOff() }) })
			}
		})
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = 24 * time.Hour
			s.MinUptime = new(30 * time.Second)
		})
		time.Sleep(10 * time.Minute)
		if f.launched(g) < 5 || strings.Contains(f.story(0), "IN_SERVICE") {
			t.Errorf("want five or more launches that all fail\n%s", f.dump())
		}
	})
}

func TestProxmoxMachineThatEndsJustBeforeItsLaunchHookHasFailed(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) {
			c.OnBoot = func(v *proxmoxtest.VM) {
				time.AfterFunc(86*time.Second, func() { f.With(func(*pveCluster) { v.PowerOff() }) })
			}
		})
		g := f.group("web", 0, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = time.Hour
			s.MinUptime = new(30 * time.Second)
		})
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
				Parent: webGroup, NewMeta: control.NewMeta{ID: "prepare"},
				Record: autoscaling.LifecycleHook{
					Transition: autoscaling.TransitionLaunching, HeartbeatTimeout: time.Minute, DefaultResult: autoscaling.ResultContinue,
				},
			})
			return err
		})
		f.setDesired("web", 1)
		time.Sleep(12 * time.Minute)
		if f.launched(g) < 4 || strings.Contains(f.story(0), "IN_SERVICE") {
			t.Errorf("want four or more launches that all fail\n%s", f.dump())
		}
	})
}

func TestProxmoxMachineOutlastsARefusedTokenAtTheEndOfItsMinUptime(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.MinUptime = new(30 * time.Second) })
		time.Sleep(25 * time.Second)
		f.With(func(c *pveCluster) { c.Token = "another" })
		time.Sleep(20 * time.Second)
		f.With(func(c *pveCluster) { c.Token = proxmoxtest.Token })
		f.serves(g, 1)
		if f.launched(g) != 1 {
			t.Errorf("it was replaced\n%s", f.dump())
		}
	})
}

func TestProxmoxGuestThatHaltsBeforeItsMinUptimeNeverServes(t *testing.T) {
	tier.Long(t)
	for name, halt := range map[string]func(*pveCluster, *proxmoxtest.VM){"panic": crashGuest, "freeze": freezeGuest} {
		for _, minUptime := range []time.Duration{5 * time.Second, 30 * time.Second} {
			t.Run(name+" before "+minUptime.String(), func(t *testing.T) {
				onProxmox(t, func(t *testing.T, f *pveFixture) {
					f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
					f.afterEachBoot(minUptime-3*time.Second, halt)
					g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.MinUptime = &minUptime })
					time.Sleep(25 * time.Minute)
					if f.launched(g) < 8 || strings.Contains(f.story(0), "IN_SERVICE") {
						t.Errorf("want eight or more launches that all fail\n%s", f.dump())
					}
				})
			})
		}
	}
}
