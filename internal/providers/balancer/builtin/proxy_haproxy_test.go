package builtin

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
)

// startHAProxy runs HAProxy with one "listen" section for each body, and returns their addresses. A body continues the line
// "bind". HAProxy connects from proxyAddress, and checks the ready-path.
func startHAProxy(t *testing.T, bodies ...string) (addresses []string) {
	t.Helper()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	config := "global\nmaxconn 100\ndefaults\ntimeout connect 20s\ntimeout client 20s\ntimeout server 20s\ntimeout check 20s\n" +
		"retries 0\nsource " + proxyAddress + "\noption httpchk GET " + readyPath + "\ndefault-server check inter 100ms\n"
	for n, body := range bodies {
		addresses = append(addresses, freshHost()+":7400")
		config += fmt.Sprintf("listen l%d\nbind %s %s\n", n, addresses[n], body)
	}
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	haproxy := exec.CommandContext(t.Context(), "haproxy", "-db", "-f", file)
	haproxy.Stderr = t.Output()
	if err := haproxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = haproxy.Wait() }) // it is killed
	soon(t, "HAProxy listens", func() bool {
		conn, err := net.Dial("tcp", addresses[len(addresses)-1])
		return err == nil && conn.Close() == nil
	})
	return addresses
}

const visitorAddress = "127.0.0.9"

var forgedRequest = request("GET /", "X-Forwarded-For: 203.0.113.7", "X-Real-IP: 203.0.113.7", "X-Forwarded-Proto: gopher")

// fallback is a server for HAProxy to turn to. It also shows that the checks of the pool have failed.
func fallback(t *testing.T) string {
	return "\nserver other " + startBackend(t, "other", named("other")).hostPort() + " backup no-check"
}

func TestBehindHAProxyWithTheProxyProtocol(t *testing.T) {
	for _, option := range []string{"send-proxy", "send-proxy-v2 proxy-v2-options crc32c,unique-id"} {
		t.Run(option, func(t *testing.T) {
			s, plain := serveBothPorts(t, PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress}, StopDelay: time.Second})
			fronts := startHAProxy(t,
				"\nmode tcp\nserver node "+s.Addr(web)+" check-send-proxy check-ssl verify none "+option,
				"\nmode tcp\nserver node "+plain+" check-send-proxy "+option+fallback(t))
			for end := time.Now().Add(500 * time.Millisecond); time.Now().Before(end); <-time.After(50 * time.Millisecond) { // over several checks
				expectAnswer(t, withTLS(dialFrom(t, visitorAddress, fronts[0])), forgedRequest, "200 [127.0.0.9] [127.0.0.9] [https]")
				expectAnswer(t, dialFrom(t, visitorAddress, fronts[1]), request("GET /.well-known/acme-challenge/token"), "200 token.proof")
			}
			expectAnswer(t, dialFrom(t, visitorAddress, fronts[1]), proxyLine("203.0.113.7")+forgedRequest, "400 400 Bad Request")
			s.AnnounceStop()
			awaitFallback(t, fronts[1], "308")
		})
	}
}

func TestBehindHAProxyThatAppendsToForgedHeaders(t *testing.T) {
	s, plain := serveBothPorts(t, PoolConfig{TrustedProxies: []string{proxyAddress}, ForwardedHeaders: ReplaceHeaders, StopDelay: time.Second})
	section := "\nmode http\noption forwardfor\nhttp-request add-header X-Forwarded-Proto %s\nserver node " + plain + fallback(t)
	fronts := startHAProxy(t, fmt.Sprintf(section, "https"), fmt.Sprintf(section, "http"))
	const served = "200 [127.0.0.9] [127.0.0.9] [https]"
	expectAnswer(t, dialFrom(t, visitorAddress, fronts[0]), forgedRequest, served)
	expectAnswer(t, dialFrom(t, visitorAddress, fronts[1]), strings.Replace(forgedRequest, "gopher", "https", 1), "308")
	for _, front := range fronts {
		expectAnswer(t, dialFrom(t, visitorAddress, front), request("GET /.well-known/acme-challenge/token"), "200 token.proof")
	}
	s.AnnounceStop()
	awaitFallback(t, fronts[0], served)
}

func TestBehindHAProxyThatTerminatesTLS(t *testing.T) {
	files := certificateFiles(t, "shop")
	if err := os.Rename(files.KeyFile, files.CertFile+".key"); err != nil {
		t.Fatal(err)
	}
	terminates := "ssl crt " + files.CertFile + "\nmode http\noption forwardfor\n"
	const appends = "http-request add-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]\n"
	_, byHeader := serveBothPorts(t, PoolConfig{TrustedProxies: []string{proxyAddress}, ForwardedHeaders: ReplaceHeaders})
	_, byProtocol := serveBothPorts(t, PoolConfig{TrustedProxies: []string{proxyAddress}, ProxyProtocol: true})
	inner := startHAProxy(t, "\nmode http\noption forwardfor\n"+appends+"server node "+byHeader)[0]
	fronts := startHAProxy(t,
		terminates+appends+"server node "+byHeader,
		terminates+appends+"server inner "+inner, // X-Forwarded-Proto: gopher, https, http
		terminates+"server node "+byProtocol+" check-send-proxy send-proxy-v2-ssl")
	for _, front := range fronts {
		expectAnswer(t, withTLS(dialFrom(t, visitorAddress, front)), forgedRequest, "200 [127.0.0.9] [127.0.0.9] [https]")
	}
}

// awaitFallback returns when HAProxy has turned away from the pool, which must respond as usual until then.
func awaitFallback(t *testing.T, front, usual string) {
	t.Helper()
	soon(t, "HAProxy turns to the other server", func() bool {
		conn := dialFrom(t, visitorAddress, front)
		defer func() { _ = conn.Close() }()
		got := askOn(conn, forgedRequest)
		if got != usual && got != "200 GET" {
			t.Fatalf("got %q while the pool was about to stop", got)
		}
		return got != usual
	})
}
