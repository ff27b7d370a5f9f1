package docker

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// notingSpec is a machine that prints its stop signals, and outlives them.
func notingSpec(instance string) providers.MachineSpec {
	spec := specOf(instance, "note", "3")
	spec.Config = []byte(`{"stopSignal": "SIGQUIT"}`)
	return spec
}

// signalsOf returns how many stop signals the machine has printed, or -1 until it is ready.
func (d *daemon) signalsOf(t *testing.T, instance string) int {
	logs := orPanic(d.Client.ContainerLogs(t.Context(), containerName(instance), client.ContainerLogsOptions{ShowStdout: true}))
	defer logs.Close()
	output := string(orPanic(io.ReadAll(logs)))
	if !strings.Contains(output, "ready") {
		return -1
	}
	return strings.Count(output, "got quit")
}

func awaitCount(t *testing.T, what string, want int, count func() int) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); count() != want; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d %s, want %d", count(), what, want)
		}
	}
}

func TestSignalComesOnce(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	fixture := contracttest.ComputeFixture{
		Provider: newProvider(t, d), Spec: notingSpec, Reopen: func() providers.Compute { return newProvider(t, d) },
	}
	contracttest.SignalComesOnce(t, fixture, func(instance string) int { return d.signalsOf(t, instance) })
}

func TestSignalAfterANodeHasDiedWithItsClaim(t *testing.T) {
	tier.Soak(t, "docker")
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := launch(t, p, notingSpec("i-1")).ID
	signals := func() int { return d.signalsOf(t, "i-1") }
	key := signalPrefix + id
	orPanic(p.engine(testHost).ensureVolume(t.Context(), ledgerName(key, 0), map[string]string{labelLedger: key}))
	orPanic(0, p.Signal(t.Context(), fence(2), testHost, "i-1"))
	awaitCount(t, "signals", 1, signals)

	for range 300 { // events, so that Docker forgets the signal
		orPanic(d.Client.ImageTag(t.Context(), client.ImageTagOptions{Source: testImage, Target: testImage}))
	}
	orPanic(0, p.Signal(t.Context(), fence(3), testHost, "i-1"))
	if code, err := checkFor(t, p, time.Minute, "/machine", "check"); code != 1 || err != nil {
		t.Errorf("a check after the signal: code %d, %v", code, err)
	}
	if got := signals(); got != 1 {
		t.Errorf("%d signals", got)
	}
}

func TestSignalWaitsForItsHandler(t *testing.T) {
	tier.Soak(t, "docker")
	p := newShellBox(t).p
	spec := specOf("i-2", "/busybox sleep 5; trap 'exit 0' TERM; while :; do /busybox sleep 0.1; done")
	spec.Image = "box"
	spec.Command = []string{"/busybox", "sh", "-c"}
	orPanic(p.Ensure(t.Context(), fence(1), spec))
	id := orPanic(p.Start(t.Context(), fence(1), testHost, "i-2")).ID
	awaitCount(t, "running containers", 0, func() int {
		if p.Signal(t.Context(), fence(1), testHost, "i-2") == nil && !isAlive(orPanic(p.engine(testHost).inspect(t.Context(), id))) {
			return 0
		}
		return 1
	})
}

func TestSignalComesOnceOnAFullDisk(t *testing.T) {
	tier.Soak(t, "docker")
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	d := startDaemon(t, dockertest.NewSmall)
	defer d.Close()
	launch(t, newProvider(t, d), notingSpec("i-1"))
	signals := func() int { return d.signalsOf(t, "i-1") }
	awaitCount(t, "signals", 0, signals) // the log now has a block for the further lines
	for range 2 {
		d.fill(t)
		succeed(t, newProvider(t, d).Signal(t.Context(), fence(2), testHost, "i-1"))
	}
	awaitCount(t, "signals", 1, signals)
	succeed(t, os.RemoveAll(d.Path("data/fill")))
	succeed(t, newProvider(t, d).Signal(t.Context(), fence(3), testHost, "i-1"))
	time.Sleep(time.Second) // for a second signal to show
	awaitCount(t, "signals", 1, signals)
}

func TestSignalAfterANodeHasDiedWithItsClaimInMemory(t *testing.T) {
	tier.Soak(t, "docker")
	d := sharedDaemon(t)
	p := newProvider(t, d)
	id := launch(t, p, notingSpec("i-1")).ID
	orPanic(d.Client.ExecCreate(t.Context(), id, client.ExecCreateOptions{Cmd: []string{claimCommand}}))
	succeed(t, p.Signal(t.Context(), fence(2), testHost, "i-1"))
	awaitCount(t, "signals", 1, func() int { return d.signalsOf(t, "i-1") })
}
