package cluster_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// engine runs the machines of a provider: containers, virtual machines, or the processes of a plug-in.
type engine interface {
	// configure returns the settings of a provider that connects to the socket, and what its machines are made of.
	configure(socket string) (provider string, configuration *pb.Configuration)
	// socket returns the path where the engine listens.
	socket() string
	// follow calls started for each machine that starts, with its name, until the engine or the context ends.
	follow(ctx context.Context, started func(name string)) error
	// list returns the machines and what else the engine keeps for them, as "INSTANCE running".
	list() ([]string, error)
	// faults returns what can happen to the engine.
	faults(w *wire) []fault
}

// fault breaks something until it is fixed.
type fault struct {
	name        string
	break_, fix func() error
}

// engines start the engines that are tested.
var engines = map[string]func(*testing.T) engine{
	"docker": startDocker, "libvirt": startLibvirt, "plugin": func(t *testing.T) engine { return startShell(t) },
}

// TestLeaderKilledWhileMachinesChange kills the leader at each step of scale-outs and scale-ins. Each machine that was
// decided is made and started once, and each removal happens once.
func TestLeaderKilledWhileMachinesChange(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	for name, start := range engines {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := startHosted(t, start(t))
			for _, row := range hostedArrows {
				h.killLeaderAfter(row.arrow, row.desired)
			}
			h.adoptsMachines()
		})
	}
}

// adoptsMachines restores the present state, and checks that no machine is made or started for that.
func (h *hosted) adoptsMachines() {
	h.Helper()
	made, file := h.made(), filepath.Join(h.Dir, "saved")
	h.expectDone("snapshot", "save", file)
	h.restore(file, "--adopt")
	h.awaitSettled("web", 2)
	h.eventually("the machines are the instances'", h.check)
	if more := h.made() - made; more > 0 {
		h.Errorf("%d machines were made after a restore", more)
	}
}

// hostedArrows are the steps of groups without a balancer and lists.
var hostedArrows = []struct {
	desired int32
	arrow   arrow
}{
	{4, arrow{"ACTIVITY_STARTED", onType(pb.Event_ACTIVITY_STARTED)}},
	{2, arrow{"ACTIVITY_STARTED", onType(pb.Event_ACTIVITY_STARTED)}},
	{4, arrow{"PENDING", onState(pb.Instance_PENDING)}},
	{2, arrow{"TERMINATING", onState(pb.Instance_TERMINATING)}},
	{4, arrow{"CREATE", onStep("CREATE")}},
	{2, arrow{"STOP", onStep("STOP")}},
	{4, arrow{"START", onStep("START")}},
	{2, arrow{"DELETE", onStep("DELETE")}},
	{4, arrow{"IN_SERVICE", onState(pb.Instance_IN_SERVICE)}},
	{2, arrow{"TERMINATED", onState(pb.Instance_TERMINATED)}},
}

func (h *hosted) killLeaderAfter(a arrow, desired int32) {
	h.Helper()
	begin, made, began := h.feed.last(), h.made(), time.Now()
	leader, killed := h.leader(), make(chan struct{})
	match := a.match("web")
	h.feed.on(func(e *pb.Event) bool { return e.Index > begin && match(e) }, func(*pb.Event) {
		leader.Kill()
		close(killed)
	})
	h.setDesired("web", desired)
	select {
	case <-killed:
	case <-time.After(patience):
		h.Fatalf("no event %s\n%s", a.name, h.story(begin))
	}
	h.leader()
	h.restart() // while its successor does the rest
	h.awaitSettled("web", desired)
	h.eventually("the machines are the instances'", h.check)
	if more, want := h.made()-made, max(0, int(desired)-2); more != want {
		h.Errorf("killed after %s: %d machines made, want %d\n%s", a.name, more, want, h.story(begin))
	}
	h.Logf("to %d, killed after %s: settled after %s", desired, a.name, time.Since(began).Round(10*time.Millisecond))
}

// TestGroupsConvergeWhateverTheirEngineDoes breaks the engine while one of its groups scales out to 20 and another one in
// to 2. Afterwards both converge by themselves. A group of another provider is not delayed.
func TestGroupsConvergeWhateverTheirEngineDoes(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	for name, start := range engines {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := startHosted(t, start(t))
			h.launch("full", 20)
			h.createGroup("beside", groupOf("beside", 0))
			grows, shrinks := "web", "full"
			for n, f := range h.engine.faults(h.wire) {
				h.breakEngine(f, grows, shrinks, int32(n+1))
				grows, shrinks = shrinks, grows
			}
		})
	}
}

// breakEngine breaks the engine while two groups change. It changes the group beside them before the repair.
func (h *hosted) breakEngine(f fault, grows, shrinks string, beside int32) {
	h.Helper()
	begin := h.feed.last()
	h.setDesired(grows, 20)
	h.setDesired(shrinks, 2)
	h.feed.await(begin, "first removal", step(shrinks, "STOP"))
	launched := len(h.feed.after(begin, state(grows, pb.Instance_IN_SERVICE)))
	removed := len(h.feed.after(begin, state(shrinks, pb.Instance_TERMINATED)))
	if err := f.break_(); err != nil {
		h.Fatal(err)
	}
	broken := time.Now()
	h.setDesired("beside", beside)
	h.awaitSettled("beside", beside)
	delay := time.Since(broken)
	time.Sleep(2*time.Second - delay)
	if err := f.fix(); err != nil {
		h.Fatal(err)
	}
	fixed := time.Now()
	h.awaitSettled(grows, 20)
	h.awaitSettled(shrinks, 2)
	h.eventually("the machines are the instances'", h.check)
	h.Logf("%s after %d of 18 launches and %d of 18 removals: converged %s after the repair; another group took %s", f.name,
		launched, removed, time.Since(fixed).Round(10*time.Millisecond), delay.Round(10*time.Millisecond))
	if delay > 10*time.Second {
		h.Errorf("%s: another group took %s", f.name, delay)
	}
}

// hosted is a cluster with groups whose machines an engine runs.
type hosted struct {
	*world
	engine engine
	wire   *wire
	groups []string // whose machines the engine runs

	mu      sync.Mutex
	started map[string]int // how often machines were started, by name
}

func startHosted(t *testing.T, e engine) *hosted {
	h := &hosted{engine: e, wire: newWire(t, e.socket()), started: map[string]int{}}
	provider, configuration := e.configure(h.wire.path)
	go func() {
		_ = e.follow(t.Context(), func(name string) { // until the test ends
			h.mu.Lock()
			defer h.mu.Unlock()
			h.started[name]++
		})
	}()
	h.world = start(t, nodes.Options{Providers: `
providers:
  compute:
    hosted: ` + provider + `
    sim: {type: sim, directory: {{.Shared}}/sim}
`})
	configuration.Provider = "hosted"
	h.createConfiguration(configuration)
	h.must("create the other configuration", func(ctx context.Context, a api) error {
		_, err := a.configurations.CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
			Parent: namespace, ConfigurationId: "beside", Configuration: &pb.Configuration{Provider: "sim"},
		})
		return accepted(err)
	})
	h.launch("web", 2)
	return h
}

// launch makes a group whose machines the engine runs.
func (h *hosted) launch(group string, desired int32) {
	h.Helper()
	h.createGroup(group, groupOf("web", desired))
	h.awaitSettled(group, desired)
	h.groups = append(h.groups, group)
}

// groupOf returns a group without a balancer and lists.
func groupOf(configuration string, desired int32) *pb.Group {
	g := webGroup(desired)
	g.Configuration.Name = configuration
	g.Balancers, g.AccessLists = nil, nil
	g.HealthCheck.Types = []pb.HealthCheck_Type{pb.HealthCheck_PROVIDER}
	return g
}

// made returns the number of machines that were started, and fails the test if one was started twice.
func (h *hosted) made() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, times := range h.started {
		if times > 1 {
			h.Errorf("%s was started %d times", name, times)
		}
	}
	return len(h.started)
}

// check compares the machines of the engine with the instances.
func (h *hosted) check() error {
	found, err := h.engine.list()
	if err != nil {
		return err
	}
	var want []string
	for _, group := range h.groups {
		for id := range h.instances(group, false) {
			want = append(want, id+" running")
		}
	}
	slices.Sort(found)
	slices.Sort(want)
	if !slices.Equal(found, want) {
		return fmt.Errorf("the engine has %v, want %v", found, want)
	}
	return nil
}

// wire passes the connections of the nodes on to the engine.
type wire struct {
	engine string // path of its socket
	path   string
	refuse atomic.Bool
	delay  atomic.Int64 // of each request, in nanoseconds
}

func newWire(t *testing.T, engine string) *wire {
	w := &wire{engine: engine, path: engine + "-wire"}
	listener, err := net.Listen("unix", w.path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // the test has ended
			}
			go w.pass(conn)
		}
	}()
	return w
}

func (w *wire) pass(node net.Conn) {
	defer node.Close()
	engine, err := net.Dial("unix", w.engine)
	if err != nil {
		return
	}
	defer engine.Close()
	go func() {
		defer node.Close()
		_, _ = io.Copy(node, engine)
	}()
	for request := make([]byte, 64<<10); ; {
		n, err := node.Read(request)
		if err != nil || w.refuse.Load() {
			return
		}
		time.Sleep(time.Duration(w.delay.Load()))
		if _, err := engine.Write(request[:n]); err != nil {
			return
		}
	}
}

// faults returns those of the connection, which are the same for all engines.
func (w *wire) faults() []fault {
	return []fault{
		{"refusing", func() error { w.refuse.Store(true); return nil }, func() error { w.refuse.Store(false); return nil }},
		{"slow", func() error { w.delay.Store(int64(5 * time.Second)); return nil }, func() error { w.delay.Store(0); return nil }},
	}
}
