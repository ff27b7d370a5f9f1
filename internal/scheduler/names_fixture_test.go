package scheduler

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
)

// relayCloud is a simulated cloud whose hosts keep service names. It fails the test if a machine starts without them.
type relayCloud struct {
	*simtest.Cloud
	t *testing.T

	mu          sync.Mutex
	names       map[string][]providers.ServiceName // by host
	writing     map[string]bool
	history     map[string][]string // by host: each change, as describeNames has it
	writes      int
	fault       func(ctx context.Context, host string) error
	specs       map[string]*providers.NameSpec // by instance
	connections int                            // that each relay has to each target
	clients     map[string]int                 // connections by machine, which h1 reports
	listens     func(address string) bool
	accepted    map[string]int // by address
	dials       int
	dialTimes   []time.Duration // of the next dials
	// attempts has the counters of each host's relays, which are the same for all targets.
	attempts map[string]providers.NameAttempts
}

func (c *relayCloud) with(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func (c *relayCloud) countWrites() (n int) {
	c.with(func() { n = c.writes })
	return n
}

func (c *relayCloud) countDials() (n int) {
	c.with(func() { n = c.dials })
	return n
}

func (c *relayCloud) specOf(id autoscaling.InstanceID) (spec *providers.NameSpec) {
	c.with(func() { spec = c.specs[string(id)] })
	return spec
}

func (c *relayCloud) SetNames(ctx context.Context, _ providers.Fence, host, _ string, names []providers.ServiceName) error {
	var fault func(context.Context, string) error
	c.with(func() {
		if c.writing[host] {
			c.t.Errorf("two calls at a time on %s", host)
		}
		c.writing[host] = true
		c.writes++
		fault = c.fault
	})
	defer c.with(func() { c.writing[host] = false })
	if err := providers.Pause(ctx, 200*time.Millisecond); err != nil {
		return err
	}
	if fault != nil {
		if err := fault(ctx, host); err != nil {
			return err
		}
	}
	c.with(func() {
		if describeNames(names) != describeNames(c.names[host]) {
			c.history[host] = append(c.history[host], describeNames(names))
		}
		c.names[host] = names
	})
	return nil
}

func (c *relayCloud) NamespacesWithNames(_ context.Context, host, _ string) ([]string, error) {
	if c.on(host) == "" {
		return nil, nil
	}
	return []string{"default"}, nil
}

func (c *relayCloud) NameConnections(_ context.Context, _, _, _, _ string, targets []providers.NameTarget) (counts []int, _ error) {
	c.with(func() { counts = slices.Repeat([]int{c.connections}, len(targets)) })
	return counts, nil
}

func (c *relayCloud) NameClients(_ context.Context, host, _, _ string, _ []string) (counts map[string]int, _ error) {
	if host == "h1" {
		c.with(func() { counts = maps.Clone(c.clients) })
	}
	return counts, nil
}

func (c *relayCloud) NameAttempts(
	_ context.Context, host, _, _ string, name providers.ServiceName,
) (all []providers.NameAttempts, _ error) {
	c.with(func() { all = slices.Repeat([]providers.NameAttempts{c.attempts[host]}, len(name.Targets)) })
	return all, nil
}

func (c *relayCloud) EnsureAll(ctx context.Context, f providers.Fence, specs []providers.MachineSpec) []providers.Result {
	for _, spec := range specs {
		if spec.Names != nil && c.on(spec.Host) == "" {
			c.t.Errorf("%s is created before %s has names", spec.Instance, spec.Host)
		}
		c.with(func() { c.specs[spec.Instance] = spec.Names })
	}
	return c.Cloud.EnsureAll(ctx, f, specs)
}

func (c *relayCloud) accepts(_ context.Context, address string, _ time.Duration) error {
	var takes time.Duration
	c.with(func() {
		if len(c.dialTimes) > 0 {
			takes = c.dialTimes[0]
			c.dialTimes = c.dialTimes[1:]
		}
	})
	time.Sleep(takes)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dials++
	if !c.listens(address) {
		return errors.New("connection refused")
	}
	c.accepted[address]++
	return nil
}

// listenOnlyWhereAccepted lets no further instance open a port.
func (c *relayCloud) listenOnlyWhereAccepted() {
	c.with(func() { c.listens = func(address string) bool { return c.accepted[address] > 0 } })
}

func (c *relayCloud) listen(does bool) {
	c.with(func() { c.listens = func(string) bool { return does } })
}

// on returns the names of the host, as in "db[i-1:5432]".
func (c *relayCloud) on(host string) (text string) {
	c.with(func() { text = describeNames(c.names[host]) })
	return text
}

func describeNames(names []providers.ServiceName) string {
	var all []string
	for _, name := range names {
		var targets []string
		for _, t := range name.Targets {
			targets = append(targets, fmt.Sprintf("%s:%d", t.Instance, t.Port))
		}
		all = append(all, fmt.Sprint(name.Name, targets))
	}
	return strings.Join(all, " ")
}

// namesFixture has the hosts h1 and h2, and the configuration "app" with the port 5432.
type namesFixture struct {
	*fixture
	relays *relayCloud
}

func testNames(t *testing.T, test func(t *testing.T, f namesFixture)) {
	bubble.Test(t, func(t *testing.T) {
		host := sim.HostSettings{Zone: "default", Instances: 20}
		c := &relayCloud{
			Cloud: cloudWithHosts(t, simHosts{"h1": host, "h2": host}), t: t, names: map[string][]providers.ServiceName{},
			writing: map[string]bool{}, history: map[string][]string{}, specs: map[string]*providers.NameSpec{},
			accepted: map[string]int{}, attempts: map[string]providers.NameAttempts{},
		}
		c.listen(true)
		f := namesFixture{hostedBy(t, c), c}
		f.scheduler.Accepts = c.accepts
		f.editApp(func(t *autoscaling.Template) { t.Ports = []int32{5432} })
		f.lead()
		defer func() { f.resign() }()
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		test(t, f)
	})
}

func (f namesFixture) editApp(edit func(*autoscaling.Template)) {
	f.must(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		_, _, err := f.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
}

func withNames(names ...string) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) { s.ServiceNames = names }
}

func (f namesFixture) update(g autoscaling.UID, change func(*autoscaling.GroupSpec)) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		group := tx.Group(g)
		req := control.UpdateGroupRequest{Name: control.GroupName{Namespace: "default", ID: group.ID}, Spec: group.GroupSpec}
		change(&req.Spec)
		_, err := f.ops.UpdateGroup(tx, req)
		return err
	})
}

// serving waits until the group has just so many instances, all in service.
func (f namesFixture) serving(within time.Duration, g autoscaling.UID, n int) []*autoscaling.Instance {
	f.t.Helper()
	f.eventually(within, fmt.Sprint(n, " in service"), func() bool {
		return f.inState(g, autoscaling.InService) == n && len(f.instances(g)) == n
	})
	return f.instances(g)
}

// withClients creates the group db with names, and a group without names that has an instance on each host.
func (f namesFixture) withClients(desired int32, change func(*autoscaling.GroupSpec)) (db, web autoscaling.UID) {
	f.t.Helper()
	db = f.group("db", 0, func(s *autoscaling.GroupSpec) {
		s.ServiceNames = []string{"db"}
		if change != nil {
			change(s)
		}
	})
	web = f.group("web", 2, nil)
	f.serving(5*time.Second, web, 2)
	if desired > 0 {
		f.setDesired("db", desired)
		f.serving(5*time.Second, db, int(desired))
	}
	return db, web
}

func leadsTo(name string, instances ...*autoscaling.Instance) string {
	var targets []string
	for _, i := range instances {
		targets = append(targets, string(i.ID)+":5432")
	}
	return fmt.Sprint(name, targets)
}

func (f namesFixture) wantNames(within time.Duration, want string) {
	f.t.Helper()
	time.Sleep(within)
	if h1, h2 := f.relays.on("h1"), f.relays.on("h2"); h1 != want || h2 != want {
		f.t.Fatalf("h1 has %q and h2 %q, want %q\n%s", h1, h2, want, f.dump())
	}
}

// changesDuring returns the changes of the hosts' names while do runs.
func (f namesFixture) changesDuring(do func()) (changes map[string][]string) {
	f.relays.with(func() { clear(f.relays.history) })
	do()
	f.relays.with(func() { changes = maps.Clone(f.relays.history) })
	return changes
}

func (f namesFixture) finding(kind string) (found explain.Finding) {
	for _, one := range explain.Findings(f.View().Reader, "", f.Now()) {
		if one.Kind == kind {
			return one
		}
	}
	return found
}
