package libvirt

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

func TestSettingsNameEachMistake(t *testing.T) {
	s := &Settings{Hosts: map[string]Host{
		"v1": {Zone: "a", URI: "qemu:///system"},
		"v2": {Zone: "a", URI: "qemu+unix:///system"},
		"v3": {URI: "xen:///system", Instances: -1, TLS: secret.ClientFiles{CAFile: "ca.pem"}},
		"v4": {Zone: "a", URI: "qemu://host/system", Addresses: Addresses{DNS: []string{"10.0.0.1"}}},
		"v5": {Addresses: Addresses{Pool: netip.MustParsePrefix("10.0.0.0/16"), DNS: []string{"localhost"}}},
		"v6": {Addresses: Addresses{
			Pool: netip.MustParsePrefix("10.0.1.0/24"), Gateway: netip.MustParsePrefix("10.1.0.1/16"),
		}},
	}, Network: Network{Bridge: "br0", Libvirt: "default"}, Virt: "lxc", UserData: "floppy"}
	s.Attach.Labels = []string{"team"}
	got := errors.Join(s.Validate(1)...).Error()
	for _, want := range []string{
		"hosts.v2.uri: /var/run/libvirt/libvirt-sock is already that of host v1",
		"hosts.v3.zone: required", `hosts.v3.uri: "xen:///system": it must begin with`, "hosts.v3.instances: -1",
		"hosts.v3.tls: ", "hosts.v4.tls: ", "hosts.v4.addresses.pool: required",
		"hosts.v5.addresses.gateway: invalid Prefix must be", `hosts.v5.addresses.dns: "localhost"`,
		"hosts.v5.addresses.pool: virtual machines learn", "hosts.v6.addresses.gateway: 10.1.0.1/16 must be",
		"hosts.v6.addresses.pool: 10.0.1.0/24 overlaps with that of host v5", "network: either",
		`virt: "lxc"`, "pool: required", `user-data: "floppy"`,
		"concurrency: 0", `attach.labels: "team"`, "host-lost-after: 0s",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, got)
		}
	}
}

func TestURIsAreReadAsLibvirtDoes(t *testing.T) {
	for uri, want := range map[string]endpoint{
		"qemu:///system": {"qemu:///system", "unix", defaultSocket, modularSocket},
		"qemu+unix:///session?socket=/run/x/sock": {"qemu:///session", "unix", "/run/x/sock", ""},
		"qemu:///system?socket=/run/x/sock":       {"qemu:///system", "unix", "/run/x/sock", ""},
		"test:///default":                         {"test:///default", "unix", defaultSocket, ""},
		"qemu+tcp://10.0.0.2/system":              {"qemu:///system", "tcp", "10.0.0.2:16509", ""},
		"qemu://10.0.0.2/system":                  {"qemu:///system", "tls", "10.0.0.2:16514", ""},
		"qemu+tls://host:17000/system":            {"qemu:///system", "tls", "host:17000", ""},
	} {
		if got, err := parseURI(uri); got != want || err != nil {
			t.Errorf("%s: %+v, error %v, want %+v", uri, got, err, want)
		}
	}
	for _, uri := range []string{
		"", "qemu:", "qemu+ssh://host/system", "qemu+unix://host/system", "qemu+tcp:///system", "lxc:///",
	} {
		if got, err := parseURI(uri); err == nil {
			t.Errorf("%q is read as %+v", uri, got)
		}
	}
}

func TestTheSecondSocketIsTriedWithoutTheFirst(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	e := &p.hosts[testHost].endpoint
	socket := e.address
	e.address, e.fallback = d.Path("run/first"), d.Path("run/second")
	_, err := p.List(t.Context(), testHost, "main")
	contracttest.WantError(t, err, providers.Unavailable, e.address, e.fallback)
	e.fallback = socket
	if _, err := p.List(t.Context(), testHost, "main"); err != nil {
		t.Error(err)
	}
}
