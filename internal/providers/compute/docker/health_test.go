package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// checkedSpec returns a specification whose image has a HEALTHCHECK, which fails until setHealth.
func checkedSpec(t *testing.T, d *daemon, check container.HealthConfig) providers.MachineSpec {
	t.Helper()
	dockerfile := fmt.Sprintf("FROM %s\nHEALTHCHECK --interval=%s --start-period=%s --retries=%d CMD [%q, %q]\n",
		testImage, check.Interval, max(check.StartPeriod, time.Millisecond), cmp.Or(check.Retries, defaultRetries),
		"/machine", "check")
	spec := specOf(testInstance)
	spec.Image = "checked:" + strings.ToLower(rand.Text())
	options := client.ImageBuildOptions{Tags: []string{spec.Image}, Remove: true}
	built, err := d.Client.ImageBuild(t.Context(), archiveOf("Dockerfile", dockerfile), options)
	if err != nil {
		t.Fatal(err)
	}
	defer built.Body.Close()
	if out, err := io.ReadAll(built.Body); err != nil || !bytes.Contains(out, []byte("Successfully built")) {
		t.Fatalf("build the image: %s, %v", out, err)
	}
	return spec
}

func archiveOf(name, content string) io.Reader {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.WriteHeader(&tar.Header{Name: name, Mode: 0o444, Size: int64(len(content))})
	w.Write([]byte(content))
	w.Close()
	return &archive
}

func (d *daemon) setHealth(t *testing.T, id, health string) {
	t.Helper()
	options := client.CopyToContainerOptions{DestinationPath: "/", Content: archiveOf("health", health)}
	if _, err := d.Client.CopyToContainer(t.Context(), id, options); err != nil {
		t.Fatal(err)
	}
}

func hasCheck(want providers.MachineCheck, message string) func(providers.Machine) bool {
	return func(m providers.Machine) bool { return isRunning(m) && m.Check == want && m.Message == message }
}

// watching returns a function that makes a change and waits until Watch has reported so many.
func watching(t *testing.T, p *Provider) func(events int32, change func() error) {
	var count atomic.Int32
	var watch sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	watch.Go(func() { p.Watch(ctx, testHost, func() { count.Add(1) }) })
	t.Cleanup(func() { cancel(); watch.Wait() })
	// Watch repeats the events of the last two seconds at most.
	time.Sleep(2 * time.Second)
	return func(events int32, change func() error) {
		t.Helper()
		before := count.Load()
		if err := change(); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			if count.Load() < before+events {
				return errors.New("Watch did not report the change")
			}
			return nil
		})
	}
}

func TestTheHealthcheckOfAnImageCounts(t *testing.T) {
	tier.Real(t)
	healthcheckCounts(t, sharedDaemon(t), time.Hour, func(string) {})
}

// Podman leaves the timing of checks to systemd, which the machine of a test may lack. So the test runs the timer's
// command.
func TestTheHealthcheckCountsUnderPodman(t *testing.T) {
	tier.Real(t)
	d := newPodman(t)
	healthcheckCounts(t, d, 0, func(id string) {
		out, err := d.Podman("healthcheck", "run", id).CombinedOutput()
		t.Logf("healthcheck run: %s, %v", out, err)
	})
}

func healthcheckCounts(t *testing.T, d *daemon, startPeriod time.Duration, runCheck func(id string)) {
	setHealth := func(id, health string) {
		d.setHealth(t, id, health)
		runCheck(id)
	}
	p := newProvider(t, d)
	spec := checkedSpec(t, d, container.HealthConfig{Interval: 200 * time.Millisecond, StartPeriod: startPeriod, Retries: 1})
	m := launch(t, p, spec)
	if m.Check != providers.CheckStarting {
		t.Errorf("started %+v", m)
	}
	listed(t, p, testInstance, hasCheck(providers.CheckStarting, ""))
	noticed := watching(t, p)
	noticed(1, func() error { setHealth(m.ID, "ok"); return nil })
	listed(t, p, testInstance, hasCheck(providers.CheckPassing, ""))
	noticed(1, func() error { setHealth(m.ID, "bad"); return nil })
	listed(t, p, testInstance, hasCheck(providers.CheckFailing, `the image's HEALTHCHECK fails: exit status 1; last output: "not ready"`))
	setHealth(m.ID, "ok")
	listed(t, p, testInstance, hasCheck(providers.CheckPassing, ""))

	spec.Instance, spec.Config = "i-0000000000000000b", []byte(`{"healthcheck": false}`)
	if m := launch(t, p, spec); m.Check != providers.CheckNone {
		t.Errorf("turned off: %+v", m)
	}
	listed(t, p, spec.Instance, hasCheck(providers.CheckNone, ""))
}

func TestAPausedContainerFailsUntilItRunsAgain(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	spec := checkedSpec(t, d, container.HealthConfig{Interval: time.Hour})
	m, err := p.Ensure(t.Context(), fence(1), spec)
	if err != nil {
		t.Fatal(err)
	}
	noticed, ctx := watching(t, p), t.Context()
	noticed(1, func() error { _, err := p.Start(ctx, fence(1), testHost, testInstance); return err })
	noticed(1, func() error { _, err := d.Client.ContainerPause(ctx, m.ID, client.ContainerPauseOptions{}); return err })
	listed(t, p, testInstance, hasCheck(providers.CheckFailing, "another program has paused the container"))
	noticed(1, func() error {
		_, err := d.Client.ContainerUnpause(ctx, m.ID, client.ContainerUnpauseOptions{})
		return err
	})
	listed(t, p, testInstance, hasCheck(providers.CheckStarting, "")) // although the engine says "unhealthy"
	noticed(3, func() error {                                         // die, start and restart
		_, err := d.Client.ContainerRestart(ctx, m.ID, client.ContainerRestartOptions{Timeout: new(0)})
		return err
	})
}

func TestAContainerThatTheEngineRestartsFails(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	m, err := p.Ensure(t.Context(), fence(1), specOf(testInstance, "exit", "3"))
	if err != nil {
		t.Fatal(err)
	}
	policy := container.RestartPolicy{Name: container.RestartPolicyAlways}
	if _, err := d.Client.ContainerUpdate(t.Context(), m.ID, client.ContainerUpdateOptions{RestartPolicy: &policy}); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Start(t.Context(), fence(1), testHost, testInstance); err != nil {
		t.Fatal(err)
	}
	listed(t, p, testInstance, func(m providers.Machine) bool {
		return isRunning(m) && m.Check == providers.CheckFailing &&
			strings.HasPrefix(m.Message, `the engine restarts the container after exit status 3; last output: "instance `)
	})
	if err := p.Stop(t.Context(), fence(1), testHost, testInstance, 0); err != nil {
		t.Fatal(err)
	}
	waitStopped(t, p)
}
