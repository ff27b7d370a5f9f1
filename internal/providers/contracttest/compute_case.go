package contracttest

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	clusterName = "contract"
	machineA    = "i-0000000000000000a"
	machineB    = "i-0000000000000000b"
	machineC    = "i-0000000000000000c"

	stopTimeout = 5 * time.Second
	patience    = 10 * time.Second // for changes that a provider makes by itself
)

// fence returns the fence of the leader of that term.
func fence(epoch uint64) providers.Fence {
	return providers.Fence{Cluster: clusterName, Incarnation: "first", Epoch: epoch}
}

// computeCase has a fixture and methods that fail the test on an error.
type computeCase struct{ ComputeFixture }

// on returns the same case with another node's provider.
func (c computeCase) on(p providers.Compute) computeCase {
	c.Provider = p
	return c
}

// host returns the host of the fixture's machines.
func (c computeCase) host() string { return c.Spec(machineA).Host }

func (c computeCase) ensure(t T, epoch uint64, instance string) providers.Machine {
	t.Helper()
	m, err := c.Provider.Ensure(t.Context(), fence(epoch), c.Spec(instance))
	if err != nil {
		t.Fatalf("ensure %s: %v", instance, err)
	}
	return m
}

func (c computeCase) start(t T, epoch uint64, instance string) providers.Machine {
	t.Helper()
	m, err := c.Provider.Start(t.Context(), fence(epoch), c.host(), instance)
	if err != nil {
		t.Fatalf("start %s: %v", instance, err)
	}
	return m
}

func (c computeCase) stop(t T, epoch uint64, instance string) {
	t.Helper()
	if err := c.Provider.Stop(t.Context(), fence(epoch), c.host(), instance, stopTimeout); err != nil {
		t.Fatalf("stop %s: %v", instance, err)
	}
}

func (c computeCase) remove(t T, epoch uint64, instance string) {
	t.Helper()
	var err error
	await(t, "a removal that is not throttled", func() bool { // a cloud may still work on an earlier call
		err = c.Provider.Remove(t.Context(), fence(epoch), c.host(), instance)
		return err == nil || providers.ClassOf(err) != providers.Throttled
	})
	if err != nil {
		t.Fatalf("remove %s: %v", instance, err)
	}
}

func (c computeCase) list(t T) providers.Listing {
	t.Helper()
	l, err := c.Provider.List(t.Context(), c.host(), clusterName)
	if err != nil {
		t.Fatalf("list: %v", err)
	}
	return l
}

// listed returns the machine from List. ok is false if it is not listed.
func (c computeCase) listed(t T, instance string) (m providers.Machine, ok bool) {
	t.Helper()
	all := c.list(t).Machines
	i := slices.IndexFunc(all, func(m providers.Machine) bool { return m.Instance == instance })
	if i < 0 {
		return providers.Machine{}, false
	}
	return all[i], true
}

// wantState fails the test unless List has the machine in that state.
func (c computeCase) wantState(t T, instance string, state providers.MachineState) providers.Machine {
	t.Helper()
	m, ok := c.listed(t, instance)
	if !ok {
		t.Fatalf("%s is not listed, want it %s", instance, state)
	}
	if m.State != state {
		t.Fatalf("%s is %s (%s), want %s", instance, m.State, m.Message, state)
	}
	return m
}

func (c computeCase) wantGone(t T, instance string) {
	t.Helper()
	if m, ok := c.listed(t, instance); ok {
		t.Fatalf("%s is still listed as %s", instance, m.State)
	}
}

// eventually waits until List has the machine in that state.
func (c computeCase) eventually(t T, instance string, state providers.MachineState) {
	t.Helper()
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		if m, ok := c.listed(t, instance); ok && m.State == state {
			return
		}
		<-time.After(5 * time.Millisecond)
	}
	c.wantState(t, instance, state)
}

// other returns the case with a second node's provider, or skips the test.
func (c computeCase) other(t T) computeCase {
	t.Helper()
	if c.Reopen == nil {
		t.Skip("the machines of this provider are not shared between nodes")
	}
	return c.on(c.Reopen())
}

// wantClass fails the test unless err has the class and a message.
func wantClass(t T, err error, class providers.Class) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s", class)
	}
	if got := providers.ClassOf(err); got != class {
		t.Fatalf("error %q is %s, want %s", err, got, class)
	}
	if strings.TrimSpace(err.Error()) == "" {
		t.Fatalf("an error of class %s says nothing", class)
	}
}
