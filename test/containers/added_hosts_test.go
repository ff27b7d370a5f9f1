package containers_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const withoutHosts = `
providers:
  compute:
    containers: {type: docker}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz, interval: 500ms}}
`

// sshWorld has hosts with sshd, and a cluster that does not know them yet.
type sshWorld struct {
	*world
	line string            // for authorized_keys
	keys map[string]string // by host
}

func startSSH(t *testing.T) *sshWorld { return startSSHWith(t, withoutHosts) }

func startSSHWith(t *testing.T, providers string) *sshWorld {
	contracttest.NeedProgram(t, "sshd", "openssh-server")
	w := &sshWorld{world: startHosts(t, "./testdata/app"), keys: map[string]string{}}
	w.startCluster(providers)
	w.line = w.asctl("host", "ssh-key")
	w.serveSSH("h1", 22)
	w.serveSSH("h2", 22)
	w.asctl("configuration", "create", "shop", "--provider", "containers", "--image", "app", "--port", "8080")
	w.asctl("group", "create", "shop", "--configuration", "shop", "--max", "4", "--desired", "2", "--balancer", "edge/web")
	return w
}

func (w *sshWorld) serveSSH(host string, port int, options ...string) {
	key, err := w.hosts[host].ServeSSH(port, w.line, options...)
	w.must(err)
	w.keys[host] = key
}

// rest fails the test unless the response has the text.
func (w *sshWorld) rest(method, path, body, want string) {
	w.Helper()
	request, err := http.NewRequestWithContext(w.Context(), method, "http://"+w.Nodes[0].HTTP+path, strings.NewReader(body))
	w.must(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := browser.Do(request)
	w.must(err)
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	if w.must(err); !strings.Contains(string(got), want) {
		w.Fatalf("%s %s %s: no %q in %s", method, path, body, want, got)
	}
}

// create calls CreateHost. The id may be followed by other parameters.
func (w *sshWorld) create(id, address, ssh, key, want string) {
	w.Helper()
	w.rest(http.MethodPost, "/v1/hosts/containers?allowPublicAddress=true&hostId="+id,
		fmt.Sprintf(`{"address": %q, "ssh": {"address": %q, "user": "root", "hostKey": %q}}`, address, ssh, key), want)
}

func (w *sshWorld) add(host, parameters string) {
	w.Helper()
	w.create(host+parameters, "", w.hosts[host].Address+":22", w.keys[host], "READY")
}

func (w *sshWorld) servesOn(host string) {
	w.Helper()
	w.eventually("all instances are on "+host, func() error {
		if all := w.serving("shop", 2); all[0].Host != host || all[1].Host != host {
			return fmt.Errorf("%+v", all)
		}
		return nil
	})
	w.awaitAnswers(w.serving("shop", 2)...)
}

func TestAnAddedHostRunsContainersAndLeaves(t *testing.T) {
	tier.Soak(t, "containers")
	w := startSSH(t)
	w.rest(http.MethodPost, "/v1/hosts:ensureSshKey", "{}", strings.Fields(w.line)[2])
	w.awaitOutput("NO_CAPACITY", "group", "describe", "shop")
	w.refusalsLeaveNothing()
	w.add("h1", "&requestId=once")
	w.add("h1", "&requestId=once")
	w.create("twin", "198.19.1.3", "198.19.1.2:22", w.keys["h1"], "is already host containers/h1")
	w.servesOn("h1")
	w.awaitOutput("public address 198.19.1.2", "doctor")
	w.awaitOutput("root@198.19.1.2:22", "host", "describe", "containers/h1")
	first := w.serving("shop", 2)[0].id()
	for _, n := range w.Nodes {
		_, err := get(n.HTTP, "/v1/namespaces/default/groups/shop/instances/"+first+":logs")
		w.must(err)
	}

	w.rest(http.MethodDelete, "/v1/hosts/containers/h1", "", "it is being removed")
	w.killLeader()
	w.awaitOutput("REMOVING", "host", "list")
	w.awaitAnswers(w.serving("shop", 2)...)
	w.underLoad(w.Nodes[0], func() {
		w.add("h2", "")
		w.awaitOutput("does not exist", "host", "get", "containers/h1")
	})
	w.servesOn("h2")
	w.eventually("all nodes log out", func() error {
		open, err := w.hosts["h1"].Command("ss", "-Ht", "state", "established", "sport = 22").Output()
		if len(open) > 0 {
			return errors.New(string(open))
		}
		return err
	})
}

func (w *sshWorld) refusalsLeaveNothing() {
	w.serveSSH("h1", 30, "AllowTcpForwarding no")
	w.create("h1", "", "198.19.1.2:30", w.keys["h1"], "AllowTcpForwarding")
	w.create("h1", "", "198.19.1.2:23", w.keys["h1"], "cannot use host h1: ssh root@198.19.1.2:23: the port is closed")
	w.create("h1", "", "198.19.1.2:22", w.keys["h2"], "another host key")
	w.add("h1", "&validateOnly=true")
	volumes, err := w.hosts["h1"].Client.VolumeList(w.Context(), client.VolumeListOptions{})
	w.must(err)
	if hosts := w.asctl("host", "list"); strings.Contains(hosts, "h1") || len(volumes.Items) > 0 {
		w.Fatalf("left behind: %s%v", hosts, volumes.Items)
	}
}

func TestAddedHostsSurviveLossAndRestores(t *testing.T) {
	tier.Soak(t, "containers")
	w := startSSH(t)
	w.add("h1", "")
	w.servesOn("h1")
	w.reinstallNeedsReplace()

	backup := filepath.Join(t.TempDir(), "backup")
	w.asctl("snapshot", "save", backup)
	w.add("h2", "")
	w.asctl("host", "remove", "containers/h1", "--wait")
	w.asctl("snapshot", "restore", backup, "--yes")
	w.asctl("cluster", "confirm-restore", "--adopt", "--yes")
	w.servesOn("h2")
	w.awaitOutput("does not exist", "host", "get", "containers/h1")

	w.takeOverReachesTheHosts(backup + "2")
	w.hosts["h2"].PowerOff()
	w.awaitOutput("UNREACHABLE", "host", "list")
	w.awaitOutput("--fenced", "host", "remove", "containers/h2")
	w.asctl("host", "lost", "containers/h2", "--fenced")
	w.asctl("host", "remove", "containers/h2", "--wait")
	w.awaitOutput("NO_CAPACITY", "group", "describe", "shop")
	w.asctl("group", "delete", "shop", "--force", "--yes", "--wait")
}

func (w *sshWorld) reinstallNeedsReplace() {
	old := w.serving("shop", 2)
	w.run(w.hosts["h1"].Command("iptables", "-I", "INPUT", "-p", "tcp", "--dport", "22", "-j", "DROP"))
	cut := time.Now()
	w.awaitOutput("UNREACHABLE", "host", "list")
	w.Logf("a dead connection was noticed after %s", time.Since(cut))
	w.run(w.hosts["h1"].Command("ip", "link", "delete", "eth0"))
	w.hosts["h1"].Close()
	w.startHost(1, nil)
	w.serveSSH("h1", 22)
	w.awaitOutput("another host key", "host", "describe", "containers/h1")
	w.add("h1", "&replace=true")
	for _, i := range old {
		w.awaitOutput("TERMINATED", "instance", "get", "shop/"+i.id())
	}
	w.servesOn("h1")
}

func (w *sshWorld) takeOverReachesTheHosts(backup string) {
	before := w.serving("shop", 2)
	w.asctl("snapshot", "save", backup)
	master, err := os.ReadFile(nodes.MasterKeyFile(w.Dir))
	w.must(err)
	w.Stop()
	w.startCluster(withoutHosts)
	w.Stop()
	w.must(os.WriteFile(nodes.MasterKeyFile(w.Dir), master, 0o600))
	w.startNodes()
	authorized := w.hosts["h2"].Path("authorized_keys")
	w.must(os.WriteFile(authorized, []byte(w.asctl("host", "ssh-key")), 0o600))
	w.create("renamed", "", "198.19.2.2:22", w.keys["h2"], "READY")
	w.must(os.WriteFile(authorized, []byte(w.line), 0o600))
	w.asctl("snapshot", "restore", backup, "--take-over", "--yes")
	w.asctl("cluster", "confirm-restore", "--adopt", "--yes")
	w.awaitOutput(w.line, "host", "ssh-key")
	w.awaitOutput("does not exist", "host", "get", "containers/renamed")
	w.asctl("instance", "logs", "shop/"+before[0].id())
}
