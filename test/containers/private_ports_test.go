package containers_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const (
	lastWithOpenPorts = "fcc41308902cf405c1f378c48125796152515e03"
	privateSetting    = "private-ports: {allow: [198.19.4.0/24]}"
	// privateProviders has a TCP pool whose port lies in the closed range.
	privateProviders = `
providers:
  compute:
    containers:
      type: docker
      %s
      hosts:
        h1: {zone: a, endpoint: %q, address: 198.19.1.2}
        h2: {zone: b, endpoint: %q, address: 198.19.2.2}
  balancer:
    edge:
      type: builtin
      pools:
        web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz, interval: 500ms}}
        cache: {listen: "198.19.{{slice .ID 1}}.1:40000", mode: tcp}
`
	// redisProject has a Redis without a password in one zone, and a client in both. It takes the group's further keys.
	redisProject = `
kind: Configuration
metadata: {name: redis}
spec: {provider: containers, image: cache, command: [redis-server, --save, "", --protected-mode, "no"], ports: [6379]}
---
kind: Group
metadata: {name: redis}
spec: {minSize: 1, maxSize: 1, configuration: redis, %s}
---
kind: Configuration
metadata: {name: client}
spec: {provider: containers, image: cache, command: [sleep, "10000"], stopTimeout: 1s}
---
kind: Group
metadata: {name: client}
spec: {minSize: 2, maxSize: 2, configuration: client, zones: [{zone: a}, {zone: b}]}
`
	queueSource = `---
kind: MetricSource
metadata: {name: queue}
spec: {redis: {url: "redis://redis:6379"}}
`
)

// portsWorld has the namespace default, whose Redis is on h1 and has a name, and staging, whose Redis is on h2 and has none.
type portsWorld struct {
	*world
	stranger, allowed *hosttest.Host // further machines of the network
}

func needPortPrograms(t *testing.T) {
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	contracttest.NeedProgram(t, "nft", "nftables")
	contracttest.NeedProgram(t, "busybox", "busybox-static")
}

func startPortHosts(t *testing.T) portsWorld {
	needPortPrograms(t)
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	w := portsWorld{world: startHosts(t, "./testdata/app")}
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
		w.must(dockertest.ImportRestic(w.Context(), h.Client, "cache", "/usr/bin/redis-server", "/usr/bin/redis-cli"))
	}
	w.stranger = w.startMachine(3)
	w.allowed = w.startMachine(4)
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)) // in the test's own network
	return w
}

func (w portsWorld) startMachine(number int) *hosttest.Host {
	h, err := hosttest.Start("")
	w.must(err)
	w.Cleanup(h.Close)
	w.must(h.Route(number))
	return h
}

func (w portsWorld) startProjects(setting string) {
	w.startCluster(fmt.Sprintf(privateProviders, setting, w.hosts["h1"].Endpoint(), w.hosts["h2"].Endpoint()))
	w.awaitOutput("h2", "host", "list")
	w.asctl("namespace", "create", "staging")
	for namespace, text := range map[string]string{
		"default": fmt.Sprintf(redisProject, "zones: [{zone: a}], serviceNames: [redis]") + queueSource,
		"staging": fmt.Sprintf(redisProject, "zones: [{zone: b}]"),
	} {
		file := filepath.Join(w.TempDir(), "project.yaml")
		w.must(os.WriteFile(file, []byte(text), 0o600))
		w.asctl("apply", "-f", file, "-n", namespace)
	}
}

// running waits until the group has so many instances, all in service.
func (w portsWorld) running(namespace, group string, want int) []instance {
	w.Helper()
	return w.serving("namespaces/"+namespace+"/groups/"+group, want)
}

// source runs commands at one place of the network.
type source struct {
	name    string
	command func(args ...string) *exec.Cmd
}

func (w portsWorld) container(namespace string, i instance) source {
	return source{"a container of " + namespace + " on " + i.Host, func(args ...string) *exec.Cmd {
		return dockerOn(w.hosts[i.Host], append([]string{"exec", "as-" + i.id()}, args...)...)
	}}
}

func (w portsWorld) clients(namespace string) (all []source) {
	for _, i := range w.running(namespace, "client", 2) {
		all = append(all, w.container(namespace, i))
	}
	return all
}

func (s source) ping(address string) string {
	out, _ := s.command("timeout", "20", "redis-cli", "-u", "redis://"+address, "ping").CombinedOutput() // the output tells
	return string(out)
}

func (w portsWorld) wantPing(want, address string, sources ...source) {
	w.Helper()
	for _, s := range sources {
		if out := s.ping(address); !strings.Contains(out, want) {
			w.Errorf("%s gets %q from %s, want %q", s.name, out, address, want)
		}
	}
}

func (w portsWorld) awaitPing(want, address string, s source) {
	w.Helper()
	w.eventually(s.name+" gets "+want+" from "+address, func() error {
		if out := s.ping(address); !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}

const (
	pong    = "PONG"
	refused = "Connection refused"
)

// ownAddress returns that of the container, and gives the network a route to it.
func (w portsWorld) ownAddress(i instance) string {
	h := w.hosts[i.Host]
	out, err := dockerOn(h, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", "as-"+i.id()).Output()
	w.must(err)
	address := strings.TrimSpace(string(out))
	w.run(exec.Command("ip", "route", "replace", address, "via", h.Address))
	return address + ":6379"
}

func (w *world) awaitPrivateHosts(want int) {
	w.Helper()
	w.eventually(fmt.Sprint(want, " hosts have private ports"), func() error {
		var list struct{ Hosts []struct{ PrivatePorts bool } }
		w.must(json.Unmarshal([]byte(w.asctl("host", "list", "-o", "json")), &list))
		got := 0
		for _, h := range list.Hosts {
			if h.PrivatePorts {
				got++
			}
		}
		if got != want {
			out, _ := w.try("doctor") // it exits with a status for warnings
			return fmt.Errorf("%d have: %s", got, out)
		}
		return nil
	})
}

// table returns "" if the host has none.
func table(h *dockertest.Host) string {
	out, _ := h.Command("nft", "list", "table", "inet", "as_private_ports").Output()
	return string(out)
}

func (w *world) wantNoTraceOfPrivatePorts(h *dockertest.Host) {
	w.Helper()
	out, err := dockerOn(h, "ps", "-a", "--format", "{{.Names}}").Output()
	w.must(err)
	if table(h) != "" || strings.Contains(string(out), "as-private-ports") {
		w.Errorf("%s has the containers %s and %q", h.Address, out, table(h))
	}
}

func (w portsWorld) steps(steps ...func()) {
	for _, step := range steps {
		began := time.Now()
		step()
		w.Logf("the step took %s", time.Since(began).Round(time.Second))
	}
}

func TestARedisIsPrivateToItsNamespace(t *testing.T) {
	tier.Real(t, "containers")
	w := startPortHosts(t)
	w.startProjects(privateSetting)
	w.steps(w.othersAreRefused, w.ownClientsConnect)
	if tier.In("containers") {
		w.steps(w.poolsStayOpen, w.othersAreRefusedThroughADeploy, w.tableReturnsAfterAReboot, w.tableReturnsWithoutALeader)
	}
}

func (w portsWorld) othersAreRefused() {
	stranger := source{"another machine", w.stranger.Command}
	for owner, other := range map[string]string{"default": "staging", "staging": "default"} {
		redis := w.running(owner, "redis", 1)[0]
		others := append(w.clients(other), stranger)
		w.wantPing(refused, redis.Endpoints[0].Address, append(w.clients(owner), others...)...)
		w.wantPing(refused, w.ownAddress(redis), others...)
	}
	client := w.clients("staging")[0]
	for want, forgery := range map[string][]string{
		"Operation not permitted": {"ip", "address", "add", "10.213.0.200/32", "dev", "eth0"},
		"not permitted":           {"arping", "-c", "1", "-U", "-I", "eth0", "10.213.0.200"},
	} {
		if out, err := client.command(append([]string{"busybox"}, forgery...)...).CombinedOutput(); !bytes.Contains(out, []byte(want)) {
			w.Errorf("%v: %v, %s", forgery, err, out)
		}
	}
}

func (w portsWorld) ownClientsConnect() {
	w.wantPing(pong, "redis:6379", w.clients("default")...)
	w.wantPing(pong, w.running("default", "redis", 1)[0].Endpoints[0].Address,
		source{"an allowed machine", w.allowed.Command}, source{"h1", w.hosts["h1"].Command}, source{"h2", w.hosts["h2"].Command})
	w.wantText(w.asctl("metric-source", "test", "queue", "--query", "LLEN jobs"), "0")
	w.awaitPrivateHosts(2)
	if out, _ := w.try("doctor", "-A"); strings.Contains(out, "PORTS_") || strings.Contains(out, "PUBLIC_ADDRESS") {
		w.Errorf("doctor:\n%s", out)
	}
}

func (w portsWorld) poolsStayOpen() {
	w.asctl("group", "update", "redis", "--balancer", "edge/cache")
	for _, client := range w.clients("staging") {
		w.awaitPing(pong, "198.19.1.1:40000", client)
	}
	for port, want := range map[string]string{"40000": pong, "40001": refused} { // as on a host that is a node
		w.run(w.hosts["h1"].Command("redis-server", "--port", port, "--save", "", "--protected-mode", "no", "--daemonize", "yes",
			"--pidfile", w.hosts["h1"].Path(port)))
		w.awaitPing(pong, "198.19.1.2:"+port, source{"h1", w.hosts["h1"].Command})
		w.wantPing(want, "198.19.1.2:"+port, append(w.clients("staging"), source{"another machine", w.stranger.Command})...)
	}
}

// othersAreRefusedThroughADeploy tries each port that h1 publishes, as soon as it does.
func (w portsWorld) othersAreRefusedThroughADeploy() {
	old := w.running("default", "redis", 1)[0]
	others := append(w.clients("staging"), source{"another machine", w.stranger.Command})
	w.whileRequesting(func() (string, error) {
		ports, err := dockerOn(w.hosts["h1"], "ps", "--format", "{{.Ports}}").Output()
		for published := range strings.FieldsSeq(string(ports)) {
			if address, isRedis := strings.CutSuffix(strings.TrimSuffix(published, ","), "->6379/tcp"); isRedis {
				w.wantPing(refused, address, others...)
			}
		}
		return "", err
	}, func() {
		w.asctl("configuration", "update", "redis", "--env", "VERSION=2")
		w.asctl("group", "refresh", "redis", "--fast")
		w.killLeader()
		w.awaitOutput("TERMINATED", "instance", "get", "redis/"+old.id())
	})
	w.ownClientsConnect()
}

func (w portsWorld) tableReturnsAfterAReboot() {
	h := w.hosts["h1"]
	old := w.running("default", "redis", 1)[0]
	h.PowerOff()
	_ = exec.Command("ip", "link", "delete", "host1").Run() // it may have gone with the host
	w.must(h.Boot())
	w.must(h.Serve(w.Context()))
	w.awaitOutput("TERMINATED", "instance", "get", "redis/"+old.id())
	w.eventually("the clients are replaced", func() error {
		for _, c := range w.clients("default") {
			if out := c.ping("redis:6379"); !strings.Contains(out, pong) {
				return errors.New(out)
			}
		}
		return nil
	})
	w.wantPing(refused, w.running("default", "redis", 1)[0].Endpoints[0].Address, source{"another machine", w.stranger.Command})
}

func (w portsWorld) tableReturnsWithoutALeader() {
	w.Stop()
	h := w.hosts["h2"]
	before := table(h)
	for what, upset := range map[string]func(){
		"a flush of the table":   func() { w.run(h.Command("nft", "flush", "table", "inet", "as_private_ports")) },
		"a flush of the ruleset": func() { w.run(h.Command("nft", "flush", "ruleset")) },
		"a reboot": func() {
			h.PowerOff()
			_ = exec.Command("ip", "link", "delete", "host2").Run() // it may have gone with the host
			w.must(h.Boot())
			w.must(h.Serve(w.Context()))
		},
	} {
		upset()
		began := time.Now()
		w.eventually("the table is back after "+what, func() error {
			if now := table(h); now != before || now == "" {
				return errors.New(now)
			}
			return nil
		})
		w.Logf("after %s, the table is back in %s", what, time.Since(began).Round(100*time.Millisecond))
		if time.Since(began) > time.Minute {
			w.Error("that is more than a minute")
		}
	}
}

func TestPrivatePortsAreTurnedOnAndOffUnderLoad(t *testing.T) {
	tier.Soak(t, "containers")
	w := startPortHosts(t)
	nft := w.hideNft(w.hosts["h2"])
	w.release = binaries.Release(t, lastWithOpenPorts)
	w.startProjects("# " + privateSetting)
	w.asctl("configuration", "create", "shop", "--provider", "containers", "--image", "app", "--port", "8080")
	w.asctl("group", "create", "shop", "--configuration", "shop", "--zone", "a", "--zone", "b",
		"--min", "2", "--max", "4", "--balancer", "edge/web", "--wait")
	stranger := source{"another machine", w.stranger.Command}
	redis := w.running("default", "redis", 1)[0].Endpoints[0].Address
	w.wantPing(pong, redis, append(w.clients("staging"), stranger)...)

	w.upgradeNodes()
	w.wantPing(pong, redis, stranger)
	w.switchSetting("# "+privateSetting, privateSetting)
	w.awaitOutput("Install the package nftables", "doctor")
	w.awaitOutput("asctl group refresh shop --all", "doctor")
	w.awaitPrivateHosts(1)
	w.wantPing(refused, redis, stranger)
	w.underLoad(w.Nodes[0], func() { w.asctl("group", "refresh", "shop", "--all", "--fast", "--wait") })
	if all := w.serving("shop", 2); all[0].Host == all[1].Host {
		t.Errorf("the host without nft runs no container: %+v", all)
	}

	w.must(os.WriteFile(w.hosts["h2"].Path("nft"), nft, 0))
	w.must(os.Chmod(w.hosts["h2"].Path("nft"), 0o755))
	w.awaitPrivateHosts(2)
	w.wantPing(refused, redis, w.clients("staging")...)
	w.wantPing(pong, "redis:6379", w.clients("default")...)

	w.switchSetting(privateSetting, "# "+privateSetting)
	w.awaitOutput("PORTS_NOT_PRIVATE", "doctor")
	w.awaitPrivateHosts(0)
	for _, h := range w.hosts {
		w.eventually("the loader is gone", func() error {
			if dockerOn(h, "inspect", "as-private-ports").Run() == nil {
				return errors.New("it exists")
			}
			return nil
		})
		w.wantNoTraceOfPrivatePorts(h)
	}
	w.wantPing(pong, redis, append(w.clients("staging"), stranger)...)
}

// hideNft puts the host's empty file "nft" in the place of the program, and returns that.
func (w portsWorld) hideNft(h *dockertest.Host) []byte {
	program, err := os.ReadFile("/usr/sbin/nft")
	w.must(err)
	w.must(os.WriteFile(h.Path("nft"), nil, 0o600))
	w.run(h.Command("mount", "--bind", h.Path("nft"), "/usr/sbin/nft"))
	return program
}

// switchSetting restarts one node after the other, and lets each lead. Meanwhile a visitor
// uses another node, and the clients use the service name.
func (w portsWorld) switchSetting(from, to string) {
	clients := w.clients("default")
	for _, node := range w.Nodes {
		w.whileRequesting(func() (string, error) {
			w.wantPing(pong, "redis:6379", clients...)
			return "", nil
		}, func() {
			w.underLoad(w.Followers(node)[0], func() { w.restartWith(node, from, to) })
		})
	}
}

func (w portsWorld) restartWith(node *nodes.Node, from, to string) {
	text, err := os.ReadFile(node.ConfigFile())
	w.must(err)
	w.must(os.WriteFile(node.ConfigFile(), bytes.Replace(text, []byte(from), []byte(to), 1), 0o600))
	node.Stop()
	w.startNodes()
	w.eventually(node.ID+" leads", func() error {
		out, _ := w.try("cluster", "transfer-leadership", node.ID) // it may lead already
		if leader, err := w.Leader(w.Context()); err != nil || leader != node {
			return errors.Join(err, errors.New(out))
		}
		return nil
	})
	time.Sleep(3 * time.Second) // for requests under this leader
}

func TestAnAddedHostIsAdmittedAndLeavesWithoutItsTable(t *testing.T) {
	tier.Soak(t, "containers")
	needPortPrograms(t)
	w := startSSHWith(t, strings.Replace(withoutHosts, "type: docker", "type: docker, private-ports: {}", 1))
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
	}
	w.add("h1", "")
	w.servesOn("h1")
	w.add("h2", "")
	w.awaitPrivateHosts(2)
	w.asctl("host", "remove", "containers/h2", "--wait") // an empty host
	w.wantNoTraceOfPrivatePorts(h2)
	w.eventually("h1 no longer admits h2", func() error {
		if now := table(h1); strings.Contains(now, h2.Address) || now == "" {
			return errors.New(now)
		}
		return nil
	})

	w.add("h2", "")
	w.underLoad(w.Nodes[0], func() { w.asctl("host", "remove", "containers/h1", "--wait") })
	w.servesOn("h2")
	w.wantNoTraceOfPrivatePorts(h1)
	if out, err := dockerOn(h1, "network", "ls").Output(); err != nil || strings.Contains(string(out), "as-names") {
		t.Errorf("h1 has the networks %s, error %v", out, err)
	}
}

func TestABackupIsRestoredWithPrivatePorts(t *testing.T) {
	tier.Soak(t, "containers")
	needPortPrograms(t)
	w := startBackups(t, backupOptions{privatePorts: true})
	w.awaitPrivateHosts(1)
	l := w.openBank("bank", "teller", postgresKind).ledgers[0]
	before, after := l.underWrites(func() { l.backUp() })
	l.execute("DROP TABLE payouts")
	l.restore()
	l.wantTransfers(before, after)
}
