package contracttest

import (
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// outside returns a running machine without an instance. On a platform without Outside, the service has released it.
func (c computeCase) outside(t T) string {
	if c.Outside != nil {
		return c.Outside()
	}
	c.ensure(t, 1, machineC)
	id := c.start(t, 1, machineC).ID
	c.release(t, 1, machineC)
	return id
}

// nextLeader returns the case of another node, which has listed the machines.
func (c computeCase) nextLeader(t T) computeCase {
	next := c.other(t)
	next.list(t)
	return next
}

// wantUntouched fails the test unless the machine runs as before, without an instance.
func (c computeCase) wantUntouched(t T, before providers.Machine, description string) {
	t.Helper()
	c.wantRuns(t, before.ID)
	c.wantFree(t, before.ID)
	if m := c.inspect(t, before.ID); m.ID != before.ID || !slices.Equal(m.Addresses, before.Addresses) {
		t.Errorf("the machine was %+v, and is %+v", before, m)
	}
	if now := c.Describe(before.ID); now != description {
		t.Errorf("the machine was\n%s\nand is\n%s", description, now)
	}
	if listed := c.list(t).Machines; len(listed) > 0 {
		t.Errorf("listed: %+v", listed)
	}
}

func keptIsOnlyReleased(t T, c computeCase) {
	before := c.inspect(t, c.outside(t))
	id, description := before.ID, c.Describe(before.ID)
	if before.State != providers.MachineRunning || !before.Restricted || len(before.Addresses) == 0 {
		t.Fatalf("inspected as %+v", before)
	}
	for _, remove := range []func(computeCase){
		func(c computeCase) { c.release(t, 1, machineA) },
		func(c computeCase) { c.remove(t, 1, machineA) },
		func(c computeCase) {
			if err := c.Provider.(providers.ExtraRemover).RemoveExtra(t.Context(), fence(1), id); err != nil {
				t.Fatal(err)
			}
		},
	} {
		adopted := c.adopt(t, 1, machineA, id)
		next := c.nextLeader(t)
		sameMachine(t, adopted, next.adopt(t, 1, machineA, id))
		if m := c.wantState(t, machineA, providers.MachineRunning); m.ID != id || !m.Kept || !m.Attached || m.Group != "" {
			t.Errorf("listed as %+v", m)
		}
		next.stop(t, 1, machineA)
		if s, ok := next.Provider.(providers.Signaller); ok {
			signalErr := s.Signal(t.Context(), fence(1), "", machineA)
			if killed, err := s.Kill(t.Context(), fence(1), "", machineA); killed || err != nil || signalErr != nil {
				t.Errorf("killed: %t, errors %v and %v", killed, signalErr, err)
			}
		}
		remove(c.nextLeader(t))
		c.release(t, 1, machineA)
		c.wantUntouched(t, before, description)
	}
}

func releasedIsAttachedAgain(t T, c computeCase) {
	c.ensure(t, 1, machineA)
	launched := c.start(t, 1, machineA)
	c.nextLeader(t).release(t, 1, machineA)
	description := c.Describe(launched.ID)
	endFormer := func() {
		for _, node := range []computeCase{c, c.other(t)} {
			node.stop(t, 1, machineA)
			if err := node.Provider.Remove(t.Context(), fence(1), "", machineA); err != nil && !errors.Is(err, providers.ErrLeftAlone) {
				t.Fatal(err)
			}
			node.release(t, 1, machineA)
		}
	}
	endFormer()
	c.wantUntouched(t, launched, description)

	spec := c.adoptSpec(machineB, c.inspect(t, "as-"+machineA).ID)
	spec.Entrusted = true
	spec.CreateTime = c.inspect(t, launched.ID).CreateTime
	attached, err := c.adopter(t).Adopt(t.Context(), fence(1), spec)
	if err != nil || attached.ID != launched.ID || attached.Kept || !slices.Equal(attached.Addresses, launched.Addresses) {
		t.Fatalf("launched as %+v, attached as %+v, error %v", launched, attached, err)
	}
	endFormer()
	c.wantState(t, machineB, providers.MachineRunning)
	next := c.nextLeader(t)
	next.stop(t, 1, machineB)
	next.remove(t, 1, machineB)
	_, err = c.adopter(t).Inspect(t.Context(), "", launched.ID)
	wantClass(t, err, providers.NotFound)
}

func unfitIsNotAttached(t T, c computeCase) {
	wantRefusal := func(f providers.Fence, spec providers.AdoptSpec, class providers.Class) {
		t.Helper()
		_, err := c.adopter(t).Adopt(t.Context(), f, spec)
		wantClass(t, err, class)
	}
	for _, name := range []string{"", "no-such-machine", "detail", "../x", "a?b", "7", "7-i-0f"} {
		_, err := c.adopter(t).Inspect(t.Context(), "", name)
		wantClass(t, err, providers.NotFound)
	}
	c.ensure(t, 1, machineA)
	id, theirs := c.start(t, 1, machineA).ID, providers.Fence{Cluster: "another", Incarnation: "first"}
	wantRefusal(fence(1), c.adoptSpec(machineB, id), providers.Conflict)
	wantRefusal(theirs, c.adoptSpec(machineA, id), providers.Conflict)
	wantClass(t, c.adopter(t).Release(t.Context(), theirs, "", machineA), providers.Conflict)
	if m := c.inspect(t, id); m.Instance != machineA || m.Cluster != clusterName || m.Attached {
		t.Fatalf("after the refusals: %+v", m)
	}

	c.release(t, 1, machineA)
	reused := c.adoptSpec(machineB, id)
	reused.CreateTime = time.Now().Add(-time.Hour)
	wantRefusal(fence(1), reused, providers.NotFound)
	c.adopt(t, 1, machineB, id)
	c.Crash(machineA) // it has kept its name
	for deadline := time.Now().Add(time.Minute); c.Runs(id) && time.Now().Before(deadline); {
		<-time.After(time.Second / 20)
	}
	c.remove(t, 1, machineB)
	if m := c.inspect(t, id); m.State == providers.MachineRunning {
		t.Fatalf("after a power-off: %+v", m)
	}
	wantRefusal(fence(1), c.adoptSpec(machineC, id), providers.Failed)
	c.wantFree(t, id)
}
