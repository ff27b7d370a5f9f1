package server

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/libvirt"
	"github.com/asctl/as/internal/providers/compute/process"
	"github.com/asctl/as/internal/providers/compute/sim"
)

func TestRealAndSimulatedHostsDoNotMix(t *testing.T) {
	p := Providers{Compute: Named[providers.Compute]{
		"docker": &docker.Settings{}, "vms": &libvirt.Settings{}, "local": &process.Settings{},
		"sim": &sim.Settings{}, "box": &sim.Settings{Hosts: map[string]sim.HostSettings{"h1": {}}},
	}}
	takes := map[string][]string{"docker": {"", "vms"}, "box": {"", "sim"}}
	for provider := range p.Compute {
		for _, machines := range []string{"", "docker", "vms", "local", "sim"} {
			if got := p.takesBoughtHosts(provider, machines); got != slices.Contains(takes[provider], machines) {
				t.Errorf("%s takes the machines of %q: %t", provider, machines, got)
			}
		}
	}
}
