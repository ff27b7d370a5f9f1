package docker

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// awaitKills watches the host, and returns its only machine once that has at least n kills.
func awaitKills(t *testing.T, p *Provider, n int) providers.Machine {
	t.Helper()
	go func() { _ = p.Watch(t.Context(), testHost, func() {}) }()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		l, err := p.List(t.Context(), testHost, "test")
		if err != nil {
			t.Fatal(err)
		}
		if kills := l.Machines[0].MemoryKills; kills != nil && len(kills.Marks) >= n {
			return l.Machines[0]
		}
		if time.Now().After(deadline) {
			t.Fatalf("%+v", l.Machines)
		}
	}
}

func TestKillsInARunningContainerAreListedAlikeByEachNode(t *testing.T) {
	tier.Real(t)
	daemon := sharedDaemon(t)
	p := newProvider(t, daemon)
	spec := specOf(testInstance, "overfill", "3")
	spec.MemoryMiB = 32
	launch(t, p, spec)
	m := awaitKills(t, p, 3)
	if m.State != providers.MachineRunning || m.MemoryKills.LimitMiB != 32 || len(m.MemoryKills.Marks) > 6 { // a slow kill may have two
		t.Errorf("%s with %+v", m.State, m.MemoryKills)
	}
	if later := awaitKills(t, newProvider(t, daemon), 3); !slices.Equal(later.MemoryKills.Marks[:3], m.MemoryKills.Marks[:3]) {
		t.Errorf("another node has %v, not %v", later.MemoryKills, m.MemoryKills)
	}
}

func TestAStopSaysWhetherItHadToKill(t *testing.T) {
	tier.Real(t)
	for verb, timeout := range map[string]time.Duration{"ignore": time.Second, "wait": time.Minute} {
		t.Run(verb, func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			launch(t, p, specOf(testInstance, verb, "600"))
			eventually(t, func() error {
				if logOf(t, p, providers.LogOptions{Tail: 1}) == "" {
					return errors.New("it does not handle signals yet")
				}
				return nil
			})
			killed, err := p.StopOrKill(t.Context(), fence(1), testHost, testInstance, timeout)
			if err != nil || killed != (verb == "ignore") {
				t.Errorf("killed %t: %v", killed, err)
			}
			if m := waitStopped(t, p); strings.Contains(m.Message, providers.UnknownKill) != killed || !m.Exit.Known {
				t.Errorf("%+v", m)
			}
		})
	}
}

func TestAStormOfKillsTakesBoundedMemory(t *testing.T) {
	e := &engine{}
	for range 2 { // a watch that begins again repeats them
		for mark := range int64(3 * providers.MaxKillMarks) {
			e.noteKill("c", (mark+1)*1e9)
			e.noteKill("c", (mark+1)*1e9+18e6) // another thread of the same process
		}
	}
	if marks := e.kills["c"]; len(marks) != providers.MaxKillMarks || slices.Max(marks) != 3e9*providers.MaxKillMarks || !slices.IsSorted(marks) {
		t.Errorf("%d marks", len(marks))
	}
}
