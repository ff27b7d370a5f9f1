package haproxy_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/test/tier"
)

// startHAProxy runs HAProxy with one "listen" section for each body, and returns their addresses. A body continues the line
// "bind". HAProxy connects from proxyAddress, and checks the ready-path.
func startHAProxy(t *testing.T, bodies ...string) (addresses []string) {
	t.Helper()
	config := "global\nmaxconn 100\nmax-spread-checks 50ms\n" +
		"defaults\ntimeout connect 20s\ntimeout client 20s\ntimeout server 20s\ntimeout check 20s\n" +
		"retries 0\nsource " + proxyAddress + "\noption httpchk GET " + readyPath + "\ndefault-server check " +
		"inter 1s fastinter 100ms downinter 100ms\n" // "inter" is also the time limit of a check's handshake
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

var forgedRequest = request("GET /", "X-Forwarded-For: 203.0.113.7", "X-Real-IP: 203.0.113.7", "X-Forwarded-Proto: gopher")

// fallback is a server for HAProxy to turn to. It also shows that the checks of the pool have failed.
func fallback(t *testing.T) string {
	return "\nserver other " + startProgram(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "other") }).String() + " backup no-check"
}

func TestBuiltinPoolBehindHAProxyWithTheProxyProtocol(t *testing.T) {
	tier.Real(t)
	for _, option := range []string{"send-proxy", "send-proxy-v2 proxy-v2-options crc32c,unique-id"} {
		t.Run(option, func(t *testing.T) {
			s, plain := serveBothPorts(t, builtin.PoolConfig{ProxyProtocol: true, TrustedProxies: []string{proxyAddress}, StopDelay: time.Second})
			fronts := startHAProxy(t,
				"\nmode tcp\nserver node "+s.Addr("web")+" check-send-proxy check-ssl verify none "+option,
				"\nmode tcp\nserver node "+plain+" check-send-proxy "+option+fallback(t))
			<-time.After(500 * time.Millisecond) // for checks that always fail to take the node out
			expectAnswer(t, "https://"+fronts[0], forgedRequest, "200 [127.0.0.9] [127.0.0.9] [https]")
			expectAnswer(t, fronts[1], request("GET /.well-known/acme-challenge/token"), "200 token.proof")
			expectAnswer(t, fronts[1], "PROXY TCP4 203.0.113.7 10.0.0.1 40000 443\r\n"+forgedRequest, "400 400 Bad Request")
			s.AnnounceStop()
			awaitFallback(t, fronts[1], "308")
		})
	}
}

func TestBuiltinPoolBehindHAProxyThatAppendsToForgedHeaders(t *testing.T) {
	tier.Real(t)
	s, plain := serveBothPorts(t, builtin.PoolConfig{TrustedProxies: []string{proxyAddress}, ForwardedHeaders: builtin.ReplaceHeaders, StopDelay: time.Second})
	section := "\nmode http\noption forwardfor\nhttp-request add-header X-Forwarded-Proto %s\nserver node " + plain + fallback(t)
	fronts := startHAProxy(t, fmt.Sprintf(section, "https"), fmt.Sprintf(section, "http"))
	const served = "200 [127.0.0.9] [127.0.0.9] [https]"
	expectAnswer(t, fronts[0], forgedRequest, served)
	expectAnswer(t, fronts[1], strings.Replace(forgedRequest, "gopher", "https", 1), "308")
	for _, front := range fronts {
		expectAnswer(t, front, request("GET /.well-known/acme-challenge/token"), "200 token.proof")
	}
	s.AnnounceStop()
	awaitFallback(t, fronts[0], served)
}

func TestBuiltinPoolBehindHAProxyThatTerminatesTLS(t *testing.T) {
	tier.Real(t)
	terminates := "ssl crt " + writeCertificate(t) + "\nmode http\noption forwardfor\n"
	const appends = "http-request add-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]\n"
	_, byHeader := serveBothPorts(t, builtin.PoolConfig{TrustedProxies: []string{proxyAddress}, ForwardedHeaders: builtin.ReplaceHeaders})
	_, byProtocol := serveBothPorts(t, builtin.PoolConfig{TrustedProxies: []string{proxyAddress}, ProxyProtocol: true})
	inner := startHAProxy(t, "\nmode http\noption forwardfor\n"+appends+"server node "+byHeader)[0]
	fronts := startHAProxy(t,
		terminates+appends+"server node "+byHeader,
		terminates+appends+"server inner "+inner, // X-Forwarded-Proto: gopher, https, http
		terminates+"server node "+byProtocol+" check-send-proxy send-proxy-v2-ssl")
	for _, front := range fronts {
		expectAnswer(t, "https://"+front, forgedRequest, "200 [127.0.0.9] [127.0.0.9] [https]")
	}
}

// awaitFallback returns when HAProxy has turned away from the pool, which must respond as usual until then.
func awaitFallback(t *testing.T, front, usual string) {
	t.Helper()
	soon(t, "HAProxy turns to the other server", func() bool {
		got := ask(t, front, forgedRequest)
		if got != usual && got != "200 other" {
			t.Fatalf("got %q while the pool was about to stop", got)
		}
		return got != usual
	})
}
