package docker

import (
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func TestJobContract(t *testing.T) {
	tier.Real(t)
	contracttest.Jobs(t, func(t *testing.T) contracttest.ComputeFixture {
		d := sharedDaemon(t)
		reopen := func() providers.Compute { return newProvider(t, d) }
		return contracttest.ComputeFixture{
			Provider: reopen(), Reopen: reopen, Spec: func(job string) providers.MachineSpec { return specOf(job) },
		}
	}, func(name, n string) []string { return []string{"/machine", "run", name, n} })
}

func TestJobHasTheHostsAddressAndIgnoresALateStart(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	e, spec := p.engines[testHost], specOf("j-1", "migrate")
	e.address, spec.Job = netip.MustParseAddr("127.0.0.1"), &providers.JobSpec{}
	orPanic(p.Ensure(t.Context(), fence(1), spec))
	orPanic(p.Start(t.Context(), fence(1), testHost, "j-1"))
	m := orPanic(p.List(t.Context(), testHost, fence(1).Cluster)).Machines[0]
	before := orPanic(e.inspect(t.Context(), m.ID))
	if !m.SharedAddress || !strings.Contains(m.Message, "/machine") || len(before.NetworkSettings.Ports) > 0 {
		t.Errorf("runs as %+v with ports %v", m, before.NetworkSettings.Ports)
	}
	orPanic(0, p.Stop(t.Context(), fence(1), testHost, "j-1", 0))
	orPanic(0, e.startJob(t.Context(), m.ID, "j-1")) // of a node that has seen the container as created
	if orPanic(e.inspect(t.Context(), m.ID)).State.StartedAt != before.State.StartedAt {
		t.Error("the job has started again")
	}
}

func TestJobWithAFreshImageNeverRunsTheOldOne(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	p := r.leader(t, pullMissing)
	ensure := func(image string) (providers.Machine, error) {
		spec := r.spec("v1")
		spec.Image, spec.Job = image, &providers.JobSpec{FreshImage: true}
		return p.Ensure(t.Context(), fence(1), spec)
	}
	imageOf := func(m providers.Machine) string { return orPanic(p.engines[testHost].inspect(t.Context(), m.ID)).Image }
	old := imageOf(orPanic(ensure(r.name)))
	r.release.Add(1)
	if imageOf(orPanic(ensure(r.name))) == old {
		t.Error("the tag was not pulled again")
	}
	r.down.Store(true)
	if _, err := ensure(r.name); providers.ClassOf(err) != providers.Failed {
		t.Errorf("without the registry: %v", err)
	}
	if _, err := ensure(testImage); err != nil {
		t.Errorf("a local image: %v", err)
	}
}

func TestSlowReaderGetsWhatAJobPrintsAfterItsBacklog(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p, spec := newProvider(t, d), specOf("j-1", "count", "30000")
	spec.Job = &providers.JobSpec{}
	orPanic(p.Ensure(t.Context(), fence(1), spec))
	m := orPanic(p.Start(t.Context(), fence(1), testHost, "j-1"))
	follow := func() providers.Log {
		return orPanic(p.ReadLog(t.Context(), testHost, "j-1", providers.LogOptions{Tail: -1, Follow: true}))
	}
	fast := follow()
	defer fast.Close()
	orPanic(io.CopyN(io.Discard, fast, 600_000))
	slow := follow()
	defer slow.Close()
	orPanic(d.Client.ContainerKill(t.Context(), m.ID, client.ContainerKillOptions{Signal: "USR1"}))
	rest := orPanic(io.Copy(io.Discard, fast))
	orPanic(0, p.Remove(t.Context(), fence(1), testHost, "j-1"))
	if got := string(orPanic(io.ReadAll(slow))); len(got) != 600_000+int(rest) || !strings.HasSuffix(got, "database\n\n") {
		t.Errorf("read %d of %d bytes", len(got), 600_000+rest)
	}
}
