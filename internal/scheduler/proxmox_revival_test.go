package scheduler

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func withCheckedPool(s *autoscaling.GroupSpec) {
	withPoolAndList(s)
	s.HealthCheck.Types = append(s.HealthCheck.Types, autoscaling.HealthBalancer)
}

func (f *pveFixture) setHealth(v *proxmoxtest.VM, health providers.TargetHealth) {
	var id string
	f.With(func(*pveCluster) { id = strings.TrimPrefix(v.Config["name"], "as-") })
	f.balancer.set(func() { f.balancer.health[id] = health })
}

// shutDownForWork pauses a group of one, and returns its machine once the state has its end.
func (f *pveFixture) shutDownForWork(spec func(*autoscaling.GroupSpec)) (g autoscaling.UID, v *proxmoxtest.VM) {
	g = f.group("web", 1, spec)
	f.serves(g, 1)
	return g, f.shutDown(g)
}

func (f *pveFixture) pauseWeb() {
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.PauseGroup(tx, control.GroupRequest{Name: webGroup})
		return err
	})
}

func (f *pveFixture) shutDown(g autoscaling.UID) (v *proxmoxtest.VM) {
	f.pauseWeb()
	f.With(func(c *pveCluster) {
		v = c.Machines()[0]
		c.AsRoot("qmshutdown", v)
	})
	f.eventually(5*time.Minute, "the state has the end", func() bool { return f.instances(g)[0].Stopped })
	f.setHealth(v, providers.TargetUnhealthy)
	time.Sleep(time.Minute)
	return v
}

func (f *pveFixture) startAgain(v *proxmoxtest.VM) {
	f.With(func(c *pveCluster) {
		v.Started = time.Now()
		c.RootTask("qmstart", v, "OK")
	})
}

func (f *pveFixture) resumeWeb() {
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.ResumeGroup(tx, control.GroupRequest{Name: webGroup})
		return err
	})
}

func (f *pveFixture) isReady(g autoscaling.UID) bool {
	v := f.View()
	return len(explain.Doubts(v.Reader, v.Group(g), v.Group(g).Desired, f.Now(), nil)) == 0
}

func TestProxmoxMachineHasTheTimeOfALaunchToComeBackAfterAResume(t *testing.T) {
	for name, delay := range map[string]func(*pveCluster, *proxmoxtest.VM){
		"it boots":               func(*pveCluster, *proxmoxtest.VM) {},
		"it reboots":             func(c *pveCluster, v *proxmoxtest.VM) { c.Reboot(v, 10*time.Second) },
		"it is frozen":           freezeGuest,
		"its node is offline":    cutOffNode,
		"Proxmox does not serve": refuseToken,
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, v := f.shutDownForWork(withCheckedPool)
				f.startAgain(v)
				f.With(func(c *pveCluster) { delay(c, v) })
				f.resumeWeb()
				for range 30 {
					if f.isReady(g) {
						t.Fatalf("the group is ready\n%s", f.dump())
					}
					time.Sleep(10 * time.Second)
				}
				f.With(func(c *pveCluster) {
					v.Halt = ""
					c.Token = proxmoxtest.Token
					c.Nodes[v.Node].Offline = false
				})
				f.setHealth(v, providers.TargetHealthy)
				time.Sleep(15 * time.Minute)
				if !f.stillRuns(v) || !f.isReady(g) || f.launched(g) != 1 {
					t.Fatalf("the machine does not serve\n%s", f.dump())
				}
			})
		})
	}
}

func TestProxmoxOutageDoesNotUseUpTheTimeToComeBack(t *testing.T) {
	for name, outage := range map[string]func(*pveFixture, *proxmoxtest.VM){
		"no leader": func(f *pveFixture, _ *proxmoxtest.VM) {
			f.resign()
			time.Sleep(20 * time.Minute)
			for postpone := range upkeep.PostponeWaits(f.View().Reader, 20*time.Minute) { // as a new leader's node does
				f.must(func(tx *fsm.Tx) error {
					postpone(tx)
					return nil
				})
			}
			f.failOver()
		},
		"no listing": func(f *pveFixture, v *proxmoxtest.VM) {
			f.With(func(c *pveCluster) { refuseToken(c, v) })
			time.Sleep(20 * time.Minute)
			f.With(func(c *pveCluster) { c.Token = proxmoxtest.Token })
		},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, v := f.shutDownForWork(withCheckedPool)
				f.startAgain(v)
				f.resumeWeb()
				outage(f, v)
				time.Sleep(2 * time.Minute)
				f.setHealth(v, providers.TargetHealthy)
				time.Sleep(15 * time.Minute)
				if !f.stillRuns(v) || f.launched(g) != 1 {
					t.Fatalf("the machine was replaced\n%s", f.dump())
				}
			})
		})
	}
}

func TestProxmoxFailureFromTheBootEndsNoMachine(t *testing.T) {
	for name, hideRecovery := range map[string]func(*pveFixture, autoscaling.UID, *proxmoxtest.VM){
		"a new leader cannot write the pool": func(f *pveFixture, _ autoscaling.UID, v *proxmoxtest.VM) {
			f.balancer.set(func() { f.balancer.err = errors.New("connection refused") })
			f.failOver()
			f.setHealth(v, providers.TargetHealthy)
		},
		"the pool has no result": func(f *pveFixture, _ autoscaling.UID, v *proxmoxtest.VM) {
			f.setHealth(v, providers.TargetUnknown)
		},
		"health checks are suspended": func(f *pveFixture, g autoscaling.UID, v *proxmoxtest.VM) {
			f.suspend(g, autoscaling.ProcessHealthCheck)
			f.setHealth(v, providers.TargetHealthy)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, v := f.shutDownForWork(withCheckedPool)
				f.startAgain(v)
				f.resumeWeb()
				time.Sleep(2 * time.Minute)
				hideRecovery(f, g, v)
				time.Sleep(30 * time.Minute)
				f.balancer.set(func() { f.balancer.err = nil })
				f.setHealth(v, providers.TargetHealthy)
				time.Sleep(10 * time.Minute)
				if !f.stillRuns(v) || !f.isReady(g) || f.launched(g) != 1 {
					t.Fatalf("the machine does not serve\n%s", f.dump())
				}
			})
		})
	}
}

// protectFor protects an instance for a time, or without an end if that is nil.
func (f *pveFixture) protectFor(id autoscaling.InstanceID, lasts *time.Duration) {
	f.must(func(tx *fsm.Tx) error {
		request := control.SetInstanceProtectionRequest{Group: webGroup, Instances: []string{string(id)}, Protected: true, ExpireAfter: lasts}
		_, err := f.ops.SetInstanceProtection(tx, request)
		return err
	})
}

// servesWithSlowClones returns a group of one that launches first, and its machine.
func (f *pveFixture) servesWithSlowClones(change func(*autoscaling.GroupSpec)) (g autoscaling.UID, v *proxmoxtest.VM) {
	g = f.group("web", 1, func(s *autoscaling.GroupSpec) {
		withCheckedPool(s)
		s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
		change(s)
	})
	f.serves(g, 1)
	f.With(func(c *pveCluster) {
		v = c.Machines()[0]
		c.CloneTime = 4 * time.Minute
	})
	return g, v
}

func TestProxmoxProtectionHoldsAgainstAReplacementThatIsUnderWay(t *testing.T) {
	for name, replace := range map[string]func(*pveFixture, *proxmoxtest.VM){
		"unhealthy": func(f *pveFixture, v *proxmoxtest.VM) { f.setHealth(v, providers.TargetUnhealthy) },
		"outdated": func(f *pveFixture, _ *proxmoxtest.VM) {
			f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
			f.must(func(tx *fsm.Tx) error {
				_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, Fast: true})
				return err
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				g, v := f.servesWithSlowClones(func(s *autoscaling.GroupSpec) { s.KeepProtectedUnhealthy = true })
				id := f.instances(g)[0].ID
				replace(f, v)
				f.eventually(10*time.Minute, "a successor launches", func() bool { return f.launched(g) == 2 })
				f.protectFor(id, nil)
				time.Sleep(time.Hour)
				if !f.stillRuns(v) || f.launched(g) != 2 || f.View().Group(g).Refresh.Runs() {
					t.Fatalf("the group has not come to rest with the protected machine\n%s", f.dump())
				}
			})
		})
	}
}

func TestProxmoxProtectedWorkerThatRecoversOutlastsItsSuccessor(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, v := f.servesWithSlowClones(func(*autoscaling.GroupSpec) {})
		f.protectFor(f.instances(g)[0].ID, new(2*time.Hour))
		f.setHealth(v, providers.TargetUnhealthy)
		f.eventually(10*time.Minute, "a successor launches", func() bool { return f.launched(g) == 2 })
		f.setHealth(v, providers.TargetHealthy)
		time.Sleep(time.Hour)
		if !f.stillRuns(v) || f.launched(g) != 2 {
			t.Fatalf("the group has not come to rest with the protected machine\n%s", f.dump())
		}
	})
}

func TestProxmoxRefreshIgnoresTheLastPassOfAMachineThatIsOff(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.bakesOne()
		f.suspend(g, autoscaling.ProcessReplaceUnhealthy)
		f.With(func(c *pveCluster) { c.AsRoot("qmshutdown", c.Machines()[0]) })
		f.eventually(time.Hour, "it goes back", func() bool { return !f.View().Group(g).Refresh.Advances() })
		if f.View().Group(g).Refresh.Is(autoscaling.RefreshSuccessful) {
			f.t.Errorf("the refresh has succeeded\n%s", f.dump())
		}
	})
}

func TestProxmoxGroupIsNotReadyWhileItsPoolFailsAMachineThatRunsAgain(t *testing.T) {
	for _, suspended := range [][]autoscaling.Process{nil, {autoscaling.ProcessHealthCheck}} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g, v := f.shutDownForWork(func(s *autoscaling.GroupSpec) {
				withPoolAndList(s) // the pool does not decide about health
				s.Suspended = suspended
			})
			f.startAgain(v)
			f.resumeWeb()
			for range 1200 {
				if f.isReady(g) {
					t.Fatalf("the group is ready\n%s", f.dump())
				}
				time.Sleep(100 * time.Millisecond)
			}
			f.setHealth(v, providers.TargetHealthy)
			f.eventually(2*time.Minute, "it is ready", func() bool { return f.isReady(g) })
		})
	}
}

func TestProxmoxTaskOfAMachineThatRunsAgainOutlastsAScaleIn(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, v := f.shutDownForWork(func(s *autoscaling.GroupSpec) {
			withCheckedPool(s)
			s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		})
		f.setHealth(v, providers.TargetUnknown)
		f.With(func(*pveCluster) { v.IsDeaf = true })
		f.startAgain(v)
		f.resumeWeb()
		f.eventually(time.Minute, "the state has the start", func() bool { return !f.instances(g)[0].Stopped })
		f.setDesired("web", 0)
		time.Sleep(30 * time.Minute)
		if !f.stillRuns(v) {
			t.Errorf("its task was cut\n%s", f.dump())
		}
	})
}

func TestProxmoxMachineThatDoesNotComeBackIsReplaced(t *testing.T) {
	for _, starts := range []bool{false, true} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g, v := f.shutDownForWork(withCheckedPool)
			was := f.instances(g)[0].ID
			if starts {
				f.startAgain(v)
			}
			f.resumeWeb()
			time.Sleep(9 * time.Minute)
			view := f.View()
			found := fmt.Sprint(explain.GroupFindings(view.Reader, view.Group(g), f.Now()))
			if !strings.Contains(found, "just been resumed") {
				t.Errorf("the findings are %s", found)
			}
			f.eventually(2*time.Minute, "it leaves", func() bool { return f.View().Instance(g, was).State.LeavingForGood() })
		})
	}
}

func TestProxmoxRefreshTakesAMachineThatHasYetToComeBackFirst(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) {
			s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 50, MaxHealthyPercent: 100}
		})
		f.serves(g, 2)
		sound, off := f.instances(g)[0].ID, f.instances(g)[1].ID
		f.pauseWeb()
		f.With(func(c *pveCluster) {
			isOff := func(v *proxmoxtest.VM) bool { return strings.HasSuffix(v.Config["name"], string(off)) }
			c.AsRoot("qmshutdown", c.Machines()[slices.IndexFunc(c.Machines(), isOff)])
		})
		time.Sleep(time.Minute)
		f.resumeWeb()
		f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
		f.refreshWeb()
		f.eventually(time.Minute, "the one that is off leaves", func() bool { return f.View().Instance(g, off).State.LeavingForGood() })
		if f.View().Instance(g, sound).State != autoscaling.InService {
			t.Errorf("the sound one has left too\n%s", f.dump())
		}
		f.wantRefreshAfter(20*time.Minute, g, autoscaling.RefreshSuccessful)
	})
}

func TestProxmoxRefreshNeedsAMachineToPassAfterItsStart(t *testing.T) {
	for _, health := range []providers.TargetHealth{providers.TargetUnhealthy, providers.TargetUnknown} {
		restartDuringBake(t, health)
	}
}

// bakesOne returns a group of one whose refresh has begun to bake.
func (f *pveFixture) bakesOne() autoscaling.UID {
	g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
		withCheckedPool(s)
		withBakeTime(5 * time.Minute)(s)
	})
	f.serves(g, 1)
	f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
	f.refreshWeb()
	f.eventually(time.Hour, "it bakes", func() bool {
		return f.View().Group(g).Refresh.Is(autoscaling.RefreshBaking) && len(f.instances(g)) == 1
	})
	return g
}

func restartDuringBake(t *testing.T, health providers.TargetHealth) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.bakesOne()
		v := f.shutDown(g)
		f.setHealth(v, health)
		f.startAgain(v)
		f.resumeWeb()
		f.wantRefreshAfter(30*time.Minute, g, autoscaling.RefreshRolledBack)
	})
}
