package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	labelJob   = "as.job"   // has the job's id, so that a label of the image does not count
	labelClaim = "as.claim" // identifies the one call that may start a job
	// claimTimeout is how long a call waits for the start that another one has claimed.
	claimTimeout = 20 * time.Second
	shortJob     = 250 * time.Millisecond // Start waits so long for the exit, which then needs no listing
)

// RunsJobs implements providers.JobRunner.
func (p *Provider) RunsJobs() {}

func isJob(labels map[string]string) bool {
	return labels[labelJob] != "" && labels[labelJob] == labels[labelInstance]
}

// configureJob leaves the container the host's address, which access lists need.
func configureJob(c client.ContainerCreateOptions) {
	c.Config.Labels[labelJob] = c.Config.Labels[labelInstance]
	c.Config.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	c.Config.ExposedPorts, c.HostConfig.PortBindings = nil, nil
}

func describeJob(m *providers.Machine, c *container.InspectResponse) {
	if m.State == providers.MachineRunning && len(c.Config.Entrypoint) > 0 && len(c.Config.Cmd) > 0 {
		m.Message = fmt.Sprintf("the image's entry point is %q", c.Config.Entrypoint)
	}
}

// startJob starts the container unless another call has claimed that. The engine would start one again that has ended.
func (e *engine) startJob(ctx context.Context, id, job string) error {
	key, claim := "start-"+job, rand.Text()
	err := e.changes.Do(ctx, e.host, func() error {
		labels, err := e.ensureVolume(ctx, ledgerName(key, 0), map[string]string{labelLedger: key, labelClaim: claim})
		if labels[labelClaim] == claim {
			err = e.startPublished(ctx, id)
		}
		return err
	})
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	c, err := e.awaitStart(waiting, id)
	switch {
	case err != nil && waiting.Err() != nil && ctx.Err() == nil:
		return providers.Errorf(providers.Failed, "host %s: the start of %s was interrupted", e.host, job)
	case c != nil && c.State.Error != "":
		return errors.New(c.State.Error)
	}
	brief, cancel := context.WithTimeout(ctx, shortJob)
	defer cancel()
	e.awaitExit(brief, id)
	return err
}

// awaitStart returns the container when it has started or failed to, and nil if it is gone.
func (e *engine) awaitStart(ctx context.Context, id string) (*container.InspectResponse, error) {
	for { // ends at the latest with the context
		c, err := e.inspect(ctx, id)
		if c == nil || c.State.Status != container.StateCreated || c.State.Error != "" {
			return c, err
		}
		if err := providers.Pause(ctx, conflictPause); err != nil {
			return nil, err
		}
	}
}

// awaitExit returns when the container does not run, or the call fails.
func (e *engine) awaitExit(ctx context.Context, id string) {
	wait := e.client().ContainerWait(ctx, id, client.ContainerWaitOptions{})
	select {
	case <-wait.Result:
	case <-wait.Error: //nolint:errcheck // a failed call ends the wait, too
	}
}

// cannotStart returns why a command did not start, without the layers of the runtime that passed it on.
func cannotStart(text string) error {
	if _, cause, found := strings.Cut(text, "exec: "); found {
		text = cause
	}
	text = strings.TrimSuffix(strings.TrimSpace(text), ": unknown")
	return providers.Errorf(providers.Failed, "the command cannot start: %s", text)
}
