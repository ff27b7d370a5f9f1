// Package containers_test runs an application on two Docker hosts with default networking, behind the built-in balancer
// of three nodes. Each test has a process and a network of its own.
package containers_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

func TestMain(m *testing.M) {
	os.Exit(hosttest.RunApart(m, TestABackupSaysWhatIsWrongWithTheRepository))
}

// providers have the addresses of the hosts in comments, until publishPorts.
const providers = `
providers:
  compute:
    containers:
      type: docker
      attach: {labels: [team=shop]}
      hosts:
        h1:
          zone: a
          endpoint: %s
          # address: %s
        h2:
          zone: b
          endpoint: %s
          # address: %s
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz, interval: 500ms}}
  access-list:
    files: {type: file, directory: {{.Shared}}/access}
`

// database is where the containers find what serveDatabase serves.
const database = "198.19.1.1:5432"

type world struct {
	*testing.T
	*nodes.Cluster
	bin   string
	hosts map[string]*dockertest.Host
	// release is the directory with the programs of the release that the nodes run. Empty: they run those of this tree.
	release string
}

// program returns the file of asserver or asctl in the version of the nodes.
func (w *world) program(name string) string {
	if w.release == "" {
		return binaries.Path(w, name)
	}
	return filepath.Join(w.release, name)
}

// start runs the hosts with the image app, and a cluster with the providers and the database.
func start(t *testing.T) *world {
	w := startHosts(t, "./testdata/app", `HEALTHCHECK --interval=2s --retries=1 CMD ["/app", "check"]`)
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	w.startCluster(fmt.Sprintf(providers, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.serveDatabase()
	return w
}

// startHosts runs h1 and h2. Their image app has the program built from source, and the Dockerfile instructions.
func startHosts(t *testing.T, source string, instructions ...string) *world {
	for program, debian := range map[string]string{"dockerd": "docker.io", "iptables": "iptables", "ip": "iproute2", "tini": "tini"} {
		contracttest.NeedProgram(t, program, debian)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers need root")
	}
	w := &world{T: t, bin: t.TempDir(), hosts: map[string]*dockertest.Host{}}
	w.run(exec.Command("ip", "link", "set", "lo", "up"))
	w.run(exec.Command("env", "CGO_ENABLED=0", "go", "build", "-o", w.bin+"/app", source))
	w.startHost(1, instructions)
	w.startHost(2, instructions)
	return w
}

func (w *world) startCluster(providers string) {
	var err error
	w.Cluster, err = nodes.New(nodes.Options{Binary: w.program("asserver"), Dir: w.TempDir(), Providers: providers})
	w.must(err)
	w.Cleanup(func() {
		if w.Failed() {
			log, _ := os.ReadFile(w.Nodes[0].LogFile()) // for the message only
			w.Logf("the log of n1:\n%s", log)
		}
		w.Stop()
	})
	w.startNodes()
}

func (w *world) startHost(number int, instructions []string) {
	h, err := dockertest.StartHost(w.Context(), number, "--insecure-registry", registryAddress)
	w.must(err)
	w.Cleanup(h.Close)
	w.hosts[fmt.Sprintf("h%d", number)] = h
	w.importImage(h, "app", instructions...)
}

// importImage gives the host an image with the program app.
func (w *world) importImage(h *dockertest.Host, image string, instructions ...string) {
	archive, err := dockertest.Archive(filepath.Join(w.bin, "app"))
	w.must(err)
	response, err := h.Client.ImageImport(w.Context(), client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}, image,
		client.ImageImportOptions{Changes: append([]string{`ENTRYPOINT ["/app"]`}, instructions...)})
	w.must(err)
	defer response.Close()
	_, err = io.Copy(io.Discard, response)
	w.must(err)
}

// startNodes starts the nodes that do not run.
func (w *world) startNodes() {
	w.must(w.Start())
	ready, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	w.must(w.WaitReady(ready))
}

// publishPorts gives each host its address, one node at a time.
func (w *world) publishPorts() {
	for _, n := range w.Nodes {
		text, err := os.ReadFile(n.ConfigFile())
		w.must(err)
		w.must(os.WriteFile(n.ConfigFile(), bytes.ReplaceAll(text, []byte("# address"), []byte("address")), 0o600))
		n.Stop()
		w.startNodes()
	}
}

// listed returns the addresses in the access list.
func (w *world) listed() (addresses []string) {
	text, _ := os.ReadFile(filepath.Join(w.Dir, "access", "db.txt")) // none before the first write
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 0 && net.ParseIP(fields[0]) != nil {
			addresses = append(addresses, fields[0])
		}
	}
	return addresses
}

// serveDatabase lets in the addresses of the access list.
func (w *world) serveDatabase() {
	listener, err := net.Listen("tcp", database)
	w.must(err)
	w.Cleanup(func() { _ = listener.Close() })
	go func() {
		_ = http.Serve(listener, http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
			if ip, _, _ := net.SplitHostPort(r.RemoteAddr); !slices.Contains(w.listed(), ip) {
				w.Errorf("%s connects to the database, which lets in %v", ip, w.listed())
				response.WriteHeader(http.StatusForbidden)
			}
		}))
	}()
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) run(c *exec.Cmd) {
	w.Helper()
	if out, err := c.CombinedOutput(); err != nil {
		w.Fatalf("%s: %v\n%s", c, err, out)
	}
}

func (w *world) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, w.program("asctl"),
		append([]string{"--addr", strings.Join(w.GRPCAddresses(), ",")}, args...)...).CombinedOutput()
	return string(out), err
}

func (w *world) asctl(args ...string) string {
	w.Helper()
	out, err := w.try(args...)
	if err != nil {
		w.Fatalf("asctl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (w *world) eventually(what string, check func() error) {
	w.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			w.Fatalf("%s: %v", what, err)
		}
	}
}

// awaitOutput waits until a command of asctl prints the text, whatever its exit status.
func (w *world) awaitOutput(text string, args ...string) {
	w.Helper()
	w.eventually("asctl "+strings.Join(args, " ")+" prints "+text, func() error {
		if out, _ := w.try(args...); !strings.Contains(out, text) {
			return errors.New(out)
		}
		return nil
	})
}

type instance struct {
	Name, State, Health, Host, MachineID string
	Addresses                            []string
	Endpoints                            []struct{ Address string }
}

func (i instance) id() string { return filepath.Base(i.Name) }

// serving waits until the group has that many instances, all in service.
func (w *world) serving(group string, want int) []instance {
	w.Helper()
	var list struct{ Instances []instance }
	w.eventually(fmt.Sprintf("%s has %d instances in service", group, want), func() error {
		list.Instances = nil
		err := json.Unmarshal([]byte(w.asctl("instance", "list", group, "-o", "json")), &list)
		if len(list.Instances) != want ||
			slices.ContainsFunc(list.Instances, func(i instance) bool { return i.State != "IN_SERVICE" || i.Health == "UNHEALTHY" }) {
			err = errors.Join(err, fmt.Errorf("%+v", list.Instances))
		}
		return err
	})
	return list.Instances
}

var browser = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// get returns the body of a response with status 200.
func get(address, path string) (string, error) { return fetch(browser, "http://"+address+path) }

func fetch(c *http.Client, url string) (string, error) {
	response, err := c.Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, body)
	}
	return string(body), err
}

// awaitAnswers waits until exactly these instances answer requests to each node.
func (w *world) awaitAnswers(instances ...instance) {
	w.Helper()
	var want []string
	for _, i := range instances {
		want = append(want, i.id())
	}
	slices.Sort(want)
	for _, n := range w.Nodes {
		w.eventually(fmt.Sprintf("%v answer at %s", want, n.ID), func() error {
			var got []string
			for range 24 {
				id, err := get(n.Balancer, "/")
				if err != nil {
					return err
				}
				got = append(got, id)
			}
			if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
				return fmt.Errorf("%v answer", got)
			}
			return nil
		})
	}
}

// underLoad fails the test if a request to the node fails while the function runs.
func (w *world) underLoad(n *nodes.Node, during func()) {
	w.whileRequesting(func() (string, error) { return get(n.Balancer, "/") }, during)
}

// whileRequesting repeats a request while the function runs, and fails the test if one fails.
func (w *world) whileRequesting(request func() (string, error), during func()) {
	ctx, stop := context.WithCancel(w.Context())
	var client sync.WaitGroup
	defer client.Wait()
	defer stop()
	client.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			if _, err := request(); err != nil {
				w.Errorf("a request failed: %v", err)
			}
		}
	})
	during()
}
