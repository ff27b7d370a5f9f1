package docker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
)

// nameSite is a namespace on one host. Its containers do nothing: the test listens and dials in their networks.
type nameSite struct {
	*testing.T
	p         *Provider
	host      string
	namespace string
	proc      string // the host's /proc
}

func needRelayPrograms(t *testing.T) {
	t.Helper()
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	contracttest.NeedProgram(t, "iptables", "iptables")
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	contracttest.NeedProgram(t, "busybox", "busybox-static")
	if os.Getenv("AS_ENGINE") == "podman" {
		t.Skip("service names need Docker")
	}
}

// newNameSite returns the namespace "shop" on an engine of its own, whose host has an address.
func newNameSite(t *testing.T) (nameSite, *daemon) {
	t.Helper()
	needRelayPrograms(t)
	engine, err := dockertest.New()
	if errors.Is(err, dockertest.ErrNotRoot) {
		t.Skip("NOT TESTED: ", err)
	}
	d := &daemon{orPanic(engine, err)}
	t.Cleanup(d.Close)
	orPanic(0, dockertest.ImportRelay(t.Context(), d.Client))
	return nameSite{t, publishing(t, d, bridgeAddress), testHost, "shop", "/proc"}, d
}

func (s nameSite) run(name string, step func(nameSite)) {
	s.Run(name, func(t *testing.T) {
		s.T = t
		step(s)
	})
}

func (s nameSite) engine() *engine { return s.p.engines[s.host] }

func (s nameSite) scope() scope { return scope{"test", s.namespace} }

func (s nameSite) set(names ...providers.ServiceName) {
	s.Helper()
	if err := s.p.SetNames(s.Context(), fence(1), s.host, s.namespace, names); err != nil {
		s.Fatal(err)
	}
}

func named(name string, targets ...providers.NameTarget) providers.ServiceName {
	return providers.ServiceName{Name: name, Targets: targets}
}

// relay returns the container of the name, or nil.
func (s nameSite) relay(name string) *container.InspectResponse {
	return orPanic(s.engine().inspect(s.Context(), s.scope().relayName(name)))
}

func (s nameSite) inRelay(name, script string) string {
	output, complaint, err := s.engine().runInRelay(s.Context(), s.scope().relayName(name), script)
	return orPanic(output+complaint, err)
}

// member is a container of a nameSite.
type member struct {
	providers.Machine
	network *os.File
}

var members atomic.Int64

func (s nameSite) spec(own ...string) providers.MachineSpec {
	spec := specOf(fmt.Sprintf("i-%017x", members.Add(1)), "3600")
	spec.Image = dockertest.RelayImage
	spec.Command = []string{"sleep"}
	spec.Host = s.host
	spec.Ports = []int32{80, 5432}
	spec.Names = &providers.NameSpec{Namespace: s.namespace, Own: own}
	return spec
}

func (s nameSite) launch(spec providers.MachineSpec) member {
	s.Helper()
	m := launch(s.T, s.p, spec)
	c := orPanic(s.engine().inspect(s.Context(), m.ID))
	network := orPanic(os.Open(fmt.Sprintf("%s/%d/ns/net", s.proc, c.State.Pid)))
	s.Cleanup(func() { _ = network.Close() })
	return member{m, network}
}

// inside calls open in the member's network.
func inside[T any](m member, open func() (T, error)) (opened T, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		home := orPanic(os.Open("/proc/thread-self/ns/net"))
		defer home.Close()
		orPanic(0, unix.Setns(int(m.network.Fd()), unix.CLONE_NEWNET))
		opened, err = open()
		orPanic(0, unix.Setns(int(home.Fd()), unix.CLONE_NEWNET))
		runtime.UnlockOSThread()
	}()
	<-done
	return opened, err
}

// serve greets each client with the member's instance, echoes what it sends, and says "bye" after its end.
func (s nameSite) serve(m member, port int32) providers.NameTarget {
	l := orPanic(inside(m, func() (net.Listener, error) { return net.Listen("tcp4", fmt.Sprint(":", port)) }))
	s.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = fmt.Fprintln(c, m.Instance)
				_, _ = io.CopyBuffer(struct{ io.Writer }{c}, struct{ io.Reader }{c}, make([]byte, 256))
				_, _ = fmt.Fprintln(c, "bye")
			}()
		}
	}()
	return m.target(port)
}

func (m member) target(port int32) providers.NameTarget {
	address := netip.AddrPortFrom(netip.MustParseAddr(m.Addresses[0]), uint16(port))
	for _, e := range m.Endpoints {
		if e.Port == port {
			address = netip.MustParseAddrPort(e.Address)
		}
	}
	return providers.NameTarget{Port: port, Instance: m.Instance, Host: m.Host, Address: address}
}

// resolve asks the engine's DNS, as the member's programs do.
func (m member) resolve(name string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	resolver := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return inside(m, func() (net.Conn, error) { return net.Dial("udp", "127.0.0.11:53") })
	}}
	return resolver.LookupNetIP(ctx, "ip4", name+".")
}

// link is a connection to a server of a nameSite.
type link struct {
	*net.TCPConn
	lines    *bufio.Reader
	instance string
}

func (m member) dial(name string, port uint16) (link, error) {
	addresses, err := m.resolve(name)
	if err != nil {
		return link{}, err
	}
	return m.dialAddress(netip.AddrPortFrom(addresses[0], port))
}

func (m member) dialAddress(address netip.AddrPort) (link, error) {
	dialer := net.Dialer{Timeout: 10 * time.Second, KeepAlive: -1}
	c, err := inside(m, func() (net.Conn, error) { return dialer.Dial("tcp4", address.String()) })
	if err != nil {
		return link{}, err
	}
	l := link{TCPConn: c.(*net.TCPConn), lines: bufio.NewReaderSize(c, 64)}
	l.instance, err = l.line()
	if err != nil {
		_ = c.Close()
	}
	return l, err
}

func (l link) line() (string, error) {
	_ = l.SetReadDeadline(time.Now().Add(30 * time.Second))
	line, err := l.lines.ReadString('\n')
	return strings.TrimSpace(line), err
}

func (s nameSite) connect(from member, name string, port uint16) link {
	s.Helper()
	l, err := from.dial(name, port)
	if err != nil {
		s.Fatalf("connect to %s:%d: %v", name, port, err)
	}
	s.Cleanup(func() { _ = l.Close() })
	return l
}

func (s nameSite) wantAlive(links ...link) {
	s.Helper()
	for _, l := range links {
		_, _ = fmt.Fprintln(l, "ping")
		if line, err := l.line(); line != "ping" {
			s.Fatalf("the connection to %s responds %q, error %v", l.instance, line, err)
		}
	}
}

// wantReached checks that new connections go to exactly these members.
func (s nameSite) wantReached(from member, name string, port uint16, wanted ...member) {
	s.Helper()
	var got, want []string
	for _, m := range wanted {
		want = append(want, m.Instance)
		for range 20 { // a server that was just enabled may have to wait for the next round
			l := s.connect(from, name, port)
			got = append(got, l.instance)
			_ = l.Close()
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	got = slices.Compact(got)
	if !slices.Equal(got, want) {
		s.Errorf("%s:%d leads to %v, want %v", name, port, got, want)
	}
}

func (s nameSite) wantRefused(from member, name string, port uint16) {
	s.Helper()
	if l, err := from.dial(name, port); !errors.Is(err, syscall.ECONNREFUSED) {
		s.Errorf("%s:%d leads to %q, error %v, want it refused", name, port, l.instance, err)
	}
}

func (s nameSite) remove(machines ...member) {
	for _, m := range machines {
		orPanic(0, s.p.Remove(s.Context(), fence(1), s.host, m.Instance))
	}
}

func (s nameSite) kill(id string) {
	orPanic(s.engine().client().ContainerKill(s.Context(), id, client.ContainerKillOptions{}))
	eventually(s.T, func() error {
		v := orPanic(s.engine().client().ContainerList(s.Context(), client.ContainerListOptions{}))
		if slices.ContainsFunc(v.Items, func(c container.Summary) bool { return c.ID == id }) {
			return errors.New("it still runs")
		}
		return nil
	})
}
