package clouds

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

func lxcEnv(s *lxdtest.Server) map[string]string {
	return map[string]string{"LXD_DIR": s.Path("lxd"), "LXD_CONF": s.Path("client")}
}

// switchProject makes a project with the default images and profile the current one of lxc.
func switchProject(t *testing.T, s *lxdtest.Server) {
	lxc(t, s, "project create shop --config=features.images=false --config=features.profiles=false")
	lxc(t, s, "project switch shop")
}

func TestCommandsOfLXCKeepTheContract(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	s := lxdtest.New(t, newNetwork())
	switchProject(t, s)
	open := func(t *testing.T) *cloud.Provider { return openCommands(t, commandsFile(t, "lxc"), lxcEnv(s)) }
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		t.Cleanup(func() {
			if names, _ := s.Names(); len(names) > 0 {
				lxc(t, s, "delete --force "+strings.Join(names, " "))
			}
		})
		return contracttest.ComputeFixture{
			Provider: open(t), Spec: specWith(lxdtest.Tiny, ""), Machines: 3,
			Invalid: []providers.MachineSpec{{}, {Image: "images:debian"}, {Image: "x", Config: []byte(`{"vm": true}`)}},
			Reopen:  func() providers.Compute { return open(t) },
			Crash:   func(instance string) { lxc(t, s, "stop --force "+cloud.Name(instance)) },
			PowerOn: func(instance string) { lxc(t, s, "start "+cloud.Name(instance)) },
			Outside: func() string {
				lxc(t, s, "launch tiny db -c user.label.team=shop -c user.note=mine")
				for deadline := time.Now().Add(timeout); lxc(t, s, "list db --format=csv --columns=4") == "" && time.Now().Before(deadline); {
					time.Sleep(time.Second / 4)
				}
				return "db"
			},
			Runs:     func(name string) bool { return lxc(t, s, "list --format=csv --columns=s "+name) == "RUNNING" },
			Describe: func(name string) string { return lxc(t, s, "config show "+name) },
		}
	})
	t.Run("fields reach the machine, and a copy of it is foreign", func(t *testing.T) {
		spec := specWith(lxdtest.Tiny, "")("i-1")
		spec.UserData, spec.CPUMillis, spec.MemoryMiB, spec.Network = oddUserData+"\r\n", 1500, 256, "br0"
		_, err := open(t).Ensure(t.Context(), novaFence, spec)
		check(t, err)
		var got struct{ Config map[string]string }
		check(t, json.Unmarshal([]byte(lxc(t, s, "query /1.0/instances/as-i-1?project=shop")), &got))
		if c := got.Config; c["cloud-init.user-data"] != spec.UserData || c["limits.cpu"] != "2" || c["limits.memory"] != "256MiB" {
			t.Errorf("the machine has %q", c)
		}
		lxc(t, s, "copy as-i-1 copy")
		if l, err := open(t).List(t.Context(), "", novaFence.Cluster); err != nil || len(l.Machines) != 1 {
			t.Errorf("%+v, error %v", l, err)
		}
		_, err = open(t).Ensure(t.Context(), novaFence, specWith("nope", "")("i-2"))
		contracttest.WantError(t, err, providers.InvalidConfiguration)
	})
}

func TestCommandsOfLXCConform(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	s := lxdtest.New(t, newNetwork())
	lxc(t, s, "init tiny other")
	const script = `"$0" example commands/lxc >lxc.yaml && "$0" provider conform --commands lxc.yaml --image tiny --env LXD_CONF=$1 --secret LXD_DIR`
	c := exec.CommandContext(t.Context(), "sh", "-c", script, binaries.Path(t, "asctl"), s.Path("client"))
	c.Dir, c.Env = t.TempDir(), append(c.Environ(), "LXD_DIR="+s.Path("lxd"))
	out, err := c.CombinedOutput()
	t.Logf("%s", out)
	totals := fmt.Sprintf("%d passed, 0 failed\n", len(contracttest.CloudTests()))
	if err != nil || !strings.HasPrefix(string(out), "These tests rent machines") || !strings.HasSuffix(string(out), totals) {
		t.Errorf("error %v", err)
	}
	if left := lxc(t, s, "list --format=csv --columns=n"); left != "other" {
		t.Errorf("the machines are %q", left)
	}
}

func TestCommandsOfLXCServeInAnotherProjectAndNoticeASwitch(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	s := lxdtest.New(t, newNetwork())
	switchProject(t, s)
	env, _ := json.Marshal(lxcEnv(s))
	r := faultyLXC{rig: start(t, fixture{
		Provider:      fmt.Sprintf("{type: cli, commands: %s, env: %s}", commandsFile(t, "lxc"), env),
		Configuration: "image: tiny, stopTimeout: 1s",
		Machines:      func() []string { return strings.Fields(lxc(t, s, "list --all-projects --format=csv --columns=n")) },
	})}
	before := r.resize(2)
	lxc(t, s, "delete --force "+before[0])
	r.eventually("the deleted machine is replaced", func() (any, bool) {
		now := r.inService("web", 2)
		return now, !slices.Contains(now, before[0]) && slices.Contains(now, before[1])
	})
	lxc(t, s, "project switch default")
	r.awaitOtherStore()
	lxc(t, s, "project switch shop")
	if now := r.resize(3); !slices.Contains(now, before[1]) {
		t.Errorf("%s was replaced for the other project", before[1])
	}
	r.asctl("group", "delete", "web", "--force", "--yes")
	r.awaitMachines(nil)
}
