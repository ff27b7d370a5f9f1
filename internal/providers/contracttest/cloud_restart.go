package contracttest

import (
	"time"

	"github.com/asctl/as/internal/providers"
)

// stoppedIsStartedByOthers checks that a machine which crashes and is powered on outside AS is listed under the same id, first
// as off and then as running. A node that missed the crash must not list the stopped machine as certainly running.
func stoppedIsStartedByOthers(t T, c computeCase) {
	c.ensure(t, 1, machineA)
	id := c.start(t, 1, machineA).ID
	isOff := func(m providers.Machine) bool {
		return m.State == providers.MachineStopped || m.State == providers.MachineCreated
	}
	isUp := func(m providers.Machine) bool {
		return m.State == providers.MachineRunning && !m.InDoubt && len(m.Addresses) > 0
	}
	c.awaitListed(t, isUp)
	c.Crash(machineA)
	if m := c.awaitListed(t, isOff); m.ID != id || !m.Restartable {
		t.Errorf("listed as %+v", m)
	}

	next := c.other(t) // it has not seen the stop, and may take it for a reboot
	if m := next.awaitListed(t, func(providers.Machine) bool { return true }); m.State == providers.MachineRunning && !m.InDoubt {
		t.Errorf("another node lists it as %+v", m)
	}
	next.wantRunCheck(t, id, false)

	c.PowerOn(machineA)
	if m := next.awaitListed(t, isUp); m.ID != id || !m.Restartable {
		t.Errorf("after its start, listed as %+v", m)
	}
	next.wantRunCheck(t, id, true)
	next.stop(t, 2, machineA)
	next.remove(t, 2, machineA)
	next.wantGone(t, machineA)
	next.wantRunCheck(t, id, false)
}

// awaitListed returns machineA once a listing shows it as wanted.
func (c computeCase) awaitListed(t T, isWanted func(providers.Machine) bool) providers.Machine {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; <-time.After(time.Second / 4) {
		m, isListed := c.listed(t, machineA)
		if isListed && isWanted(m) {
			return m
		}
		if time.Now().After(deadline) {
			t.Fatalf("listed: %t, as %+v", isListed, m)
		}
	}
}

func (c computeCase) wantRunCheck(t T, id string, want bool) {
	t.Helper()
	if runs, err := c.Provider.(providers.RunChecker).Runs(t.Context(), id); err != nil || runs != want {
		t.Errorf("Runs returns %t and error %v, want %t", runs, err, want)
	}
}
