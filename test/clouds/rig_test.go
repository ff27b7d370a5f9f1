package clouds

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

// timeout bounds each wait. Only a test that fails reaches it.
const timeout = 3 * time.Minute

// fixture is a platform behind a proxy.
type fixture struct {
	Proxy *proxy
	// Programs is the directory with asserver and asctl, if they are not those of this tree.
	Programs string
	// Provider has the settings of the provider "cloud" as one line of YAML, such as "{type: incus, url: ...}".
	Provider string
	// Others are further lines below "providers:", as in nodes.Options.
	Others string
	// Configuration and Group are further fields of their specs, such as "image: debian, stopTimeout: 1s".
	Configuration, Group string
	// Timeout replaces timeout in eventually, for a platform that lags or is slow.
	Timeout time.Duration
	// Credentials must be in no log and no output.
	Credentials []string

	// Only survivesFaults needs the rest.
	IsCreate, IsListing func(*http.Request) bool
	// Cut returns the body of a listing with at most keep servers.
	Cut func(body []byte, keep int) []byte
	// Machines returns the ids of all servers but the foreign ones, without the proxy.
	Machines func() []string
	// Foreign describes the servers that the test has created itself. It must not change.
	Foreign func() string
	// Leftovers returns what was created with the machines, such as ports. It may be nil.
	Leftovers func() []string
}

func TestMain(m *testing.M) {
	// The services of OpenStack are in the present network namespace, which is their own.
	if lxdtest.IsWanted() && os.Getenv("OPENSTACK_TEST_URL") == "" {
		hosttest.EnterOwnNetwork()
		_ = exec.Command("ip", "link", "set", "lo", "up").Run() // without root, it is up already
	}
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is three nodes with the provider of a fixture.
type rig struct {
	*testing.T
	*nodes.Cluster
	fixture
}

func start(t *testing.T, f fixture) *rig {
	f.Programs = cmp.Or(f.Programs, binaries.Dir(t))
	c, err := nodes.New(nodes.Options{
		Binary: filepath.Join(f.Programs, "asserver"), Dir: t.TempDir(), LogLevel: "debug",
		Providers: fmt.Sprintf("providers:\n  compute:\n    cloud: %s\n%s\n", f.Provider, f.Others),
	})
	check(t, err)
	r := &rig{t, c, f}
	t.Cleanup(r.cleanUp)
	check(t, c.Start())
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	check(t, c.WaitReady(ctx))
	return r
}

func (r *rig) cleanUp() {
	if r.Failed() {
		instances, _ := r.try("", "instance", "list", "--all")
		findings, _ := r.try("", "doctor")
		r.Log(instances, findings, r.Describe())
	}
	for _, n := range r.Nodes {
		n.Kill()
		for _, fault := range n.Faults(r.Credentials...) {
			r.Error(fault)
		}
	}
}

// try runs asctl once.
func (r *rig) try(input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	c := exec.CommandContext(ctx, filepath.Join(r.Programs, "asctl"), args...)
	c.Env = append(os.Environ(), "AS_ADDR="+strings.Join(r.GRPCAddresses(), ","), "NO_COLOR=1")
	c.Stdin = strings.NewReader(input)
	out, err := c.CombinedOutput()
	for _, credential := range r.Credentials {
		if strings.Contains(string(out), credential) {
			r.Errorf("asctl %v shows a credential:\n%s", args, out)
		}
	}
	if err != nil {
		err = fmt.Errorf("asctl %v: %w\n%s", args, err, out)
	}
	return string(out), err
}

func (r *rig) asctl(args ...string) string {
	r.Helper()
	out, err := r.try("", args...)
	check(r.T, err)
	return out
}

// apply sets up a group and its configuration. If that is empty, it is the fixture's.
func (r *rig) apply(group string, size int, configuration string) {
	r.Helper()
	_, err := r.try(fmt.Sprintf(`kind: Configuration
metadata: {name: %[1]s}
spec: {provider: cloud, %[2]s}
---
kind: Group
metadata: {name: %[1]s}
spec: {configuration: %[1]s, minSize: %[3]d, maxSize: %[3]d, %[4]s}
`, group, cmp.Or(configuration, r.Configuration), size, r.Group), "apply", "-f", "-")
	check(r.T, err)
}

// eventually waits until the condition holds. Its other result is shown if it never does.
func (r *rig) eventually(what string, condition func() (seen any, ok bool)) {
	r.Helper()
	for deadline := time.Now().Add(cmp.Or(r.Timeout, timeout)); ; time.Sleep(time.Second / 2) {
		seen, ok := condition()
		if ok {
			return
		}
		if time.Now().After(deadline) {
			r.Fatalf("waiting until %s: %+v", what, seen)
		}
	}
}

func (r *rig) leader() *nodes.Node {
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	n, err := r.Leader(ctx)
	check(r.T, err)
	return n
}

// inService waits until the group has just so many instances, all in service, and returns the ids of their machines.
func (r *rig) inService(group string, size int) (machines []string) {
	r.Helper()
	r.eventually(fmt.Sprintf("%d are in service", size), func() (any, bool) {
		var list struct {
			Instances []struct{ State, MachineID, StatusReason string }
		}
		if err := r.leader().Get(r.Context(), "/v1/namespaces/default/groups/"+group+"/instances", &list); err != nil {
			return err, false
		}
		machines = nil
		for _, i := range list.Instances {
			if i.State == "IN_SERVICE" {
				machines = append(machines, i.MachineID)
			} else if i.State != "TERMINATED" {
				return list, false
			}
		}
		return list, len(machines) == size
	})
	return machines
}
