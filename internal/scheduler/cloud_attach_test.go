package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

const (
	free     = "running"
	labelled = "running, labelled"
)

// onBothPlatforms runs each case on the fakes of Hetzner and Proxmox.
func onBothPlatforms(t *testing.T, cases map[string]func(*testing.T, *attachWorld)) {
	for _, platform := range attachPlatforms {
		for name, test := range cases {
			t.Run(platform+"/"+name, func(t *testing.T) { inAttachWorld(t, platform, test) })
		}
	}
}

// A move is a call that changes a machine's labels.
type move struct {
	name          string
	prepare, make func(*attachWorld)
	size          int
	result        string
}

var labelMoves = []move{
	{"attach", (*attachWorld).makeFree, func(w *attachWorld) { w.attachIt(false) }, 1, labelled},
	{"entrust", (*attachWorld).makeFree, func(w *attachWorld) { w.attachIt(true) }, 1, labelled},
	{"detach", func(w *attachWorld) { w.pass(time.Minute) }, (*attachWorld).detachIt, 0, free},
	{"scale in", (*attachWorld).makeKept, func(w *attachWorld) { w.setDesired("web", 0) }, 0, free},
}

// TestCloudAttachLosesItsLeaderDuringEachRequest tries each move × each of its requests × each fate × fresh and old listings.
// Proxmox's listings are a node's memory, which TestCloudNeverSweepsAReleasedMachine makes old.
func TestCloudAttachLosesItsLeaderDuringEachRequest(t *testing.T) {
	tier.Long(t)
	for _, at := range []struct {
		platform string
		isStale  bool
		requests int
	}{{"hetzner", false, 2}, {"hetzner", true, 2}, {"proxmox", false, 5}} {
		for _, m := range labelMoves {
			for n := range at.requests {
				for _, f := range []fate{neverArrives, arrives, arrivesLate} {
					t.Run(fmt.Sprintf("%s/%s/request %d %s/stale=%t", at.platform, m.name, n+1, f, at.isStale), func(t *testing.T) {
						inAttachWorld(t, at.platform, func(_ *testing.T, w *attachWorld) { w.interrupt(m, n+1, f, at.isStale) })
					})
				}
			}
		}
	}
}

func (w *attachWorld) interrupt(m move, request int, f fate, isStale bool) {
	m.prepare(w)
	w.change(func() { w.isStale = isStale })
	w.afterInspect = func() { w.change(func() { w.countdown, w.fate = request, f }) }
	if m.size == 0 {
		w.afterInspect()
	}
	term := w.epoch
	m.make(w)
	w.afterInspect = nil
	w.settle(m.size)
	w.pass(3 * time.Minute)
	if w.want(m.result); w.epoch != term+1 || (w.instance() != nil) != (m.size == 1) || w.launched(w.web) > 2 {
		w.t.Fatalf("%d leaders have died\n%s", w.epoch-term, w.dump())
	}
	if m.size == 1 { // a late request then meets a machine without an instance
		w.detachIt()
		w.settle(0)
	}
	w.deliverLate()
	w.change(func() { w.isStale = false })
	w.failOver()
	w.pass(3 * time.Minute)
	w.want(free)
	w.wantNoOrphan()
}

func TestCloudRemovalsOnlyReleaseAMachineThatWasNotEntrusted(t *testing.T) {
	tier.Long(t)
	removals := map[string]func(*attachWorld){
		"scale-in": func(w *attachWorld) { w.setDesired("web", 0) },
		"failed health check": func(w *attachWorld) {
			id := string(w.instance().ID)
			w.balancer.set(func() { w.balancer.health[id] = providers.TargetUnhealthy })
		},
		"refresh, which skips it, and a scale-in": func(w *attachWorld) {
			w.setDesired("web", 2)
			w.settle(2)
			w.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
			w.must(func(tx *fsm.Tx) error {
				_, err := w.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: theGroup})
				return err
			})
			w.wantRefreshAfter(15*time.Minute, w.web, autoscaling.RefreshSuccessful)
			w.want(labelled)
			w.setDesired("web", 0)
		},
		"deletion of the group": func(w *attachWorld) {
			w.must(func(tx *fsm.Tx) error {
				_, err := w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: theGroup, Force: true})
				return err
			})
		},
	}
	cases := map[string]func(*testing.T, *attachWorld){}
	for name, remove := range removals {
		for entrusted, result := range map[bool]string{false: free, true: "gone"} {
			cases[fmt.Sprintf("%s/entrusted=%t", name, entrusted)] = func(_ *testing.T, w *attachWorld) {
				w.makeFree()
				w.web = w.checkedGroup()
				w.attachIt(entrusted)
				w.settle(1)
				remove(w)
				w.pass(15 * time.Minute)
				w.want(result)
				w.wantNoOrphan()
				if i := w.instance(); i != nil {
					w.t.Errorf("instance %s is %s", i.ID, i.State)
				}
			}
		}
	}
	onBothPlatforms(t, cases)
}

// checkedGroup replaces the empty group "web" by one with the health check of a balancer.
func (w *attachWorld) checkedGroup() autoscaling.UID {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: theGroup})
		return err
	})
	w.pass(10 * time.Second)
	return w.group("web", 0, func(s *autoscaling.GroupSpec) {
		withPoolAndList(s)
		s.HealthCheck.Types = append(s.HealthCheck.Types, autoscaling.HealthBalancer)
	})
}

func TestCloudNeverSweepsAReleasedMachine(t *testing.T) {
	tier.Long(t)
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){
		"its old labels come back after its instance is forgotten": func(t *testing.T, w *attachWorld) {
			id, restore := w.instance().ID, w.saveLabels()
			w.makeFree()
			w.forget(id)
			restore()
			w.pass(15 * time.Minute)
			w.want(free)
			w.wantNoOrphan()
		},
		"the labels of an entrusted instance come back, and nothing is known": func(t *testing.T, w *attachWorld) {
			w.makeFree()
			w.attachIt(true)
			w.settle(1)
			id, restore := w.instance().ID, w.saveLabels()
			w.makeFree()
			w.forget(id)
			w.must(func(tx *fsm.Tx) error { tx.DeleteReleased("sim", w.id); return nil })
			restore()
			w.pass(15 * time.Minute)
			w.want(free)
		},
		"listings are old, and nothing is known": func(t *testing.T, w *attachWorld) {
			w.pass(time.Minute)
			id, former := w.instance().ID, w.scheduler.Compute["sim"]
			w.failOver()
			_, _ = w.inspect("as-" + string(id)) // so the lookup by name is old too
			w.pass(time.Minute)
			w.change(func() { w.isStale = true })
			w.makeFree()
			w.forget(id)
			w.must(func(tx *fsm.Tx) error { tx.DeleteReleased("sim", w.id); return nil })
			if w.pve != nil { // a node that has led before remembers the mark
				w.resign()
				w.scheduler.Compute["sim"] = former
				w.lead()
			}
			w.pass(15 * time.Minute)
			w.want(free)
		},
		"it is off for an hour": func(t *testing.T, w *attachWorld) {
			w.makeFree()
			w.powerOff()
			w.pass(time.Hour)
			if w.want("off"); w.View().Released("sim", w.id) == nil {
				t.Error("it no longer counts as released")
			}
		},
		"it is powered off while it is attached": func(_ *testing.T, w *attachWorld) {
			w.makeKept()
			w.powerOff()
			w.pass(10 * time.Minute)
			w.settle(1)
			w.want("off")
		},
	})
}

// forget deletes the record of an instance that has ended, as its retention does.
func (w *attachWorld) forget(id autoscaling.InstanceID) {
	w.must(func(tx *fsm.Tx) error { tx.DeleteInstance(w.web, id); return nil })
}

// restore restores a saved state, and confirms it.
func (w *attachWorld) restore(saved fsm.View, adopt bool) {
	w.replace(upkeep.Restore(saved))
	w.replace(upkeep.ConfirmRestore(adopt, w.scheduler.ListHeld(w.t.Context(), w.View())))
	w.failOver()
	w.pass(10 * time.Minute)
}

func (w *attachWorld) removeMachine() {
	w.must(func(tx *fsm.Tx) error {
		return w.ops.RemoveMachine(tx, control.RemoveMachineRequest{Provider: "sim", MachineID: w.id})
	})
	w.pass(5 * time.Minute)
	if left := w.unrecorded(); len(left) > 0 {
		w.t.Errorf("doctor says %q", left)
	}
}

func TestCloudRestoredStateMeetsMachinesThatHaveMoved(t *testing.T) {
	tier.Long(t)
	attachedSince := func(entrusted bool, decide func(*attachWorld), result string) func(*testing.T, *attachWorld) {
		return func(_ *testing.T, w *attachWorld) {
			saved := w.View()
			w.makeFree()
			w.attachIt(entrusted)
			w.settle(1)
			w.restore(saved, true)
			w.settle(1)
			w.want(labelled)
			decide(w)
			w.want(result)
		}
	}
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){
		"detached since": func(_ *testing.T, w *attachWorld) {
			saved := w.View()
			w.makeFree()
			w.restore(saved, true)
			w.settle(1)
			w.want(free)
		},
		"kept since, and the labels of its launch return": func(_ *testing.T, w *attachWorld) {
			saved, restoreLabels := w.View(), w.saveLabels()
			w.makeKept()
			w.restore(saved, true)
			w.settle(1)
			w.removeMachine()
			restoreLabels()
			w.pass(40 * time.Minute)
			w.want(free)
		},
		"kept since, and removed":      attachedSince(false, (*attachWorld).removeMachine, free),
		"entrusted since, and removed": attachedSince(true, (*attachWorld).removeMachine, "gone"),
		"entrusted since, and attached as kept": attachedSince(true, func(w *attachWorld) {
			w.attachIt(false)
			w.settle(2)
			w.setDesired("web", 0)
			w.settle(0)
		}, free),
		"entrusted then, and kept since": func(_ *testing.T, w *attachWorld) {
			w.makeFree()
			w.attachIt(true)
			w.settle(1)
			saved := w.View()
			w.makeKept()
			w.restore(saved, true)
			w.want(free)
			w.wantAttachable()
		},
		"kept all along": func(_ *testing.T, w *attachWorld) {
			w.makeKept()
			w.restore(w.View(), true)
			w.want(labelled)
			w.setDesired("web", 0)
			w.settle(0)
			w.want(free)
		},
		"kept, and abandoned": func(_ *testing.T, w *attachWorld) {
			w.makeKept()
			w.restore(w.View(), false)
			w.want(labelled)
			w.removeMachine()
			w.want(free)
		},
	})
}

func TestCloudRefusesToAttachWithAReasonAndChangesNothing(t *testing.T) {
	tier.Long(t)
	wantRefusal := func(w *attachWorld, group control.GroupName, name, words string) {
		w.t.Helper()
		before, desired := w.look(), w.View().GroupByID(group.Namespace, group.ID).Desired
		if refusal := w.tryAttach(group, name, true); !strings.Contains(refusal, words) {
			w.t.Errorf("%s: got %q, want %q", name, refusal, words)
		}
		w.pass(time.Minute)
		if w.want(before); w.View().GroupByID(group.Namespace, group.ID).Desired != desired {
			w.t.Errorf("%s: the desired capacity has changed", name)
		}
	}
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){"": func(_ *testing.T, w *attachWorld) {
		w.group("other", 0, nil)
		other, name := control.GroupName{Namespace: "default", ID: "other"}, "as-"+string(w.instance().ID)
		wantRefusal(w, theGroup, "nope", `has no machine nope: no server has the id or the name "nope"`)
		wantRefusal(w, other, name, "of group web")
		asForeign := w.saveLabels(string(w.View().Cluster().ID), "another")
		w.makeFree()
		asFree := w.saveLabels()
		asForeign()
		wantRefusal(w, theGroup, w.path, "belongs to another cluster")
		asFree()
		released := *w.View().Released("sim", w.id)
		released.Namespace = "shop"
		w.must(func(tx *fsm.Tx) error { tx.PutReleased(&released); return nil })
		wantRefusal(w, theGroup, name, "was not released in namespace default, and the settings of provider sim do not allow it")
		released.Namespace = "default"
		w.must(func(tx *fsm.Tx) error { tx.PutReleased(new(released)); return nil })
		w.powerOff()
		wantRefusal(w, theGroup, name, "does not run")
		if w.pve != nil {
			w.pve.With(func(c *pveCluster) { c.Copy(c.VMs[9001], 100) })
			wantRefusal(w, theGroup, "100", "AS has not launched VM 100")
		}
	}})
}

func TestCloudAttachesTheServersThatItsSettingAllows(t *testing.T) {
	tier.Long(t)
	inAttachWorld(t, "hetzner", func(t *testing.T, w *attachWorld) {
		w.hetzner.With(func(p *hetznertest.Project) {
			for n, name := range []string{"web-1", "cache", "db"} {
				s := schema.Server{ID: int64(n + 1), Name: name, Status: "running", Labels: map[string]string{"role": name}}
				s.PublicNet.IPv4.IP = fmt.Sprint("127.9.0.", n+1)
				p.Servers = append(p.Servers, &hetznertest.Server{Server: s})
			}
		})
		w.settings.Attach = providers.Attachable{Names: []string{"web-*"}, Labels: []string{"role=cache"}}
		w.failOver()
		for name, isAllowed := range map[string]bool{"1": true, "cache": true, "db": false} {
			if refusal := w.tryAttach(theGroup, name, false); (refusal == "") != isAllowed {
				t.Errorf("%s: %q", name, refusal)
			}
		}
		w.settle(3)
	})
}

func TestProxmoxKeepsTheAddressAndTheSeedOfADetachedMachine(t *testing.T) {
	tier.Long(t)
	for _, leavesPool := range []bool{false, true} {
		inAttachWorld(t, "proxmox", func(t *testing.T, w *attachWorld) {
			address := w.instance().Addresses[0]
			w.makeFree()
			if leavesPool {
				w.onMachine(nil, func(_ *pveCluster, v *proxmoxtest.VM) { v.Pool = "" })
			} else { // only the mark is left to hold the address
				w.must(func(tx *fsm.Tx) error { tx.DeleteReleased("sim", w.id); return nil })
			}
			w.pve.addresses = address + "/32"
			w.failOver()
			w.setDesired("web", 1)
			w.pass(30 * time.Minute)
			if problems := w.pve.cloud.(providers.ProblemReporter).Problems(); len(problems) > 0 || w.inState(w.web, autoscaling.InService) > 0 {
				t.Errorf("problems %q\n%s", problems, w.dump())
			}
			w.onMachine(nil, func(c *pveCluster, v *proxmoxtest.VM) {
				if c.Address(v) != address || c.Clones != 1 {
					t.Errorf("address %q, want %s; %d clones", c.Address(v), address, c.Clones)
				}
			})
		})
	}
}

func TestProxmoxKeepsAnAttachedMachineOnANodeThatIsOffline(t *testing.T) {
	tier.Long(t)
	inAttachWorld(t, "proxmox", func(t *testing.T, w *attachWorld) {
		w.makeKept()
		w.onMachine(nil, func(c *pveCluster, v *proxmoxtest.VM) { c.Nodes[v.Node].Offline = true })
		w.failOver()
		w.pass(10 * time.Minute)
		if i := w.instance(); i == nil || i.State != autoscaling.InService {
			t.Error(w.dump())
		}
		w.wantNoOrphan()
	})
}
