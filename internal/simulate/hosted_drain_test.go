package simulate

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestADrainedHostLeavesAndItsInstanceMoves(t *testing.T) {
	w := &Workload{Start: 1, Step: DefaultStep, Load: make([]float64, 10), LaunchSteps: 2}
	w.options.Hosts = HostOptions{CPUMillis: 4000, MemoryMiB: 8192}
	h := newHosted(w, Candidate{
		Template: autoscaling.Template{CPUMillis: 1000}, Hosts: &autoscaling.GroupSpec{HostGroup: &autoscaling.HostGroup{}},
	})
	h.buy(2, w.Start, w.Start)
	h.place(5, w.Start, w.Start)
	h.instances, h.hosts[0].Taken = h.instances[1:], h.hosts[0].Taken.Plus(h.demand.Size, -1)

	r := w.replay(&Fleet{Desired: 4, Serving: 4, needsHosts: true}, h)
	if len(h.hosts) != 1 || len(h.instances) != 4 || r.Launches != 1 || h.score.hostSteps != 12 {
		t.Errorf("%d hosts have %d instances after %d launches: %+v", len(h.hosts), len(h.instances), r.Launches, h.score)
	}
}
