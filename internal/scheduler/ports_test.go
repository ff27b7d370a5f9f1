package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// hostRules is a providers.PortCloser that takes two seconds for each change.
type hostRules struct {
	hosts func() map[string]string

	mu     sync.Mutex
	isOff  bool
	byHost map[string]providers.PortRules
	calls  int
	fault  func(ctx context.Context, host string) error

	others    map[string][]string // addresses by host
	isFlushed bool
}

func (r *hostRules) with(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *hostRules) admitted(host string) (addresses []string) {
	r.with(func() { addresses = r.byHost[host].Admitted })
	return addresses
}

func (r *hostRules) HasPrivatePorts() (isOn bool) {
	r.with(func() { isOn = !r.isOff })
	return isOn
}

func (r *hostRules) HostAddresses() map[string]string { return r.hosts() }

func (r *hostRules) PortStatuses() map[string]providers.PortStatus { return nil }

func (r *hostRules) ClosePorts(ctx context.Context, _ providers.Fence, host string, rules providers.PortRules) error {
	var fault func(context.Context, string) error
	r.with(func() { fault = r.fault })
	err := providers.Pause(ctx, 2*time.Second)
	if err == nil && fault != nil {
		err = fault(ctx, host)
	}
	if err == nil {
		r.with(func() { r.byHost[host] = rules })
	}
	return err
}

func (r *hostRules) CheckNetwork(_ context.Context, host string) (addresses []string, err error) {
	r.with(func() {
		addresses = r.others[host]
		if r.isFlushed {
			err = errFlushed
		}
	})
	return addresses, err
}

func (r *hostRules) OpenPorts(_ context.Context, _ providers.Fence, host string) error {
	r.with(func() {
		delete(r.byHost, host)
		r.calls++
	})
	return nil
}

// privateCloud calls launched for each machine that is created.
type privateCloud struct {
	*simtest.Cloud
	*hostRules
	launched func(host string)
}

func (c *privateCloud) EnsureAll(ctx context.Context, f providers.Fence, specs []providers.MachineSpec) []providers.Result {
	for _, spec := range specs {
		c.launched(spec.Host)
	}
	return c.Cloud.EnsureAll(ctx, f, specs)
}

func testPorts(t *testing.T, test func(*testing.T, namesFixture, *privateCloud)) {
	bubble.Test(t, func(t *testing.T) {
		host := sim.HostSettings{Zone: "default", Instances: 20}
		addresses := func() map[string]string { return map[string]string{"h1": "10.0.0.11", "h2": "10.0.0.12"} }
		c := &privateCloud{
			Cloud: cloudWithHosts(t, simHosts{"h1": host, "h2": host}), launched: func(string) {},
			hostRules: &hostRules{hosts: addresses, byHost: map[string]providers.PortRules{}},
		}
		f := namesFixture{fixture: hostedBy(t, c)}
		f.scheduler.PoolPorts = []uint16{40000}
		f.lead()
		defer func() { f.resign() }()
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		test(t, f, c)
	})
}

func (f *fixture) addNode(id, ip string) {
	f.must(func(tx *fsm.Tx) error {
		tx.PutNode(&autoscaling.Node{ID: id, GRPCAddress: ip + ":7400", HTTPAddress: "127.0.0.1:7480", Version: "test"})
		return nil
	})
}

func TestLaunchesWaitUntilAllHostsAdmitANewNode(t *testing.T) {
	tier.Long(t)
	testPorts(t, func(t *testing.T, f namesFixture, c *privateCloud) {
		c.launched = func(string) {
			for _, host := range []string{"h1", "h2"} {
				if got := c.admitted(host); !slices.Equal(got, []string{"10.0.0.1", "10.0.0.11", "10.0.0.12"}) {
					t.Errorf("at a launch, %s admits %v", host, got)
				}
			}
		}
		f.addNode("n1", "10.0.0.1")
		f.serving(6*time.Second, f.group("web", 1, nil), 1)
		f.addNode("n2", "10.0.0.2")
		time.Sleep(4 * time.Second)
		c.with(func() {
			if r := c.byHost["h1"]; r.NodesShareMachine || !slices.Equal(r.OpenPorts, []uint16{7400, 40000}) {
				t.Errorf("h1 has %+v", r)
			}
		})
	})
}

func TestAHostThatTakesNoRulesDelaysLaunchesOnlyOnce(t *testing.T) {
	tier.Long(t)
	for wait, fault := range map[time.Duration]func(context.Context, string) error{
		2 * time.Second:  func(context.Context, string) error { return errors.New("no nft") },
		admissionTimeout: func(ctx context.Context, _ string) error { return providers.Pause(ctx, time.Hour) },
	} {
		testPorts(t, func(t *testing.T, f namesFixture, c *privateCloud) {
			c.with(func() { c.fault = fault })
			f.addNode("n1", "10.0.0.1")
			web := f.group("web", 2, nil)
			f.serving(wait+3*time.Second, web, 2)
			time.Sleep(5 * time.Minute)
			f.setDesired("web", 4)
			f.serving(2*time.Second, web, 4)
		})
	}
}

func TestAHostThatWasAwayGetsItsRulesBeforeALaunch(t *testing.T) {
	tier.Long(t)
	testPorts(t, func(t *testing.T, f namesFixture, c *privateCloud) {
		c.launched = func(host string) {
			if c.admitted(host) == nil {
				t.Errorf("%s has no rules at a launch", host)
			}
		}
		c.SwitchOff("h1", true)
		f.eventually(time.Minute, "h1 is silent", func() bool { return f.hostIs("h1").IsSilent() })
		time.Sleep(3 * time.Second)
		c.with(func() { delete(c.byHost, "h1") })
		c.SwitchOff("h1", false)
		f.eventually(time.Minute, "h1 responds", func() bool { return !f.hostIs("h1").IsSilent() })
		web := f.group("web", 2, nil)
		f.serving(6*time.Second, web, 2)
		if len(f.on(web, "h1")) != 1 {
			t.Errorf("the hosts have %s", f.onHosts())
		}
	})
}

func TestALeaderWithoutTheSettingRemovesTheRulesOnce(t *testing.T) {
	tier.Long(t)
	testPorts(t, func(t *testing.T, f namesFixture, c *privateCloud) {
		f.resign()
		c.with(func() { c.isOff = true })
		f.lead()
		time.Sleep(time.Hour)
		c.with(func() {
			if len(c.byHost) > 0 || c.calls != 2 {
				t.Errorf("after %d removals, the hosts have %v", c.calls, c.byHost)
			}
		})
	})
}

func TestARentedHostIsAdmittedUntilItIsGivenBack(t *testing.T) {
	tier.Long(t)
	testElastic(t, "private", func(t *testing.T, e *elastic) {
		rules := &hostRules{byHost: map[string]providers.PortRules{}, hosts: func() map[string]string {
			addresses := map[string]string{}
			for _, h := range e.addedHosts("containers") {
				addresses[h.ID] = h.Added.Address
			}
			return addresses
		}}
		e.resign()
		e.scheduler.Compute["containers"] = struct {
			*faultyJoiner
			*hostRules
		}{e.containers, rules}
		e.lead()
		e.scale(3)
		for h := range e.View().Hosts("containers") {
			if got := rules.admitted(h.ID); len(got) != 2 {
				t.Errorf("%s admits %v, want both rented hosts", h.ID, got)
			}
		}
		e.scale(1)
		time.Sleep(4 * time.Second)
		if got := rules.admitted("fixed"); len(got) > 0 {
			t.Errorf("the fixed host still admits %v", got)
		}
	})
}

func TestAHostsOtherAddressStaysAdmittedWhileItsEngineIsDown(t *testing.T) {
	tier.Long(t)
	testPorts(t, func(t *testing.T, f namesFixture, c *privateCloud) {
		c.with(func() { c.others = map[string][]string{"h2": {"192.168.0.12"}} })
		f.eventually(30*time.Second, "h1 admits it", func() bool { return slices.Contains(c.admitted("h1"), "192.168.0.12") })
		c.SwitchOff("h2", true)
		f.resign()
		c.with(func() { clear(c.byHost) })
		f.lead()
		f.eventually(time.Minute, "h1 has rules", func() bool { return c.admitted("h1") != nil })
		c.with(func() {
			if r := c.byHost["h1"]; len(r.Admitted) != 3 || len(r.Closed) != 2 {
				t.Errorf("a new leader gives h1 %+v", r)
			}
		})
	})
}

func TestTheSSHPortOfAnAddedHostStaysOpen(t *testing.T) {
	w := controltest.New()
	w.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Added: autoscaling.AddedHost{Address: "10.0.0.11", SSHAddress: "10.0.0.11:52222"}})
	})
	if open := portRules(w.View().Reader, nil, nil).OpenPorts; !slices.Contains(open, 52222) {
		t.Errorf("only %v stay open", open)
	}
}
