package docker

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// bridgeAddress is an address of the host of each daemon.
const bridgeAddress = "198.18.0.1"

// publishing returns a provider whose host has the address in its settings.
func publishing(t *testing.T, d *daemon, address string) *Provider {
	p := newProvider(t, d)
	p.engines[testHost].address = netip.MustParseAddr(address)
	return p
}

// serverOf returns the specification of a container that tells its instance on port 8080.
func serverOf(instance string) providers.MachineSpec {
	spec := specOf(instance, "listen", "8080")
	spec.Ports = []int32{9090, 8080}
	return spec
}

// eventually waits until problem returns nil.
func eventually(t *testing.T, problem func() error) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		err := problem()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// listed returns the instance's machine as soon as a listing shows it as wanted.
func listed(t *testing.T, p *Provider, instance string, wanted func(providers.Machine) bool) (m providers.Machine) {
	t.Helper()
	eventually(t, func() error {
		l, err := p.List(t.Context(), testHost, "test")
		for _, m = range l.Machines {
			if m.Instance == instance && wanted(m) {
				return nil
			}
		}
		return fmt.Errorf("listed %+v, error %w", l.Machines, err)
	})
	return m
}

func isRunning(m providers.Machine) bool { return m.State == providers.MachineRunning }

// wantAnswer waits until the instance answers at the address.
func wantAnswer(t *testing.T, address, instance string) {
	t.Helper()
	eventually(t, func() error {
		c, err := net.DialTimeout("tcp", address, 10*time.Second)
		if err != nil {
			return err
		}
		defer c.Close()
		if answer, err := io.ReadAll(c); string(answer) != instance {
			return fmt.Errorf("%s answers %q, error %w, want %s", address, answer, err, instance)
		}
		return nil
	})
}

func TestHostsWithDefaultNetworksAreReachedAtTheirAddresses(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	contracttest.NeedProgram(t, "tini", "tini")
	runtime.LockOSThread() // the thread and its network end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	s := &Settings{Hosts: map[string]Host{}}
	s.SetDefaults()
	s.Pull = pullNever
	hosts := map[string]*dockertest.Host{}
	for n, name := range []string{"h1", "h2"} {
		h, err := dockertest.StartHost(t.Context(), n+1)
		if err != nil {
			t.Fatal(err)
		}
		defer h.Close()
		if err := dockertest.Import(t.Context(), h.Client, d.Path("machine"), testImage); err != nil {
			t.Fatal(err)
		}
		hosts[name], s.Hosts[name] = h, Host{Zone: "a", Endpoint: h.Endpoint(), Address: h.Address}
	}
	compute, err := s.Open(providers.Dependencies{})
	if err = errors.Join(append(s.Validate(1), err)...); err != nil {
		t.Fatal(err)
	}
	p := compute.(*Provider)
	for n, name := range []string{"h1", "h2"} {
		spec := serverOf(fmt.Sprintf("i-%017x", n))
		spec.Host = name
		m := launch(t, p, spec)
		if len(m.Endpoints) != 2 || !strings.HasPrefix(m.Endpoints[0].Address, hosts[name].Address+":") {
			t.Fatalf("%+v", m)
		}
		wantAnswer(t, m.Endpoints[0].Address, spec.Instance)
		l, err := p.List(t.Context(), name, "test")
		if err != nil || !l.SharedAddress || fmt.Sprint(l.Networks) != "[172.17.0.0/16]" {
			t.Errorf("%+v, error %v", l, err)
		}
	}

	// The routed network of the manual.
	h := hosts["h2"]
	if _, err := h.Client.NetworkCreate(t.Context(), "routed", client.NetworkCreateOptions{
		IPAM: &network.IPAM{Config: []network.IPAMConfig{{Subnet: netip.MustParsePrefix("198.18.2.0/24")}}},
		Options: map[string]string{
			"com.docker.network.bridge.name": "as0", "com.docker.network.bridge.enable_ip_masquerade": "false",
			"com.docker.network.bridge.gateway_mode_ipv4": "nat-unprotected",
		},
	}); err != nil {
		t.Fatal(err)
	}
	if out, err := h.Command("iptables", "-I", "DOCKER-USER", "-o", "as0", "-j", "ACCEPT").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s.Hosts = map[string]Host{"h2": {Zone: "a", Endpoint: h.Endpoint()}} // with an address, it would publish the ports
	routed, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	spec := serverOf(testInstance)
	spec.Host, spec.Config = "h2", []byte(`{"network": "routed"}`)
	wantAnswer(t, launch(t, routed.(*Provider), spec).Addresses[0]+":8080", testInstance)
}

func TestEndpointsFollowFromTheContainer(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p, plain := publishing(t, d, bridgeAddress), newProvider(t, d)
	if !p.ReportsEndpoints(providers.MachineSpec{}) || plain.ReportsEndpoints(providers.MachineSpec{}) {
		t.Error("only a provider with an address reports endpoints")
	}
	created, err := p.Ensure(t.Context(), fence(1), serverOf(testInstance))
	if err != nil || !created.SharedAddress || !slices.Equal(created.Addresses, []string{bridgeAddress}) || created.Endpoints != nil {
		t.Fatalf("created %+v, error %v", created, err)
	}
	agree := func(m providers.Machine) {
		t.Helper()
		if len(m.Endpoints) != 2 || m.Endpoints[0].Port != 8080 || m.Endpoints[1].Port != 9090 {
			t.Fatalf("%+v", m)
		}
		inspected, err := plain.Inspect(t.Context(), testHost, m.ID)
		inspected.Restricted = false // only Inspect sets it
		if l := listed(t, plain, testInstance, isRunning); err != nil || !reflect.DeepEqual(l, m) || !reflect.DeepEqual(inspected, m) {
			t.Errorf("%+v\nlisted %+v\ninspected %+v, error %v", m, l, inspected, err)
		}
	}
	m := launch(t, p, serverOf(testInstance))
	agree(m)
	parked, err := p.Park(t.Context(), fence(1), testHost, testInstance, providers.ParkStopped, 0)
	if err != nil || parked.Endpoints != nil || !parked.SharedAddress {
		t.Errorf("parked %+v, error %v", parked, err)
	}
	if m, err = p.Resume(t.Context(), fence(1), testHost, testInstance); err != nil {
		t.Fatal(err)
	}
	agree(m)
	found, err := d.Client.ContainerInspect(t.Context(), m.ID, client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	bindings := found.Container.NetworkSettings.Ports[network.MustParsePort("8080")]
	if len(bindings) != 1 || bindings[0].HostIP.String()+":"+bindings[0].HostPort != m.Endpoints[0].Address {
		t.Errorf("published at %v, want only %s", bindings, m.Endpoints[0].Address)
	}

	spec := serverOf("i-0000000000000000c")
	spec.Ports = nil
	if m := launch(t, p, spec); !m.SharedAddress || m.Endpoints != nil || !slices.Equal(m.Addresses, []string{bridgeAddress}) {
		t.Errorf("without ports: %+v", m)
	}
}

func TestARangeOfPortsHasNoTakenOne(t *testing.T) {
	for _, first := range []int{firstHostPort, 40000, lastHostPort - sparePorts} {
		taken := allPortsBut(first, first+sparePorts)
		if got, want := portRange(testInstance, 1, taken), fmt.Sprint(first, "-", first+sparePorts); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := portRange(testInstance, 2, taken); got != "" {
			t.Errorf("two ports get %q", got)
		}
	}
}

func allPortsBut(first, last int) (ports []uint16) {
	for port := firstHostPort; port <= lastHostPort; port++ {
		if port < first || port > last {
			ports = append(ports, uint16(port))
		}
	}
	return ports
}

func TestAContainerIsNotPublishedOnATakenPort(t *testing.T) {
	tier.Real(t)
	p := publishing(t, sharedDaemon(t), bridgeAddress)
	taken := allPortsBut(50000, 50001+sparePorts)
	for n := range 2 { // both get the same range
		spec := serverOf(fmt.Sprintf("i-%017x", n))
		spec.TakenPorts = taken
		m := launch(t, p, spec)
		isTaken := func(e providers.PortEndpoint) bool {
			return slices.Contains(taken, netip.MustParseAddrPort(e.Address).Port())
		}
		if len(m.Endpoints) != 2 || slices.ContainsFunc(m.Endpoints, isTaken) {
			t.Errorf("published at %v", m.Endpoints)
		}
	}
}

func TestAContainerPassesOverAPortThatTheHostUses(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := publishing(t, d, bridgeAddress)
	own := d.listen(t)
	defer own.Close()
	first := min(own.Addr().(*net.TCPAddr).Port, lastHostPort-1-sparePorts)
	spec := serverOf(fmt.Sprintf("i-%017x", 0))
	spec.TakenPorts = allPortsBut(first, first+1+sparePorts)
	if m := launch(t, p, spec); len(m.Endpoints) != 2 {
		t.Errorf("published at %v", m.Endpoints)
	}
}

func TestAnAddressThatTheHostLacksFailsTheLaunch(t *testing.T) {
	tier.Real(t)
	p := publishing(t, sharedDaemon(t), "198.19.99.1")
	for n, ports := range [][]int32{{8080}, nil} {
		spec := serverOf(fmt.Sprintf("i-%017x", n))
		spec.Ports = ports
		if _, err := p.Ensure(t.Context(), fence(1), spec); err != nil {
			t.Fatal(err)
		}
		_, err := p.Start(t.Context(), fence(1), testHost, spec.Instance)
		contracttest.WantError(t, err, providers.Failed, "host h1 does not have the address 198.19.99.1", "hosts.h1.address")
	}
}

func TestListingsHaveTheRangesOfTheNetworksInUse(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := publishing(t, d, bridgeAddress)
	ranges := func() string {
		l, err := p.List(t.Context(), testHost, "test")
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(l.Networks)
	}
	if got := ranges(); got != "[198.18.0.0/16]" {
		t.Errorf("ranges %s", got)
	}
	config := network.IPAMConfig{Subnet: netip.MustParsePrefix("198.19.8.0/24"), IPRange: netip.MustParsePrefix("198.19.8.64/26")}
	options := client.NetworkCreateOptions{Internal: true, IPAM: &network.IPAM{Config: []network.IPAMConfig{config}}}
	if _, err := d.Client.NetworkCreate(t.Context(), "inner", options); err != nil {
		t.Fatal(err)
	}
	defer func() {
		d.Empty()
		d.Client.NetworkRemove(t.Context(), "inner", client.NetworkRemoveOptions{})
	}()
	spec := serverOf(testInstance)
	spec.Config = []byte(`{"network": "inner"}`)
	if m := launch(t, p, spec); m.SharedAddress || !config.IPRange.Contains(netip.MustParseAddr(m.Addresses[0])) {
		t.Errorf("in a network that publishes nothing: %+v", m)
	}
	if got := ranges(); got != "[198.18.0.0/16 198.19.8.64/26]" {
		t.Errorf("ranges %s", got)
	}
	overlay := network.Summary{Network: network.Network{Driver: "overlay", Scope: "swarm", IPAM: *options.IPAM}}
	if got := ownRanges(&overlay); got != nil {
		t.Errorf("ranges of an overlay network: %v", got)
	}
}

func TestAHostHasOneUsableAddress(t *testing.T) {
	for address, valid := range map[string]bool{
		"10.0.0.11": true, "fd00::11": true, "127.0.0.1": true, "0.0.0.0": false, "::": false, "::ffff:0.0.0.0": false,
		"10.0.0.11:80": false, "10.0.0.0/24": false, "h1.example.com": false, "224.0.0.1": false, "fe80::1%eth0": false,
		"10.0.0.11 10.0.0.12": false,
	} {
		if errs := (Host{Zone: "a", Endpoint: "unix:///socket", Address: address}).validate(); (errs == nil) != valid {
			t.Errorf("%s: %v", address, errs)
		}
	}
}
