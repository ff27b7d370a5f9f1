package docker

import (
	"context"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
)

const (
	// wantedOpenFiles is the soft limit that a lower one is raised towards.
	wantedOpenFiles = 65536
	// A log has at most logFiles files of logFileSize, as on an engine that hostinit has installed.
	logFileSize = "20m"
	logFiles    = "3"
	// While probes fail, the pause between them doubles within these bounds.
	minProbePause = 10 * time.Second
	maxProbePause = 10 * time.Minute
)

// corrections are what the containers of an engine get in place of its own defaults.
type corrections struct {
	boundsLogs bool
	openFiles  *container.Ulimit // nil: the engine's limit stays
	// ulimits are Podman's defaults. It drops all of them for a container that sets any.
	ulimits []*container.Ulimit
}

// probed is the result of the last probe of an engine. The zero value asks for a new one.
type probed struct {
	corrections
	facts     facts     // of the engine at that time
	retryTime time.Time // zero unless the probe has failed
	pause     time.Duration
}

func (p probed) holds(current facts) bool {
	isRetryDue := !p.retryTime.IsZero() && !time.Now().Before(p.retryTime)
	return p.facts == current && !isRetryDue
}

// correctDefaults bounds the logs of a new container and raises its limit of open files, as far as its engine needs
// that. It fails only if the engine does not name its log driver, since a container's logs cannot be bounded later.
func (e *engine) correctDefaults(ctx context.Context, host *container.HostConfig) error {
	c, err := e.corrections(ctx)
	if err != nil {
		return err
	}
	if c.boundsLogs {
		host.LogConfig.Config = map[string]string{"max-size": logFileSize, "max-file": logFiles}
	}
	host.Ulimits = c.completeUlimits(host.Ulimits)
	return nil
}

// completeUlimits returns the limits to create a container with, given those of its configuration.
func (c corrections) completeUlimits(limits []*container.Ulimit) []*container.Ulimit {
	add := func(limit *container.Ulimit) {
		if !slices.ContainsFunc(limits, func(u *container.Ulimit) bool { return u.Name == limit.Name }) {
			limits = append(limits, limit)
		}
	}
	if c.openFiles != nil {
		add(c.openFiles)
	}
	if len(limits) == 0 {
		return nil
	}
	for _, limit := range c.ulimits {
		add(limit)
	}
	return limits
}

// corrections probes the engine, unless it has neither restarted nor changed since the last probe.
func (e *engine) corrections(ctx context.Context) (corrections, error) {
	if _, err := e.measure(ctx); err != nil {
		return corrections{}, err
	}
	found, _, _ := e.probes.Do("", func() (any, error) {
		e.mu.Lock()
		last := e.probed
		current := e.facts
		e.mu.Unlock()
		if last.holds(current) {
			return last.corrections, nil
		}
		next := probed{facts: current}
		var err error
		next.corrections, err = e.probe(ctx, current)
		if err != nil {
			next.pause = min(max(2*last.pause, minProbePause), maxProbePause)
			next.retryTime = time.Now().Add(next.pause)
			e.warnOfProbe(err)
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		e.probed = next
		return next.corrections, nil
	})
	return found.(corrections), nil
}

func (e *engine) warnOfProbe(err error) {
	if e.node.Logger != nil {
		e.node.Logger.Warn("defaults of the engine are unknown", "host", e.host, "error", err)
	}
}

// raisedOpenFiles returns the limit that containers should get in place of the engine's, or nil. The hard limit stays:
// raising it needs a privilege that many engines lack.
func raisedOpenFiles(soft, hard uint64) *container.Ulimit {
	raised := min(wantedOpenFiles, hard)
	if soft >= raised {
		return nil
	}
	return &container.Ulimit{Name: openFiles, Soft: int64(raised), Hard: int64(hard)}
}
