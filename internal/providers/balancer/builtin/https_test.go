package builtin

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/configfile"
)

func certificateFiles(t *testing.T, label string, names ...string) CertificateFiles {
	dir := t.TempDir()
	files := CertificateFiles{CertFile: filepath.Join(dir, "cert.pem"), KeyFile: filepath.Join(dir, "key.pem")}
	issue(t, files, label, names...)
	return files
}

// issue writes a self-signed certificate for 90 days, with the label as its common name.
func issue(t *testing.T, files CertificateFiles, label string, names ...string) {
	t.Helper()
	issueFrom(t, time.Now(), files, label, names...)
}

func issueFrom(t *testing.T, start time.Time, files CertificateFiles, label string, names ...string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: label}, DNSNames: names,
		NotBefore: start, NotAfter: start.Add(90 * 24 * time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, _ := x509.MarshalPKCS8PrivateKey(key)
	for name, block := range map[string]*pem.Block{
		files.CertFile: {Type: "CERTIFICATE", Bytes: der}, files.KeyFile: {Type: "PRIVATE KEY", Bytes: keyDER},
	} {
		if err := os.WriteFile(name, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func serveHTTPS(t *testing.T, handler http.HandlerFunc, files ...CertificateFiles) *Server {
	s := serve(t, PoolConfig{TLS: &TLS{Certificates: files}})
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", handler).target()})
	return s
}

// httpsClient does not verify certificates, since the tests compare their labels.
func httpsClient(t *testing.T, serverName string, http2 bool) *http.Client {
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{ServerName: serverName, InsecureSkipVerify: true}, ForceAttemptHTTP2: http2,
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func labelOf(client *http.Client, s *Server) (string, error) {
	response, err := client.Get("https://" + s.Addr(web))
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %s", response.Status)
	}
	return response.TLS.PeerCertificates[0].Subject.CommonName, nil
}

func TestCertificateIsChosenByName(t *testing.T) {
	s := serveHTTPS(t, func(http.ResponseWriter, *http.Request) {}, certificateFiles(t, "first", "blog.example.org"),
		certificateFiles(t, "wildcard", "*.example.com"), certificateFiles(t, "shop", "shop.example.com"))
	for name, want := range map[string]string{"SHOP.example.com": "shop", "api.example.com": "wildcard", "example.net": "first", "": "first"} {
		if got, err := labelOf(httpsClient(t, name, true), s); got != want {
			t.Errorf("%q gets %q, not %q: %v", name, got, want, err)
		}
	}
}

func TestHTTPSPassesBodiesAndTrailersInBothVersions(t *testing.T) {
	s := serveHTTPS(t, func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).EnableFullDuplex()
		w.Header().Set("Seen", fmt.Sprint(r.Proto, " ", r.Host, r.RequestURI, " ", r.Header["X-Forwarded-Proto"], r.Header["Cookie"]))
		w.Header().Set("Trailer", "Sum")
		n, _ := io.Copy(w, r.Body)
		w.Header().Set("Sum", fmt.Sprint(n))
	}, certificateFiles(t, "shop", "shop.example.com"))
	body := bytes.Repeat([]byte("0123456789"), 300_000)
	for version, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2.0": true} {
		client := httpsClient(t, "shop.example.com", http2)
		for _, from := range []io.Reader{bytes.NewReader(body), io.MultiReader(bytes.NewReader(body))} { // the second has no length
			request, _ := http.NewRequest(http.MethodPost, "https://"+s.Addr(web)+"/a%2Fb?c=d", from)
			request.Host, request.Header = "shop.example.com", http.Header{"Cookie": {"a=1; b=2"}, "X-Forwarded-Proto": {"gopher"}}
			response, err := client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			echo, err := io.ReadAll(response.Body)
			_ = response.Body.Close()
			const seen = "HTTP/1.1 shop.example.com/a%2Fb?c=d [https] [a=1; b=2]"
			if err != nil || response.Proto != version || !bytes.Equal(echo, body) || response.Header.Get("Seen") != seen ||
				response.Trailer.Get("Sum") != "3000000" {
				t.Errorf("%s: %s with %d bytes, %v, %v: %v", version, response.Proto, len(echo), response.Header, response.Trailer, err)
			}
		}
	}
}

func TestRequestLineOfHTTP2CannotBeForged(t *testing.T) {
	for _, r := range []*http.Request{
		{Method: "GET /admin HTTP/1.1", RequestURI: "/", Host: "a"},
		{Method: http.MethodGet, RequestURI: "/admin HTTP/1.0 /", Host: "a"},
		{Method: http.MethodGet, RequestURI: "http://other/", Host: "a"},
		{Method: http.MethodGet, RequestURI: "/", Host: "a b"},
	} {
		if r.ProtoMajor = 2; fitsHTTP1(r) {
			t.Errorf("%q %q %q is passed on", r.Method, r.RequestURI, r.Host)
		}
	}
}

func TestCertificateIsReplacedUnderLoad(t *testing.T) {
	files := certificateFiles(t, "old", "shop.example.com")
	s := serveHTTPS(t, func(http.ResponseWriter, *http.Request) {}, files)
	var sawOld, sawNew atomic.Bool
	var load sync.WaitGroup
	end := time.Now().Add(time.Minute)
	for n := range 4 {
		client := httpsClient(t, "shop.example.com", n%2 == 0)
		load.Go(func() {
			for ; !sawNew.Load() && time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
				label, err := labelOf(client, s)
				if err != nil {
					t.Error(err)
					return
				}
				map[string]*atomic.Bool{"old": &sawOld, "new": &sawNew}[label].Store(true)
				if n < 2 { // the others keep their connections
					client.CloseIdleConnections()
				}
			}
		})
	}
	// The certificate is written first, and the node sees it beside the old key.
	next := certificateFiles(t, "new", "shop.example.com")
	for _, move := range [][2]string{{next.CertFile, files.CertFile}, {next.KeyFile, files.KeyFile}} {
		if err := os.Rename(move[0], move[1]); err != nil {
			t.Error(err)
		}
		for move[1] == files.CertFile && (!sawOld.Load() || len(s.CertificateProblems(time.Now())) == 0) && time.Now().Before(end) {
			time.Sleep(10 * time.Millisecond)
		}
	}
	if load.Wait(); !sawOld.Load() || !sawNew.Load() {
		t.Errorf("the old certificate was seen: %v; the new one: %v", sawOld.Load(), sawNew.Load())
	}
}

func TestProblemsOfCertificatesAreReported(t *testing.T) {
	files := certificateFiles(t, "shop", "shop.example.com")
	s, err := NewServer(Config{Pools: map[string]PoolConfig{web: {Listen: ":443", Mode: ModeHTTP, TLS: &TLS{Certificates: []CertificateFiles{files}}}}})
	if err != nil {
		t.Fatal(err)
	}
	reasons := func(days time.Duration) (all string) {
		for _, p := range s.CertificateProblems(time.Now().Add(days * 24 * time.Hour)) {
			all += p.Reason
		}
		return all
	}
	if got := []string{reasons(70), reasons(80), reasons(91)}; strings.Join(got, ",") != ",SOON,EXPIRED" {
		t.Errorf("after 70, 80 and 91 days: %q", got)
	}
	chain, _ := os.ReadFile(files.CertFile)
	if err := os.WriteFile(files.CertFile, append(chain, chain[:100]...), 0o600); err != nil {
		t.Fatal(err)
	}
	if s.pools[web].certificates.reload(hclog.NewNullLogger()); reasons(0) != "NOT_RELOADED" {
		t.Errorf("half a chain: %q", reasons(0))
	}
	issue(t, files, "new", "shop.example.com")
	if s.pools[web].certificates.reload(hclog.NewNullLogger()); reasons(0) != "" {
		t.Errorf("after the repair: %q", reasons(0))
	}
}

func TestPlainHTTPIsRedirected(t *testing.T) {
	plain := freshHost() + ":7580"
	serve(t, PoolConfig{TLS: &TLS{Certificates: []CertificateFiles{certificateFiles(t, "shop")}}, RedirectFrom: plain})
	request, _ := http.NewRequest(http.MethodPost, "http://"+plain+"/a%2Fb?c=d", nil)
	request.Host = "shop.example.com:7580"
	response, err := new(http.Transport).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	if to := response.Header.Get("Location"); response.StatusCode != http.StatusPermanentRedirect || to != "https://shop.example.com:7500/a%2Fb?c=d" {
		t.Errorf("%s to %s", response.Status, to)
	}
}

func TestARedirectNamesThePortThatTheClientCanReach(t *testing.T) {
	for _, c := range []struct{ plainPort, port, asked, want string }{
		{"80", "443", "http://[::1]//other.example", "https://[::1]//other.example"},
		{"80", "8443", "http://shop.test/", "https://shop.test:8443/"},
		{"8080", "8443", "http://shop.test:8080/", "https://shop.test:8443/"},
		{"8080", "8443", "http://shop.test/", "https://shop.test/"},
		{"8080", "8443", "http://[::1]/", "https://[::1]/"},
	} {
		w := httptest.NewRecorder()
		limitedPool(0).redirect(c.plainPort, c.port)(w, httptest.NewRequest(http.MethodGet, c.asked, nil))
		if got := w.Header().Get("Location"); got != c.want {
			t.Errorf("%+v: to %s", c, got)
		}
	}
}

func TestSettingsOfHTTPSAreChecked(t *testing.T) {
	good, other := certificateFiles(t, "a"), certificateFiles(t, "b")
	one := func(files CertificateFiles) *TLS { return &TLS{Certificates: []CertificateFiles{files}} }
	for want, c := range map[string]PoolConfig{
		"tls: mode tcp":                         {Mode: ModeTCP, TLS: one(good)},
		"tls.acme: it needs redirect-from":      {Mode: ModeHTTP, TLS: &TLS{ACME: &ACME{}}},
		"tls.acme.email":                        {Mode: ModeHTTP, RedirectFrom: ":80", TLS: &TLS{ACME: &ACME{Email: "Ops <o@a.test>"}}},
		"tls.acme.directory":                    {Mode: ModeHTTP, RedirectFrom: ":80", TLS: &TLS{ACME: &ACME{Directory: "staging"}}},
		"tls.acme.ca-file":                      {Mode: ModeHTTP, RedirectFrom: ":80", TLS: &TLS{ACME: &ACME{CAFile: "acme.go"}}},
		"cert-file and key-file are required":   {Mode: ModeHTTP, TLS: one(CertificateFiles{CertFile: good.CertFile})},
		"private key does not match":            {Mode: ModeHTTP, TLS: one(CertificateFiles{good.CertFile, other.KeyFile})},
		"no such file":                          {Mode: ModeHTTP, TLS: one(CertificateFiles{good.CertFile + "x", good.KeyFile})},
		"redirect-from: it needs tls":           {Mode: ModeHTTP, RedirectFrom: ":80"},
		`redirect-from: "80" must be host:port`: {Mode: ModeHTTP, TLS: one(good), RedirectFrom: "80"},
	} {
		c.Listen = ":443"
		if errs := (&Settings{Pools: map[string]PoolConfig{web: c}}).Validate(1); !strings.Contains(fmt.Sprint(errs), want) {
			t.Errorf("%v, want %q", errs, want)
		}
	}
}

func TestCertificatesAreReadRelativeToTheNodesFile(t *testing.T) {
	read := func(text string) (PoolConfig, error) {
		var node yaml.Node
		if err := yaml.Unmarshal([]byte(text), &node); err != nil {
			t.Fatal(err)
		}
		var c PoolConfig
		r := configfile.Reader{Directory: "/etc/as"}
		r.Struct(r.Mapping(node.Content[0], "web"), "web", &c)
		return c, r.Err()
	}
	c, err := read("tls: {certificates: [{cert-file: a.crt, key-file: /keys/a.key}]}")
	if err != nil || c.TLS.Certificates[0] != (CertificateFiles{"/etc/as/a.crt", "/keys/a.key"}) {
		t.Errorf("%+v: %v", c.TLS, err)
	}
	for text, want := range map[string]string{
		"tls: {certificates: [{cert: a.crt}]}":    `web.tls.certificates[0]: unknown key "cert"`,
		"tls: {certificates: {cert-file: a.crt}}": "must be a list of mappings with the keys cert-file, key-file",
	} {
		if _, err := read(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestStreamsOfHTTP2CountAsConnections(t *testing.T) {
	s := serve(t, PoolConfig{TLS: &TLS{Certificates: []CertificateFiles{certificateFiles(t, "shop")}}, MaxConnections: 2})
	s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})).target()})
	client := httpsClient(t, "", true)
	for _, want := range []int{http.StatusOK, http.StatusOK, http.StatusServiceUnavailable} {
		response, err := client.Get("https://" + s.Addr(web))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = response.Body.Close() })
		if response.StatusCode != want {
			t.Errorf("%s, want %d", response.Status, want)
		}
	}
}
