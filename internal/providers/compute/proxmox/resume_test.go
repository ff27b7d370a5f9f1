package proxmox

import (
	"testing"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// A resumed machine has the parked label until its start is over, and each read of its configuration clears its state.
func TestAMachineWithTheParkedLabelKeepsItsMemoryWhileItIsRead(t *testing.T) {
	parked := mark{Labels: map[string]string{"as.parked": "true"}}
	if !cloud.HasParkedLabel(parked.Labels) {
		t.Fatal("the test has another label than the provider")
	}
	for last, want := range map[cloud.State]bool{cloud.Starting: true, cloud.Running: true, cloud.Stopped: false, "": false} {
		p := &platform{known: map[int]vm{}}
		if last != "" {
			p.remember(vm{mark: parked, server: cloud.Server{State: last}})
		}
		for range 2 {
			p.remember(vm{mark: parked})
			if got := p.known[0].holdsMemory(); got != want {
				t.Errorf("after the state %q, it holds memory: %t, want %t", last, got, want)
			}
		}
	}
}
