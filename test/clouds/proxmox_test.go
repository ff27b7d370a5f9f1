package clouds

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

// proxmoxFixture has three fake nodes, and a foreign machine in the pool.
func proxmoxFixture(t *testing.T) (fixture, *proxmoxtest.API) {
	t.Parallel()
	const foreign = 100000
	api := proxmoxtest.New(3, 20*time.Millisecond)
	api.With(func(c *proxmoxtest.Cluster) { c.Copy(c.VMs[9001], foreign) })
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	front := newProxy(t, server.URL)
	token := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(token, []byte(proxmoxtest.Token+"\n"), 0o600))
	_, secret, _ := strings.Cut(proxmoxtest.Token, "=")
	return fixture{
		Proxy: front, Credentials: []string{secret},
		Provider: fmt.Sprintf("{type: proxmox, urls: [%q], token: {file: %q}, requests-per-hour: 720000, "+
			"address-pool: 127.0.5.0/28, gateway: 127.0.5.1/24}", front.URL, token),
		Configuration: "image: debian-13, stopTimeout: 1s",
		Machines: func() (ids []string) {
			api.With(func(c *proxmoxtest.Cluster) {
				for _, v := range c.Machines()[1:] {
					ids = append(ids, fmt.Sprint(v.ID, strings.TrimPrefix(v.Config["name"], "as")))
				}
			})
			return ids
		},
		Foreign: func() (state string) {
			api.With(func(c *proxmoxtest.Cluster) { state = fmt.Sprint(c.VMs[foreign].Config, c.VMs[foreign].Boots) })
			return state
		},
		Leftovers: func() (seeds []string) {
			api.With(func(c *proxmoxtest.Cluster) { seeds = slices.Collect(maps.Keys(c.ISOs)) })
			return seeds
		},
	}, api
}

// killLeaderDuring kills the leader once during each of the calls, in their order: the platform has got the call, and
// the leader has no response. A call is a pattern for "METHOD PATH".
func (r *rig) killLeaderDuring(begin func(), calls ...string) {
	var kills []func()
	for _, call := range calls {
		pattern := regexp.MustCompile(call)
		var arrived atomic.Int64
		alive, killed := context.WithCancel(r.Context())
		matches := func(r *http.Request) bool { return pattern.MatchString(r.Method + " " + r.URL.Path) }
		held := r.Proxy.always(matches, func(forward func() *response) *response {
			if arrived.Add(1) == 1 {
				forward()
			}
			<-alive.Done()
			return nil
		})
		kills = append(kills, func() {
			r.eventually(call, func() (any, bool) { return nil, arrived.Load() > 0 })
			leader := r.leader()
			leader.Kill()
			r.Proxy.heal(held)
			killed()
			check(r.T, leader.Start())
		})
	}
	begin()
	for _, kill := range kills {
		kill()
	}
}

func TestProxmoxLosesItsLeaderDuringEachChange(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := proxmoxFixture(t)
	r := start(t, f)
	foreign := f.Foreign()
	r.killLeaderDuring(func() { r.apply("web", 10, "") }, "/upload", "/clone", "PUT .*/config", "/status/start")
	r.awaitMachines(r.inService("web", 10))
	listed := r.asctl("instance", "list", "web", "--all", "-o", "json")
	api.With(func(c *proxmoxtest.Cluster) {
		for _, v := range c.Machines()[1:] {
			if c.Clones != 10 || v.Boots != 1 || strings.Count(listed, `"`+c.Address(v)+`"`) != 1 {
				t.Fatalf("%d clones; VM %d has booted %d times with %s\n%s", c.Clones, v.ID, v.Boots, c.Address(v), listed)
			}
		}
	})
	r.killLeaderDuring(func() { r.asctl("group", "delete", "web", "--force", "--yes") },
		"/status/shutdown", "DELETE .*/content/", "DELETE .*/qemu/")
	r.awaitMachines(nil)
	r.eventually("no seed is left", func() (any, bool) { return f.Leftovers(), len(f.Leftovers()) == 0 })
	if now := f.Foreign(); now != foreign {
		t.Errorf("the foreign machine was %s, and is %s", foreign, now)
	}
}

func TestProxmoxExampleRunsAndALockedCloneIsFound(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := proxmoxFixture(t)
	r := start(t, f)
	example, err := os.ReadFile("../../examples/proxmox.yaml")
	check(t, err)
	manifest := strings.Replace(string(example), "provider: pve", "provider: cloud", 1)
	_, err = r.try(manifest, "apply", "-f", "-")
	check(t, err)
	r.awaitMachines(r.inService("web", 2))
	r.checkUnreadyWhileOffline(api, manifest)
	r.checkResumeKeepsStartedMachines(api)
	r.checkStandbyLastsWhileOff(api)
	r.deleteUnderFaults("web")
	api.With(func(c *proxmoxtest.Cluster) { c.KillsClones = true })
	r.apply("locked", 1, "")
	r.eventually("doctor has root's command", func() (any, bool) {
		out, _ := r.try("", "doctor")
		return out, strings.Contains(out, "LOCKED_CLONE") && strings.Contains(out, "qm unlock")
	})
}

// checkUnreadyWhileOffline cuts off the node of a machine of the group web, and brings it back.
func (r *rig) checkUnreadyWhileOffline(api *proxmoxtest.API, manifest string) {
	setOffline := func(isOffline bool) {
		api.With(func(c *proxmoxtest.Cluster) { c.Nodes[c.Machines()[1].Node].Offline = isOffline })
	}
	setOffline(true)
	r.eventually("doctor has the node", func() (any, bool) {
		out, _ := r.try("", "doctor")
		return out, strings.Contains(out, "MACHINE_UNREACHABLE")
	})
	out, err := r.try(manifest, "apply", "-f", "-", "--wait", "--timeout", "3s")
	if err == nil || !strings.Contains(fmt.Sprint(out, err), "frozen or unreachable") {
		r.Fatalf("apply --wait returns %v:\n%s", err, out)
	}
	setOffline(false)
	_, err = r.try(manifest, "apply", "-f", "-", "--wait")
	check(r.T, err)
}

// checkResumeKeepsStartedMachines stops the machines of the paused group web, and resumes it right after their start.
// The node of one of them is offline just then.
func (r *rig) checkResumeKeepsStartedMachines(api *proxmoxtest.API) {
	before := r.inService("web", 2)
	changeAll := func(change func(*proxmoxtest.Cluster, *proxmoxtest.VM)) {
		api.With(func(c *proxmoxtest.Cluster) {
			for _, v := range c.Machines()[1:] {
				change(c, v)
			}
		})
	}
	r.asctl("group", "pause", "web")
	changeAll(func(c *proxmoxtest.Cluster, v *proxmoxtest.VM) { c.AsRoot("qmstop", v) })
	r.eventually("the state has both ends", func() (any, bool) {
		out := r.asctl("instance", "list", "web", "-o", "json")
		return out, strings.Count(out, `"statusReason": "the machine ended`) == 2
	})
	setOffline := func(isOffline bool) {
		api.With(func(c *proxmoxtest.Cluster) { c.Nodes[c.Machines()[1].Node].Offline = isOffline })
	}
	setOffline(true)
	changeAll(func(c *proxmoxtest.Cluster, v *proxmoxtest.VM) {
		v.Started = time.Now()
		c.RootTask("qmstart", v, "OK")
	})
	r.asctl("group", "resume", "web")
	r.asctl("group", "reconcile", "web")
	setOffline(false)
	r.asctl("group", "get", "web", "--wait")
	if after := r.inService("web", 2); !slices.Equal(before, after) {
		r.Fatalf("the machines were %v, and are %v", before, after)
	}
}

// checkStandbyLastsWhileOff tries to return a machine from standby whose stop no listing has shown.
func (r *rig) checkStandbyLastsWhileOff(api *proxmoxtest.API) {
	number, id, _ := strings.Cut(r.inService("web", 2)[0], "-")
	vmid, err := strconv.Atoi(number)
	check(r.T, err)
	var vm *proxmoxtest.VM
	api.With(func(c *proxmoxtest.Cluster) { vm = c.VMs[vmid] })
	wantRefusal := func(change func(*proxmoxtest.Cluster)) {
		api.With(change)
		out, err := r.try("", "instance", "exit-standby", "web/"+id)
		if err == nil || !strings.Contains(fmt.Sprint(out, err), "not known to run") {
			r.Fatalf("exit-standby returns %v:\n%s", err, out)
		}
	}
	r.asctl("instance", "enter-standby", "web/"+id, "--wait")
	r.asctl("instance", "exit-standby", "web/"+id, "--wait")
	r.asctl("instance", "enter-standby", "web/"+id, "--decrement", "--wait")
	wantRefusal(func(c *proxmoxtest.Cluster) { c.Nodes[vm.Node].Offline = true })
	wantRefusal(func(c *proxmoxtest.Cluster) {
		c.Nodes[vm.Node].Offline = false
		c.AsRoot("qmstop", vm)
	})
}
