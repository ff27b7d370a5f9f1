package hetzner_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hetznertest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSettings(t *testing.T) *hetzner.Settings {
	s := &hetzner.Settings{Network: "private"}
	s.SetDefaults()
	s.Endpoint, s.Token.File = "http://127.0.0.1:1/v1", filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(s.Token.File, []byte(hetznertest.Token+"\n"), 0o600))
	return s
}

func open(t *testing.T, s *hetzner.Settings, api *hetznertest.API) providers.Compute {
	p, err := s.OpenWith(providers.Dependencies{}, api)
	check(t, err)
	return p
}

// newSpec has the longest names that labels must hold.
func newSpec(instance string) providers.MachineSpec {
	id := strings.Repeat("a-", 31) + "0"
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/" + id + "/groups/" + id, Zone: "fsn1",
		InstanceType: "cx23", Image: "debian-13",
	}
}

func serverOf(api *hetznertest.API, id string) (found schema.Server) {
	api.With(func(p *hetznertest.Project) {
		for _, s := range p.Servers {
			if fmt.Sprint(s.ID) == id {
				found = s.Server
			}
		}
	})
	return found
}

func setStatus(api *hetznertest.API, instance, status string) {
	api.With(func(p *hetznertest.Project) {
		for _, s := range p.Servers {
			if s.Name == cloud.Name(instance) {
				s.Status = status
			}
		}
	})
}

func TestContract(t *testing.T) {
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		t.Parallel()
		api, s := hetznertest.New(time.Millisecond), newSettings(t)
		s.RequestsPerHour = 360000
		open := func() providers.Compute {
			p, err := s.OpenWithShortLag(api)
			check(t, err)
			return p
		}
		return contracttest.ComputeFixture{
			Provider: open(), Spec: newSpec, Machines: 5, AddressAtEnsure: true,
			Reopen: open,
			Invalid: []providers.MachineSpec{
				{Image: "debian-13"},
				{Image: "debian-13", InstanceType: "cx23", Labels: map[string]string{"team": "a b"}},
				{Image: "debian-13", InstanceType: "cx23", Config: []byte(`{"vm": true}`)},
			},
			Outside: func() string {
				own := schema.Server{ID: 9, Name: "db", Status: "running", Created: time.Now(), Labels: map[string]string{"team": "shop"}}
				own.PublicNet.IPv4.IP = "127.1.0.9"
				api.With(func(p *hetznertest.Project) { p.Servers = append(p.Servers, &hetznertest.Server{Server: own}) })
				return own.Name
			},
			Work: func(string) {
				api.With(func(p *hetznertest.Project) {
					p.Servers[0].Created = time.Now().Add(-time.Hour)
					p.CPU = func(*hetznertest.Server, time.Time) float64 { return 50 }
					p.NetworkIn, p.NetworkOut = p.CPU, p.CPU
				})
			},
			Spread: func() string {
				group := schema.PlacementGroup{ID: 7, Name: "web", Type: "spread", Servers: make([]int64, hetznertest.MaxPlaced-1)}
				api.With(func(p *hetznertest.Project) { p.PlacementGroups = append(p.PlacementGroups, group) })
				return group.Name
			},
			Runs: func(id string) bool { return serverOf(api, id).Status == "running" },
			Describe: func(id string) string {
				s := serverOf(api, id)
				return fmt.Sprint(s.Name, s.Labels, s.PublicNet, s.PrivateNet)
			},
			Crash:   func(instance string) { setStatus(api, instance, "off") },
			PowerOn: func(instance string) { setStatus(api, instance, "running") },
		}
	})
}
