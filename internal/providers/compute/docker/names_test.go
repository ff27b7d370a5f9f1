package docker

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestANameLeadsToItsTargetsAndAChangeCutsNothing(t *testing.T) {
	tier.Real(t)
	s, _ := newNameSite(t)
	s.set(named("db"))
	app := s.launch(s.spec())
	s.wantRefused(app, "db", 5432)

	first := s.launch(s.spec("db"))
	second := s.launch(s.spec("db"))
	old := s.serve(first, 5432)
	next := s.serve(second, 5432)
	if l := s.connect(second, "db", 5432); l.instance != second.Instance {
		t.Errorf("its own name leads %s to %s", second.Instance, l.instance)
	}
	s.set(named("db", old))
	held := s.connect(app, "db", 5432)
	s.set(named("db", next))
	s.wantReached(app, "db", 5432, second)

	s.set(named("db", s.serve(second, 80))) // a reload
	s.wantRefused(app, "db", 5432)
	s.wantReached(app, "db", 80, second)
	s.wantAlive(held)
	counts, err := s.p.NameConnections(t.Context(), testHost, "test", "shop", "db", []providers.NameTarget{old, next})
	if !slices.Equal(counts, []int{1, 0}) {
		t.Errorf("connections %v, error %v", counts, err)
	}

	l := orPanic(s.p.List(t.Context(), testHost, "test"))
	if len(l.Machines) != 3 || len(l.Networks) != 1 {
		t.Errorf("listed %+v, want neither the relay nor its network", l)
	}
	_, err = s.p.Inspect(t.Context(), testHost, s.relay("db").ID)
	contracttest.WantError(t, err, providers.Conflict, "is the relay of service name db")

	s.set()
	if got := orPanic(s.p.NamespacesWithNames(t.Context(), testHost, "test")); s.relay("db") != nil || len(got) != 1 {
		t.Errorf("namespaces %v, want no relay, and the network for its containers", got)
	}
	s.remove(app, first, second)
	s.set()
	if got := orPanic(s.p.NamespacesWithNames(t.Context(), testHost, "test")); len(got) != 0 {
		t.Errorf("namespaces %v", got)
	}
}

func TestAllKindsOfContainersHaveNames(t *testing.T) {
	tier.Soak(t, "docker")
	s, d := newNameSite(t)
	d.restartWith("--mtu", "1400", "--dns", bridgeAddress)
	s.serveDNS(d)
	s.set(named("db"))
	app := s.launch(s.spec())
	db := s.launch(s.spec("db"))
	target := s.serve(db, 5432)
	s.set(named("db", target))

	s.run("one network with the engine's MTU", func(s nameSite) {
		devices := orPanic(inside(db, net.Interfaces))
		devices = slices.DeleteFunc(devices, func(i net.Interface) bool { return !strings.HasPrefix(i.Name, "eth") })
		if len(devices) != 1 || devices[0].MTU != 1400 {
			s.Errorf("interfaces %v", devices)
		}
		s.wantOutside(db)
		s.wantAlive(orPanic(member{network: d.Network}.dialAddress(target.Address)))
	})
	s.run("a network of the configuration", func(s nameSite) {
		orPanic(d.Client.NetworkCreate(s.Context(), "own", client.NetworkCreateOptions{}))
		spec := s.spec("cache")
		spec.Config = []byte(`{"network": "own"}`)
		m := s.launch(spec)
		s.wantReached(m, "db", 5432, db)
		s.set(named("db", target), named("cache", s.serve(m, 80)))
		s.wantReached(app, "cache", 80, m)
	})
	s.run("no network, or an internal one", func(s nameSite) {
		orPanic(d.Client.NetworkCreate(s.Context(), "closed", client.NetworkCreateOptions{Internal: true}))
		for _, name := range []string{"none", "closed"} {
			spec := s.spec()
			spec.Config = fmt.Appendf(nil, `{"network": %q}`, name)
			if c := orPanic(s.engine().inspect(s.Context(), s.launch(spec).ID)); len(c.NetworkSettings.Networks) != 1 {
				s.Errorf("networks %v", c.NetworkSettings.Networks)
			}
		}
	})
	s.run("a job", func(s nameSite) {
		spec := s.spec()
		spec.Job = &providers.JobSpec{}
		spec.Config = []byte(`{"hostname": "db"}`)
		s.wantReached(s.launch(spec), "db", 5432, db)
		if got := orPanic(app.resolve("db")); len(got) != 1 {
			s.Errorf("db has the addresses %v", got)
		}
	})
	s.run("a target from before the names", func(s nameSite) {
		spec := s.spec()
		spec.Names = nil
		m := s.launch(spec)
		s.set(named("db", target), named("Old_db.example", s.serve(m, 5432)))
		s.wantReached(app, "Old_db.example", 5432, m)
		s.wantReached(app, "old_db.example", 5432, m)
	})
	s.checkSeparation(app, db)
	s.run("declared ports", func(s nameSite) { s.checkDeclaredPorts(d, app) })
}

// serveDNS is the host's name server, in which every name has the address 198.18.0.1.
func (s nameSite) serveDNS(d *daemon) {
	listen := func() (net.PacketConn, error) { return net.ListenPacket("udp4", bridgeAddress+":53") }
	server := orPanic(inside(member{network: d.Network}, listen))
	s.Cleanup(func() { _ = server.Close() })
	go func() {
		for query := make([]byte, 512); ; {
			n, from, err := server.ReadFrom(query)
			if err != nil {
				return
			}
			question := query[12 : 12+bytes.IndexByte(query[12:n], 0)+5]
			header := []byte{query[0], query[1], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0}
			record := []byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4, 198, 18, 0, 1}
			_, _ = server.WriteTo(slices.Concat(header, question, record), from)
		}
	}()
}

// wantOutside checks that the member resolves other names, and reaches its host, as it does a node at as.internal.
func (s nameSite) wantOutside(m member) {
	s.Helper()
	if _, err := m.dial("outside.test", 9); !errors.Is(err, syscall.ECONNREFUSED) {
		s.Errorf("error %v, want the host to refuse the connection", err)
	}
}

func (s nameSite) checkSeparation(app, db member) {
	target := db.target(5432)
	s.run("the service network is not a configuration's", func(s nameSite) {
		n := orPanic(s.engine().ensureServiceNetwork(s.Context(), s.scope()))
		for _, name := range []string{n.Name, n.ID, n.ID[:12], scope{"test", "later"}.networkName()} {
			spec := s.spec()
			spec.Config = fmt.Appendf(nil, `{"network": %q}`, name)
			_, err := s.p.Ensure(s.Context(), fence(1), spec)
			contracttest.WantError(s.T, err, providers.InvalidConfiguration, "service names")
		}
	})
	s.run("another host's container address is not dialled here", func(s nameSite) {
		same := netip.AddrPortFrom(s.relay("db").NetworkSettings.Networks["bridge"].IPAddress, 5432)
		s.set(named("db", target), named("far", providers.NameTarget{Port: 5432, Host: "h2", Address: same}))
		s.wantRefused(app, "far", 5432)
	})
	s.run("a name like another namespace's relay", func(s nameSite) {
		other := s
		other.namespace = "other"
		other.set(named(s.scope().relayName("x")))
		s.set(named("db", target))
		if other.relay(s.scope().relayName("x")) == nil {
			s.Error("its relay was removed")
		}
	})
	s.run("a parked container keeps the network", func(s nameSite) {
		s.namespace = "parked"
		s.set(named("db"))
		m := s.launch(s.spec())
		orPanic(s.p.Park(s.Context(), fence(1), testHost, m.Instance, providers.ParkStopped, 0))
		s.set()
		if m, err := s.p.Resume(s.Context(), fence(1), testHost, m.Instance); !isRunning(m) {
			s.Errorf("%+v, error %v", m, err)
		}
	})
}

func (s nameSite) checkDeclaredPorts(d *daemon, app member) {
	orPanic(d.Client.ContainerCommit(s.Context(), app.ID, client.ContainerCommitOptions{
		Reference: "declaring", Changes: []string{"EXPOSE 6379 53/udp"},
	}))
	ports := func(m providers.Machine) (numbers []int32) {
		for _, e := range m.Endpoints {
			numbers = append(numbers, e.Port)
		}
		return numbers
	}
	launchAs := func(own ...string) member {
		spec := s.spec(own...)
		spec.Image = "declaring"
		spec.Ports = nil
		return s.launch(spec)
	}
	if m := launchAs(); len(m.Endpoints) > 0 {
		s.Errorf("without a name: %v", m.Endpoints)
	}
	for _, p := range []*Provider{s.p, newProvider(s.T, d)} { // the second host has no address
		s.p = p
		s.namespace += "-declared"
		app := s.launch(s.spec())
		m := launchAs("redis")
		inList := listed(s.T, p, m.Instance, isRunning)
		if !slices.Equal(ports(m.Machine), []int32{80, 5432, 6379}) || !slices.Equal(inList.Endpoints, m.Endpoints) {
			s.Errorf("endpoints %v, listed %v", m.Endpoints, inList.Endpoints)
		}
		if len(inList.Addresses) != 1 || !strings.HasPrefix(inList.Addresses[0], "198.18.") {
			s.Errorf("addresses %v", inList.Addresses)
		}
		s.set(named("redis", s.serve(m, 6379)))
		s.wantReached(app, "redis", 6379, m)
		s.wantReached(m, "redis", 6379, m)
		s.wantOutside(app)
	}
}

func TestFortyNamespacesHaveTheSameName(t *testing.T) {
	tier.Soak(t, "docker")
	s, _ := newNameSite(t)
	errs := make(chan error)
	for n := range 40 {
		go func() {
			errs <- s.p.SetNames(t.Context(), fence(1), testHost, fmt.Sprint("n", n), []providers.ServiceName{named("db")})
		}()
	}
	for range 40 {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
	for n := range 40 {
		s.namespace = fmt.Sprint("n", n)
		m := s.launch(s.spec())
		s.set(named("db", s.serve(m, 5432)))
		s.wantReached(m, "db", 5432, m)
		if got := orPanic(m.resolve("db")); len(got) != 1 {
			t.Errorf("db has the addresses %v in %s", got, s.namespace)
		}
	}
	if got := orPanic(s.p.NamespacesWithNames(t.Context(), testHost, "test")); len(got) != 40 {
		t.Errorf("namespaces %v", got)
	}
	if got := orPanic(s.p.NamespacesWithNames(t.Context(), testHost, "other")); len(got) != 0 {
		t.Errorf("namespaces of another cluster: %v", got)
	}
}

func TestNamesThatCannotWorkSayWhy(t *testing.T) {
	tier.Soak(t, "docker")
	s, d := newNameSite(t)
	try := func(s nameSite) error {
		return s.p.SetNames(s.Context(), fence(1), testHost, s.namespace, []providers.ServiceName{named("db")})
	}
	e := s.engine()
	s.run("a missing image, a wrong one, and the right one", func(s nameSite) {
		e.relayImage = "missing"
		contracttest.WantError(s.T, try(s), providers.Failed, "`relay-image`", "missing")
		orPanic(0, dockertest.Import(s.Context(), d.Client, "/bin/busybox", "busybox"))
		e.relayImage = "busybox"
		contracttest.WantError(s.T, try(s), providers.Failed, "`relay-image`", "haproxy")
		e.relayImage = dockertest.RelayImage
		s.set(named("db"))
	})
	s.run("the range is used up", func(s nameSite) {
		e.serviceSubnet = netip.MustParsePrefix("10.99.0.0/24")
		s.namespace = "fits"
		s.set(named("db"))
		s.namespace = "too-many"
		contracttest.WantError(s.T, try(s), providers.Failed, "no free /24 in 10.99.0.0/24", "`service-subnet`")
	})
	s.run("Podman", func(s nameSite) {
		contracttest.NeedProgram(s.T, "podman", "podman")
		d := &daemon{orPanic(dockertest.NewPodman())}
		defer d.Close()
		s.p = newProvider(s.T, d)
		contracttest.WantError(s.T, try(s), providers.Failed, "runs Podman")
		if got, err := s.p.NamespacesWithNames(s.Context(), testHost, "test"); len(got) > 0 || err != nil {
			s.Errorf("namespaces %v, error %v", got, err)
		}
		s.set()
	})
}
