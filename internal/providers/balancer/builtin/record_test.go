package builtin

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/requestlog"
)

// serveRecorded serves shop.test with the instance i-1 of the group shop. The group idle has idle.test and no instance.
func serveRecorded(t *testing.T, config PoolConfig, requestHeaders bool, handler http.HandlerFunc) *Server {
	t.Helper()
	s := serve(t, config)
	given := inGroup("shop", startBackend(t, "i-1", handler).target())
	given.RequestHeaders = requestHeaders
	s.SetGroups(web, []Group{groupNamed("idle", "idle.test"), groupNamed("shop", "shop.test")})
	s.SetTargets(web, 1, []providers.Target{given})
	soon(t, "the target is admitted", func() bool { return s.pools[web].find(keyOf(given)).admitted.Load() })
	return s
}

// awaitRecorded returns the requests of a group once it has that many.
func awaitRecorded(t *testing.T, s *Server, group string, count int) (found []requestlog.Request) {
	t.Helper()
	soon(t, fmt.Sprintf("group %s has %d requests", group, count), func() bool {
		found = s.pools[web].node.recent.Find(requestlog.Query{Group: group, Limit: 100}).Requests
		return len(found) == count
	})
	return found
}

func TestARequestIsRecordedWithoutItsSecrets(t *testing.T) {
	config := PoolConfig{TrustedProxies: []string{"127.0.0.0/8"}}
	s := serveRecorded(t, config, false, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	const headers = " HTTP/1.1\r\nHost: shop.test\r\nCookie: id=secret\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n"
	for n, c := range []struct{ sent, want string }{
		{"/pay?token=secret", "/pay"},
		{"/a%3Fb/<i>\u202e#secret", "/a%3Fb/<i>%E2%80%AE"},
		{"http://user:secret@shop.test/pay?secret", "/pay"},
	} {
		dialRaw(t, s.Addr(web)).send("GET " + c.sent + headers)
		r := awaitRecorded(t, s, "shop", n+1)[n]
		got := fmt.Sprintln(r.Client, r.Method, r.Host, r.Path, r.Status, r.Instance, r.Reason+r.ID.String())
		if want := "192.0.2.7 GET shop.test " + c.want + " 500 i-1 \n"; got != want || r.Duration <= 0 {
			t.Errorf("%s: got %+v, want %s", c.sent, r, want)
		}
	}
	awaitRecorded(t, s, "idle", 0)
}

func TestARowSaysWhyAClientGotNoWholeResponse(t *testing.T) {
	arrived := make(chan struct{})
	s := serveRecorded(t, PoolConfig{}, false, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/half":
			_, _ = io.WriteString(w, "half")
			_ = http.NewResponseController(w).Flush()
		case "/hang":
			close(arrived)
			<-r.Context().Done()
		}
		panic(http.ErrAbortHandler)
	})
	check := func(group string, count int, want string) {
		t.Helper()
		r := awaitRecorded(t, s, group, count)[count-1]
		if got := fmt.Sprintf("%d %s: %s", r.Status, r.Instance, r.Reason); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	post := func(path string) *rawConn {
		conn := dialRaw(t, s.Addr(web))
		conn.send("POST " + path + " HTTP/1.1\r\nHost: shop.test\r\n\r\n")
		return conn
	}
	wantFor(t, s, "idle.test", http.StatusServiceUnavailable, "")
	check("idle", 1, "503 : "+errNoTarget.Error())
	post("/half")
	check("shop", 1, "200 i-1: "+reasonBrokenOff)
	impatient := post("/hang")
	<-arrived
	_ = impatient.Close()
	check("shop", 2, "499 i-1: "+reasonClientLeft)
	post("/crash")
	check("shop", 3, "502 i-1: "+errBrokenOff.Error())
}

func TestARowHasTheWaitInTheQueue(t *testing.T) {
	const timeout = 50 * time.Millisecond
	s := serveRecorded(t, PoolConfig{}, false, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	given := s.Targets(web)
	given[0].Concurrency = 1
	given[0].QueueTimeout = timeout
	s.SetTargets(web, 2, given)
	dialRaw(t, s.Addr(web)).send(getFor("shop.test"))
	soon(t, "the target is full", func() bool { return open(s, "i-1") == 1 })
	wantFor(t, s, "shop.test", http.StatusServiceUnavailable, "")
	r := awaitRecorded(t, s, "shop", 1)[0]
	if r.Wait < timeout || r.Duration < r.Wait || r.Reason != errQueueTimeout.Error() {
		t.Errorf("got %+v", r)
	}
}

func TestAnEventStreamIsRecordedWhenItStarts(t *testing.T) {
	s := serveRecorded(t, PoolConfig{}, false, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	conn := dialRaw(t, s.Addr(web))
	conn.send(getFor("shop.test"))
	awaitRecorded(t, s, "shop", 1)
	_ = conn.Close()
	soon(t, "the stream has ended", func() bool { return open(s, "i-1") == 0 })
	awaitRecorded(t, s, "shop", 1)
}

func TestOnlyAGroupThatAsksGetsRequestHeaders(t *testing.T) {
	const sent = "GET / HTTP/1.1\r\nHost: shop.test\r\nX-Request-Id: own\r\nX_Request_Start: own\r\n\r\n"
	ask := func(requestHeaders bool) (http.Header, requestlog.Request) {
		got := make(chan http.Header, 1)
		s := serveRecorded(t, PoolConfig{}, requestHeaders, func(_ http.ResponseWriter, r *http.Request) { got <- r.Header })
		dialRaw(t, s.Addr(web)).send(sent)
		return <-got, awaitRecorded(t, s, "shop", 1)[0]
	}
	header, row := ask(false)
	if header.Get(headerRequestID) != "own" || header[headerRequestStart] != nil || !row.ID.IsZero() {
		t.Errorf("without the setting: %v, %+v", header, row)
	}
	header, row = ask(true)
	if row.ID.IsZero() || header.Get(headerRequestID) != row.ID.String() || strings.Contains(fmt.Sprint(header), "own") {
		t.Errorf("with the setting: %v, %+v", header, row)
	}
	start := regexp.MustCompile(`^t=(\d+)\.(\d{3})$`).ReplaceAllString(header.Get(headerRequestStart), "$1$2")
	if want := row.Time.Add(-row.Duration).UnixMilli(); start != strconv.FormatInt(want, 10) {
		t.Errorf("the request arrived at %d, and has %v", want, header)
	}
}

// endedExchange returns a request that has passed a trusted proxy.
func endedExchange() *exchange {
	p := newPool(web, PoolConfig{TrustedProxies: []string{"192.0.2.0/24"}}, poolMetrics{}, &bell{})
	x := &exchange{pool: p, begin: time.Now()}
	x.request = httptest.NewRequest(http.MethodGet, "/products/1234/reviews?page=2", nil)
	x.request.Header.Set("X-Forwarded-For", "198.51.100.7")
	x.tried = newTarget(targetKey{instance: "i-0123456789abcdef0"}, 0, nil)
	x.tried.settings.Store(&targetSettings{group: "0b1d3a52-8c1c-4b5e-9d5e-0a1b2c3d4e5f"})
	return x
}

func TestRecordingAllocatesNothing(t *testing.T) {
	x := endedExchange()
	for _, status := range []int{http.StatusOK, http.StatusBadGateway} {
		allocations := testing.AllocsPerRun(100, func() {
			x.recorded = false
			x.record(status, "")
		})
		if allocations > 0 {
			t.Errorf("status %d: %v allocations", status, allocations)
		}
	}
}

func BenchmarkRecord(b *testing.B) {
	x := endedExchange()
	for b.Loop() {
		x.begin = x.begin.Add(time.Microsecond) // or the request would turn slow
		x.recorded = false
		x.record(http.StatusOK, "")
	}
}
