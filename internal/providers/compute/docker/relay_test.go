package docker

import (
	"bufio"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// relaySite has a client, and two servers of which the first is the target of the name db.
type relaySite struct {
	nameSite
	app, a, b member
	toA, toB  providers.NameTarget
}

func newRelaySite(t *testing.T) (relaySite, *daemon) {
	t.Helper()
	site, d := newNameSite(t)
	s := relaySite{nameSite: site}
	s.set(named("db"))
	s.app = s.launch(s.spec())
	s.a = s.launch(s.spec("db"))
	s.b = s.launch(s.spec("db"))
	s.toA = s.serve(s.a, 5432)
	s.toB = s.serve(s.b, 5432)
	return s, d
}

func (s relaySite) run(name string, step func(relaySite)) {
	s.nameSite.run(name, func(site nameSite) {
		s.nameSite = site
		s.set(named("db", s.toA))
		step(s)
	})
}

// memoryMiB returns the anonymous memory of the relay's processes, and their number.
func (s relaySite) memoryMiB() (mib float64, processes int) {
	const script = "for p in $(pidof haproxy); do grep Pss_Anon /proc/$p/smaps_rollup; done"
	for line := range strings.Lines(s.inRelay("db", script)) {
		mib += orPanic(strconv.ParseFloat(strings.Fields(line)[1], 64)) / 1024
		processes++
	}
	return mib, processes
}

func TestARelayCarriesConnections(t *testing.T) {
	tier.Soak(t, "docker")
	s, _ := newRelaySite(t)
	s.run("many changes leave no processes", func(s relaySite) {
		var held []link
		for range 10 {
			s.set(named("db", s.toB))
			held = append(held, s.connect(s.app, "db", 5432))
			s.set(named("db", s.toA, s.toB))
			s.wantReached(s.app, "db", 5432, s.a, s.b)
			s.set(named("db", s.toA))
			s.wantReached(s.app, "db", 5432, s.a)
		}
		s.wantAlive(held...)
		mib, processes := s.memoryMiB()
		s.Logf("%.1f MiB", mib)
		if mib > 15 || processes != 2 {
			s.Errorf("%.1f MiB in %d processes", mib, processes)
		}
	})
	s.run("no connection fails during changes and reloads", func(s relaySite) { s.checkChangesUnderLoad() })
	s.run("a half-closed connection gets its response", func(s relaySite) {
		l := s.connect(s.app, "db", 5432)
		orPanic(0, l.CloseWrite())
		if line, err := l.line(); line != "bye" {
			s.Errorf("%q, error %v", line, err)
		}
	})
	s.run("both sides have keepalives", func(s relaySite) {
		s.wantAlive(s.connect(s.app, "db", 5432))
		eventually(s.T, func() error { // state 01 is ESTABLISHED, and timer 02 that of keepalives
			if table := s.inRelay("db", `grep -E ':1538 .*01 \S+ 02:0000[01]' /proc/net/tcp`); strings.Count(table, "\n") != 2 {
				return fmt.Errorf("sockets with a keepalive within 80 s:\n%s", table)
			}
			return nil
		})
	})
	s.run("targets that refuse or are silent are skipped", func(s relaySite) {
		silent := providers.NameTarget{Port: 5432, Host: testHost, Address: netip.MustParseAddrPort("198.18.9.9:1")}
		s.set(named("db", s.app.target(5432), silent, s.toB))
		for range 4 {
			s.wantAlive(s.connect(s.app, "db", 5432))
		}
	})
	s.run("thousands of connections", func(s relaySite) {
		address := netip.AddrPortFrom(orPanic(s.app.resolve("db"))[0], 5432)
		var held []link
		for range 3000 {
			l := orPanic(s.app.dialAddress(address))
			defer l.Close()
			held = append(held, l)
		}
		s.wantAlive(held...)
		mib, _ := s.memoryMiB()
		s.Logf("%.1f MiB", mib)
		counts, err := s.p.NameConnections(s.Context(), testHost, "test", "shop", "db", []providers.NameTarget{s.toA})
		if !slices.Equal(counts, []int{3000}) {
			s.Errorf("connections %v, error %v", counts, err)
		}
	})
	s.run("a target that has exited refuses, whoever has its address", func(s relaySite) {
		s.kill(s.a.ID)
		s.serve(s.launch(s.spec()), 5432)
		s.set(named("db", s.toA))
		s.wantRefused(s.app, "db", 5432)
	})
}

func (s relaySite) checkChangesUnderLoad() {
	web := s.serve(s.b, 80)
	var stop atomic.Bool
	failure := make(chan error)
	go func() {
		var err error
		for err == nil && !stop.Load() {
			var l link
			l, err = s.app.dial("db", 5432)
			if err == nil {
				_ = l.Close()
				time.Sleep(2 * time.Millisecond)
			}
		}
		failure <- err
	}()
	for range 10 {
		s.set(named("db", web, s.toB))
		s.wantReached(s.app, "db", 80, s.b)
		s.set(named("db", s.toA))
		s.wantRefused(s.app, "db", 80)
		s.set(named("db", s.toB))
	}
	stop.Store(true)
	if err := <-failure; err != nil {
		s.Error(err)
	}
}

func TestARelayClosesConnectionsToADeadTargetButNoIdleOnes(t *testing.T) {
	tier.Soak(t, "docker")
	s, _ := newRelaySite(t)
	t.Parallel() // it waits for three minutes
	s.set(named("db", s.toB))
	idle := s.connect(s.app, "db", 5432)
	s.set(named("db", s.toA))
	dead := s.connect(s.app, "db", 5432)
	s.remove(s.a) // its sockets are the test's, so they send no FIN
	orPanic(0, dead.SetReadDeadline(time.Now().Add(5*time.Minute)))
	if _, err := dead.lines.ReadByte(); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection is still open")
	}
	s.wantAlive(idle)
}

func TestARelayIsRepairedAtItsAddress(t *testing.T) {
	tier.Soak(t, "docker")
	s, d := newRelaySite(t)
	address := orPanic(s.app.resolve("db"))
	ctx := t.Context()
	for name, damage := range map[string]func(s relaySite, id string){
		"killed": func(s relaySite, id string) { s.kill(id) },
		"paused": func(_ relaySite, id string) {
			orPanic(d.Client.ContainerPause(ctx, id, client.ContainerPauseOptions{}))
		},
		"removed": func(_ relaySite, id string) {
			orPanic(d.Client.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true}))
		},
		"disconnected": func(s relaySite, id string) {
			orPanic(d.Client.NetworkDisconnect(ctx, s.scope().networkName(), client.NetworkDisconnectOptions{Container: id}))
		},
	} {
		s.run(name, func(s relaySite) {
			damage(s, s.relay("db").ID)
			s.set(named("db", s.toA))
			s.wantReached(s.app, "db", 5432, s.a)
		})
	}
	s.run("after a crash it has its last targets without a call", func(s relaySite) {
		s.set(named("db", s.toB))
		orPanic(0, syscall.Kill(s.relay("db").State.Pid, syscall.SIGKILL))
		eventually(s.T, func() error {
			if s.relay("db").RestartCount == 0 {
				return errors.New("no restart")
			}
			_, err := s.app.dial("db", 5432)
			return err
		})
		s.wantReached(s.app, "db", 5432, s.b)
	})
	s.run("a leader died after it had written the file", func(s relaySite) {
		next := named("db", s.serve(s.b, 80), s.toB)
		v := orPanic(s.engine().viewNames(ctx, s.scope(), next))
		orPanic(0, s.engine().writeRelayFile(ctx, s.relay("db").ID, relay{routes: v.routes(next), address: address[0]}))
		s.p = publishing(s.T, d, bridgeAddress)
		s.set(next)
		s.wantReached(s.app, "db", 80, s.b)
		s.set(named("db", s.toA))
	})
	s.run("its file cannot be written", func(s relaySite) { s.checkUnwritableFile() })
	s.run("another image waits until the relay is stopped", func(s relaySite) { s.checkOtherImage(d) })
	s.run("the engine restarts", func(s relaySite) {
		held := s.connect(s.app, "db", 5432)
		orPanic(0, d.Stop())
		s.wantAlive(held, orPanic(s.app.dialAddress(netip.AddrPortFrom(address[0], 5432))))
		orPanic(0, d.Start())
		s.wantAlive(held)
		s.set(named("db", s.toB))
		s.wantReached(s.app, "db", 5432, s.b)
	})
	if got := orPanic(s.app.resolve("db")); !slices.Equal(got, address) {
		t.Errorf("db has moved from %v to %v", address, got)
	}
	if log := s.relay("db").HostConfig.LogConfig; log.Config["max-size"] == "" {
		t.Errorf("its log is unbounded: %+v", log)
	}
}

func (s relaySite) checkOtherImage(d *daemon) {
	orPanic(d.Client.ImageTag(s.Context(), client.ImageTagOptions{Source: dockertest.RelayImage, Target: "newer"}))
	held := s.connect(s.app, "db", 5432)
	s.p = publishing(s.T, d, bridgeAddress)
	s.engine().relayImage = "newer"
	s.set(named("db", s.toA))
	s.wantAlive(held)
	s.kill(s.relay("db").ID)
	s.set(named("db", s.toA))
	if image := s.relay("db").Config.Image; image != "newer" {
		s.Errorf("image %s", image)
	}
}

func (s relaySite) checkUnwritableFile() {
	path := fmt.Sprintf("/proc/%d/root/%s", s.relay("db").State.Pid, relayFile)
	orPanic(0, os.Remove(path))
	orPanic(0, os.Mkdir(path, 0o755)) // the engine replaces no directory with a file
	err := s.p.SetNames(s.Context(), fence(1), testHost, "shop", []providers.ServiceName{named("db", s.toB)})
	if err == nil {
		s.Error("no error")
	}
	s.wantReached(s.app, "db", 5432, s.b)
	orPanic(0, os.Remove(path))
}

func TestRepeatingNamesIsOneCallAndADeposedLeaderChangesNone(t *testing.T) {
	tier.Soak(t, "docker")
	s, d := newRelaySite(t)
	var calls atomic.Int32
	count := client.WithHTTPResponseHook(func(*http.Response) { calls.Add(1) })
	s.engine().latest.Store(orPanic(client.New(client.WithHost(d.Endpoint()), count)))
	names := []providers.ServiceName{named("db", s.toA), named("cache"), named("queue", s.toB)}
	s.set(names...)
	calls.Store(0)
	s.set(names...)
	if calls.Load() != 1 {
		t.Errorf("%d calls", calls.Load())
	}

	orPanic(0, publishing(t, d, bridgeAddress).SetNames(t.Context(), fence(2), testHost, "shop", names))
	for _, late := range [][]providers.ServiceName{nil, {named("db", s.toB)}} {
		contracttest.WantError(t, s.p.SetNames(t.Context(), fence(1), testHost, "shop", late), providers.StaleEpoch)
	}
	s.wantReached(s.app, "db", 5432, s.a)
}

// procOf returns the path of the host's /proc, until its next boot.
func procOf(t *testing.T, h *dockertest.Host) string {
	holder := h.Command("sh", "-c", "echo; exec cat")
	input := orPanic(holder.StdinPipe())
	output := orPanic(holder.StdoutPipe())
	orPanic(0, holder.Start())
	go func() { _ = holder.Wait() }()
	t.Cleanup(func() { _ = input.Close() })
	orPanic(bufio.NewReader(output).ReadString('\n'))
	return fmt.Sprintf("/proc/%d/root/proc", holder.Process.Pid)
}

func TestNamesLeadToOtherHostsAlsoAfterAPowerCut(t *testing.T) {
	tier.Soak(t, "docker")
	needRelayPrograms(t)
	contracttest.NeedProgram(t, "tini", "tini")
	runtime.LockOSThread() // the thread and its network end with the test
	orPanic(0, unix.Unshare(unix.CLONE_NEWNET))
	orPanic(0, os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	settings := &Settings{Hosts: map[string]Host{}}
	settings.SetDefaults()
	settings.Pull = pullNever
	var hosts []*dockertest.Host
	for n, name := range []string{"h1", "h2"} {
		h := orPanic(dockertest.StartHost(t.Context(), n+1, "--live-restore"))
		defer h.Close()
		orPanic(0, dockertest.ImportRelay(t.Context(), h.Client))
		orPanic(h.Command("iptables", "-A", "INPUT", "!", "-i", "lo", "-p", "tcp", "--syn", "-j", "DROP").Output()) // as ufw
		hosts = append(hosts, h)
		settings.Hosts[name] = Host{Zone: "a", Endpoint: h.Endpoint(), Address: h.Address}
	}
	p := orPanic(settings.Open(providers.Dependencies{})).(*Provider)
	near := nameSite{t, p, "h1", "shop", procOf(t, hosts[0])}
	far := nameSite{t, p, "h2", "shop", procOf(t, hosts[1])}
	local := near.launch(near.spec("db"))
	remote := far.launch(far.spec("db"))
	toRemote := far.serve(remote, 5432)
	near.set(named("db", near.serve(local, 5432), toRemote))
	app := near.launch(near.spec())
	near.wantReached(app, "db", 5432, local, remote)
	near.set(named("db", toRemote))
	near.connect(app, "db", 5432)
	eventually(t, func() error {
		counts, err := p.NameConnections(t.Context(), "h1", "test", "shop", "db", []providers.NameTarget{toRemote})
		if !slices.Equal(counts, []int{1}) {
			return fmt.Errorf("connections %v, error %w", counts, err)
		}
		return nil
	})
	address := orPanic(app.resolve("db"))

	hosts[0].PowerOff()
	_ = exec.Command("ip", "link", "delete", "host1").Run() // the test's sockets keep its network alive
	orPanic(0, hosts[0].Boot())
	orPanic(0, hosts[0].Serve(t.Context()))
	near.proc = procOf(t, hosts[0])
	app = near.launch(near.spec())
	eventually(t, func() error {
		_, err := app.dial("db", 5432)
		return err
	})
	near.wantReached(app, "db", 5432, remote)
	if got := orPanic(app.resolve("db")); !slices.Equal(got, address) {
		t.Errorf("db has moved from %v to %v", address, got)
	}
}
