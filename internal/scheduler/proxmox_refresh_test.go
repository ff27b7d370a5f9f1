package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxCanaryPassesOnlyWhileItIsSeenToRun(t *testing.T) {
	for name, test := range map[string]struct {
		mishap func(*pveCluster, *proxmoxtest.VM)
		want   autoscaling.RefreshState
	}{
		"it panics": {func(_ *pveCluster, v *proxmoxtest.VM) { v.Halt = "guest-panicked" }, autoscaling.RefreshRolledBack},
		"it ends while the statistics hang": {func(c *pveCluster, v *proxmoxtest.VM) {
			c.StatisticsHang = true
			v.PowerOff()
		}, autoscaling.RefreshRolledBack},
		"its node is offline": {func(c *pveCluster, v *proxmoxtest.VM) { c.Nodes[v.Node].Offline = true }, autoscaling.RefreshSuccessful},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.group("web", 1, nil)
				f.serves(g, 1)
				f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
					return err
				})
				f.eventually(5*time.Minute, "the canary is watched", func() bool { return f.View().Group(g).RefreshWaitEnd() != 0 })
				time.Sleep(12 * time.Second) // the statistics now show that it runs
				var canary *proxmoxtest.VM
				f.With(func(c *pveCluster) {
					canary = slices.MaxFunc(c.Machines(), func(a, b *proxmoxtest.VM) int { return a.Started.Compare(b.Started) })
					test.mishap(c, canary)
				})
				time.Sleep(5 * time.Minute)
				if f.View().Group(g).Refresh.Promoted {
					t.Fatalf("the canary has passed\n%s", f.dump())
				}
				f.With(func(c *pveCluster) {
					c.StatisticsHang = false
					c.Nodes[canary.Node].Offline = false
				})
				f.eventually(30*time.Minute, string(test.want), func() bool { return f.View().Group(g).Refresh.State == test.want })
			})
		})
	}
}

func TestProxmoxBakeTimeEndsOnlyWhileItsMachineIsSeenToRun(t *testing.T) {
	haltInBackup := func(halt string) func(*pveCluster, *proxmoxtest.VM) {
		return func(c *pveCluster, v *proxmoxtest.VM) {
			c.Backup(v, time.Hour)
			v.Halt = halt
		}
	}
	for name, hide := range map[string]func(*pveCluster, *proxmoxtest.VM){
		"the token is refused":       refuseToken,
		"the token does not see it":  func(c *pveCluster, _ *proxmoxtest.VM) { c.Denied = "VM.Audit" },
		"it ends during a backup":    haltInBackup("shutdown"),
		"it freezes during a backup": haltInBackup("io-error"),
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g := f.group("web", 1, nil)
				f.serves(g, 1)
				f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
					return err
				})
				bakes := func() bool { return f.View().Group(g).Refresh.Is(autoscaling.RefreshBaking) }
				f.eventually(5*time.Minute, "only the new machine is left", func() bool { return bakes() && len(f.instances(g)) == 1 })
				f.With(func(c *pveCluster) { hide(c, c.Machines()[0]) })
				time.Sleep(8 * time.Minute)
				if !bakes() {
					t.Fatalf("the refresh is %s", f.View().Group(g).Refresh.State)
				}
				f.With(func(c *pveCluster) {
					c.Token = proxmoxtest.Token
					c.Denied = ""
					c.Machines()[0].Halt = ""
				})
				f.eventually(2*time.Minute, "it succeeds", func() bool { return f.View().Group(g).Refresh.Is(autoscaling.RefreshSuccessful) })
			})
		})
	}
}

func TestProxmoxBakeTimeDoesNotEndOnAGuestThatFreezesWhileTheStatisticsHang(t *testing.T) {
	for _, changesLeader := range []bool{false, true} {
		onProxmox(t, func(_ *testing.T, f *pveFixture) {
			g := f.group("web", 1, nil)
			f.bakeNewVersion(g)
			time.Sleep(12 * time.Second) // the statistics now show that it runs
			f.With(func(c *pveCluster) {
				c.StatisticsHang = true
				for _, v := range c.Machines() {
					v.Halt = "io-error"
				}
			})
			if changesLeader {
				f.resign()
				time.Sleep(2 * time.Minute)
				f.failOver()
			}
			f.wantRefreshAfter(2*time.Minute, g, autoscaling.RefreshBaking)
			f.With(func(c *pveCluster) {
				for _, v := range c.Machines() {
					v.Halt = ""
				}
			})
			f.wantRefreshAfter(time.Minute, g, autoscaling.RefreshSuccessful)
		})
	}
}

// bakeBehindPool returns the group and its only machine, early in a bake time.
func (f *pveFixture) bakeBehindPool() (g autoscaling.UID, newest *proxmoxtest.VM) {
	g = f.group("web", 1, withPoolAndList)
	f.bakeNewVersion(g)
	f.With(func(c *pveCluster) {
		newest = slices.MaxFunc(c.Machines(), func(a, b *proxmoxtest.VM) int { return a.Started.Compare(b.Started) })
	})
	return g, newest
}

func TestProxmoxBakeTimeOutlastsACheckThatNoticesAFreezeLate(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g, v := f.bakeBehindPool()
		time.Sleep(12 * time.Second)
		f.With(func(*pveCluster) { v.Halt = "io-error" })
		time.Sleep(5 * time.Minute)
		instance := strings.TrimPrefix(v.Config["name"], "as-")
		f.balancer.set(func() { f.balancer.health[instance] = providers.TargetUnhealthy })
		f.wantRefreshAfter(15*time.Minute, g, autoscaling.RefreshRolledBack)
	})
}

func TestProxmoxBakeTimeDoesNotEndOnTheLastCheckOfALostBalancer(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g, v := f.bakeBehindPool()
		f.With(func(c *pveCluster) { cutOffNode(c, v) })
		f.balancer.set(func() { f.balancer.statusErr = providers.Errorf(providers.Unavailable, "no route to host") })
		f.wantRefreshAfter(5*time.Minute, g, autoscaling.RefreshBaking)
		f.balancer.set(func() { f.balancer.statusErr = nil })
		f.wantRefreshAfter(7*time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

func TestProxmoxBakeTimeOutlastsALongTimeWithoutALeader(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 1, nil)
		f.bakeNewVersion(g)
		f.resign()
		time.Sleep(15 * time.Minute)
		f.With(func(c *pveCluster) { c.Token = "another" }) // the first pass precedes the first listing
		f.failOver()
		time.Sleep(time.Second)
		f.With(func(c *pveCluster) { c.Token = proxmoxtest.Token })
		f.wantRefreshAfter(3*time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

func TestProxmoxBakeTimeCoversItsLastSecond(t *testing.T) {
	for name, mishap := range map[string]func(*proxmoxtest.VM){
		"it powers off": (*proxmoxtest.VM).PowerOff,
		"it panics":     func(v *proxmoxtest.VM) { v.Halt = "guest-panicked" },
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, v := f.bakeBehindPool()
				time.Sleep(f.View().Group(g).RefreshWaitEnd().Sub(f.Now()) - time.Second)
				f.With(func(*pveCluster) { mishap(v) })
				time.Sleep(40 * time.Second)
				if f.View().Group(g).Refresh.Is(autoscaling.RefreshSuccessful) {
					t.Fatalf("the refresh has succeeded\n%s", f.dump())
				}
			})
		})
	}
}

func TestProxmoxRefreshFailsIfOneOfThreeNewGuestsPanics(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, nil)
		f.bakeNewVersion(g)
		f.eventually(time.Minute, "only the new machine is left", func() bool { return len(f.instances(g)) == 1 })
		f.setDesired("web", 3)
		f.serves(g, 3)
		f.With(func(c *pveCluster) {
			newest := slices.MaxFunc(c.Machines(), func(a, b *proxmoxtest.VM) int { return a.Started.Compare(b.Started) })
			newest.Halt = "guest-panicked"
		})
		f.wantRefreshToEnd(g, autoscaling.RefreshRolledBack)
		if cause := f.View().Group(g).Refresh.Message().String(); !strings.Contains(cause, "guest-panicked") {
			t.Errorf("the refresh says %q", cause)
		}
	})
}

func TestProxmoxMachineIsUnreachableWhileItsGuestIsNotSeenToRun(t *testing.T) {
	for name, hide := range map[string]func(*pveCluster, *proxmoxtest.VM){
		"its node is offline": cutOffNode,
		"it has ended during a backup": func(c *pveCluster, v *proxmoxtest.VM) {
			c.Backup(v, time.Hour)
			v.Halt = "shutdown"
		},
		"it has left the pool": func(_ *pveCluster, v *proxmoxtest.VM) { v.Pool = "" },
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(_ *testing.T, f *pveFixture) {
				g := f.group("web", 1, nil)
				f.serves(g, 1)
				f.With(func(c *pveCluster) { hide(c, c.Machines()[0]) })
				f.eventually(3*time.Minute, "it is unreachable", func() bool { return f.ops.Platform.IsUnreachable(f.instances(g)[0]) })
			})
		})
	}
}
