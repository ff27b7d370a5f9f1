package builtin

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/intake"
)

const (
	proxyAddress = "127.0.0.2"
	endpoints4   = "\xc0\x00\x02\x07" + "\x0a\x00\x00\x01" + "\x9c\x40\x00\x50"
	address6     = "\x20\x01\x0d\xb8\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x07"
	noClient     = "invalid AddrPort"
)

func proxyLine(client string) string { return "PROXY TCP4 " + client + " 10.0.0.1 40000 80\r\n" }

func proxyV2(commandAndProtocol, content string) string {
	return proxyV2Signature + commandAndProtocol + string([]byte{byte(len(content) >> 8), byte(len(content))}) + content
}

// awsTLVs are a checksum, the id of a VPC endpoint, and padding.
var awsTLVs = "\x03\x00\x04abcd" + "\xea\x00\x17\x01vpce-0123456789abcdef0" + "\x04\x01\x00" + strings.Repeat("\x00", 256)

var validProxyHeaders = map[string]string{
	proxyLine("192.0.2.7"):                                    "192.0.2.7:40000",
	"PROXY TCP6 2001:db8::7 ::1 40000 443\r\n":                "[2001:db8::7]:40000",
	"PROXY TCP6 ::ffff:192.0.2.7 ::1 40000 443\r\n":           "192.0.2.7:40000",
	"PROXY UNKNOWN\r\n":                                       noClient,
	"PROXY UNKNOWN ::1 ::1 1 2\r\n":                           noClient,
	proxyV2("\x21\x11", endpoints4):                           "192.0.2.7:40000",
	proxyV2("\x21\x11", endpoints4+awsTLVs):                   "192.0.2.7:40000",
	proxyV2("\x21\x21", address6+address6+"\x9c\x40\x00\x50"): "[2001:db8::7]:40000",
	proxyV2("\x20\x00", ""):                                   noClient,
	proxyV2("\x20\x11", endpoints4+awsTLVs):                   noClient,
	proxyV2("\x21\x31", strings.Repeat("/", 216)):             noClient,
}

var invalidProxyHeaders = map[string]string{
	"GET / HTTP/1.1\r\n\r\n":                           `begins with "GET / HTTP/1" instead`,
	"PROXY":                                            "incomplete",
	"PROXY TCP4 192.0.2.7":                             "incomplete",
	"PROXY " + strings.Repeat("x", 1000):               "does not end within 107 bytes",
	"PROXY TCP4 192.0.2.7 10.0.0.1 1 2\n":              "malformed",
	"PROXY TCP4 192.0.2.7 10.0.0.1 1\r\n":              "malformed",
	"PROXY TCP4 192.0.2.7 10.0.0.1 65536 2\r\n":        "malformed",
	"PROXY TCP4 ::1 ::1 1 2\r\n":                       "malformed",
	"PROXY UDP4 192.0.2.7 10.0.0.1 1 2\r\n":            "malformed",
	"PROXY TCP6 fe80::1%a ::1 1 2\r\n":                 "malformed",
	proxyLine("shop.example"):                          "malformed",
	proxyV2Signature + "\x21":                          "incomplete",
	proxyV2("\x31\x11", endpoints4):                    "0x31",
	proxyV2("\x21\x21", endpoints4):                    "its length is 12, and its addresses need 36 bytes",
	proxyV2Signature + "\x21\x11\xff\xff" + endpoints4: "lacks some of the 65535 bytes",
}

func TestProxyHeaderIsReadExactly(t *testing.T) {
	for header, want := range validProxyHeaders {
		for _, reader := range []func(io.Reader) io.Reader{iotest.OneByteReader, func(r io.Reader) io.Reader { return r }} {
			in := strings.NewReader(header + "data")
			if client, err := readProxyHeader(reader(in)); err != nil || client.String() != want || in.Len() != len("data") {
				t.Errorf("%.60q: got %s and %v with %d bytes left, want %s", header, client, err, in.Len(), want)
			}
		}
	}
	for header, want := range invalidProxyHeaders {
		if _, err := readProxyHeader(strings.NewReader(header)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got %v, want %q", header, err, want)
		}
	}
}

// An accepted header means the same without the data behind it, and is refused without its last byte.
func FuzzProxyHeader(f *testing.F) {
	for _, headers := range []map[string]string{validProxyHeaders, invalidProxyHeaders} {
		for header := range headers {
			f.Add(header + "data")
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		in := strings.NewReader(text)
		client, err := readProxyHeader(in)
		if err != nil {
			return
		}
		header := text[:len(text)-in.Len()]
		if again, err := readProxyHeader(strings.NewReader(header)); err != nil || again != client {
			t.Errorf("%q alone gives %s and %v, not %s", header, again, err, client)
		}
		if _, err := readProxyHeader(strings.NewReader(header[:len(header)-1])); err == nil {
			t.Errorf("the last byte of %q is not needed", header)
		}
	})
}

func dialProxied(t *testing.T, address, header string) net.Conn {
	t.Helper()
	conn := dialFrom(t, proxyAddress, address)
	if _, err := io.WriteString(conn, header); err != nil {
		t.Fatal(err)
	}
	return conn
}

func TestProxyHeaderNamesTheSender(t *testing.T) {
	s, plain := serveBothPorts(t, PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress, "10.0.0.0/8"}})
	forged := request("GET /", "X-Forwarded-For: 203.0.113.7", "X-Real-IP: 203.0.113.7", "X-Forwarded-Proto: https")
	for header, client := range map[string]string{
		proxyLine("192.0.2.7"): "192.0.2.7", proxyLine("10.0.0.9"): "10.0.0.9", proxyV2("\x20\x00", ""): proxyAddress,
		proxyV2("\x21\x21", address6+address6+"\x9c\x40\x00\x50"): "2001:db8::7",
	} {
		expectAnswer(t, withTLS(dialProxied(t, s.Addr(web), header)), forged, "200 ["+client+"] ["+client+"] [https]")
		expectAnswer(t, dialProxied(t, plain, header), forged, "308")
		expectAnswer(t, dialProxied(t, plain, header), request("GET /.well-known/acme-challenge/token"), "200 token.proof")
	}
	expectAnswer(t, withTLS(dialFrom(t, "127.0.0.3", s.Addr(web))), forged, "200 [127.0.0.3] [127.0.0.3] [https]")
	expectAnswer(t, dialFrom(t, "127.0.0.3", plain), proxyLine("203.0.113.7")+forged, "400 400 Bad Request")
	expectAnswer(t, dialProxied(t, plain, proxyLine("192.0.2.7")), proxyLine("203.0.113.7")+forged, "400 400 Bad Request")
}

func TestLimitForOneSourceCountsTheClientsOfAProxy(t *testing.T) {
	s := serve(t, PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress}, MaxPerSource: 1, ReadyPath: readyPath})
	probe := request("GET " + readyPath)
	first := dialProxied(t, s.Addr(web), proxyLine("192.0.2.7"))
	expectAnswer(t, first, probe, "200 ready")
	expectAnswer(t, dialProxied(t, s.Addr(web), proxyLine("192.0.2.8")), probe, "200 ready")
	expectClosed(t, dialProxied(t, s.Addr(web), proxyLine("192.0.2.7")))
	_ = first.Close()
	soon(t, "the client may connect again", func() bool {
		return askOn(dialProxied(t, s.Addr(web), proxyLine("192.0.2.7")), probe) == "200 ready"
	})
}

func TestModeTCPPassesOnWhatFollowsTheProxyHeader(t *testing.T) {
	s, target := serveRaw(t, PoolConfig{Mode: ModeTCP, ProxyProtocol: true, TrustedProxies: []string{proxyAddress}})
	client := dialProxied(t, s.Addr(web), proxyV2("\x21\x11", endpoints4+awsTLVs)+"ping")
	_ = client.(*net.TCPConn).CloseWrite()
	server := target.accept(t)
	if got := server.readUntil(t, "ping"); got != "ping" {
		t.Errorf("the target got %q", got)
	}
	_, _ = io.WriteString(server, "pong")
	_ = server.Close()
	if got, err := io.ReadAll(client); string(got) != "pong" {
		t.Errorf("the client got %q and %v", got, err)
	}
}

// lineCounter counts the lines of a log that contain a text.
type lineCounter struct {
	text     string
	warnings atomic.Int32
}

func (c *lineCounter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), c.text) {
		c.warnings.Add(1)
	}
	return len(line), nil
}

func TestInvalidProxyHeadersAreLoggedOnceAndDelayNobody(t *testing.T) {
	t.Parallel()
	log := lineCounter{text: "without a valid PROXY header"}
	pool := PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress}}
	s, stop := serveUntil(t, Config{Pools: map[string]PoolConfig{web: pool}, Logger: hclog.New(&hclog.LoggerOptions{Output: &log})})
	defer stop()
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(tellClient)).target()})
	began := time.Now()
	unfinished := dialProxied(t, s.Addr(web), "PROXY TCP4")
	check := dialProxied(t, s.Addr(web), "")
	_ = check.(*net.TCPConn).CloseWrite()
	expectClosed(t, check)
	if log.warnings.Load() != 0 && time.Since(began) < readHeaderTimeout {
		t.Error("a check of TCP was logged")
	}
	for _, header := range []string{request("GET /"), "PROXY " + strings.Repeat("x", 1000), proxyLine("nobody")} {
		expectClosed(t, dialProxied(t, s.Addr(web), header))
	}
	expectAnswer(t, dialProxied(t, s.Addr(web), proxyLine("192.0.2.7")), request("GET /", "Connection: close"), "200 [192.0.2.7] [192.0.2.7] [http]")
	if n := log.warnings.Load(); n == 0 || n > 1+int32(time.Since(began)/headerLogInterval) {
		t.Errorf("%d log lines", n)
	}
	stop()
	expectClosed(t, unfinished)
}

func TestSlowProxyHeaderEndsItsConnection(t *testing.T) {
	bare, err := net.Listen("tcp", freshHost()+":7500")
	if err != nil {
		t.Fatal(err)
	}
	proxies, _ := parseTrustedProxies([]string{proxyAddress})
	reported := make(chan error, 1)
	l := (&proxyListener{
		Listener: intake.Listen(bare, intake.Limits{}, nil, nil), proxies: proxies, timeout: time.Millisecond,
		invalid: func(_ net.Addr, err error) { reported <- err },
	}).start(0, nil)
	defer func() { _ = l.Close() }()
	expectClosed(t, dialFrom(t, proxyAddress, bare.Addr().String()))
	if err := <-reported; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
}

func TestProxyThatTerminatesTLSIsNotRedirected(t *testing.T) {
	_, plain := serveBothPorts(t, PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress}})
	const served = "200 [192.0.2.7] [192.0.2.7] [https]"
	for header, want := range map[string]string{
		"PROXY TCP4 192.0.2.7 10.0.0.1 40000 443\r\n":                              served,
		proxyV2("\x21\x11", endpoints4[:10]+"\x01\xbb"):                            served,
		proxyV2("\x21\x11", endpoints4+awsTLVs+"\x20\x00\x05\x01\x00\x00\x00\x00"): served,
		proxyV2("\x21\x11", endpoints4+awsTLVs+"\x20\x00\x05\x00\x00\x00\x00\x00"): "308",
		proxyV2("\x21\x11", endpoints4+"\x04\xff\xff\x20"):                         "308",
	} {
		expectAnswer(t, dialProxied(t, plain, header), request("GET /", "X-Forwarded-For: 203.0.113.7"), want)
	}
}

func TestUnexpectedProxyHeaderIsLogged(t *testing.T) {
	for advice, pool := range map[string]PoolConfig{
		"set proxy-protocol and trusted-proxies": {TLS: &TLS{}},
		"add it to trusted-proxies":              {ProxyProtocol: true, TrustedProxies: []string{"10.0.0.2"}},
	} {
		for _, header := range []string{proxyLine("192.0.2.7"), proxyV2("\x21\x11", endpoints4)} {
			log := lineCounter{text: advice}
			s, stop := serveUntil(t, Config{Pools: map[string]PoolConfig{web: pool}, Logger: hclog.New(&hclog.LoggerOptions{Output: &log})})
			_, _ = io.ReadAll(dialProxied(t, s.Addr(web), header+request("GET /")))
			stop()
			if n := log.warnings.Load(); n != 1 {
				t.Errorf("%q: %d lines with %q", header, n, advice)
			}
		}
	}
}
