package proxmox

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

// idle lists twice a minute, and returns the number of requests.
func (f *fixture) idle(minutes int) (requests int) {
	f.With(func(c *cluster) { c.Requests = 0 })
	for range 2 * minutes {
		time.Sleep(30 * time.Second)
		_, err := f.List(f.ctx(), "", fence.Cluster)
		check(f.T, err)
	}
	f.With(func(c *cluster) { requests = c.Requests })
	return requests
}

// launchAndLoseLeader returns a running machine whose start is only in the history.
func (f *fixture) launchAndLoseLeader() *proxmoxtest.VM {
	v := f.launch(newSpec(first))
	v.Config["description"] = strings.Replace(v.Config["description"], string(started), string(configured), 1)
	f.failOver()
	return v
}

func TestStartOfALostLeaderOutlastsTheHistory(t *testing.T) {
	eachOnFake(t, map[string]func(*cluster, *proxmoxtest.VM){
		"no obstacle":   func(*cluster, *proxmoxtest.VM) {},
		"backup":        func(c *cluster, v *proxmoxtest.VM) { c.Backup(v, 3*time.Minute) },
		"missing right": func(c *cluster, _ *proxmoxtest.VM) { c.Denied = "VM.Config.Options" },
		"early end":     func(_ *cluster, v *proxmoxtest.VM) { v.PowerOff() },
	}, func(f *fixture, hinder func(*cluster, *proxmoxtest.VM)) {
		v := f.launchAndLoseLeader()
		f.With(func(c *cluster) { hinder(c, v) })
		f.idle(3)
		f.With(func(c *cluster) { c.Denied = "" })
		f.idle(2)
		f.With((*cluster).ForgetTasks)
		f.failOver()
		f.With(func(c *cluster) { c.Backup(v, time.Minute) }) // in stop mode
		v.PowerOff()
		f.wantListed(providers.MachineBuilding)
		time.Sleep(time.Minute)
		if m, err := f.Start(f.ctx(), fence, "", first); m.State != providers.MachineStopped || v.Boots != 1 {
			f.Errorf("%d boots, %+v, error %v", v.Boots, m, err)
		}
	})
}

func TestListingRecordsNoStartWithoutAnInstance(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launchAndLoseLeader()
		clear(f.recorded)
		before := maps.Clone(v.Config)
		f.idle(3)
		if !maps.Equal(v.Config, before) {
			f.Errorf("changed to %v", v.Config)
		}
	})
}

func TestBackupOfARunningMachineCostsNoRequests(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.idle(2)
		usual := f.idle(2)
		f.With(func(c *cluster) { c.Backup(v, time.Minute) })
		if got := f.idle(2); got != usual {
			f.Errorf("%d requests, want %d", got, usual)
		}
	})
}

func TestAnotherLockedCloneCostsOneRequestAMinute(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.With(func(c *cluster) { c.KillsClones = true })
		var costs []int
		for _, instance := range []string{first, second} {
			f.wantError(f.ensure(newSpec(instance)), providers.Failed, "locked")
			f.idle(2)
			costs = append(costs, f.idle(1))
			f.wantProblem("locked")
		}
		if costs[1] > costs[0]+1 {
			f.Errorf("requests with one and with two: %v", costs)
		}
	})
}

func TestRunningMachineOfOthersDoesNotStandInForADeletedOne(t *testing.T) {
	onFake(t, func(f *fixture) {
		v := f.launch(newSpec(first))
		f.idle(2)
		f.With(func(*cluster) {
			v.Config = map[string]string{"name": "theirs"}
			v.Started = time.Now()
		})
		time.Sleep(10 * time.Second)
		f.idle(1)
		f.wantListed()
	})
}
