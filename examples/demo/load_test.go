package main

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

func TestFailuresAreCountedByCause(t *testing.T) {
	tier.Long(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/busy":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/broken":
			w.WriteHeader(http.StatusBadGateway)
		case "/hang":
			<-r.Context().Done()
		case "/close":
			panic(http.ErrAbortHandler)
		case "/reset":
			if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_ = conn.(*net.TCPConn).SetLinger(0)
				_ = conn.Close()
			}
		}
	}))
	defer server.Close()
	l := newLoad("")
	request := func(path string, timeout time.Duration) {
		l.url, l.client.Timeout = server.URL+path, timeout
		l.request()
	}
	for _, path := range []string{"/", "/busy", "/busy", "/busy", "/broken", "/close", "/reset"} {
		request(path, time.Minute)
	}
	request("/hang", 20*time.Millisecond)
	server.Close()
	request("/", time.Minute)
	const want = "3 status 503, 2 reset, 1 refused, 1 status 502, 1 timeout"
	if got := l.failures(); got != want || l.failed.Load() != 8 {
		t.Errorf("%d failed: %s, want %s", l.failed.Load(), got, want)
	}
}
