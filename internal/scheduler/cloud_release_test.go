package scheduler

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

func (w *attachWorld) powerOn() {
	w.onMachine(
		func(s *hetznertest.Server) { s.Status = "running" },
		func(c *pveCluster, v *proxmoxtest.VM) { c.Reboot(v, time.Second) })
}

// wantAttachable fails the test unless the machine is without labels, and can then join the group.
func (w *attachWorld) wantAttachable() {
	w.t.Helper()
	if seen := w.look(); seen == "gone" || strings.Contains(seen, "labelled") {
		w.t.Fatalf("the machine is %s\n%s", seen, w.story(0))
	}
	w.wantNoOrphan()
	w.setDesired("web", 0)
	w.settle(0)
	w.attachIt(false)
	w.settle(1)
}

func (w *attachWorld) makeEntrusted() {
	w.makeFree()
	w.attachIt(true)
	w.settle(1)
}

// detachWhileItGoesOff powers the machine off while a hook holds its detachment.
func (w *attachWorld) detachWhileItGoesOff() {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
			Parent: theGroup, NewMeta: control.NewMeta{ID: "wait"},
			Record: autoscaling.LifecycleHook{
				Transition: autoscaling.TransitionTerminating, HeartbeatTimeout: 5 * time.Minute, DefaultResult: autoscaling.ResultContinue,
			},
		})
		return err
	})
	request := control.DetachInstancesRequest{Group: theGroup, Instances: []string{string(w.instance().ID)}, Decrement: true, RunHooks: true}
	w.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) { return w.ops.DetachInstances(tx, request) })
	w.pass(20 * time.Second)
	w.powerOff()
	w.pass(20 * time.Minute)
	w.powerOn()
}

func TestCloudMachineSurvivesTheReturnOfItsLaunchLabels(t *testing.T) {
	tier.Long(t)
	histories := map[string]func(*attachWorld){
		"detached":             (*attachWorld).makeFree,
		"kept":                 (*attachWorld).makeKept,
		"entrusted":            (*attachWorld).makeEntrusted,
		"detached twice":       func(w *attachWorld) { w.makeKept(); w.makeFree() },
		"off while it is left": (*attachWorld).detachWhileItGoesOff,
	}
	cases := map[string]func(*testing.T, *attachWorld){}
	for name, history := range histories {
		for _, isBackup := range []bool{false, true} {
			cases[fmt.Sprintf("%s/backup=%t", name, isBackup)] = func(_ *testing.T, w *attachWorld) {
				if isBackup && w.pve == nil {
					return // only Proxmox tells a restored machine
				}
				first, restore := w.instance().ID, w.saveLabels()
				history(w)
				w.forget(first)
				if isBackup {
					w.onMachine(nil, func(c *pveCluster, v *proxmoxtest.VM) { c.AsRoot("qmrestore", v) })
					w.powerOn()
				}
				restore()
				w.pass(30 * time.Minute)
				w.wantAttachable()
			}
		}
	}
	onBothPlatforms(t, cases)
}

func TestCloudAttachesAgainAMachineThatWentOffWhileItWasKept(t *testing.T) {
	tier.Long(t)
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){"": func(_ *testing.T, w *attachWorld) {
		w.makeKept()
		w.powerOff()
		w.pass(30 * time.Minute)
		w.powerOn()
		w.pass(time.Minute)
		w.wantAttachable()
	}})
}

func TestCloudWarnsOfALaunchedServerThatHasLostItsLabels(t *testing.T) {
	tier.Long(t)
	loseLabels := func(t *testing.T, w *attachWorld) {
		w.onMachine(func(s *hetznertest.Server) { s.Labels = map[string]string{"team": "shop"} }, nil)
		w.pass(30 * time.Minute)
		findings := fmt.Sprint(explain.Findings(w.View().Reader, "", w.Now()))
		isNamed := strings.Contains(findings, w.id+" lacks the label as.cluster=")
		if !isNamed || w.look() == "gone" || w.inState(w.web, autoscaling.InService) != 1 {
			t.Errorf("doctor says %s\n%s", findings, w.dump())
		}
	}
	inAttachWorld(t, "hetzner", loseLabels)
	inAttachWorld(t, "hetzner", func(t *testing.T, w *attachWorld) {
		w.restore(w.View(), true)
		w.setDesired("web", 0)
		w.settle(0)
		w.setDesired("web", 1)
		w.settle(1)
		w.id = w.instances(w.web)[0].MachineID
		w.change(func() { w.path = w.id })
		loseLabels(t, w)
	})
}

func TestCloudReportsNoRemovalOfACopyThatItOnlyReleases(t *testing.T) {
	tier.Long(t)
	inAttachWorld(t, "hetzner", func(t *testing.T, w *attachWorld) {
		w.makeKept()
		twin := &hetznertest.Server{Server: schema.Server{ID: 7, Name: "copy", Status: "running", Created: time.Now()}}
		w.hetzner.With(func(p *hetznertest.Project) {
			twin.Labels = maps.Clone(p.Servers[0].Labels)
			p.Servers = append(p.Servers, twin)
		})
		w.pass(5 * time.Minute)
		w.want(labelled)
		w.wantNoOrphan()
		w.hetzner.With(func(p *hetznertest.Project) {
			if len(p.Servers) != 2 || len(twin.Labels) > 0 {
				t.Errorf("%d servers, and the copy has the labels %v", len(p.Servers), twin.Labels)
			}
		})
	})
}
