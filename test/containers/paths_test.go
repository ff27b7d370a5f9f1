package containers_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// pathsWorld has an exclusive Redis on h1, and its client on h2.
type pathsWorld struct {
	portsWorld
	file   string
	client source
}

func startPaths(t *testing.T, setting string) pathsWorld {
	w := pathsWorld{portsWorld: startPortHosts(t), file: filepath.Join(t.TempDir(), "project.yaml")}
	w.startCluster(fmt.Sprintf(privateProviders, setting, w.hosts["h1"].Endpoint(), w.hosts["h2"].Endpoint()))
	if setting == privateSetting {
		w.awaitPrivateHosts(2)
	}
	w.awaitOutput("h2", "host", "list")
	project := fmt.Sprintf(redisProject, "zones: [{zone: a}], serviceNames: [redis], exclusive: true")
	w.must(os.WriteFile(w.file, []byte(project), 0o600))
	w.asctl("apply", "-f", w.file, "--wait")
	for _, i := range w.running("default", "client", 2) {
		if i.Host == "h2" {
			w.client = w.container("default", i)
		}
	}
	return w
}

func TestABrokenPathIsMendedOrNamed(t *testing.T) {
	tier.Soak(t, "containers")
	w := startPaths(t, privateSetting)
	w.steps(w.aSecondAddressIsAdmitted, w.aTranslatedAddressIsNamed, w.aFlushHoldsTheDeploy, w.theLoaderFindsTheFlush)
}

func TestAFlushHoldsTheDeployWithOpenPorts(t *testing.T) {
	tier.Soak(t, "containers")
	w := startPaths(t, "")
	w.steps(w.aFlushHoldsTheDeploy, w.failedConnectionsAndStartsFindTheFlush)
}

func (w pathsWorld) aSecondAddressIsAdmitted() {
	h2 := w.hosts["h2"]
	w.run(exec.CommandContext(w.Context(), "ip", "address", "add", "198.19.12.1/24", "dev", "host2"))
	w.run(h2.Command("ip", "address", "add", "198.19.12.2/24", "dev", "eth0"))
	w.run(h2.Command("ip", "route", "add", "198.19.1.0/24", "via", "198.19.12.1"))
	w.awaitPing(pong, "redis:6379", w.client)
	if now := table(w.hosts["h1"]); !strings.Contains(now, "198.19.12.2") || strings.Contains(now, "172.17.0.1") {
		w.Errorf("h1 has %s", now)
	}
}

func (w pathsWorld) aTranslatedAddressIsNamed() {
	nat := func(verb string) {
		w.run(w.hosts["h2"].Command("iptables", "-t", "nat", verb, "POSTROUTING", "-d", "198.19.1.2", "-j", "SNAT", "--to", "198.19.22.2"))
	}
	w.run(exec.CommandContext(w.Context(), "ip", "route", "add", "198.19.22.2", "via", "198.19.2.2"))
	nat("-I")
	w.whileConnecting(func() {
		w.wantNamed("from host h2 to redis:6379", "--allow-from")
		w.wantFailedApply(1, "2m", "--allow-from")
		nat("-D")
		w.asctl("apply", "-f", w.file, "--wait")
	})
}

func (w pathsWorld) aFlushHoldsTheDeploy() {
	h1 := w.hosts["h1"]
	old := w.running("default", "redis", 1)[0]
	w.run(h1.Command("nft", "flush", "ruleset")) // in the host's own network namespace
	w.asctl("group", "refresh", "redis", "--all", "--fast")
	w.wantNamed("h1 cannot create machines", "restart Docker")
	w.wantFailedApply(124, "10s", "restart Docker") // it follows the deploy, which waits
	w.wantText(w.asctl("explain", "group", "redis"), "restart Docker")
	if now := w.running("default", "redis", 1)[0]; now.Name != old.Name {
		w.Errorf("%s has replaced %s", now.Name, old.Name)
	}

	w.run(h1.Command("sh", "-ec", restartEngine, h1.Path("pid")))
	w.awaitOutput("TERMINATED", "instance", "get", "redis/"+old.id())
	w.awaitPing(pong, "redis:6379", w.client)
	w.eventually("the findings end", func() error {
		if out, _ := w.try("doctor"); strings.Contains(out, "restart Docker") { // it exits with a status for warnings
			return errors.New(out)
		}
		return nil
	})
}

func (w pathsWorld) theLoaderFindsTheFlush() {
	w.run(w.hosts["h2"].Command("nft", "flush", "ruleset"))
	w.wantNamed("h2 cannot create machines", "restart Docker")
	w.wantFailedApply(1, "2m", "restart Docker")
}

func (w pathsWorld) failedConnectionsAndStartsFindTheFlush() {
	w.run(w.hosts["h2"].Command("nft", "flush", "ruleset"))
	w.whileConnecting(func() {
		w.wantNamed("from host h2 to redis:6379", "restart Docker")
		w.wantFailedApply(1, "2m", "restart Docker")
	})
	w.asctl("group", "refresh", "client", "--all", "--fast")
	w.wantNamed("h2 cannot create machines", "restart Docker")
}

func (w pathsWorld) whileConnecting(do func()) {
	w.whileRequesting(func() (string, error) {
		w.client.ping("redis:6379")
		return "", nil
	}, do)
}

// wantNamed checks that doctor prints the problem and the remedy within a minute.
func (w pathsWorld) wantNamed(problem, remedy string) {
	w.Helper()
	began := time.Now()
	w.awaitOutput(problem, "doctor")
	took := time.Since(began)
	out, _ := w.try("doctor") // it exits with a status for warnings
	w.Logf("after %s, doctor says:\n%s", took.Round(time.Second), out)
	if took > time.Minute || !strings.Contains(out, remedy) {
		w.Errorf("want %q within a minute", remedy)
	}
}

// wantFailedApply checks that an apply ends with the exit status, and prints the remedy.
func (w pathsWorld) wantFailedApply(status int, timeout, remedy string) {
	w.Helper()
	out, err := w.try("apply", "-f", w.file, "--wait", "--timeout", timeout)
	w.Logf("apply says:\n%s", out)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != status || !strings.Contains(out, remedy) {
		w.Errorf("want the status %d and %q, got %v", status, remedy, err)
	}
}
