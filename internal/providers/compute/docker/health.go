package docker

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// defaultRetries is the number of failures in a row that make a container unhealthy, unless its image sets it.
const defaultRetries = 3

// checkOf returns the health of a container that counts as running and, if it is failing, the reason.
func (e *engine) checkOf(c *container.InspectResponse) (providers.MachineCheck, string) {
	health := c.State.Health
	switch {
	case c.State.Status == container.StatePaused:
		return providers.CheckFailing, "another program has paused the container"
	case c.State.Status == container.StateRestarting:
		return providers.CheckFailing, "the engine restarts the container after " + whyEnded(c)
	case health == nil, health.Status == "", health.Status == container.NoHealthcheck:
		return providers.CheckNone, ""
	case health.Status == container.Healthy:
		return providers.CheckPassing, ""
	case e.neverRunsCheck(c):
		return providers.CheckNeverRuns, ""
	}
	retries := defaultRetries
	if config := c.Config.Healthcheck; config != nil {
		retries = cmp.Or(config.Retries, retries)
	}
	// After a pause the engine calls a container unhealthy until its next check, although none has failed.
	if health.Status != container.Unhealthy || health.FailingStreak < retries || len(health.Log) == 0 {
		return providers.CheckStarting, ""
	}
	last := health.Log[len(health.Log)-1]
	why := "the image's HEALTHCHECK fails"
	if c.Config.Labels[labelOwnCheck] == "true" {
		why = "healthCommand fails"
	}
	if last.ExitCode > 0 { // else it could not run, or timed out
		why += fmt.Sprintf(": exit status %d", last.ExitCode)
	}
	return providers.CheckFailing, why + lastOutput(e.maskOf(c).Apply(last.Output))
}

// listedCheck returns the health of a container that is listed as running. Before Docker 29, a listing has it only in
// the status, such as "Up 5 seconds (healthy)".
func listedCheck(c container.Summary) providers.MachineCheck {
	var health container.HealthStatus
	if c.Health != nil {
		health = c.Health.Status
	}
	switch {
	case health == container.Healthy, strings.HasSuffix(c.Status, "(healthy)"):
		return providers.CheckPassing
	case health == container.Unhealthy, strings.HasSuffix(c.Status, "(unhealthy)"):
		return providers.CheckFailing
	case health == container.Starting, strings.HasSuffix(c.Status, "starting)"):
		return providers.CheckStarting
	}
	return providers.CheckNone
}
