package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

func refuseToken(c *pveCluster, _ *proxmoxtest.VM) { c.Token = "another" }

func cutOffNode(c *pveCluster, v *proxmoxtest.VM) { c.Nodes[v.Node].Offline = true }

// launchIntoOutage launches a single-use worker that ignores shutdowns. The outage begins that long after its boot.
func (f *pveFixture) launchIntoOutage(
	check *autoscaling.BusyCheck, delay time.Duration, outage func(*pveCluster, *proxmoxtest.VM),
) *proxmoxtest.VM {
	booted := make(chan *proxmoxtest.VM, 1)
	f.With(func(c *pveCluster) {
		c.OnBoot = func(v *proxmoxtest.VM) {
			c.OnBoot = nil
			v.IsDeaf = true
			if delay == 0 { // before any response tells of the boot
				outage(c, v)
			}
			booted <- v
		}
	})
	f.group("web", 1, func(s *autoscaling.GroupSpec) {
		s.SingleUse = true
		s.MaxInstanceLifetime = time.Hour
		s.MinUptime = new(30 * time.Second)
		s.BusyCheck = check
	})
	v := <-booted
	time.Sleep(delay)
	f.With(func(c *pveCluster) { outage(c, v) })
	return v
}

func TestProxmoxTaskOutlastsAnOutageDuringItsLaunch(t *testing.T) {
	tier.Long(t)
	check := &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
	for name, test := range map[string]struct {
		check     *autoscaling.BusyCheck
		delay     time.Duration
		outage    func(*pveCluster, *proxmoxtest.VM)
		isDeleted bool
	}{
		"token at the boot":             {check: check, outage: refuseToken},
		"token at minUptime":            {check: check, outage: refuseToken, delay: 29 * time.Second},
		"node at the boot":              {check: check, outage: cutOffNode},
		"node at the boot, deletion":    {check: check, outage: cutOffNode, isDeleted: true},
		"unchecked, token at minUptime": {outage: refuseToken, delay: 29 * time.Second},
		"unchecked, node at the boot":   {outage: cutOffNode},
	} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			v := f.launchIntoOutage(test.check, test.delay, test.outage)
			time.Sleep(time.Minute)
			if test.isDeleted {
				f.deleteWeb()
			}
			time.Sleep(20 * time.Minute)
			f.With(func(c *pveCluster) {
				c.Token = proxmoxtest.Token
				c.Nodes[v.Node].Offline = false
			})
			time.Sleep(5 * time.Minute)
			f.With(func(*pveCluster) {
				if !v.Runs() {
					t.Errorf("%s: its task was cut\n%s", name, f.dump())
				}
				v.PowerOff()
			})
			f.eventually(3*time.Minute, name+": it is deleted", func() (isGone bool) {
				f.With(func(c *pveCluster) { isGone = c.VMs[v.ID] == nil })
				return isGone
			})
		})
	}
}

func TestProxmoxLaunchOnALostNodeEndsWithItsLifetime(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.launchIntoOutage(nil, 0, cutOffNode)
		time.Sleep(75 * time.Minute)
		if !strings.Contains(f.story(0), "IN_SERVICE") {
			t.Errorf("it was not replaced\n%s", f.dump())
		}
	})
}

func TestProxmoxWorkerThatNeverBootedHasNothingToFinish(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) {
			for _, node := range c.Nodes {
				node.StartError = "can't lock file"
			}
		})
		f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		})
		time.Sleep(time.Minute)
		f.deleteWeb()
		f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
	})
}

func TestProxmoxCloneOnAFailedNodeIsNotBlamedOnOthers(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.With(func(c *pveCluster) { c.CloneTime = time.Minute })
		g := f.group("web", 1, nil)
		time.Sleep(20 * time.Second)
		f.With(func(c *pveCluster) { cutOffNode(c, c.Machines()[0]) })
		f.serves(g, 1)
		if !strings.Contains(f.story(0), "clone on a node that is offline") {
			t.Errorf("the failure does not name the outage\n%s", f.dump())
		}
	})
}
