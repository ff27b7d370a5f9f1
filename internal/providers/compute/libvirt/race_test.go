package libvirt

import (
	"fmt"
	"sync"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// The service replaces an instance as soon as its machine is listed as STOPPED.
func TestMachinesThatStartOrParkAreNotListedAsStopped(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	fence := leader(1)
	var changes sync.WaitGroup
	for worker := range 4 {
		changes.Go(func() {
			for n := range 15 {
				spec := specOf(fmt.Sprintf("i-%016x%x", n, worker))
				_, err := p.Ensure(t.Context(), fence, spec)
				if err == nil {
					_, err = p.Start(t.Context(), fence, testHost, spec.Instance)
				}
				mode := p.ParkModes()[n%3]
				if err == nil {
					_, err = p.Park(t.Context(), fence, testHost, spec.Instance, mode, 0)
				}
				if err == nil {
					_, err = p.Resume(t.Context(), fence, testHost, spec.Instance)
				}
				if err != nil {
					t.Errorf("%s, %s: %v", spec.Instance, mode, err)
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { changes.Wait(); close(done) }()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		l, err := p.List(t.Context(), testHost, fence.Cluster)
		if err != nil {
			t.Error(err)
		}
		for _, m := range l.Machines {
			if m.State == providers.MachineStopped {
				t.Errorf("listed: %+v", m)
			}
		}
	}
}
