package builtin

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// workerServer accepts a connection only when one of its workers is free, as gunicorn does. It closes it after one request.
type workerServer struct {
	*backend
	mu    sync.Mutex
	paths []string // of the requests that reached a worker
}

// startWorkers serves each request when work returns.
func startWorkers(t *testing.T, instance string, workers int, work func(path string)) *workerServer {
	t.Helper()
	w := &workerServer{backend: &backend{instance: instance, host: freshHost()}}
	l, err := net.Listen("tcp", w.hostPort())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	for range workers {
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				w.serve(conn, work)
			}
		}()
	}
	return w
}

func (w *workerServer) serve(conn net.Conn, work func(path string)) {
	defer conn.Close()
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	_, _ = io.Copy(io.Discard, request.Body)
	if request.Method != http.MethodOptions && request.URL.Path != "/health" {
		w.mu.Lock()
		w.paths = append(w.paths, request.URL.Path)
		w.mu.Unlock()
		work(request.URL.Path)
	}
	fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
}

func (w *workerServer) seen() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.paths, " ")
}

// turnstile holds each request until the test lets one pass, or ends.
type turnstile chan struct{}

func newTurnstile(t *testing.T) turnstile {
	t.Helper()
	s := make(turnstile)
	t.Cleanup(func() { close(s) })
	return s
}

func (s turnstile) work(string) { <-s }

func (s turnstile) pass(requests int) {
	for range requests {
		s <- struct{}{}
	}
}

// serveLimited returns a server with concurrency limits, when it has admitted the targets.
func serveLimited(t *testing.T, config PoolConfig, targets ...providers.Target) *Server {
	t.Helper()
	s, stop := serveUntil(t, Config{Pools: map[string]PoolConfig{web: config}, StopGrace: 100 * time.Millisecond})
	t.Cleanup(stop)
	s.SetTargets(web, 1, targets)
	for _, given := range targets {
		soon(t, "the target is admitted", s.pools[web].find(keyOf(given)).admitted.Load)
	}
	return s
}

func withConcurrency(b *backend, concurrency autoscaling.Concurrency) providers.Target {
	given := b.target()
	given.Concurrency = concurrency
	return given
}

// visitor is a request that a test has sent and may give up.
type visitor struct{ net.Conn }

func visitWith(t *testing.T, s *Server, path, body string) visitor {
	t.Helper()
	conn, err := net.Dial("tcp", s.Addr(web))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)
	return visitor{conn}
}

func (v visitor) status(t *testing.T) int {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(v), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

func queueLength(s *Server) int { return int(s.pools[web].rest.queue.length.Load()) }

// enqueue sends a request, and returns when it is the last one of the queue.
func enqueue(t *testing.T, s *Server, path, body string) visitor {
	t.Helper()
	before := queueLength(s)
	v := visitWith(t, s, path, body)
	soon(t, path+" is queued", func() bool { return queueLength(s) > before })
	return v
}

// occupied returns a server whose only target has one worker, which is held by the request /first.
func occupied(t *testing.T, config PoolConfig, change func(*providers.Target)) (*Server, *workerServer, turnstile) {
	t.Helper()
	stile := newTurnstile(t)
	w := startWorkers(t, "a", 1, stile.work)
	given := withConcurrency(w.backend, 1)
	if change != nil {
		change(&given)
	}
	s := serveLimited(t, config, given)
	visitWith(t, s, "/first", "")
	soon(t, "the worker is held", func() bool { return w.seen() != "" })
	return s, w, stile
}

func TestRequestsWaitInTheBalancerForTheWorkers(t *testing.T) {
	t.Parallel()
	stile := newTurnstile(t)
	w := startWorkers(t, "a", 4, stile.work)
	s := serveLimited(t, PoolConfig{}, w.target())
	var visitors []visitor
	for range 50 {
		visitors = append(visitors, visitWith(t, s, "/x", ""))
	}
	soon(t, "all workers are held", func() bool { return w.seen() == "/x /x /x /x" })
	soon(t, "all requests have arrived", func() bool { return queueLength(s)+int(open(s, "a")) == 50 })
	if got := open(s, "a"); got > 8 {
		t.Errorf("four workers have %d requests", got)
	}
	stile.pass(50)
	for _, v := range visitors {
		if status := v.status(t); status != http.StatusOK {
			t.Errorf("status %d", status)
		}
	}
	if q := s.Report()[0].Queues[""]; q.Arrivals != 50 || q.Completed != 50 || q.Queued != 0 {
		t.Errorf("the report has %+v", q)
	}
}

// slowCloser delays the end of a connection that had no data.
type slowCloser struct {
	net.Conn
	delay time.Duration
	used  bool
}

func (c *slowCloser) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.used = c.used || n > 0
	if !c.used {
		time.Sleep(c.delay)
	}
	return n, err
}

type slowClosers struct {
	net.Listener
	delay time.Duration
}

func (l slowClosers) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &slowCloser{Conn: conn, delay: l.delay}, err
}

func TestAnAsynchronousServerGetsAllLongPolls(t *testing.T) {
	t.Parallel()
	for _, closesAfter := range []time.Duration{0, 120 * time.Millisecond, time.Hour} {
		t.Run(closesAfter.String(), func(t *testing.T) {
			t.Parallel()
			b := &backend{instance: "a", host: freshHost()}
			l, err := net.Listen("tcp", b.hostPort())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = l.Close() })
			var polls atomic.Int32
			poll := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				polls.Add(1)
				<-r.Context().Done()
			})
			go func() { _ = http.Serve(slowClosers{l, closesAfter}, poll) }()
			s := serveLimited(t, PoolConfig{}, b.target())
			for range 200 {
				visitWith(t, s, "/poll", "")
			}
			soon(t, "the server has all polls", func() bool { return polls.Load() == 200 })
		})
	}
}

func TestANewTargetWithoutATestHasItsPeersLimit(t *testing.T) {
	t.Parallel()
	stile := newTurnstile(t)
	old := startWorkers(t, "old", 1, stile.work)
	s := serveLimited(t, PoolConfig{}, old.target())
	soon(t, "it has a limit", func() bool { return s.pools[web].find(keyOf(old.target())).gate.limit.Load() > 0 })
	for range 30 {
		visitWith(t, s, "/x", "")
	}
	soon(t, "all have arrived", func() bool { return queueLength(s)+int(open(s, "old")) == 30 })
	held := startWorkers(t, "new", 0, nil) // as if another node's request held its worker
	s.SetTargets(web, 2, []providers.Target{old.target(), held.target()})
	soon(t, "the new target gets a request", func() bool { return open(s, "new") > 0 })
	if queued := queueLength(s); queued < 26 {
		t.Errorf("only %d of 30 requests are still queued", queued)
	}
}

func TestPatientClientsAreServedInOrder(t *testing.T) {
	t.Parallel()
	s, w, stile := occupied(t, PoolConfig{}, nil)
	enqueue(t, s, "/1", "")
	enqueue(t, s, "/2", "body")
	last := enqueue(t, s, "/3", "")
	time.Sleep(1500 * time.Millisecond)
	stile.pass(4)
	if status := last.status(t); status != http.StatusOK || w.seen() != "/first /1 /2 /3" {
		t.Errorf("status %d, after %s", status, w.seen())
	}
}

// giveUp lets five clients leave the queue after a long wait.
func giveUp(t *testing.T, s *Server) {
	t.Helper()
	before := queueLength(s)
	var impatient []visitor
	for n := range 5 {
		impatient = append(impatient, enqueue(t, s, "/gone", strings.Repeat("x", n%2)))
	}
	time.Sleep(1500 * time.Millisecond)
	for _, v := range impatient {
		_ = v.Close()
	}
	soon(t, "they have left", func() bool { return queueLength(s) == before && s.Report()[0].Queues[""].GivingUp })
}

func TestTheNewestGoesFirstWhileClientsGiveUp(t *testing.T) {
	t.Parallel()
	s, w, stile := occupied(t, PoolConfig{}, nil)
	old := enqueue(t, s, "/old", "")
	giveUp(t, s)
	enqueue(t, s, "/new", "")
	stile.pass(3)
	if status := old.status(t); status != http.StatusOK || w.seen() != "/first /new /old" {
		t.Errorf("status %d, after %s", status, w.seen())
	}
	report := s.Report()[0]
	if report.Errors != 0 || report.Unanswered != 5 || report.Queues[""].LongWaits < 5 {
		t.Errorf("five clients left, and the report has %+v", report)
	}
}

func TestABeaconIsDeliveredFromTheQueue(t *testing.T) {
	t.Parallel()
	s, w, stile := occupied(t, PoolConfig{}, nil)
	_ = enqueue(t, s, "/cron", "").Close()
	_ = enqueue(t, s, "/beacon", "body").Close()
	soon(t, "they count as open no more", func() bool { return s.Report()[0].Queues[""].Queued == 0 })
	time.Sleep(1500 * time.Millisecond)
	stile.pass(3)
	if w.seen() != "/first /cron /beacon" {
		t.Errorf("the worker got %s", w.seen())
	}
}

func TestTheQueueTimeoutEndsAWait(t *testing.T) {
	t.Parallel()
	s, _, _ := occupied(t, PoolConfig{}, func(given *providers.Target) { given.QueueTimeout = 50 * time.Millisecond })
	if status := visitWith(t, s, "/late", "").status(t); status != http.StatusServiceUnavailable {
		t.Errorf("status %d", status)
	}
	if rejected := s.Report()[0].Rejected; rejected != 1 {
		t.Errorf("%d requests count as rejected", rejected)
	}
}

// fillBudget leaves the queue no more memory than it has.
func fillBudget(s *Server) {
	waiting := &s.pools[web].node.waiting
	waiting.mu.Lock()
	defer waiting.mu.Unlock()
	waiting.limit = waiting.used
}

func TestWithoutMemoryTheOldestRequestIsSentOn(t *testing.T) {
	t.Parallel()
	s, _, stile := occupied(t, PoolConfig{}, nil)
	oldest := enqueue(t, s, "/oldest", "")
	fillBudget(s)
	newest := visitWith(t, s, "/newest", "")
	soon(t, "the target is beyond its limit", func() bool { return open(s, "a") == 2 })
	stile.pass(3)
	if a, b := oldest.status(t), newest.status(t); a != http.StatusOK || b != http.StatusOK {
		t.Errorf("statuses %d and %d", a, b)
	}
}

func TestWithoutMemoryTheOldestRequestIsRefusedIfClientsGiveUp(t *testing.T) {
	t.Parallel()
	s, _, stile := occupied(t, PoolConfig{}, nil)
	oldest := enqueue(t, s, "/oldest", "")
	giveUp(t, s)
	fillBudget(s)
	newest := visitWith(t, s, "/newest", "")
	if status := oldest.status(t); status != http.StatusServiceUnavailable {
		t.Errorf("the oldest got status %d", status)
	}
	stile.pass(2)
	if status := newest.status(t); status != http.StatusOK {
		t.Errorf("the newest got status %d", status)
	}
}

func TestARequestKeepsItsPlaceAfterItsClientHasLeft(t *testing.T) {
	t.Parallel()
	stile := newTurnstile(t)
	var begun, told atomic.Int32
	b := startBackend(t, "a", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		begun.Add(1)
		select {
		case <-stile:
		case <-r.Context().Done():
			told.Add(1)
		}
	}))
	s := serveLimited(t, PoolConfig{}, withConcurrency(b, 1))
	first := visitWith(t, s, "/first", "")
	soon(t, "the target has it", func() bool { return begun.Load() == 1 })
	second := enqueue(t, s, "/second", "")
	_ = first.Close()
	soon(t, "it counts as open no more", func() bool { return open(s, "a") == 0 })
	if begun.Load() != 1 || told.Load() != 0 {
		t.Fatalf("the target has begun %d requests, and was told of %d", begun.Load(), told.Load())
	}
	stile.pass(1)
	soon(t, "the second has its place", func() bool { return begun.Load() == 2 })
	_ = second.Close()
	soon(t, "without a queue the target is told", func() bool { return told.Load() == 1 })
}

func TestABusyTargetIsHealthyUntilItServesNothing(t *testing.T) {
	t.Parallel()
	check := HealthCheck{HTTP: "/health", Interval: 20 * time.Millisecond, Timeout: 100 * time.Millisecond}
	s, w, stile := occupied(t, PoolConfig{HealthCheck: check}, nil)
	busy := s.pools[web].find(keyOf(w.target()))
	soon(t, "a target that has served nothing is down", busy.down.Load)
	stile.pass(1)
	soon(t, "it is up", func() bool { return !busy.down.Load() })
	visitWith(t, s, "/second", "")
	soon(t, "the worker is held again", func() bool { return w.seen() == "/first /second" })
	time.Sleep(time.Second)
	if report := s.Report()[0]; busy.down.Load() || len(report.Busy) != 1 {
		t.Errorf("down: %t, busy: %v", busy.down.Load(), report.Busy)
	}
	if busy.isBusy(time.Now().Add(11 * time.Second)) {
		t.Error("it stays busy without responses")
	}
}

func TestAQueueBehindAProxyIsFoundByTheHealthCheck(t *testing.T) {
	t.Parallel()
	worker := make(chan struct{}, 1)
	stile := newTurnstile(t)
	b := startBackend(t, "a", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case worker <- struct{}{}:
		case <-r.Context().Done():
			return
		}
		defer func() { <-worker }()
		if r.URL.Path != "/health" {
			<-stile
		}
	}))
	check := HealthCheck{HTTP: "/health", Interval: 50 * time.Millisecond, Timeout: 200 * time.Millisecond}
	s := serveLimited(t, PoolConfig{HealthCheck: check}, b.target())
	var visitors []visitor
	for range 10 {
		visitors = append(visitors, visitWith(t, s, "/x", ""))
	}
	soon(t, "the proxy takes all requests", func() bool { return open(s, "a") == 10 })
	time.Sleep(1500 * time.Millisecond)
	for _, v := range visitors[1:] {
		_ = v.Close()
	}
	gate := &s.pools[web].find(keyOf(b.target())).gate
	soon(t, "the limit is 1", func() bool { return gate.limit.Load() == 1 })
	visitWith(t, s, "/y", "")
	enqueue(t, s, "/z", "")
	joining := startBackend(t, "b", named("b"))
	s.SetTargets(web, 2, []providers.Target{b.target(), joining.target()})
	soon(t, "a new target is tested by its check", s.pools[web].find(keyOf(joining.target())).isTestedByCheck)
}

func TestAPoolWithItsOwnLimitKeepsItUnlessTheGroupHasAConcurrency(t *testing.T) {
	t.Parallel()
	for concurrency, want := range map[autoscaling.Concurrency]int32{0: 2, 3: 3, autoscaling.ConcurrencyUnlimited: 5} {
		p := limitedPool(2)
		p.set(1, []providers.Target{{Instance: "a", Concurrency: concurrency}})
		var taken int32
		for range 5 {
			if got, _ := p.rest.take(preference{}); got != nil {
				taken++
			}
		}
		if taken != want || p.rest.hasConcurrency.Load() != (concurrency != 0) {
			t.Errorf("concurrency %d: the target took %d requests, want %d", concurrency, taken, want)
		}
	}
}

func TestTheNodeStopsAlthoughABeaconIsQueued(t *testing.T) {
	t.Parallel()
	w := startWorkers(t, "a", 1, newTurnstile(t).work)
	s, stop := serveUntil(t, Config{Pools: map[string]PoolConfig{web: {}}, StopGrace: 50 * time.Millisecond})
	s.SetTargets(web, 1, []providers.Target{withConcurrency(w.backend, 1)})
	visitWith(t, s, "/first", "")
	soon(t, "the worker is held", func() bool { return w.seen() != "" })
	_ = enqueue(t, s, "/beacon", "").Close()
	stopped, cancel := context.WithCancel(t.Context())
	go func() {
		stop()
		cancel()
	}()
	soon(t, "the server has stopped", func() bool { return stopped.Err() != nil })
}
