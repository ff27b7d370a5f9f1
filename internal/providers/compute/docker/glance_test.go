package docker

import (
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAGlanceReadsTheListedStatus(t *testing.T) {
	for status, want := range map[string]autoscaling.Glance{
		"Up 10 seconds":          {Uptime: 10 * time.Second},
		"Up About a minute":      {Uptime: time.Minute},
		"Up About an hour":       {},
		"Up 2 hours":             {},
		"Up 3 seconds (healthy)": {Uptime: 3 * time.Second, PassesCheck: true},
		"Up 1 second":            {Uptime: time.Second},
		"Up Less than a second (health: starting)": {Uptime: time.Nanosecond, AwaitsCheck: true},
		"Up 5 minutes (unhealthy)":                 {Uptime: 5 * time.Minute, AwaitsCheck: true},
	} {
		if got := glanceAt(container.Summary{State: container.StateRunning, Status: status}); got != want {
			t.Errorf("%q is %+v, want %+v", status, got, want)
		}
	}
}
