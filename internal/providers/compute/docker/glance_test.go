package docker

import (
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAGlanceReadsTheListedStatus(t *testing.T) {
	for status, want := range map[string]autoscaling.Glance{
		"Up 10 seconds":          {},
		"Up 2 hours":             {},
		"Up 3 seconds (healthy)": {},
		"Up 1 second":            {HasJustStarted: true},
		"Up Less than a second (health: starting)": {HasJustStarted: true, AwaitsCheck: true},
		"Up 5 minutes (unhealthy)":                 {AwaitsCheck: true},
	} {
		if got := glanceAt(container.Summary{State: container.StateRunning, Status: status}); got != want {
			t.Errorf("%q is %+v, want %+v", status, got, want)
		}
	}
}
