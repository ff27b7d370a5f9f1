package contracttest

import (
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

// testSignaller is not among computeTests, which also check plug-ins: their protocol has no such calls.
func testSignaller(t *testing.T, fresh func(t *testing.T) ComputeFixture) {
	t.Run("Signal and Kill each end a machine", func(t *testing.T) {
		c := computeCase{fresh(t)}
		if _, ok := c.Provider.(providers.Signaller); !ok {
			t.Skip("the provider does not signal machines")
		}
		signalAndKillEnd(t, c)
	})
}

func signalAndKillEnd(t T, c computeCase) {
	c.signal(t, 1, machineC)
	c.kill(t, 1, machineC, false)

	c.ensure(t, 1, machineA)
	c.ensure(t, 1, machineB)
	c.start(t, 1, machineA)
	c.start(t, 1, machineB)
	c.kill(t, 1, machineB, true)
	if c.isRunning(t, machineB) {
		t.Error("the machine runs after Kill")
	}
	c.signal(t, 1, machineA)
	c.signal(t, 2, machineA)
	await(t, "the end of the machine", func() bool { return !c.isRunning(t, machineA) })

	for _, instance := range []string{machineA, machineB} {
		c.signal(t, 2, instance)
		c.kill(t, 2, instance, false)
		c.remove(t, 2, instance)
		c.signal(t, 2, instance)
		c.kill(t, 2, instance, false)
	}
}

// SignalComesOnce tests a provider whose signal goes straight to the program. The fixture's machine outlives signals.
// count returns how many it has got, or -1 until it is ready for them.
func SignalComesOnce(t T, fixture ComputeFixture, count func(instance string) int) {
	c := computeCase{fixture}
	c.ensure(t, 2, machineA)
	c.start(t, 2, machineA)
	await(t, "the program", func() bool { return count(machineA) == 0 })
	wantClass(t, c.signaller().Signal(t.Context(), fence(1), c.host(), machineA), providers.StaleEpoch)
	_, err := c.signaller().Kill(t.Context(), fence(1), c.host(), machineA)
	wantClass(t, err, providers.StaleEpoch)

	var calls sync.WaitGroup
	for range 4 {
		node := c.other(t)
		calls.Go(func() { node.signal(t, 2, machineA) })
	}
	calls.Wait()
	await(t, "the signal", func() bool { return count(machineA) > 0 })
	c.other(t).signal(t, 3, machineA)
	<-time.After(200 * time.Millisecond) // for a second signal to show
	c.wantState(t, machineA, providers.MachineRunning)
	c.kill(t, 3, machineA, true)
	c.wantState(t, machineA, providers.MachineStopped)
	if got := count(machineA); got != 1 {
		t.Errorf("the program has got %d signals", got)
	}
}

func (c computeCase) signaller() providers.Signaller { return c.Provider.(providers.Signaller) }

func (c computeCase) signal(t T, epoch uint64, instance string) {
	t.Helper()
	var err error
	await(t, "a cloud to unlock the machine", func() bool {
		err = c.signaller().Signal(t.Context(), fence(epoch), c.host(), instance)
		return providers.ClassOf(err) != providers.Throttled
	})
	if err != nil {
		t.Errorf("signal %s: %v", instance, err)
	}
}

func (c computeCase) kill(t T, epoch uint64, instance string, want bool) {
	t.Helper()
	if killed, err := c.signaller().Kill(t.Context(), fence(epoch), c.host(), instance); err != nil || killed != want {
		t.Fatalf("kill %s: killed is %t, want %t; error %v", instance, killed, want, err)
	}
}

func (c computeCase) isRunning(t T, instance string) bool {
	t.Helper()
	m, ok := c.listed(t, instance)
	if !ok || m.Interrupted {
		t.Fatalf("%s is listed as %+v", instance, m)
	}
	return m.State == providers.MachineRunning
}

func await(t T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); <-time.After(time.Second / 4) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}
