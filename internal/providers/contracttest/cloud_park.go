package contracttest

import (
	"slices"

	"github.com/asctl/as/internal/providers"
)

// nodesParkInTurns checks that a machine can be parked (stopped, but kept for later use) and resumed repeatedly, and that a
// second node of AS can repeat each call and gets the same machine.
func nodesParkInTurns(t T, c computeCase) {
	if len(c.Provider.(providers.Parker).ParkModes()) == 0 {
		c.refusesToPark(t, providers.ParkStopped)
		return
	}
	c.ensure(t, 1, machineA)
	running := c.start(t, 1, machineA)
	c.refusesToPark(t, providers.ParkPaused)
	c.wantState(t, machineA, providers.MachineRunning)
	for range 2 { // a pool with reuse parks it again
		for _, node := range []computeCase{c, c.other(t)} {
			sameMachine(t, running, node.park(t, 1, machineA, providers.ParkStopped, providers.MachineParked))
		}
		if c.Runs(running.ID) {
			t.Fatal("the parked machine runs")
		}
		c.wantParked(t, machineA)
		for _, node := range []computeCase{c.other(t), c} {
			resumed := node.resume(t, 1, machineA, providers.MachineRunning)
			sameMachine(t, running, resumed)
			listed := node.wantState(t, machineA, providers.MachineRunning)
			if len(resumed.Addresses) == 0 || !slices.Contains(listed.Addresses, resumed.Addresses[0]) {
				t.Errorf("resumed with the addresses %v, listed with %v", resumed.Addresses, listed.Addresses)
			}
		}
		if !c.Runs(running.ID) {
			t.Fatal("the resumed machine does not run")
		}
	}
	c.remove(t, 1, machineA)
}

func (c computeCase) refusesToPark(t T, mode providers.ParkMode) {
	t.Helper()
	_, err := c.Provider.(providers.Parker).Park(t.Context(), fence(1), c.host(), machineA, mode, stopTimeout)
	wantClass(t, err, providers.InvalidConfiguration)
}

// wantParked also asks a node that has never seen the machine, since a new leader acts on its first listing.
func (c computeCase) wantParked(t T, instance string) {
	t.Helper()
	c.wantState(t, instance, providers.MachineParked)
	c.other(t).wantState(t, instance, providers.MachineParked)
	if m := c.ensure(t, 1, instance); m.State != providers.MachineParked {
		t.Errorf("%s after Ensure, want %s", m.State, providers.MachineParked)
	}
	if m := c.start(t, 1, instance); m.State != providers.MachineParked {
		t.Errorf("%s after Start, want %s", m.State, providers.MachineParked)
	}
}

// onlyParkedIsResumed checks that Resume starts no machine that has ended, is gone or belongs to another cluster.
func onlyParkedIsResumed(t T, c computeCase) {
	parker := c.Provider.(providers.Parker)
	if len(parker.ParkModes()) == 0 {
		_, err := parker.Resume(t.Context(), fence(1), c.host(), machineA)
		wantClass(t, err, providers.InvalidConfiguration)
		return
	}
	_, err := parker.Park(t.Context(), fence(1), c.host(), machineA, providers.ParkStopped, stopTimeout)
	wantClass(t, err, providers.NotFound)
	for _, instance := range []string{machineA, machineB} {
		c.ensure(t, 1, instance)
		c.start(t, 1, instance)
		c.park(t, 1, instance, providers.ParkStopped, providers.MachineParked)
	}
	_, err = parker.Resume(t.Context(), providers.Fence{Cluster: "another"}, c.host(), machineA)
	wantClass(t, err, providers.Conflict)
	c.wantState(t, machineA, providers.MachineParked)

	id := c.resume(t, 1, machineA, providers.MachineRunning).ID
	c.stop(t, 1, machineA)
	c.resume(t, 1, machineA, providers.MachineStopped)
	c.park(t, 1, machineA, providers.ParkStopped, providers.MachineStopped)
	if c.Runs(id) {
		t.Error("the machine that had ended runs again")
	}
	for _, instance := range []string{machineA, machineB} {
		c.stop(t, 1, instance)
		c.remove(t, 1, instance)
		c.wantGone(t, instance)
	}
	_, err = parker.Resume(t.Context(), fence(1), c.host(), machineB)
	wantClass(t, err, providers.NotFound)
}
