package scheduler

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// pause stands for the group's pause among the processes that can be suspended.
const pause autoscaling.Process = ""

// work is a random story in which people hold a group, shut its machines down, start them, and let the group go on.
type work struct {
	*pveFixture
	random   *rand.Rand
	uid      autoscaling.UID
	machines []*proxmoxtest.VM
	holds    []autoscaling.Process
	downTime time.Time // until when the group must not be ready
}

// TestProxmoxWorkOnAHeldGroupLosesNoMachine searches for an order of those steps, and of outages, that deletes a machine,
// or calls the group ready before its machines have booted.
func TestProxmoxWorkOnAHeldGroupLosesNoMachine(t *testing.T) {
	for seed := range uint64(24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onProxmox(t, func(t *testing.T, f *pveFixture) {
				w := &work{pveFixture: f, random: rand.New(rand.NewPCG(seed, 0))}
				w.run()
				if !f.stillRuns(w.machines[0]) || !f.stillRuns(w.machines[1]) || f.launched(w.uid) != 2 || !f.isReady(w.uid) {
					t.Fatalf("the machines do not serve\n%s", f.dump())
				}
			})
		})
	}
}

func (w *work) run() {
	pool := w.random.IntN(3)
	w.uid = w.group("web", 2, []func(*autoscaling.GroupSpec){nil, withPoolAndList, withCheckedPool}[pool])
	w.serves(w.uid, 2)
	w.addHold()
	w.With(func(c *pveCluster) {
		w.machines = c.Machines()
		for _, v := range w.machines {
			c.AsRoot("qmshutdown", v)
		}
	})
	w.setAll(providers.TargetUnhealthy)
	time.Sleep(time.Minute) // for a listing
	w.downTime = time.Now().Add(time.Hour)
	for range w.random.IntN(3) {
		w.addHold()
		w.linger()
	}
	time.AfterFunc(w.upTo(2*time.Minute), w.drawOutage())
	for _, v := range w.machines {
		w.startAgain(v)
	}
	boot := w.upTo(3 * time.Minute)
	time.AfterFunc(boot, func() { w.setAll(providers.TargetHealthy) })
	w.downTime = time.Time{}
	if pool > 0 {
		w.downTime = time.Now().Add(boot)
	}
	w.random.Shuffle(len(w.holds), func(a, b int) { w.holds[a], w.holds[b] = w.holds[b], w.holds[a] })
	for _, hold := range w.holds {
		w.linger()
		w.set(hold, false)
	}
	w.watch(30 * time.Minute)
}

func (w *work) upTo(d time.Duration) time.Duration { return time.Duration(w.random.Int64N(int64(d))) }

func (w *work) setAll(health providers.TargetHealth) {
	for _, v := range w.machines {
		w.setHealth(v, health)
	}
}

func (w *work) addHold() {
	all := []autoscaling.Process{pause, autoscaling.ProcessHealthCheck, autoscaling.ProcessReplaceUnhealthy, autoscaling.ProcessTerminate}
	if hold := all[w.random.IntN(len(all))]; !slices.Contains(w.holds, hold) {
		w.holds = append(w.holds, hold)
		w.set(hold, true)
	}
}

func (w *work) set(hold autoscaling.Process, isHeld bool) {
	w.must(func(tx *fsm.Tx) (err error) {
		processes := control.ProcessesRequest{Name: webGroup, Processes: []autoscaling.Process{hold}}
		switch {
		case hold == pause && isHeld:
			_, err = w.ops.PauseGroup(tx, control.GroupRequest{Name: webGroup})
		case hold == pause:
			_, err = w.ops.ResumeGroup(tx, control.GroupRequest{Name: webGroup})
		case isHeld:
			_, err = w.ops.SuspendProcesses(tx, processes)
		default:
			_, err = w.ops.ResumeProcesses(tx, processes)
		}
		return err
	})
}

// drawOutage returns what may cut the balancer or Proxmox off, for longer than a launch may take.
func (w *work) drawOutage() func() {
	var set func(isDown bool)
	switch w.random.IntN(3) {
	case 0:
		set = func(bool) {}
	case 1:
		set = func(isDown bool) {
			w.balancer.set(func() {
				w.balancer.statusErr = map[bool]error{true: errors.New("connection refused")}[isDown]
				w.balancer.err = w.balancer.statusErr
			})
		}
	default:
		set = func(isDown bool) {
			w.With(func(c *pveCluster) { c.Token = map[bool]string{true: "other", false: proxmoxtest.Token}[isDown] })
		}
	}
	length := w.upTo(20 * time.Minute)
	return func() {
		set(true)
		time.AfterFunc(length, func() { set(false) })
	}
}

// linger lets seconds or minutes pass, and may change the leader.
func (w *work) linger() {
	w.watch(w.upTo([]time.Duration{10 * time.Second, 12 * time.Minute}[w.random.IntN(2)]))
	if w.random.IntN(4) == 0 {
		w.failOver()
	}
}

func (w *work) watch(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		if time.Now().Before(w.downTime) && w.isReady(w.uid) {
			w.t.Fatalf("the group is ready\n%s", w.dump())
		}
	}
}
