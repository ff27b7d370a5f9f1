package builtin

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

func redirectingGroups() []Group {
	port := GroupPort{Hostnames: []string{"*.test", "shop.test"}, RedirectHostnames: []string{"www.test"}}
	port.RedirectTo = "shop.test"
	return []Group{{UID: "shop", Ports: []GroupPort{port}}}
}

// responseTo returns the head of the response on a connection.
func responseTo(t *testing.T, conn net.Conn) *http.Response {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	return response
}

func wantRedirect(t *testing.T, conn net.Conn, want string) {
	t.Helper()
	response := responseTo(t, conn)
	if got := response.Header.Get("Location"); response.StatusCode != http.StatusPermanentRedirect || got != want {
		t.Errorf("%s to %q, want 308 to %s", response.Status, got, want)
	}
	if got := response.Header.Get("Cache-Control"); got != "max-age=300" {
		t.Errorf("Cache-Control is %q", got)
	}
}

func TestARedirectKeepsPathQueryAndPortAndNeedsNoTarget(t *testing.T) {
	s := serve(t, PoolConfig{ReadyPath: "/ready", TrustedProxies: []string{"127.0.0.0/8"}})
	s.SetGroups(web, redirectingGroups())
	s.SetStored(&Stored{Challenges: map[string]string{"token": "proof"}})
	for request, want := range map[string]string{
		getAt("www.test", "/a%2Fb|/../c?d=e"):               "http://shop.test/a%2Fb|/../c?d=e",
		getAt("WWW.test.:8080", "//other.test"):             "http://shop.test:8080//other.test",
		getAt("other.test", "http://www.test/a?b"):          "http://shop.test/a?b",
		getAt("www.test", "a:.other.test"):                  "http://shop.test/",
		getAt("www.test\r\nX-Forwarded-Proto: https", "/a"): "https://shop.test/a",
	} {
		wantRedirect(t, sendText(t, s, request), want)
	}
	wantResponse(t, sendText(t, s, getAt("www.test", "/ready")), http.StatusOK, "ready")
	wantResponse(t, sendText(t, s, getAt("www.test", "/.well-known/acme-challenge/token")), http.StatusOK, "proof")

	s.SetGroups(web, []Group{groupNamed("shop", "shop.test")})
	wantFor(t, s, "www.test", http.StatusNotFound, errNoRoute.Error())
}

func TestARedirectTakesOneHopFromHTTPAndFromHTTPS(t *testing.T) {
	plain := freshHost() + ":7580"
	s := serve(t, PoolConfig{TLS: &TLS{Certificates: []CertificateFiles{certificateFiles(t, "shop")}}, RedirectFrom: plain})
	s.SetGroups(web, redirectingGroups())
	for address, secure := range map[string]bool{plain: false, s.Addr(web): true} {
		var conn net.Conn
		soon(t, address+" listens", func() bool {
			var err error
			conn, err = net.Dial("tcp", address)
			return err == nil
		})
		if secure {
			conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
		}
		conn.SetDeadline(time.Now().Add(time.Minute))
		_, port, _ := net.SplitHostPort(address)
		io.WriteString(conn, getAt("www.test:"+port, "/a?b"))
		wantRedirect(t, conn, "https://shop.test:7500/a?b")
		conn.Close()
	}
}

func TestAClientThatFirstSendsItsWholeBodyGetsTheRedirect(t *testing.T) {
	const size = 8 << 20
	s := serve(t, PoolConfig{})
	s.SetGroups(web, redirectingGroups())
	head := fmt.Sprintf("POST /a HTTP/1.1\r\nHost: www.test\r\nConnection: close\r\nContent-Length: %d\r\n\r\n", size)
	wantRedirect(t, sendText(t, s, head+strings.Repeat("x", size)), "http://shop.test/a")
}
