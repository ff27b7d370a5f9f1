package proxmox

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/internal/trust/secret"
)

func TestMain(m *testing.M) {
	_ = os.Setenv("FAKE_TOKEN", proxmoxtest.Token)
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSettings() *Settings {
	s := &Settings{
		URLs: []string{"http://127.0.0.1:1"}, DNS: []string{"10.0.5.2"},
		AddressPool: netip.MustParsePrefix("10.0.5.0/24"), Gateway: netip.MustParsePrefix("10.0.5.1/24"),
	}
	s.SetDefaults()
	s.Token.Env = "FAKE_TOKEN"
	return s
}

// newSpec takes the address from the last two digits of the instance.
func newSpec(instance string) providers.MachineSpec {
	n, _ := strconv.ParseInt(instance[len(instance)-2:], 16, 0)
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "default", Image: proxmoxtest.Template,
		Address: fmt.Sprint("10.0.5.", 100+n), UserData: "#cloud-config\n",
	}
}

// TestContract runs against the fake, or against the server at PROXMOX_URL; DESIGN.md has its other variables.
func TestContract(t *testing.T) {
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		s, transport := contractServer(t)
		open := func() providers.Compute {
			p, err := s.OpenWith(providers.Dependencies{}, transport)
			check(t, err)
			return p
		}
		api := &client{http: &http.Client{Transport: transport}, urls: s.URLs, token: s.Token}
		t.Cleanup(func() { removeAll(t, open(), newPlatform(s, providers.Dependencies{}, api)) })
		get := func(id, path string, into any) {
			all, err := api.overview(t.Context())
			check(t, err)
			vmid, _ := splitID(id)
			check(t, api.get(t.Context(), all.vms[vmid].path()+path, into))
		}
		power := func(instance, action string) {
			all, err := api.overview(t.Context())
			check(t, err)
			check(t, api.run(t.Context(), form(http.MethodPost, all.vms[s.vmidOf(instance)].path()+"/status/"+action, nil)))
		}
		return contracttest.ComputeFixture{
			Provider: open(), Reopen: open, Machines: 5, AddressAtEnsure: true,
			Spec: func(instance string) providers.MachineSpec {
				spec := newSpec(instance)
				spec.Image = cmp.Or(os.Getenv("PROXMOX_TEMPLATE"), spec.Image)
				spec.CPUMillis = 500
				return spec
			},
			Invalid: []providers.MachineSpec{
				{Image: "two words"},
				{Image: "debian", MemoryMiB: 8},
				{Image: "debian", Labels: map[string]string{"long": strings.Repeat("x", 5000)}},
				{Image: "debian", Config: []byte(`{"vm": true}`)},
				{Image: "debian", Config: []byte(`{"storage": "fast"}`)},
				{Image: "debian", Config: []byte(`{"diskGib": -1}`)},
			},
			Work: func(id string) {
				fake, isFake := transport.(*proxmoxtest.API)
				if !isFake {
					return // a real guest boots
				}
				vmid, _ := splitID(id)
				fake.With(func(c *proxmoxtest.Cluster) {
					c.ReportNow()
					v := c.VMs[vmid]
					v.Started = v.Started.Add(-time.Minute)
					v.CPU, v.NetworkIn, v.NetworkOut = 0.5, 100, 100
				})
			},
			Runs: func(id string) bool {
				var now resource
				get(id, "/status/current", &now)
				return now.runs()
			},
			Describe: func(id string) string {
				var config vmConfig
				get(id, "/config", &config)
				return fmt.Sprint(config)
			},
			Crash:   func(instance string) { power(instance, "stop") },
			PowerOn: func(instance string) { power(instance, "start") },
		}
	})
}

func contractServer(t *testing.T) (*Settings, http.RoundTripper) {
	s := newSettings()
	address := os.Getenv("PROXMOX_URL")
	if address == "" {
		t.Parallel()
		s.RequestsPerHour = 3_600_000
		return s, proxmoxtest.New(3, time.Millisecond)
	}
	s.URLs = []string{address}
	s.Token.Env = "PROXMOX_TOKEN"
	config, err := secret.ClientTLS(secret.ClientFiles{CAFile: os.Getenv("PROXMOX_CA_FILE")})
	check(t, err)
	return s, &http.Transport{TLSClientConfig: config, IdleConnTimeout: time.Second}
}

func removeAll(t *testing.T, p providers.Compute, platform *platform) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	for _, instance := range []string{"i-0000000000000000a", "i-0000000000000000c"} { // the tests release theirs
		if m, err := p.(providers.Adopter).Inspect(ctx, "", "as-"+instance); err == nil && m.Instance == "" {
			check(t, platform.Delete(ctx, cloud.Server{ID: m.ID, BootEnd: time.Now()}))
		}
	}
	listing, err := p.List(ctx, "", fence.Cluster)
	check(t, err)
	for _, m := range listing.Machines {
		check(t, p.Remove(ctx, fence, "", m.Instance))
	}
}
