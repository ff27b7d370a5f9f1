package clouds

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// faultyLXC is three nodes that run lxc through testdata/faulty-lxc.sh.
type faultyLXC struct {
	*rig
	directory string
}

func (r faultyLXC) path(name string) string { return filepath.Join(r.directory, name) }

// logInTo gives the nodes the credentials of a server.
func (r faultyLXC) logInTo(s *lxdtest.Server) {
	check(r.T, os.WriteFile(r.path("next"), []byte(s.Path("lxd")), 0o600))
	check(r.T, os.Rename(r.path("next"), r.path("account")))
}

// suffer arms each fault for each call, and repeats the action until all have struck. Nodes that die start again.
func (r faultyLXC) suffer(calls string, action func()) {
	for call := range strings.FieldsSeq(calls) {
		for _, fault := range []string{"killed-before", "killed-during", "killed-after", "cut-off", "leader-killed"} {
			check(r.T, os.WriteFile(r.path("faults/"+call+"."+fault), nil, 0o600))
		}
	}
	ended, stopped := make(chan struct{}), make(chan struct{})
	defer func() { close(ended); <-stopped }()
	go func() {
		defer close(stopped)
		for {
			for _, n := range r.Nodes {
				if !n.Running() && n.Start() == nil {
					r.Logf("%s was killed", n.ID)
				}
			}
			select {
			case <-ended:
				return
			case <-time.After(time.Second / 4):
			}
		}
	}()
	for range 8 {
		action()
		if pending, _ := os.ReadDir(r.path("faults")); len(pending) == 0 {
			return
		}
	}
	pending, _ := os.ReadDir(r.path("faults"))
	r.Fatalf("these faults have not struck: %v", pending)
}

func (r faultyLXC) resize(size int) []string {
	r.Helper()
	r.apply("web", size, "")
	machines := r.inService("web", size)
	r.awaitMachines(machines)
	return machines
}

func (r faultyLXC) awaitOtherStore() {
	r.eventually("doctor names the other store", func() (any, bool) {
		out, _ := r.try("", "doctor")
		return out, strings.Contains(strings.Join(strings.Fields(out), " "), "another or empty store")
	})
}

func TestCommandsSurviveFaultsInEachCallAndAnotherAccount(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	ours, theirs := lxdtest.New(t, newNetwork()), lxdtest.New(t, newNetwork())
	r := faultyLXC{rig: &rig{T: t}, directory: t.TempDir()}
	check(t, os.Mkdir(r.path("faults"), 0o700))
	r.logInTo(ours)
	program, err := filepath.Abs("testdata/faulty-lxc.sh")
	check(t, err)
	file := commandsFile(t, "lxc", "program: lxc", "program: "+program,
		"named: *all", `named: {args: '["named"]'}`,
		`args: '["list", "--format=json"]'`+"\n  result:", `args: '["get"]'`+"\n  result:")
	r.rig = start(t, fixture{
		Provider: fmt.Sprintf("{type: cli, commands: %s, requests-per-hour: 7200, env: {LXD_CONF: %s, FAULTS: %s}, secrets: {LXD_DIR: {file: %s}}}",
			file, ours.Path("client"), r.path("faults"), r.path("account")),
		Configuration: "image: tiny, stopTimeout: 1s",
		Machines:      func() []string { return strings.Fields(lxc(t, ours, "list --format=csv --columns=n")) },
	})
	first := r.resize(1)[0]
	var machines []string
	grow := func() {
		if machines = r.resize(max(len(machines), 1) + 2); !slices.Contains(machines, first) {
			t.Fatalf("the healthy machine %s was replaced", first)
		}
	}
	r.suffer("store list named get", grow)
	r.suffer("create start", grow)
	r.suffer("stop delete", func() {
		if machines = r.resize(1); len(machines) == 1 {
			machines = r.resize(3)
		}
	})
	r.asctl("group", "update", "web", "--min", "0")
	r.suffer("unlabel label", func() {
		name := machines[0]
		id := lxc(t, ours, "config get "+name+" user.label.as.instance")
		r.asctl("instance", "detach", "web/"+id, "--decrement")
		r.inService("web", 2)
		r.eventually("the machine is attached", func() (any, bool) {
			out, err := r.try("", "instance", "attach", "web", name, "--entrusted")
			return out, err == nil
		})
		r.awaitMachines(r.inService("web", 3))
	})

	r.logInTo(theirs)
	r.apply("web", 4, "")
	r.awaitOtherStore()
	r.logInTo(ours)
	for _, name := range machines {
		if !slices.Contains(r.resize(4), name) {
			t.Errorf("%s was replaced for the other account", name)
		}
	}
	r.logInTo(theirs)
	r.asctl("group", "delete", "web", "--force", "--yes")
	r.awaitOtherStore()
	r.logInTo(ours)
	r.awaitMachines(nil)
	if names, err := theirs.Names(); err != nil || len(names) > 0 {
		t.Errorf("the other account has %q, error %v", names, err)
	}
	if _, err := os.Stat(r.path("survived")); err == nil {
		t.Error("a program has outlived its node")
	}
}

func TestAnIdleGroupOf100MachinesCostsTwoRunsAMinute(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	f, directory := scriptedCloud(t, "")
	r := start(t, f)
	r.apply("web", 100, "")
	r.eventually("100 are in service", func() (any, bool) { // they are more than one page
		count := strings.Count(r.asctl("instance", "list", "web"), "IN_SERVICE")
		return count, count == 100
	})
	runs := func() []string {
		text, err := os.ReadFile(directory + "/runs")
		check(t, err)
		return slices.Collect(strings.Lines(string(text)))
	}
	time.Sleep(10 * time.Second) // for the listing that follows the last change
	before, began := len(runs()), time.Now()
	time.Sleep(119 * time.Second)
	idle := runs()[before:]
	t.Logf("%d runs for the launch, then %q in %s", before, idle, time.Since(began))
	if allowed := int(time.Since(began)/(30*time.Second)) + 1; len(idle) > allowed || len(idle) == 0 {
		t.Errorf("want 1 to %d runs", allowed)
	}
}
