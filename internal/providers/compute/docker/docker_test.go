package docker

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const testInstance = "i-0000000000000000a"

func fence(epoch uint64) providers.Fence {
	return providers.Fence{Cluster: "test", Incarnation: "first", Epoch: epoch}
}

func launch(t *testing.T, p *Provider, spec providers.MachineSpec) providers.Machine {
	t.Helper()
	if err := p.ValidateSpec(spec); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Ensure(t.Context(), fence(1), spec); err != nil {
		t.Fatal(err)
	}
	m, err := p.Start(t.Context(), fence(1), spec.Host, spec.Instance)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// waitStopped returns the only machine of the host once it is stopped.
func waitStopped(t *testing.T, p *Provider) providers.Machine {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		l, err := p.List(t.Context(), testHost, "test")
		if err != nil {
			t.Fatal(err)
		}
		if len(l.Machines) == 1 && l.Machines[0].State == providers.MachineStopped {
			return l.Machines[0]
		}
		if time.Now().After(deadline) {
			t.Fatalf("%+v", l.Machines)
		}
	}
}

func TestAContainerAboveItsMemoryLimitIsKilledWithThatReason(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance, "fill", "200")
	spec.MemoryMiB = 32
	launch(t, p, spec)
	if m := waitStopped(t, p); !strings.Contains(m.Message, "out of memory: its limit is 32 MiB") {
		t.Errorf("message %q", m.Message)
	}
}

func TestAContainerThatEndsSaysHow(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	launch(t, p, specOf(testInstance, "exit", "7"))
	if m := waitStopped(t, p); m.Message != `exit status 7; last output: "instance `+testInstance+` port  data  token"` {
		t.Errorf("message %q", m.Message)
	}
}

func TestWhatCannotWorkIsAnInvalidConfiguration(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance)
	spec.Image = "no-such-image"
	_, err := p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.InvalidConfiguration, testHost, "no-such-image")

	spec = specOf("i-0000000000000000e")
	spec.Config = []byte(`{"network": "no-such-network"}`)
	if _, err = p.Ensure(t.Context(), fence(1), spec); err == nil {
		_, err = p.Start(t.Context(), fence(1), testHost, spec.Instance)
	}
	contracttest.WantError(t, err, providers.InvalidConfiguration, "no-such-network")

	spec = specOf(testInstance)
	spec.Command = []string{"/no-such-program"}
	if _, err := p.Ensure(t.Context(), fence(1), spec); err != nil {
		t.Fatal(err)
	}
	_, err = p.Start(t.Context(), fence(1), testHost, testInstance)
	contracttest.WantError(t, err, providers.InvalidConfiguration, "/no-such-program")
}

func TestAContainerGetsWhatItsConfigurationSays(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	spec := specOf(testInstance)
	spec.Ports, spec.UserData, spec.CPUMillis, spec.StopTimeout = []int32{8080}, "hello", 500, 3*time.Second
	spec.Token = "asi_1"
	spec.Labels = map[string]string{"team": "shop", labelInstance: "another"}
	spec.Config = []byte(`{"volumes": ["data:/data:ro"], "user": "1000"}`)
	m := launch(t, p, spec)

	log, err := p.ReadLog(t.Context(), testHost, testInstance, providers.LogOptions{Tail: -1, Follow: true})
	if err != nil {
		t.Fatal(err)
	}
	output, err := bufio.NewReader(log).ReadString('\n')
	if want := "instance " + testInstance + " port 8080 data hello token asi_1\n"; err != nil || output != want {
		t.Errorf("output %q, error %v, want %q", output, err, want)
	}
	if err := log.Close(); err != nil {
		t.Error(err)
	}
	found, err := d.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c := found.Container
	if c.Config.Labels["team"] != "shop" || c.Config.Labels[labelInstance] != testInstance {
		t.Errorf("labels %v", c.Config.Labels)
	}
	if c.HostConfig.NanoCPUs != 5e8 || *c.Config.StopTimeout != 3 || c.Config.User != "1000" {
		t.Errorf("%d CPUs, stop time-out %d, user %s", c.HostConfig.NanoCPUs, *c.Config.StopTimeout, c.Config.User)
	}
	if len(c.Mounts) != 1 || c.Mounts[0].Name != "data" || c.Mounts[0].RW {
		t.Errorf("mounts %+v", c.Mounts)
	}
}

func TestLabelsCannotForgeDecisions(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance, "serve")
	spec.Labels = map[string]string{labelEnd: string(released), labelMachine: "other", "as.anything": "x", "tier": "web"}
	launch(t, p, spec)
	if l, err := p.List(t.Context(), testHost, "test"); err != nil || len(l.Machines) != 1 {
		t.Errorf("%+v, %v", l.Machines, err)
	}
}

func TestInstancesWithoutAHostEnd(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance, "serve")
	spec.Host = ""
	_, err := p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.OutOfCapacity)
	if err := p.Stop(t.Context(), fence(1), "", testInstance, time.Second); err != nil {
		t.Error(err)
	}
	if err := p.Remove(t.Context(), fence(1), "", testInstance); err != nil {
		t.Error(err)
	}
}

func TestPruningVolumesForgetsNoDecision(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	launch(t, p, specOf(testInstance))
	if err := p.Release(t.Context(), fence(1), testHost, testInstance); err != nil {
		t.Fatal(err)
	}
	_, err := d.Client.VolumePrune(t.Context(), client.VolumePruneOptions{All: true})
	if errdefs.IsInvalidArgument(err) { // engines before version 23 always remove all
		_, err = d.Client.VolumePrune(t.Context(), client.VolumePruneOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := p.List(t.Context(), testHost, "test")
	if err != nil || len(l.Machines) != 0 {
		t.Errorf("listed %+v, error %v: want none, because it was released", l.Machines, err)
	}
	_, err = p.Ensure(t.Context(), fence(2), specOf(testInstance))
	contracttest.WantError(t, err, providers.StaleEpoch, "released")
}

func TestContainersOutliveTheirEngine(t *testing.T) {
	tier.Real(t)
	d := newDaemon(t)
	t.Cleanup(d.Close)
	p := publishing(t, d, bridgeAddress)
	before := launch(t, p, serverOf(testInstance))
	if err := p.Release(t.Context(), fence(1), testHost, "i-0000000000000000b"); err != nil { // its ledger must survive
		t.Fatal(err)
	}
	listed, err := p.List(t.Context(), testHost, "test")
	if err != nil {
		t.Fatal(err)
	}

	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	_, err = p.List(t.Context(), testHost, "test")
	contracttest.WantError(t, err, providers.Unavailable, testHost)
	_, err = p.Ensure(t.Context(), fence(1), specOf("i-0000000000000000c"))
	contracttest.WantError(t, err, providers.Unavailable, testHost)

	if err := d.Start(); err != nil {
		t.Fatal(err)
	}
	after, err := p.List(t.Context(), testHost, "test")
	if err != nil {
		t.Fatal(err)
	}
	if after.Store != listed.Store || len(after.Machines) != 1 || after.Machines[0].ID != before.ID ||
		after.Machines[0].State != providers.MachineRunning || !slices.Equal(after.Machines[0].Endpoints, before.Endpoints) {
		t.Errorf("before %+v, after %+v", listed, after)
	}
	_, err = p.Ensure(t.Context(), fence(1), specOf("i-0000000000000000b"))
	contracttest.WantError(t, err, providers.StaleEpoch, "released")
}

// As `docker commit` does.
func TestAContainerThatAnotherProgramPausesIsNotParked(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	m := launch(t, p, specOf(testInstance))
	if _, err := d.Client.ContainerPause(t.Context(), m.ID, client.ContainerPauseOptions{}); err != nil {
		t.Fatal(err)
	}
	l, err := p.List(t.Context(), testHost, "test")
	if err != nil || len(l.Machines) != 1 || l.Machines[0].State != providers.MachineRunning {
		t.Errorf("%+v, error %v, want it %s", l.Machines, err, providers.MachineRunning)
	}
}

func TestListingsHaveTheCapacityOfTheHost(t *testing.T) {
	tier.Real(t)
	l, err := newProvider(t, sharedDaemon(t)).List(t.Context(), testHost, "test")
	if err != nil || l.Capacity.CPUMillis < 1000 || l.Capacity.MemoryMiB < 100 {
		t.Errorf("capacity %+v, error %v", l.Capacity, err)
	}
}

func TestUsageIsMeasured(t *testing.T) {
	tier.Real(t)
	for name, mount := range map[string]string{"by control groups": cgroup.Mount, "by the engine": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			p.engines[testHost].cgroups = mount
			spec := specOf(testInstance, "spin", "200")
			spec.CPUMillis, spec.MemoryMiB = 500, 64
			launch(t, p, spec)
			u := measured(t, p) // the CPU depends on what else the machine does
			if u.Instance != testInstance || u.CPUPercent > 120 || u.MemoryPercent <= 0 || u.MemoryPercent > 50 {
				t.Errorf("%+v", u)
			}
			if u.MemoryBytes <= 0 || u.MemoryBytes > 32<<20 {
				t.Errorf("it uses %d bytes", u.MemoryBytes)
			}
		})
	}
}

func TestAReadingTellsOfAPersonsCommand(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance, "spin", "1")
	spec.MemoryMiB = 200
	launch(t, p, spec)
	measured(t, p)
	ctx, cancel := context.WithCancel(t.Context())
	var session sync.WaitGroup
	defer session.Wait()
	defer cancel()
	session.Go(func() {
		_, _ = p.Exec(ctx, testHost, testInstance, providers.ExecOptions{
			Command: []string{"/machine", "fill", "100"}, Stdout: io.Discard, Stderr: io.Discard,
			Input: func(io.Writer, func(uint, uint)) { <-ctx.Done() },
		})
	})
	u := measured(t, p)
	for deadline := time.Now().Add(30 * time.Second); u.MemoryPercent < 45 && time.Now().Before(deadline); {
		u = measured(t, p)
	}
	if u.MemoryPercent < 45 || !u.InSession {
		t.Errorf("it uses %.0f %% of its limit, in a session: %t", u.MemoryPercent, u.InSession)
	}
}

// measured returns the usage of the only instance as soon as its CPU and its traffic are known.
func measured(t *testing.T, p *Provider) providers.Usage {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(500 * time.Millisecond) {
		usages, err := p.Usage(t.Context(), testHost, "test")
		if err != nil {
			t.Fatal(err)
		}
		if len(usages) == 1 && usages[0].CPUPercent > 0 && usages[0].NetworkIn > 0 && usages[0].NetworkOut > 0 {
			return usages[0]
		}
	}
	t.Fatal("never measured")
	return providers.Usage{}
}

func TestUsageIsAShareOfTheAllotment(t *testing.T) {
	m, began := &meter{cores: 0.5, memory: 200}, time.Now()
	traffic := &providers.NetworkBytes{In: 100, Out: 1000}
	u := m.next(sample{began, time.Second, 50, traffic, nil})
	if u.CPUPercent >= 0 || u.MemoryPercent != 25 || u.NetworkIn >= 0 {
		t.Errorf("first sample: %+v, want 25 %% of the memory and the rest unknown", u)
	}
	traffic = &providers.NetworkBytes{In: 300, Out: 4000}
	u = m.next(sample{began.Add(2 * time.Second), 1500 * time.Millisecond, 50, traffic, nil})
	if u.CPUPercent != 50 || u.NetworkIn != 100 || u.NetworkOut != 1500 {
		t.Errorf("%+v, want a quarter of a core of half a core, 100 bytes per second in and 1500 out", u)
	}
	stats := container.MemoryStats{Usage: 50, Stats: map[string]uint64{
		"inactive_file": 5, "active_file": 1, "total_inactive_file": 6, "total_active_file": 4,
	}}
	if got := memoryOf(stats); got != 40 {
		t.Errorf("memory %v, want 40", got)
	}
}
