package containers_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

// httpsPool continues deploytest.Balancer. Its argument is the directory of shopFiles.
const httpsPool = `        web:
          listen: '127.0.1.1{{slice .Balancer (len "127.0.0.1")}}'
          mode: http
          tls: {certificates: [{cert-file: %[1]s/apps.pem, key-file: %[1]s/apps-key.pem}]}
`

// shopFiles returns a directory with a master key, and a certificate for two applications.
func (w *world) shopFiles() string {
	files := w.TempDir()
	w.must(os.WriteFile(filepath.Join(files, "master-key"), []byte(rand.Text()+rand.Text()), 0o600))
	w.offline("tls", "init", "--dir", files, "--cluster", "web")
	w.offline("tls", "issue", "node", "apps", "--dir", files, "--host", "shop.test", "--host", "blog.test")
	return files
}

// site is an application as its users reach it.
type site struct {
	*world
	name  string
	roots *x509.CertPool
}

// runShop applies examples/shop.yaml with another image and host name, and then a copy of it for a second application.
func (w *world) runShop(files string) {
	authority, err := os.ReadFile(filepath.Join(files, "ca.pem"))
	w.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	for _, h := range w.hosts {
		w.importImage(h, "app:v1", "ENV VERSION=v1")
		w.importImage(h, "app:v2", "ENV VERSION=v2")
	}
	shop, blog := site{w, "shop", roots}, site{w, "blog", roots}

	shop.launch()
	if _, err := blog.get(w.Nodes[0]); err == nil || !strings.HasPrefix(err.Error(), "404") {
		w.Errorf("a host name without an application: %v, want 404", err)
	}
	w.whileRequesting(func() (string, error) { return shop.get(w.Nodes[0]) }, func() {
		blog.launch()
		w.asctl("group", "update", "shop", "--checkpoint-delay", "1s", "--bake-time", "1s")
		shop.apply("v2")
		shop.awaitVersion("v2", 2)

		// Two busy containers would need all the CPU of a test machine, so the rule gets a target that these requests exceed.
		w.asctl("group", "update", "shop", "--max", "3")
		w.asctl("rule", "update", "shop/cpu", "--target", "0.1", "--period", "2s")
		shop.awaitVersion("v2", 3)
	})
	if activities := w.asctl("activity", "list", "shop", "-o", "yaml"); !strings.Contains(activities, "cpu") {
		w.Errorf("no activity names the rule:\n%s", activities)
	}
	blog.awaitVersion("v1", 2)
	for _, s := range []site{shop, blog} {
		w.asctl("group", "delete", s.name, "--force", "--yes", "--wait")
	}
}

// launch sets the secret and applies the first version, which must then run on both hosts, with the secret.
func (s site) launch() {
	password, file := rand.Text(), filepath.Join(s.TempDir(), "password")
	s.must(os.WriteFile(file, []byte(password), 0o600))
	s.asctl("secret", "set", s.name+"-db", "--from-file", file)
	s.apply("v1")
	instances := s.awaitVersion("v1", 2)
	if instances[0].Host == instances[1].Host {
		s.Errorf("%s runs on one host: %+v", s.name, instances)
	}
	for _, i := range instances {
		found, err := s.hosts[i.Host].Client.ContainerInspect(s.Context(), i.MachineID, client.ContainerInspectOptions{})
		s.must(err)
		if c := found.Container; !slices.Contains(c.Config.Env, "DB_PASSWORD="+password) || c.HostConfig.Memory != 512<<20 {
			s.Errorf("%s has %d bytes of memory and the environment %q", i.Name, c.HostConfig.Memory, c.Config.Env)
		}
	}
}

func (s site) apply(version string) {
	text := strings.NewReplacer("registry.example.com/shop:2", "app:"+version, "shop.example.com", s.name+".test", "shop", s.name).
		Replace(s.offline("example", "shop"))
	text = strings.Replace(text, "  cpuMillis: 500\n", "", 1) // all must fit on any computer
	file := filepath.Join(s.TempDir(), "app.yaml")
	s.must(os.WriteFile(file, []byte(text), 0o600))
	s.asctl("apply", "-f", file, "--wait")
}

// get requests https://NAME.test/ at the node.
func (s site) get(n *nodes.Node) (string, error) {
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: s.roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, strings.Replace(n.Balancer, "127.0.0.1", "127.0.1.1", 1))
		},
	}
	return fetch(&http.Client{Timeout: browser.Timeout, Transport: transport}, "https://"+s.name+".test/")
}

// awaitVersion waits until the group has that many instances, and exactly these respond at each node, with the version.
func (s site) awaitVersion(version string, count int) []instance {
	s.Helper()
	instances, want := s.serving(s.name, count), map[string]bool{}
	for _, i := range instances {
		want[i.id()+" "+version+"\n"] = true
	}
	for _, n := range s.Nodes {
		s.eventually(fmt.Sprintf("%v respond at %s", want, n.ID), func() error {
			got := map[string]bool{}
			for range 8 * count {
				body, err := s.get(n)
				if err != nil {
					return err
				}
				got[body] = true
			}
			if !maps.Equal(got, want) {
				return fmt.Errorf("%v respond", got)
			}
			return nil
		})
	}
	return instances
}

// offline runs a command of asctl that needs no server, and returns its standard output.
func (w *world) offline(args ...string) string {
	w.Helper()
	var problems strings.Builder
	c := exec.Command(binaries.Path(w, "asctl"), args...)
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		w.Fatalf("%s: %v\n%s", c, err, &problems)
	}
	return string(out)
}
