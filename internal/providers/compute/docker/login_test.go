package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

const registryPassword = "plant:ed pä$$"

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// privateRegistry runs docker-registry for the user "as", and returns its address in the engine's network.
func (d *daemon) privateRegistry(t *testing.T) string {
	t.Helper()
	contracttest.NeedProgram(t, "docker-registry", "docker-registry")
	dir, socket := t.TempDir(), d.Path("registry")
	const users = "as:$2b$04$cO9GY69Kj6BZlojP4cT5DOAlcPDmj8VQXcE5n64OYlP0oqYH0ba5C" // bcrypt of registryPassword
	succeed(t, os.WriteFile(filepath.Join(dir, "users"), []byte(users), 0o600))
	succeed(t, os.WriteFile(filepath.Join(dir, "config"), fmt.Appendf(nil, `{version: 0.1, storage: {inmemory: {}},
  http: {net: unix, addr: %q}, auth: {htpasswd: {realm: images, path: users}}}`, socket), 0o600))
	program := exec.CommandContext(t.Context(), "docker-registry", "serve", "config")
	program.Dir = dir
	succeed(t, program.Start())
	t.Cleanup(func() { _ = program.Wait() })
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "registry"})
	proxy.Transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		for { // until the registry listens
			conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
			if err == nil || providers.Pause(t.Context(), 20*time.Millisecond) != nil {
				return conn, err
			}
		}
	}}
	server, listener := &http.Server{Handler: proxy, ReadHeaderTimeout: time.Minute}, d.listen(t)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return listener.Addr().String()
}

func TestAPullSecretOpensAPrivateRegistry(t *testing.T) {
	tier.Real(t)
	d, ctx := sharedDaemon(t), t.Context()
	host := d.privateRegistry(t)
	r := &remoteImage{daemon: d, name: host + "/shop:1"}
	// The shared image stays one that was never pulled, as other tests need it.
	succeed(t, dockertest.LoadAs(ctx, d.Client, d.Path("machine"), r.name, runtime.GOARCH))
	owner, err := newLogin(host, "as:"+registryPassword, "")
	succeed(t, err)
	push, err := d.Client.ImagePush(ctx, r.name, client.ImagePushOptions{RegistryAuth: owner.header})
	succeed(t, err)
	succeed(t, push.Wait(ctx))
	_, err = d.Client.ImageRemove(ctx, r.name, client.ImageRemoveOptions{})
	succeed(t, err)
	with := func(version, value string) providers.MachineSpec {
		spec := r.spec(version)
		spec.PullSecret = &providers.Secret{Name: "namespaces/a/secrets/login", Value: value}
		return spec
	}

	p := r.leader(t, pullMissing)
	_, err = p.Ensure(ctx, fence(1), r.spec("a@1"))
	contracttest.WantError(t, err, providers.Failed, "set imagePullSecret", "registries")
	_, err = p.Ensure(ctx, fence(1), with("a@1", "token"))
	contracttest.WantError(t, err, providers.InvalidConfiguration, "secret login must be USER:PASSWORD")
	t.Setenv("REGISTRY", "as:outdated")
	p.engines[testHost].registries = map[string]secret.Source{host: {Env: "REGISTRY"}}
	_, err = p.Ensure(ctx, fence(1), r.spec("a@1"))
	contracttest.WantError(t, err, providers.Failed, "check registries", "imagePullSecret")

	var other sync.WaitGroup // another namespace pulls at the same time
	var rejected error
	wrong := with("b@1", "as:wrong")
	other.Go(func() { rejected = p.Prepare(ctx, testHost, wrong) })
	m, err := p.Ensure(ctx, fence(1), with("a@1", "as:"+registryPassword+"\r\n"))
	other.Wait()
	succeed(t, err)
	contracttest.WantError(t, rejected, providers.Failed, "imagePullSecret login", "registries")
	found, err := d.Client.ContainerInspect(ctx, m.ID, client.ContainerInspectOptions{})
	succeed(t, err)
	if text, _ := json.Marshal(found.Container); strings.Contains(string(text), "plant:ed") {
		t.Errorf("the container has the password: %s", text)
	}
}

func TestARegistryThatQuotesThePasswordDoesNotRevealIt(t *testing.T) {
	l, err := newLogin("r.test", "as:"+registryPassword, "advice")
	succeed(t, err)
	if got := l.explain(fmt.Errorf("unauthorized: %s", registryPassword)); got != "denied (advice): unauthorized: ***" {
		t.Error(got)
	}
}
