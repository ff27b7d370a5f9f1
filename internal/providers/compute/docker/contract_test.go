package docker

import (
	"context"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const testHost = "h1"

// newProvider returns the provider of a node whose only host is the daemon.
func newProvider(t testing.TB, d *daemon) *Provider {
	t.Helper()
	s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", Endpoint: d.Endpoint()}}}
	s.SetDefaults()
	s.Pull = pullNever
	for _, err := range s.Validate(1) {
		t.Fatal(err)
	}
	p, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	return p.(*Provider)
}

func specOf(instance string, args ...string) providers.MachineSpec {
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "a", Host: testHost,
		Image: testImage, Command: []string{"/machine"}, Args: args,
	}
}

func TestDockerKeepsTheComputeContract(t *testing.T) {
	tier.Real(t)
	contracttest.Compute(t, func(t *testing.T) contracttest.ComputeFixture {
		d := sharedDaemon(t)
		return contracttest.ComputeFixture{
			Provider: newProvider(t, d),
			Machines: 10,
			Spec:     func(instance string) providers.MachineSpec { return specOf(instance) },
			Invalid: []providers.MachineSpec{
				{Instance: "i-1"},
				{Instance: "i-1", Image: testImage, MemoryMiB: 1},
				{Instance: "i-1", Image: testImage, Env: map[string]string{"AS_INSTANCE": "i-2"}},
				{Instance: "i-1", Image: testImage, Config: []byte(`{"volumes": ["/etc:/etc"]}`)},
				{Instance: "i-1", Image: testImage, Config: []byte(`{"network": "host"}`)},
				{Instance: "i-1", Image: testImage, Config: []byte(`{"privileged": true}`)},
			},
			Crash:   func(instance string) { d.crash(t, instance) },
			Reopen:  func() providers.Compute { return newProvider(t, d) },
			Outside: func() string { return d.outsider(t) },
			Runs:    func(machineID string) bool { return d.runs(t, machineID) },
		}
	})
}

// crash kills the process of the instance's container, which may have been adopted.
func (d *daemon) crash(t *testing.T, instance string) {
	t.Helper()
	containers, err := d.Client.ContainerList(t.Context(), client.ContainerListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range containers.Items { // no test has other running containers
		if c.Labels[labelInstance] == instance || len(containers.Items) == 1 {
			if _, err := d.Client.ContainerKill(t.Context(), c.ID, client.ContainerKillOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// outsider runs a container that the service did not make.
func (d *daemon) outsider(t *testing.T) string {
	t.Helper()
	made, err := d.Client.ContainerCreate(t.Context(), client.ContainerCreateOptions{
		Config: &container.Config{Image: testImage, Cmd: []string{"/machine"}},
	})
	if err == nil {
		_, err = d.Client.ContainerStart(t.Context(), made.ID, client.ContainerStartOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return made.ID
}

func (d *daemon) runs(t *testing.T, id string) bool {
	t.Helper()
	found, err := d.Client.ContainerInspect(context.WithoutCancel(t.Context()), id, client.ContainerInspectOptions{})
	return err == nil && found.Container.State.Running
}
