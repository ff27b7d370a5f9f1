package scheduler

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

// replaceThroughHook starts a fast refresh of a group of one, whose launch hook passes by itself after two minutes. It returns
// the old machine and its successor, which has just met the outage.
func (f *pveFixture) replaceThroughHook(
	check *autoscaling.BusyCheck, outage func(*pveCluster, *proxmoxtest.VM), changes ...func(*autoscaling.GroupSpec),
) (g autoscaling.UID, old, successor *proxmoxtest.VM) {
	g = f.group("web", 1, func(s *autoscaling.GroupSpec) {
		s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
		s.BusyCheck = check
		for _, change := range changes {
			change(s)
		}
	})
	f.serves(g, 1)
	booted := make(chan *proxmoxtest.VM, 1)
	f.With(func(c *pveCluster) {
		old = c.Machines()[0]
		c.OnBoot = func(v *proxmoxtest.VM) {
			c.OnBoot = nil
			booted <- v
		}
	})
	f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
			Parent: webGroup, NewMeta: control.NewMeta{ID: "prepare"},
			Record: autoscaling.LifecycleHook{
				Transition: autoscaling.TransitionLaunching, HeartbeatTimeout: 2 * time.Minute, DefaultResult: autoscaling.ResultContinue,
			},
		})
		if err == nil {
			_, err = f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, Fast: true})
		}
		return err
	})
	successor = <-booted
	time.Sleep(30 * time.Second)
	f.With(func(c *pveCluster) { outage(c, successor) })
	return g, old, successor
}

func (f *pveFixture) stillRuns(v *proxmoxtest.VM) (runs bool) {
	f.With(func(c *pveCluster) { runs = c.VMs[v.ID] == v && v.Runs() })
	return runs
}

func TestProxmoxMachineEntersServiceOnlyWhileItIsReachable(t *testing.T) {
	for name, outage := range map[string]func(*pveCluster, *proxmoxtest.VM){
		"frozen":     freezeGuest,
		"offline":    cutOffNode,
		"QEMU stays": func(_ *pveCluster, v *proxmoxtest.VM) { v.Halt = "shutdown" },
		"no listing": refuseToken,
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, old, successor := f.replaceThroughHook(nil, outage)
				time.Sleep(3 * time.Minute)
				if !f.stillRuns(old) {
					t.Fatalf("the sound machine has left\n%s", f.dump())
				}
				if why := f.View().Group(g).Refresh.Message().String(); !strings.Contains(why, "frozen or unreachable") {
					t.Errorf("the refresh says %q", why)
				}
				f.With(func(c *pveCluster) {
					successor.Halt = ""
					c.Token = proxmoxtest.Token
					c.Nodes[successor.Node].Offline = false
				})
				f.wantRefreshAfter(2*time.Minute, g, autoscaling.RefreshSuccessful)
				if !f.stillRuns(successor) {
					t.Errorf("the successor was replaced\n%s", f.dump())
				}
			})
		})
	}
}

func TestProxmoxSuccessorWaitsForTheFirstListingOfANewLeader(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, old, successor := f.replaceThroughHook(nil, func(*pveCluster, *proxmoxtest.VM) {})
		f.resign()
		f.With(func(c *pveCluster) { cutOffNode(c, successor) })
		slow := &slowAPI{api: f.API}
		slow.delay.Store(int64(2 * time.Second))
		f.transport = slow
		time.Sleep(89 * time.Second) // the hook has a second left
		f.failOver()
		time.Sleep(3 * time.Minute)
		if !f.stillRuns(old) {
			t.Fatalf("the sound machine has left\n%s", f.dump())
		}
		f.With(func(c *pveCluster) { c.Nodes[successor.Node].Offline = false })
		f.wantRefreshAfter(5*time.Minute, g, autoscaling.RefreshSuccessful) // a slow deletion takes minutes
	})
}

func TestProxmoxSuccessorNeedsASightingAfterItsHook(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		_, old, successor := f.replaceThroughHook(nil, func(*pveCluster, *proxmoxtest.VM) {})
		time.Sleep(87 * time.Second) // the hook has three seconds left
		f.With(func(c *pveCluster) {
			freezeGuest(c, successor)
			refuseToken(c, successor)
		})
		time.Sleep(3 * time.Minute)
		f.With(func(c *pveCluster) { c.Token = proxmoxtest.Token })
		time.Sleep(3 * time.Minute)
		if !f.stillRuns(old) {
			t.Errorf("the sound machine has left\n%s", f.dump())
		}
	})
}

func TestProxmoxPoolVouchesOnlyForASuccessorThatItChecks(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		_, old, _ := f.replaceThroughHook(nil, freezeGuest, withCheckedPool, func(s *autoscaling.GroupSpec) {
			s.Suspended = []autoscaling.Process{autoscaling.ProcessLoadBalancer}
		})
		time.Sleep(5 * time.Minute)
		if !f.stillRuns(old) {
			t.Errorf("the sound machine has left\n%s", f.dump())
		}
	})
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, _, successor := f.replaceThroughHook(nil, refuseToken, withCheckedPool)
		time.Sleep(2 * time.Minute)
		if f.View().Counts(g).Serving != 1 || f.inState(g, autoscaling.PendingProceed) != 0 || !f.stillRuns(successor) {
			t.Errorf("the successor passes its check, and does not serve\n%s", f.dump())
		}
		f.With(func(c *pveCluster) { c.Token = proxmoxtest.Token })
	})
}

func TestProxmoxTaskOutlastsAnOutageAfterItsLaunchHook(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		check := &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		g, old, successor := f.replaceThroughHook(check, func(c *pveCluster, v *proxmoxtest.VM) {
			v.IsDeaf = true
			cutOffNode(c, v)
		})
		f.wantRefreshAfter(15*time.Minute, g, autoscaling.RefreshRolledBack)
		if !f.stillRuns(old) {
			t.Errorf("the sound machine has left\n%s", f.dump())
		}
		f.With(func(c *pveCluster) { c.Nodes[successor.Node].Offline = false })
		time.Sleep(10 * time.Minute)
		if !f.stillRuns(successor) {
			t.Errorf("its task was cut\n%s", f.dump())
		}
	})
}

func TestProxmoxProtectedSuccessorOutlastsAnOutageAfterItsLaunchHook(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, _, successor := f.replaceThroughHook(nil, cutOffNode)
		f.protectSelf(f.instances(g)[1], 2*time.Hour)
		time.Sleep(20 * time.Minute)
		f.With(func(c *pveCluster) { c.Nodes[successor.Node].Offline = false })
		f.wantRefreshAfter(2*time.Minute, g, autoscaling.RefreshSuccessful)
		if !f.stillRuns(successor) {
			t.Errorf("its task was cut\n%s", f.dump())
		}
	})
}

// brokenNode fails the requests to pve1 with its status, once that is set.
type brokenNode struct {
	api    http.RoundTripper
	status atomic.Int32
}

func (b *brokenNode) RoundTrip(r *http.Request) (*http.Response, error) {
	status := int(b.status.Load())
	if status == 0 || !strings.Contains(r.URL.Path, "/nodes/pve1/") {
		return b.api.RoundTrip(r)
	}
	return &http.Response{StatusCode: status, Status: http.StatusText(status), Body: http.NoBody}, nil
}

func TestProxmoxNodeThatOnlyReturnsErrorsIsUnreachable(t *testing.T) {
	for _, status := range []int32{http.StatusInternalServerError, http.StatusUnauthorized} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			node := &brokenNode{api: f.API}
			f.transport = node
			f.failOver()
			g := f.group("web", 1, nil)
			f.serves(g, 1)
			node.status.Store(status)
			f.With(func(c *pveCluster) { c.Machines()[0].PowerOff() })
			for _, leader := range []string{"the same leader", "a new leader"} {
				time.Sleep(3 * time.Minute)
				v := f.View()
				doubts := explain.ProviderDoubts(v.Reader, v.Group(g), f.ops.Platform)
				problems := strings.Join(f.cloud.(providers.ProblemReporter).Problems(), "\n")
				if len(doubts) == 0 || !strings.Contains(problems, "Proxmox node pve1 does not respond") {
					t.Errorf("status %d: %s has the doubts %v, and the problems %q", status, leader, doubts, problems)
				}
				f.failOver()
			}
		})
	}
}
