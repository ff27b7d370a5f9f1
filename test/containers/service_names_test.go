package containers_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestContainersReachEachOtherByServiceNames(t *testing.T) {
	tier.Soak(t, "containers")
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	w := startHosts(t, "./testdata/app")
	w.importBusyBox("box", "EXPOSE 8080 7000") // nothing ever listens on 7000
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
	}
	// The hosts reach each other through the test's own network.
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	published := strings.ReplaceAll(providers, "# address", "address")
	w.startCluster(fmt.Sprintf(published, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	for _, step := range []func(){
		w.olderClientsAreToldOfNames, w.nameRefusesUntilItsPortOpens, w.deployFailsNoConnection, w.namesGoWithTheirGroup,
	} {
		began := time.Now()
		step()
		t.Logf("the step took %s", time.Since(began).Round(time.Second))
	}
}

func (w *world) onClient(i instance, script string) (string, error) {
	return w.try("instance", "exec", "client/"+i.id(), "--", "/busybox", "sh", "-c", script)
}

func (w *world) olderClientsAreToldOfNames() {
	for name := range w.hosts {
		w.awaitOutput(name, "host", "list")
	}
	w.asctl("configuration", "create", "client", "--provider", "containers", "--image", "box", "--stop-timeout", "1s",
		"--env", "API_HOST=api", "--", "/busybox", "sleep", "10000")
	w.asctl("group", "create", "client", "--configuration", "client", "--zone", "a", "--zone", "b",
		"--min", "2", "--max", "4", "--wait")
	w.asctl("configuration", "create", "api", "--provider", "containers", "--image", "box", "--stop-timeout", "1s",
		"--", "/busybox", "sh", "-c", "/busybox hostname >/index.html; /busybox sleep 20; exec /busybox httpd -f -p 8080")
	out := w.asctl("group", "create", "api", "--configuration", "api", "--zone", "a", "--zone", "b",
		"--min", "0", "--max", "4", "--service-name", "api", "--service-name", "Old_api.shop")
	w.wantText(out, "asctl group refresh client --all")
	out, _ = w.try("doctor") // it exits with a status for warnings
	w.wantText(out, "NAMES_NOT_RESOLVED")
	w.asctl("group", "refresh", "client", "--all", "--fast", "--wait")
}

func (w *world) nameRefusesUntilItsPortOpens() {
	clients := w.serving("client", 2)
	w.asctl("group", "set-desired", "api", "2") // --wait would spend most of the time in which the port is closed
	w.awaitOutput("no instance listens on ports 7000 and 8080", "explain", "group", "api")
	out, _ := w.onClient(clients[0], "/busybox wget -qO- http://api:8080/") // it fails
	w.wantText(out, "Connection refused")
	for _, c := range clients {
		w.eventually("both instances answer on "+c.Host, func() error {
			out, err := w.onClient(c, "for n in 1 2 3 4; do /busybox wget -qO- http://old_API.shop:8080/ || exit; done")
			if answers := slices.Compact(slices.Sorted(strings.Lines(out))); err != nil || len(answers) != 2 {
				return errors.Join(err, errors.New(out))
			}
			return nil
		})
	}
	w.wantText(w.asctl("explain", "group", "api"), "go to 2 instances, on port 8080; none listens on port 7000")
	w.wantText(w.asctl("job", "run", "api", "--", "/busybox", "sh", "-c",
		"/busybox wget -qO/dev/null http://api:8080/ && echo reached"), "reached")
}

// deployFailsNoConnection replaces instances that have no health check and listen late, and kills the leader meanwhile.
func (w *world) deployFailsNoConnection() {
	clients := w.serving("client", 2)
	const load = `while [ ! -e /stop ]; do /busybox wget -qO- http://api:8080/; /busybox usleep 50000; done`
	for _, c := range clients {
		out, err := w.onClient(c, "/busybox setsid /busybox sh -c '"+load+"' </dev/null >/answers 2>/errors &")
		if err != nil {
			w.Fatalf("%v: %s", err, out)
		}
	}
	old := w.serving("api", 2)
	w.asctl("configuration", "update", "api", "--env", "VERSION=2")
	w.asctl("group", "refresh", "api", "--fast")
	w.awaitOutput("PENDING_PROCEED", "instance", "list", "api")
	w.killLeader()
	for _, i := range old {
		w.awaitOutput("TERMINATED", "instance", "get", "api/"+i.id())
	}
	w.Log(w.asctl("instance", "describe", "api/"+old[0].id()), w.asctl("instance", "describe", "api/"+w.serving("api", 2)[0].id()))
	for _, c := range clients {
		out, _ := w.onClient(c, `: >/stop; /busybox head /errors; echo "$(/busybox wc -l </errors) errors,`+
			` $(/busybox sort -u /answers | /busybox wc -l) instances, $(/busybox wc -l </answers) answers"`)
		w.wantText("\n"+out, "\n0 errors, 4 instances")
	}
	if out, _ := w.try("doctor"); strings.Contains(out, "NAME") || strings.Contains(out, "RELAY") {
		w.Errorf("doctor:\n%s", out)
	}
}

func (w *world) namesGoWithTheirGroup() {
	w.asctl("group", "delete", "api", "--force", "--yes", "--wait")
	w.asctl("group", "delete", "client", "--force", "--yes", "--wait")
	for name, h := range w.hosts {
		w.eventually(name+" has no relay and no service network", func() error {
			containers, err := h.Client.ContainerList(w.Context(), client.ContainerListOptions{All: true})
			w.must(err)
			filters := client.Filters{}.Add("label", "as.namespace")
			networks, err := h.Client.NetworkList(w.Context(), client.NetworkListOptions{Filters: filters})
			w.must(err)
			if len(containers.Items)+len(networks.Items) > 0 {
				return fmt.Errorf("%d containers and %d networks", len(containers.Items), len(networks.Items))
			}
			return nil
		})
	}
}
