package docker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

func TestAMissingImageIsPulled(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	host := d.registry(t, nil)
	p := newProvider(t, d)
	p.engines[testHost].pull = pullMissing
	spec := specOf(testInstance)
	spec.Image = host + "/remote:v1"
	if m := launch(t, p, spec); m.State != providers.MachineRunning {
		t.Errorf("%+v", m)
	}
	spec = specOf("i-0000000000000000b")
	spec.Image = host + "/missing:v1"
	_, err := p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.Failed, "missing:v1")
}

func TestRegistriesGetTheirCredentials(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	host := d.registry(t, func(w http.ResponseWriter, r *http.Request) bool {
		user, password, _ := r.BasicAuth()
		if user == "as" && password == "a:secret" {
			return true
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="images"`)
		w.WriteHeader(http.StatusUnauthorized)
		return false
	})
	p := newProvider(t, d)
	p.engines[testHost].pull = pullMissing
	spec := specOf(testInstance)
	spec.Image = host + "/remote:v1"
	_, err := p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.Failed, host)
	t.Setenv("REGISTRY", "as:a:secret")
	p.engines[testHost].registries = map[string]secret.Source{host: {Env: "REGISTRY"}}
	if _, err := p.Ensure(t.Context(), fence(1), spec); err != nil {
		t.Error(err)
	}
}

func TestALaunchContinuesWhenTheImageIsThere(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	slow := make(chan struct{})
	host := d.registry(t, func(http.ResponseWriter, *http.Request) bool {
		<-slow
		return true
	})
	p := newProvider(t, d)
	p.engines[testHost].pull = pullMissing
	spec := specOf(testInstance)
	spec.Image = host + "/remote:v1"
	prepared := make(chan error, 1)
	go func() { prepared <- p.Prepare(t.Context(), testHost, spec) }()
	hasty, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	_, err := p.Ensure(hasty, fence(1), spec)
	contracttest.WantError(t, err, providers.Throttled, "still being pulled")
	close(slow)
	if err := <-prepared; err != nil {
		t.Fatal(err)
	}
	p.engines[testHost].pull = pullNever
	if _, err := p.Ensure(t.Context(), fence(1), spec); err != nil {
		t.Error(err)
	}
	spec.Image = "no-such-image"
	contracttest.WantError(t, p.Prepare(t.Context(), testHost, spec), providers.Failed, testHost, "no-such-image")
}

// registry serves the image of the tests as "remote:v1", in the engine's network, and returns its address. It responds
// to requests that admit accepts.
func (d *daemon) registry(t *testing.T, admit func(http.ResponseWriter, *http.Request) bool) string {
	t.Helper()
	return d.movingRegistry(t, admit, new(atomic.Int32))
}

// movingRegistry is registry with three images, which differ in the label "release". The tag is that of the release.
func (d *daemon) movingRegistry(t *testing.T, admit func(http.ResponseWriter, *http.Request) bool, release *atomic.Int32) string {
	t.Helper()
	layer, err := dockertest.Archive(d.Path("machine"))
	if err != nil {
		t.Fatal(err)
	}
	blobs := map[string][]byte{}
	add := func(content []byte) string {
		digest := fmt.Sprintf("sha256:%x", sha256.Sum256(content))
		blobs[digest] = content
		return digest
	}
	diff := add(layer)
	const docker = "application/vnd.docker."
	var digests [3]string
	for n := range digests {
		config := fmt.Appendf(nil, `{"architecture": %q, "os": "linux", "config": {"Labels": {"release": "%d"}},
			"rootfs": {"type": "layers", "diff_ids": [%q]}}`, runtime.GOARCH, n, diff)
		digests[n] = add(fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q,
			"config": {"mediaType": %q, "size": %d, "digest": %q},
			"layers": [{"mediaType": %q, "size": %d, "digest": %q}]}`, docker+"distribution.manifest.v2+json",
			docker+"container.image.v1+json", len(config), add(config), docker+"image.rootfs.diff.tar", len(layer), diff))
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if admit != nil && !admit(w, r) {
			return
		}
		name := r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:]
		if strings.HasPrefix(r.URL.Path, "/v2/remote/manifests/") {
			if !strings.HasPrefix(name, "sha256:") {
				name = digests[release.Load()]
			}
			w.Header().Set("Content-Type", docker+"distribution.manifest.v2+json")
			w.Header().Set("Docker-Content-Digest", name)
		}
		if content := blobs[name]; content != nil {
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
		} else if r.URL.Path != "/v2/" {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}`)
		}
	})}
	listener := d.listen(t)
	go func() { _ = server.Serve(listener) }() // until the test closes it
	t.Cleanup(func() { _ = server.Close() })
	return listener.Addr().String()
}

// listen listens on a port of the engine's network.
func (d *daemon) listen(t *testing.T) net.Listener {
	t.Helper()
	type result struct {
		net.Listener
		err error
	}
	results := make(chan result)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine, because it is never unlocked
		err := unix.Setns(int(d.Network.Fd()), unix.CLONE_NEWNET)
		if err == nil {
			err = exec.Command("ip", "link", "set", "lo", "up").Run() // for connections to the host's own address
		}
		if err != nil {
			results <- result{nil, err}
			return
		}
		l, err := net.Listen("tcp", "198.18.0.1:0")
		results <- result{l, err}
	}()
	r := <-results
	if r.err != nil {
		t.Fatal(r.err)
	}
	return r.Listener
}

func TestEnginesAreReachedWithMutualTLS(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	files := newCertificates(t)
	authority := x509.NewCertPool()
	if content, err := os.ReadFile(files.CAFile); err != nil || !authority.AppendCertsFromPEM(content) {
		t.Fatal("no certificate: ", err)
	}
	server := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: "engine"}) },
		Transport: &http.Transport{Dial: func(string, string) (net.Conn, error) {
			return net.Dial("unix", d.Path("socket"))
		}},
	})
	pair, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: authority, ClientAuth: tls.RequireAndVerifyClientCert,
	}
	server.StartTLS()
	t.Cleanup(server.Close)

	open := func(files secret.ClientFiles) (providers.Compute, error) {
		s := &Settings{Hosts: map[string]Host{
			testHost: {Zone: "a", Endpoint: "tcp://" + server.Listener.Addr().String(), TLS: files},
		}}
		s.SetDefaults()
		return s.Open(providers.Dependencies{})
	}
	p, err := open(files)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.List(t.Context(), testHost, "test"); err != nil {
		t.Error(err)
	}
	wantExec(t, p.(*Provider))
	others := newCertificates(t)
	others.CAFile = files.CAFile
	if p, err = open(others); err != nil {
		t.Fatal(err)
	}
	if _, err = p.List(t.Context(), testHost, "test"); err == nil {
		t.Error("the engine accepts a certificate of another authority")
	}
	for to, from := range map[string]string{others.CertFile: files.CertFile, others.KeyFile: files.KeyFile} {
		content, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, err := p.List(t.Context(), testHost, "test"); err != nil {
		t.Errorf("after a renewal: %v", err)
	}
	files.CAFile = "missing.pem"
	if _, err = open(files); err == nil {
		t.Error("opened without the authority's certificate")
	}
}

// newCertificates makes one certificate for the authority, the engine and the nodes.
func newCertificates(t *testing.T) secret.ClientFiles {
	t.Helper()
	cert, key := contracttest.Certificate(t)
	return secret.ClientFiles{CAFile: cert, CertFile: cert, KeyFile: key}
}

// Whatever a test asks an engine to pull, it cannot reach a public registry.
func TestTheEngineOfTestsHasNoRouteToOtherHosts(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	list := exec.Command("nsenter", "--net=/proc/self/fd/3", "sh", "-ec", "ip -4 route; ip -6 route show default")
	list.ExtraFiles = []*os.File{d.Network}
	routes, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, routes)
	}
	for route := range strings.Lines(string(routes)) {
		if !strings.HasPrefix(route, "198.18.0.0/16 dev ") {
			t.Errorf("the engine has the route %s", route)
		}
	}
}
