package vms_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
)

// world is a node with hosts whose guests boot.
type world struct {
	*testing.T
	*nodes.Node
	hosts []*libvirttest.Host
}

const providers = `
providers:
  compute:
    vms:
      type: libvirt
      hosts:
        v1: {zone: a, uri: "%s", addresses: {pool: 198.18.1.252/31, gateway: 198.18.1.1/24}}
        v2: {zone: b, uri: "%s"}
      network: {libvirt: asnet}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz, interval: 500ms, timeout: 2s}}
`

// start starts the hosts and a node.
func start(t *testing.T) *world {
	t.Helper()
	libvirttest.NeedGuests(t)
	w := &world{T: t}
	w.run("ip", "link", "set", "lo", "up")
	w.hosts = []*libvirttest.Host{w.startHost(1), w.startHost(2)}
	c, err := nodes.New(nodes.Options{
		Binary: binaries.Path(t, "asserver"), Dir: t.TempDir(), Size: 1,
		Providers: fmt.Sprintf(providers, w.hosts[0].URI("qemu", "/system"), w.hosts[1].URI("qemu", "/system")),
	})
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	w.Node = c.Nodes[0]
	t.Cleanup(func() {
		c.Stop()
		if log, err := os.ReadFile(w.LogFile()); err == nil && t.Failed() {
			t.Logf("log of the node:\n%s", log)
		}
	})
	ready, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.WaitReady(ready); err != nil {
		t.Fatal(err)
	}
	return w
}

// startHost starts a host with an image, and a network behind it.
func (w *world) startHost(number int) *libvirttest.Host {
	w.Helper()
	h, err := libvirttest.Start()
	if err == nil {
		w.Cleanup(h.Close)
		err = h.Route(number)
	}
	if err == nil {
		err = h.AddNetwork(number)
	}
	if err == nil {
		err = h.AddGuestImage()
	}
	if err != nil {
		w.Fatal(err)
	}
	return h
}

func (w *world) run(name string, args ...string) string {
	w.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		w.Fatalf("%s %s: %v: %s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

func (w *world) asctl(args ...string) string {
	w.Helper()
	return w.run(binaries.Path(w, "asctl"), append([]string{"--addr", w.GRPC}, args...)...)
}

// instance is an instance as the API shows it.
type instance struct {
	Name      string
	Host      string
	State     string
	Addresses []string
}

// id returns the last part of the name.
func (i instance) id() string { return path.Base(i.Name) }

func (w *world) instances() []instance {
	w.Helper()
	var list struct{ Instances []instance }
	if err := w.Get(w.Context(), "/v1/namespaces/default/groups/web/instances", &list); err != nil {
		w.Fatal(err)
	}
	return list.Instances
}

// eventually waits until the condition holds.
func (w *world) eventually(what string, patience time.Duration, condition func() bool) {
	w.Helper()
	began := time.Now()
	for !condition() {
		if time.Since(began) > patience {
			w.showConsoles()
			w.Fatalf("not after %s: %s; instances: %+v", patience, what, w.instances())
		}
		time.Sleep(100 * time.Millisecond)
	}
	w.Logf("%s: after %s", what, time.Since(began).Round(100*time.Millisecond))
}

// showConsoles logs what the guests have written.
func (w *world) showConsoles() {
	for _, h := range w.hosts {
		out, _ := h.Command("sh", "-c", "tail -n 20 "+libvirttest.PoolDirectory+"/*.log").CombinedOutput() // for a person
		w.Logf("consoles:\n%s", out)
	}
}

// inService returns the instances that serve.
func (w *world) inService() (serving []instance) {
	w.Helper()
	for _, i := range w.instances() {
		if i.State == "IN_SERVICE" {
			serving = append(serving, i)
		}
	}
	return serving
}

// fetch returns a file that a guest serves, or an error as text.
func fetch(address, path string) string {
	client := http.Client{Timeout: 5 * time.Second}
	response, err := client.Get("http://" + address + path)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}
