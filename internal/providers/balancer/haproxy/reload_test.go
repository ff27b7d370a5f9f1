package haproxy

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// startMaster starts HAProxy in master-worker mode, from a copy of source.cfg.
func startMaster(t *testing.T, lines ...string) (*proxy, *Balancer) {
	t.Helper()
	contracttest.NeedProgram(t, "socat", "socat")
	p := configure(t, namesakes+strings.Join(lines, "\n")+"\n")
	p.edit(t, "", "")
	p.start(t, "-W", "-S", p.directory+"/master.sock")
	t.Cleanup(func() {
		p.signal(t, syscall.SIGTERM) // a kill would leave the workers
		p.command.Wait()
	})
	settings := Settings{
		Sockets: []string{p.socket()}, MasterSockets: []string{"unix:" + p.directory + "/master.sock"},
		Pools: map[string]Pool{"http": {Backend: "http", ServerOptions: quickChecks + " rise 1 fall 1 maxqueue 77"}},
	}
	b, _ := settings.Open(providers.Dependencies{Logger: hclog.NewNullLogger()})
	eventually(t, "the pool passes its check", func() bool { _, err := b.CheckPool(t.Context(), "http"); return err == nil })
	return p, b.(*Balancer)
}

// edit writes source.cfg as the running configuration with one replacement.
func (p *proxy) edit(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(p.directory + "/haproxy.cfg")
	if err == nil {
		err = os.WriteFile(p.directory+"/source.cfg", []byte(strings.Replace(string(text), from, to, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (p *proxy) reloadCommand() *exec.Cmd {
	return exec.Command("../../../../deploy/haproxy-reload.sh",
		p.directory+"/admin.sock", fmt.Sprint(p.command.Process.Pid), p.directory+"/source.cfg", p.directory+"/haproxy.cfg")
}

func (p *proxy) reload(t *testing.T) {
	t.Helper()
	if output, err := p.reloadCommand().CombinedOutput(); err != nil {
		t.Errorf("reload: %v: %s", err, output)
	}
}

// load sends requests that no client would repeat, on new and on kept connections, until stop is called.
func load(t *testing.T, p *proxy) (served *atomic.Int64, stop func()) {
	served = new(atomic.Int64)
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for _, keepAlive := range []bool{false, false, true, true} {
		client := p.client("http", keepAlive)
		clients.Go(func() {
			defer client.CloseIdleConnections()
			for providers.Pause(ctx, 2*time.Millisecond) == nil {
				response, err := client.Post("http://pool/", "text/plain", nil)
				if err != nil {
					t.Errorf("a request failed: %v", err)
					return
				}
				response.Body.Close()
				if response.StatusCode != http.StatusOK {
					t.Errorf("a request got %s", response.Status)
					return
				}
				served.Add(1)
			}
		})
	}
	return served, func() { cancel(); clients.Wait() }
}

// Each reload runs beside the replacement of an instance, which fails all requests once it counts as drained.
func TestNoRequestFailsWhileReloadsAndDrainsOverlap(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t, "option httpchk GET /healthz")
	var stopped [6]atomic.Bool
	var targets []providers.Target
	for n := range stopped {
		targets = append(targets, backend(t, fmt.Sprint("i-", n), func(w http.ResponseWriter, r *http.Request) {
			if stopped[n].Load() && r.URL.Path != "/healthz" {
				w.WriteHeader(http.StatusGone)
			}
		}))
	}
	set(t, b, 1, targets...)
	eventually(t, "all serve", func() bool { return len(p.traffic(t, "http")) == len(targets) })
	served, stop := load(t, p)
	defer stop()
	for n := range len(targets) - 1 {
		var reload sync.WaitGroup
		reload.Go(func() { p.reload(t) })
		defer reload.Wait()
		<-time.After(time.Duration(n) * 20 * time.Millisecond) // varies the overlap
		targets[n].Drain = true
		set(t, b, 1, targets[n:]...)
		eventually(t, "the instance is drained", func() bool {
			s, known := readStatus(t, b)[targets[n].Instance]
			return known && s.OpenRequests == 0
		})
		stopped[n].Store(true)
		set(t, b, 1, targets[n+1:]...)
		reload.Wait()
		before := served.Load()
		eventually(t, "requests go on", func() bool { return t.Failed() || served.Load() > before+50 })
	}
	eventually(t, "only the last server is left", func() bool {
		set(t, b, 1, targets[len(targets)-1]) // repeats a deletion that HAProxy refused while a connection was closing
		return len(parseServers(p.run(t, "show servers state http"))) == 1
	})
	t.Logf("%d requests", served.Load())
}

func TestReloadNeedsNoLeaderAndKeepsSessionsAndSettings(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t, "cookie S insert indirect", "default-server maxconn 5", ".if defined(UNSET)", "backend other", ".endif")
	one, two, leaving := backend(t, "i-1", nil), backend(t, "i-2", nil), backend(t, "i-3", nil)
	two.Weight, leaving.Drain = 2, true
	targets := []providers.Target{one, two, leaving, dead(t, "i-4")}
	set(t, b, 1, targets...)
	awaitTraffic(t, p, "i-1", "i-2")
	instance, cookie := visit(t, p, "")
	p.edit(t, "maxconn 5", "maxconn 6")
	for range 2 {
		p.reload(t)
		wantSticky(t, p, cookie, instance)
		if got := p.traffic(t, "http"); !slices.Equal(got, []string{"i-1", "i-2"}) {
			t.Errorf("traffic goes to %v", got)
		}
	}
	for name, want := range map[string]string{"slim": "6", "qlimit": "77", "uweight": "2"} {
		eventually(t, name+" is "+want, func() bool { return column(t, p, "as-i-2", name) == want })
	}
	if text, _ := os.ReadFile(p.directory + "/haproxy.cfg"); strings.Contains(string(text), "as-i-1") {
		t.Errorf("a later start would use old servers:\n%s", text)
	}
	eventually(t, "the dead target is checked again", func() bool { return readStatus(t, b)["i-4"].Health == providers.TargetUnhealthy })
	targets[2].Drain = false
	set(t, b, 1, targets...)
	awaitTraffic(t, p, "i-1", "i-2", "i-3")
	wantSticky(t, p, cookie, instance)
}

func TestOldProcessKeepsADrainingInstanceOpen(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t)
	target, arrived, release := held(t, "i-1")
	set(t, b, 1, target)
	awaitTraffic(t, p, "i-1")
	idle, err := net.Dial("unix", p.directory+"/http.sock")
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	exchange := func() {
		io.WriteString(idle, "GET / HTTP/1.1\r\nHost: pool\r\n\r\n")
		if response, err := http.ReadResponse(bufio.NewReader(idle), nil); err != nil || response.Header.Get("Backend") != "i-1" {
			t.Fatalf("on the kept connection: %v, %v", response, err)
		}
	}
	exchange()
	var slow []<-chan string
	for range 2 {
		slow = append(slow, openSlowRequest(t, p, arrived))
		p.reload(t)
	}
	target.Drain = true
	set(t, b, 1, target)
	awaitOpen := func(want int32) {
		t.Helper()
		eventually(t, fmt.Sprint(want, " open"), func() bool { s := readStatus(t, b)["i-1"]; return s.Drain && s.OpenRequests == want })
	}
	awaitOpen(2)
	eventually(t, "the traffic has both", func() bool { return trafficOf(t, b, "http").Open == 2 })
	release()
	for _, served := range slow {
		if got := <-served; got != "i-1" {
			t.Errorf("the request got its response from %q", got)
		}
	}
	eventually(t, "both have ended", func() bool { return trafficOf(t, b, "http").Open == 0 })
	awaitOpen(1) // the kept connection can still reach the instance
	exchange()
	awaitOpen(0)

	b.processes[0].master.address = p.directory + "/none.sock"
	awaitOpen(1)
	b.processes[0].master = nil
	awaitOpen(1)
}

// The script is held after it has copied the servers: the program that checks the configuration waits for a line.
func TestChangeDuringAReloadIsDoneWhenTheNewProcessHasIt(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t)
	one, two := backend(t, "i-1", nil), backend(t, "i-2", nil)
	set(t, b, 1, one, two)
	awaitTraffic(t, p, "i-1", "i-2")
	programs := t.TempDir()
	os.WriteFile(filepath.Join(programs, "haproxy"), []byte("#!/bin/sh\necho copied >&2\nread line\n"), 0o700)
	script := p.reloadCommand()
	script.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
	resume, _ := script.StdinPipe()
	output, _ := script.StderrPipe()
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	defer script.Wait()
	defer resume.Close()
	if line, _ := bufio.NewReader(output).ReadString('\n'); line != "copied\n" {
		t.Fatal(line)
	}
	done := make(chan error, 1)
	go func() {
		done <- b.SetTargets(t.Context(), term(1), "http", providers.TargetSet{Index: 2, Targets: []providers.Target{two}})
	}()
	awaitTraffic(t, p, "i-2")
	eventually(t, "the reload is noticed", func() bool { return b.processes[0].reload.Load() != nil })
	if len(done) > 0 {
		t.Error("the change is done before the reload")
	}
	io.WriteString(resume, "\n")
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if got := p.traffic(t, "http"); !slices.Equal(got, []string{"i-2"}) {
		t.Errorf("traffic goes to %v", got)
	}
}

func TestFailedReloadChangesNothingAndHoldsNothingUp(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t)
	set(t, b, 1, backend(t, "i-1", nil))
	p.edit(t, "mode http", "mode nonsense")
	output, err := p.reloadCommand().CombinedOutput()
	if err == nil || !strings.Contains(string(output), "nonsense") {
		t.Errorf("reload: %v: %s", err, output)
	}
	if text, _ := os.ReadFile(p.directory + "/haproxy.cfg"); strings.Contains(string(text), "nonsense") {
		t.Error("the invalid file has replaced the copy")
	}
	set(t, b, 1, backend(t, "i-2", nil))
	if got := b.processes[0].reload.Load(); got != nil {
		t.Errorf("the change waited for the reload %+v", got)
	}
	awaitTraffic(t, p, "i-2")

	// A script that is killed leaves its variable behind.
	p.run(t, "experimental-mode on", "set var "+reloadingVariable+" str(killed)")
	b.processes[0].reload.Store(&reload{"killed", time.Now().Add(-reloadTimeout)})
	set(t, b, 1, backend(t, "i-3", nil))
	awaitTraffic(t, p, "i-3")
}
