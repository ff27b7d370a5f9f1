package builtin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

var sleeper = Group{UID: "g", HoldTimeout: 5 * time.Minute, QuietPaths: []string{"/quiet"}, Asleep: true}

func serveAsleep(t *testing.T, mode Mode) *Server {
	t.Helper()
	s := serve(t, PoolConfig{Mode: mode})
	s.SetGroups(web, []Group{sleeper})
	return s
}

func demandOf(s *Server, group string) providers.Demand { return s.Report()[0].Demand[group] }

func awaitHeld(t *testing.T, s *Server, n int32) {
	t.Helper()
	soon(t, fmt.Sprint(n, " are held"), func() bool { return demandOf(s, "g").Held == n })
}

// sendText connects to the pool and sends the text.
func sendText(t *testing.T, s *Server, text string) *net.TCPConn {
	t.Helper()
	conn, err := net.Dial("tcp", s.Addr(web))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(2 * time.Minute))
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	return conn.(*net.TCPConn)
}

func getOf(path string) string { return "GET " + path + " HTTP/1.1\r\nHost: web\r\n\r\n" }

func postOf(body string) string {
	return fmt.Sprintf("POST / HTTP/1.1\r\nHost: web\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

func wantResponse(t *testing.T, conn net.Conn, status int, part string) {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != status || !strings.Contains(string(body), part) {
		t.Fatalf("%s %.100q, %v; want %d %.100q", response.Status, body, err, status, part)
	}
}

func memoryInUse() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}

func TestAThousandHeldRequestsTakeBoundedMemoryAndAreAllAnswered(t *testing.T) {
	const bodyBytes, mostEach = 48 << 10, 48 << 10 // bodies that were read would not fit
	s := serveAsleep(t, ModeHTTP)
	request := postOf(strings.Repeat("x", bodyBytes))
	before := memoryInUse()
	conns := make([]net.Conn, maxHeld)
	for n := range conns {
		conns[n] = sendText(t, s, request)
	}
	awaitHeld(t, s, maxHeld)
	each := (memoryInUse() - before) / maxHeld
	if t.Logf("%d bytes for each held request", each); each > mostEach {
		t.Errorf("a held request takes %d bytes, want at most %d", each, mostEach)
	}
	wantResponse(t, sendText(t, s, getOf("/")), http.StatusServiceUnavailable, errNoTarget.Error())

	target := startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, n, err)
	}))
	s.SetTargets(web, 1, []providers.Target{target.target()})
	for _, conn := range conns {
		wantResponse(t, conn, http.StatusOK, fmt.Sprint(bodyBytes, nil))
	}
	soon(t, "none is open", func() bool { return demandOf(s, "g") == providers.Demand{Requests: maxHeld + 1} })
}

func TestARequestIsHeldUntilATargetHasPassedItsCheck(t *testing.T) {
	s := serve(t, PoolConfig{HealthCheck: HealthCheck{HTTP: "/healthz"}})
	s.SetGroups(web, []Group{sleeper})
	var ready atomic.Bool
	var checks atomic.Int32
	target := startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if checks.Add(1); !ready.Load() {
			w.WriteHeader(http.StatusTeapot)
		}
	}))
	s.SetTargets(web, 1, []providers.Target{target.target()})
	conn := sendText(t, s, getOf("/"))
	until(t, s, "the leader is told", func() bool { return demandOf(s, "g").Held == 1 })
	soon(t, "the target has failed checks", func() bool { return checks.Load() > 3 })
	ready.Store(true)
	wantResponse(t, conn, http.StatusOK, "")
}

func TestHeldRequestsHaveANewTargetCheckedWithoutBackoff(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s, err := NewServer(Config{Pools: map[string]PoolConfig{web: {Listen: "127.0.0.1:0", Mode: ModeHTTP}}})
		if err != nil {
			t.Fatal(err)
		}
		ready := time.Now().Add(10*time.Second + time.Millisecond)
		s.checker.probe = func(context.Context, HealthCheck, string) error {
			if time.Now().Before(ready) {
				return errors.New("refused")
			}
			return nil
		}
		go s.checker.Run(t.Context())
		s.SetGroups(web, []Group{sleeper})
		fixed := providers.Target{Instance: "i-1", Address: "127.0.0.1", Port: 1, Concurrency: 1} // its admission awaits no wait test
		s.SetTargets(web, 1, []providers.Target{fixed})
		time.Sleep(9500 * time.Millisecond) // the next check is due in more than a second
		v := s.pools[web].arrive("", "/", nil)
		if _, err := v.acquire(t.Context(), preference{}); err != nil || time.Since(ready) > heldPause {
			t.Errorf("released %s after the target was ready: %v", time.Since(ready), err)
		}
	})
}

func TestARequestIsHeldWhileTheLastTargetDrains(t *testing.T) {
	s := serveAsleep(t, ModeHTTP)
	old, next := startBackend(t, "i-1", named("old")), startBackend(t, "i-2", named("next"))
	s.SetTargets(web, 1, []providers.Target{old.target()})
	conn := sendText(t, s, postOf("one"))
	wantResponse(t, conn, http.StatusOK, "POST one")
	s.SetTargets(web, 2, []providers.Target{old.draining()})
	io.WriteString(conn, postOf("two"))
	awaitHeld(t, s, 1)
	s.SetTargets(web, 3, []providers.Target{old.draining(), next.target()})
	wantResponse(t, conn, http.StatusOK, "POST two")
	io.WriteString(conn, postOf("three")) // the connection is as usable as before
	wantResponse(t, conn, http.StatusOK, "POST three")
}

func TestNoRequestFailsWhileTheOnlyTargetComesAndGoes(t *testing.T) {
	s := serveAsleep(t, ModeHTTP)
	target := startBackend(t, "i-1", named("one"))
	l := startLoad(t, s.Addr(web), 4, http.MethodGet, http.MethodPost)
	for n := range uint64(50) {
		s.SetTargets(web, 2*n+1, nil)
		soon(t, "one is held", func() bool { return demandOf(s, "g").Held > 0 })
		asked := l.asked.Load()
		s.SetTargets(web, 2*n+2, []providers.Target{target.target()})
		soon(t, "some are answered", func() bool { return l.asked.Load() > asked+4 })
	}
	l.stop(t)
}

func TestAClientThatLeavesFreesItsPlace(t *testing.T) {
	for name, test := range map[string]struct {
		mode  Mode
		text  string
		reset bool
	}{
		"without a body":       {ModeHTTP, getOf("/"), false},
		"with an unread body":  {ModeHTTP, postOf(strings.Repeat("x", 10_000)), false},
		"a silent connection":  {ModeTCP, "", false},
		"a connection's reset": {ModeTCP, "hello", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := serveAsleep(t, test.mode)
			conn := sendText(t, s, test.text)
			awaitHeld(t, s, 1)
			if test.reset {
				conn.SetLinger(0)
			}
			conn.Close()
			until(t, s, "the place is free", func() bool { return demandOf(s, "g").Held == 0 })
		})
	}
}

func TestAHeldConnectionKeepsItsDataAndItsEnd(t *testing.T) {
	s := serveAsleep(t, ModeTCP)
	conn := sendText(t, s, "hello")
	conn.CloseWrite()
	awaitHeld(t, s, 1)
	s.SetTargets(web, 1, []providers.Target{startEcho(t).Target})
	if said, err := io.ReadAll(conn); err != nil || string(said) != "hello" {
		t.Errorf("%q, %v", said, err)
	}
}

func TestHoldingEndsWithStatus503(t *testing.T) {
	t.Run("the time is up", func(t *testing.T) {
		s := serve(t, PoolConfig{})
		s.SetGroups(web, []Group{{UID: "g", HoldTimeout: 20 * time.Millisecond}})
		wantResponse(t, sendText(t, s, postOf("x")), http.StatusServiceUnavailable, errNoTarget.Error())
	})
	t.Run("the group is paused", func(t *testing.T) {
		s := serveAsleep(t, ModeHTTP)
		conn := sendText(t, s, getOf("/"))
		awaitHeld(t, s, 1)
		s.SetGroups(web, []Group{{UID: "g"}})
		wantResponse(t, conn, http.StatusServiceUnavailable, errNoTarget.Error())
	})
	t.Run("the node stops", func(t *testing.T) {
		s, stop := serveUntil(t, Config{StopGrace: time.Hour})
		defer stop()
		s.SetGroups(web, []Group{sleeper})
		conn := sendText(t, s, getOf("/"))
		awaitHeld(t, s, 1)
		go stop()
		wantResponse(t, conn, http.StatusServiceUnavailable, errNoTarget.Error())
	})
}

func TestQuietPathsAreNoDemand(t *testing.T) {
	s := serveAsleep(t, ModeHTTP)
	wantResponse(t, sendText(t, s, getOf("/quiet?full=1")), http.StatusOK, "asleep")
	awake := sleeper
	awake.Asleep = false
	s.SetGroups(web, []Group{awake})
	conn := sendText(t, s, getOf("/quiet"))
	soon(t, "it is held", func() bool { return s.pools[web].holder.holdsFor(s.pools[web].rest) })
	if d := demandOf(s, "g"); d != (providers.Demand{}) {
		t.Errorf("quiet requests count: %+v", d)
	}
	below := sendText(t, s, getOf("/quiet/below"))
	awaitHeld(t, s, 1)
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", named("one")).target()})
	wantResponse(t, conn, http.StatusOK, "GET")
	wantResponse(t, below, http.StatusOK, "GET")
}

func TestHeldRequestsAreCountedForEachGroup(t *testing.T) {
	s := serveAsleep(t, ModeHTTP)
	sendText(t, s, getOf("/"))
	awaitHeld(t, s, 1)
	s.SetGroups(web, []Group{sleeper, {UID: "later", HoldTimeout: time.Second}, {UID: "plain"}})
	sendText(t, s, getOf("/"))
	awaitHeld(t, s, 2)
	if d := s.Report()[0].Demand; len(d) != 2 || d["later"].Held != 1 {
		t.Errorf("%+v", d)
	}
}

func TestDemandSumsTheCurrentReportsOfReachableNodes(t *testing.T) {
	b, all := newTestBalancer(t)
	one := map[string]providers.Demand{"g": {Requests: 5, Open: 2, Held: 1}}
	want := providers.Demand{Requests: 10, Open: 4, Held: 2}
	all.report(providers.NodeReport{Node: "a", Reachable: true, Demand: one})
	all.report(providers.NodeReport{Node: "b", Reachable: true, Demand: one})
	all.report(providers.NodeReport{Node: "c", Demand: one})
	if groups, complete := b.Demand(web, time.Second); groups["g"] != want || !complete {
		t.Errorf("%+v, complete %t", groups, complete)
	}
	all.report(providers.NodeReport{Node: "c", Reachable: true, Demand: one, Age: time.Minute})
	if groups, complete := b.Demand(web, time.Second); groups["g"] != want || complete {
		t.Errorf("with an old report: %+v, complete %t", groups, complete)
	}
}

func TestAQuietPathWithAStarCoversWhatIsBelowIt(t *testing.T) {
	s := serveAsleep(t, ModeHTTP)
	starred := sleeper
	starred.QuietPaths = []string{"/.well-known/*", "/*"}
	s.SetGroups(web, []Group{starred})
	wantResponse(t, sendText(t, s, getOf("/.well-known/a/b")), http.StatusOK, "asleep")
	sendText(t, s, getOf("/.well-known-not"))
	awaitHeld(t, s, 1)
}
