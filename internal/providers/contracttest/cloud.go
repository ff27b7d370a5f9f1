package contracttest

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Cloud tests the weaker contract of a providers.ExtraRemover. Its platform may boot on create, and may not know whether
// a machine that is off has run. The fixture needs Reopen, Crash, PowerOn, Runs and Describe. Machines are slow, so
// steps share them.
func Cloud(t *testing.T, fresh func(t *testing.T) ComputeFixture) {
	for _, test := range CloudTests() {
		t.Run(test.name, func(t *testing.T) { test.run(t, computeCase{ComputeFixture: fresh(t)}) })
	}
	testSignaller(t, fresh)
}

// CloudTests returns the tests that every cloud must pass.
func CloudTests() []CloudTest {
	return []CloudTest{
		{"a valid specification is accepted, an invalid one refused with a message", specIsValidated},
		{"Start of a machine that was never made is NotFound", startOfMissing},
		{"an ended context is an error", endedContext},
		{"nodes take turns in the life of a machine", nodesTakeTurns},
		{"a machine that is powered off no longer runs", poweredOffIsNoticed},
		{"a machine that is off remains, and is certain to run only once others have started it", stoppedIsStartedByOthers},
		{"another cluster sees and touches nothing of ours", clustersAreApart},
		{"many machines run at once, and List has each once", manyAreListed},
		{"a console is shown until its machine is deleted, or is refused", consoleIsShownOrRefused},
		{"each metric that the provider lists is measured", listedMetricsAreMeasured},
		{"a group that spreads machines is reported when it is full, and an unknown key is refused", fullSpreadIsReported},
		{"attach: no call ends a machine that was not entrusted, and a removal leaves it as it was", keptIsOnlyReleased},
		{"attach: a released machine keeps its id and address, and ends only with its next instance", releasedIsAttachedAgain},
		{"attach: a machine that is missing, taken or off is refused", unfitIsNotAttached},
		{"warm pool: nodes take turns in parking and resuming a machine, or the cloud refuses", nodesParkInTurns},
		{"warm pool: a machine that has ended is not resumed, and a parked one can be removed", onlyParkedIsResumed},
	}
}

func nodesTakeTurns(t T, c computeCase) {
	other, empty := c.other(t), c.list(t)
	created := c.ensure(t, 1, machineA)
	sameMachine(t, created, other.ensure(t, 2, machineA))
	started := other.start(t, 2, machineA)
	sameMachine(t, created, c.start(t, 3, machineA))
	listed, spec := c.wantState(t, machineA, providers.MachineRunning), c.Spec(machineA)
	if listed.Group != spec.Group || listed.Zone != spec.Zone || listed.Incarnation != "first" || listed.CreateTime.IsZero() {
		t.Errorf("listed as %+v", listed)
	}
	if len(started.Addresses) == 0 || !slices.Contains(listed.Addresses, started.Addresses[0]) {
		t.Errorf("listed addresses %v, started %v", listed.Addresses, started.Addresses)
	}
	if l := other.list(t); len(l.Machines) != 1 || l.Store == "" || l.Store != empty.Store {
		t.Errorf("listing %+v, want one machine in store %q", l, empty.Store)
	}
	c.stop(t, 3, machineA)
	if m, err := other.find(t, created.ID); err != nil || m.State == providers.MachineRunning {
		t.Errorf("after Stop: %+v, error %v", m, err)
	}
	for _, node := range []computeCase{other, c} {
		node.stop(t, 4, machineA)
		node.remove(t, 4, machineA)
	}
	c.wantGone(t, machineA)
	_, err := c.find(t, created.ID)
	wantClass(t, err, providers.NotFound)
}

func poweredOffIsNoticed(t T, c computeCase) {
	c.ensure(t, 1, machineA)
	id := c.start(t, 1, machineA).ID
	c.Crash(machineA)
	for deadline := time.Now().Add(time.Minute); ; <-time.After(time.Second / 4) {
		m, err := c.find(t, id)
		if m.State == providers.MachineStopped || m.State == providers.MachineCreated {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%+v, error %v", m, err)
		}
	}
	remover := c.Provider.(providers.ExtraRemover)
	wantClass(t, remover.RemoveExtra(t.Context(), providers.Fence{Cluster: "another"}, id), providers.Conflict)
	if err := remover.RemoveExtra(t.Context(), fence(1), id); err != nil {
		t.Fatal(err)
	}
	c.wantGone(t, machineA)
}

func (c computeCase) find(t T, id string) (providers.Machine, error) {
	return c.Provider.(providers.Finder).FindMachine(t.Context(), c.host(), id)
}
