package builtin

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
)

const readyPath = "/_as/ready"

// tellClient responds with what a program learns about its client.
func tellClient(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, r.Header["X-Forwarded-For"], r.Header["X-Real-Ip"], r.Header["X-Forwarded-Proto"])
}

// serveBothPorts serves tellClient with HTTPS, and returns the address that redirects.
func serveBothPorts(t *testing.T, c PoolConfig) (s *Server, plain string) {
	c.TLS = &TLS{}
	c.RedirectFrom = freshHost() + ":7580"
	c.ReadyPath = readyPath
	s = serve(t, c)
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(tellClient)).target()})
	s.SetStored(&Stored{Challenges: map[string]string{"token": "token.proof"}})
	return s, c.RedirectFrom
}

func dialFrom(t *testing.T, source, address string) net.Conn {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
	conn, err := dialer.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return newRawConn(t, conn).TCPConn
}

// withTLS sends no server name.
func withTLS(conn net.Conn) net.Conn { return tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) }

// askOn sends the text, and returns the status and the body of the response, or an error's text.
func askOn(conn net.Conn, text string) string {
	if _, err := io.WriteString(conn, text); err != nil {
		return err.Error()
	}
	method, _, _ := strings.Cut(text, " ")
	response, err := http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: method})
	if err != nil {
		return err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	body, _ := io.ReadAll(response.Body)
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", string(body)))
}

func expectAnswer(t *testing.T, conn net.Conn, text, want string) {
	t.Helper()
	if got := askOn(conn, text); got != want {
		t.Errorf("%q: got %q, want %q", text, got, want)
	}
}

func expectClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if rest, err := io.ReadAll(conn); len(rest) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %q and %v, want a closed connection", rest, err)
	}
}

func TestReadyPathIsAnsweredByTheNodeUntilItStops(t *testing.T) {
	s, plain := serveBothPorts(t, PoolConfig{StopDelay: 5 * time.Second})
	probeAll := func(want string) {
		t.Helper()
		for text, want := range map[string]string{
			request("GET " + readyPath):                  want,
			"GET " + readyPath + "?a=1 HTTP/1.0\r\n\r\n": want,
			"HEAD " + readyPath + " HTTP/1.0\r\n\r\n":    want[:3],
		} {
			expectAnswer(t, dialFrom(t, "127.0.0.1", plain), text, want)
			expectAnswer(t, withTLS(dialFrom(t, "127.0.0.1", s.Addr(web))), text, want)
		}
	}
	probeAll("200 ready")
	if delay := s.AnnounceStop(); delay != 5*time.Second {
		t.Errorf("the delay is %s", delay)
	}
	probeAll("503 this node is stopping")
	if r := s.Report()[0]; r.Requests != 0 || r.Errors != 0 {
		t.Errorf("the probes count as %d requests and %d errors", r.Requests, r.Errors)
	}
	expectAnswer(t, withTLS(dialFrom(t, "127.0.0.1", s.Addr(web))), request("GET "+readyPath+"/x"), "200 [127.0.0.1] [] [https]")
}

func TestReadyPathIsAnsweredInAnOverload(t *testing.T) {
	s, plain := serveBothPorts(t, PoolConfig{MaxConnections: 1})
	expectAnswer(t, withTLS(dialFrom(t, "127.0.0.1", s.Addr(web))), request("GET "+readyPath), "200 ready")
	expectAnswer(t, dialFrom(t, "127.0.0.1", plain), request("GET "+readyPath), "200 ready") // the other port is full

	p := newPool(web, PoolConfig{ReadyPath: readyPath}, s.pools[web].metrics, new(bell))
	p.node = newNode(0, func() bool { return false }) // no memory, no leader and no target
	w := httptest.NewRecorder()
	newHTTPFront(p, s.config.Logger).ServeHTTP(w, httptest.NewRequest(http.MethodGet, readyPath, nil))
	if w.Code != http.StatusOK {
		t.Errorf("status %d", w.Code)
	}
}

func TestSilentConnectionsDoNotKeepTheReadyPathFromAnswering(t *testing.T) {
	_, plain := serveBothPorts(t, PoolConfig{})
	var silent []net.Conn
	for n := range maxRedirectConnections + 10 {
		silent = append(silent, dialFrom(t, fmt.Sprintf("127.0.0.%d", 2+n%3), plain))
	}
	expectAnswer(t, dialFrom(t, "127.0.0.1", plain), request("GET "+readyPath), "200 ready")
	for _, conn := range []net.Conn{silent[0], silent[len(silent)-1]} { // none had to time out
		expectAnswer(t, conn, request("GET /"), "308")
	}
}

func TestBothPortsShareMaxConnections(t *testing.T) {
	s, plain := serveBothPorts(t, PoolConfig{MaxConnections: 1, TrustedProxies: []string{"127.0.0.2"}})
	probe := request("GET "+readyPath, "X-Forwarded-Proto: https")
	proxy := dialFrom(t, "127.0.0.2", plain)
	expectAnswer(t, proxy, probe, "200 ready")
	answers := make(chan string)
	waiting := withTLS(dialFrom(t, "127.0.0.3", s.Addr(web)))
	go func() { answers <- askOn(waiting, probe) }()
	select {
	case got := <-answers:
		t.Fatalf("got %q beyond the limit", got)
	case <-time.After(100 * time.Millisecond):
	}
	_ = proxy.Close()
	if got := <-answers; got != "200 ready" {
		t.Errorf("got %q", got)
	}
}

func TestStopDelayWindsConnectionsDownAndFollowsTargets(t *testing.T) {
	t.Parallel()
	s := serve(t, PoolConfig{StopDelay: 5 * time.Second})
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", named("i-1")).target()})
	idle := dialFrom(t, "127.0.0.1", s.Addr(web))
	expectAnswer(t, idle, request("GET /"), "200 GET")
	s.AnnounceStop()
	expectClosed(t, idle)
	s.SetTargets(web, 2, []providers.Target{startBackend(t, "i-2", named("i-2")).target()})
	response, _, err := (&client{addr: s.Addr(web)}).do(http.MethodGet, "")
	if err != nil || !response.Close || response.Header.Get("Backend") != "i-2" {
		t.Errorf("got %+v, %v; want a response of i-2 that ends its connection", response, err)
	}
}

func TestRedirectPortServesWhatATrustedProxyMarksAsHTTPS(t *testing.T) {
	_, plain := serveBothPorts(t, PoolConfig{TrustedProxies: []string{"127.0.0.2"}})
	marked := request("GET /", "X-Forwarded-For: 192.0.2.7", "X-Forwarded-Proto: https")
	proxy := dialFrom(t, "127.0.0.2", plain)
	for range 2 { // on one connection
		expectAnswer(t, proxy, marked, "200 [192.0.2.7, 127.0.0.2] [] [https]")
	}
	expectAnswer(t, proxy, request("GET /.well-known/acme-challenge/token", "X-Forwarded-Proto: https"), "200 token.proof")
	expectAnswer(t, proxy, request("GET /", "X-Forwarded-Proto: https", "X-Forwarded-Proto: http"), "308")
	expectClosed(t, proxy)
	expectAnswer(t, dialFrom(t, "127.0.0.2", plain), request("GET /"), "308")
	expectAnswer(t, dialFrom(t, "127.0.0.3", plain), marked, "308")
	expectAnswer(t, dialFrom(t, "127.0.0.3", plain), request("OPTIONS *"), "200")
}

func TestReplacedHeadersNameOnlyTheClient(t *testing.T) {
	f := newForwarding(PoolConfig{TrustedProxies: []string{"10.0.0.0/24"}, ForwardedHeaders: ReplaceHeaders})
	for _, test := range []struct {
		sender string
		chain  []string
		want   string
	}{
		{"10.0.0.2:1", []string{"203.0.113.7, 192.0.2.7"}, "192.0.2.7"},
		{"10.0.0.2:1", []string{"203.0.113.7", "192.0.2.7"}, "192.0.2.7"},
		{"10.0.0.2:1", []string{"10.0.0.9,192.0.2.7 , 10.0.0.3"}, "192.0.2.7"},
		{"10.0.0.2:1", []string{"192.0.2.7:4711"}, "192.0.2.7"},
		{"10.0.0.2:1", []string{"[2001:db8::7]:4711"}, "2001:db8::7"},
		{"10.0.0.2:1", []string{"2001:db8::7"}, "2001:db8::7"},
		{"10.0.0.2:1", []string{"203.0.113.7, unknown"}, "10.0.0.2"},
		{"10.0.0.2:1", nil, "10.0.0.2"},
		{"[::ffff:10.0.0.2]:1", []string{"::ffff:192.0.2.7"}, "192.0.2.7"},
		{"192.0.2.7:1", []string{"203.0.113.7"}, "192.0.2.7"},
	} {
		r := &http.Request{RemoteAddr: test.sender, Host: "shop", Header: http.Header{"X-Forwarded-For": test.chain}}
		for _, name := range []string{
			"X-Real-IP", "x_real_ip", "Forwarded", "True-Client-IP", "Client-IP", "CF-Connecting-IP", "cf_connecting-ip",
			"X-Forwarded-Host", "X-Forwarded-Proto", "X-Forwarded-Ssl",
		} {
			r.Header.Set(name, "forged")
		}
		header := r.Header.Clone()
		f.forward(header, r)
		want := fmt.Sprintf("map[X-Forwarded-For:[%s] X-Forwarded-Host:[shop] X-Forwarded-Proto:[http] X-Real-Ip:[%[1]s]]", test.want)
		if got := fmt.Sprint(header); got != want {
			t.Errorf("%q from %s: got %s, want %s", test.chain, test.sender, got, want)
		}
	}
}

func TestRelativesOfForwardedForAreRemovedOnlyOnRequest(t *testing.T) {
	for value, want := range map[ForwardedHeaders]int{"": 3, ReplaceHeaders: 0} {
		s, target := serveRaw(t, PoolConfig{TrustedProxies: []string{}, ForwardedHeaders: value})
		dialRaw(t, s.Addr(web)).send(request("GET /", "True-Client-IP: forged", "Client_IP: forged", "X-Client-IP: forged"))
		if got := target.accept(t).readUntil(t, "\r\n\r\n"); strings.Count(got, "forged") != want {
			t.Errorf("with %q, the target got %q", value, got)
		}
	}
}

func TestKeysOfTheFrontAreChecked(t *testing.T) {
	proxies := []string{"10.0.0.2"}
	for want, c := range map[string]PoolConfig{
		"[]": {Mode: ModeTCP, ProxyProtocol: true, TrustedProxies: proxies, StopDelay: maxStopDelay},
		"proxy-protocol: it needs trusted-proxies": {Mode: ModeHTTP, ProxyProtocol: true, TrustedProxies: []string{}},
		`forwarded-headers: "on" must be keep or`:  {Mode: ModeHTTP, ForwardedHeaders: "on"},
		"forwarded-headers: mode tcp":              {Mode: ModeTCP, ForwardedHeaders: ReplaceHeaders},
		"forwarded-headers: with proxy-protocol":   {Mode: ModeHTTP, ForwardedHeaders: KeepHeaders, ProxyProtocol: true, TrustedProxies: proxies},
		"ready-path: mode tcp":                     {Mode: ModeTCP, ReadyPath: readyPath},
		`ready-path: "ready" must be a path`:       {Mode: ModeHTTP, ReadyPath: "ready"},
		`ready-path: "/ready?a=1" must be a path`:  {Mode: ModeHTTP, ReadyPath: "/ready?a=1"},
		`ready-path: "/" would hide`:               {Mode: ModeHTTP, ReadyPath: "/"},
		"stop-delay: -1s must be from 0s to 30s":   {Mode: ModeHTTP, StopDelay: -time.Second},
		"stop-delay: 1m0s must be from 0s to 30s":  {Mode: ModeHTTP, StopDelay: time.Minute},
	} {
		c.Listen = ":443"
		if errs := c.validate(); !strings.Contains(fmt.Sprint(errs), want) {
			t.Errorf("%v, want %q", errs, want)
		}
	}
}
