package containers_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/tier"
)

func TestAnApplicationRunsOnTwoOrdinaryHosts(t *testing.T) {
	tier.Soak(t, "containers")
	w := start(t)
	w.awaitOutput("h2", "host", "list")
	w.awaitOutput("h1", "host", "list")
	w.sameAddressFailsALaunch()
	w.publishPorts()
	w.eventually("the networks may overlap", func() error {
		if out, _ := w.try("doctor"); strings.Contains(out, "NETWORK_OVERLAP") {
			return fmt.Errorf("%s", out)
		}
		return nil
	})
	if old := w.serving("admin", 1)[0]; len(old.Endpoints) > 0 || old.Addresses[0] != "172.17.0.2" {
		t.Errorf("a container from before the change is now %+v", old)
	}
	w.asctl("group", "delete", "admin", "--force", "--yes")
	w.execRunsCommands()
	w.warmPoolServes("PAUSED", "paused")
	w.warmPoolServes("STOPPED", "exited")
	w.publishedPortsServe()
	w.routingFollowsContainers()
	w.drainFailsNoRequest()
	w.attachReachesOnlyWhatIsAllowed()
	w.crashLeavesItsOutput()
}

func (w *world) sameAddressFailsALaunch() {
	w.awaitOutput("overlaps 172.17.0.0/16 of host containers/h2", "doctor")
	w.asctl("configuration", "create", "plain", "--provider", "containers", "--image", "app", "--port", "8080")
	w.asctl("group", "create", "admin", "--configuration", "plain", "--min", "1", "--max", "1", "--wait")
	taken := "containers/" + w.serving("admin", 1)[0].Host
	w.asctl("host", "cordon", taken)
	w.asctl("group", "create", "twin", "--configuration", "plain", "--min", "1", "--max", "1")
	w.awaitOutput("172.17.0.2:8080 is also where instance", "instance", "list", "twin", "--all", "-o", "wide")
	w.asctl("group", "delete", "twin", "--force", "--yes", "--wait")
	w.asctl("host", "uncordon", taken)
}

func (w *world) publishedPortsServe() {
	w.asctl("configuration", "create", "shop", "--provider", "containers", "--image", "app", "--port", "8080",
		"--env", "DATABASE=http://"+database)
	create := []string{"group", "create", "shop", "--configuration", "shop", "--max", "6", "--desired", "4", "--access-list", "files/db"}
	if out, err := w.try(append(create, "--balancer", "edge/web:9090")...); err == nil || !strings.Contains(out, "port 9090 must be one of") {
		w.Errorf("a pool on a port that is not published: %v: %s", err, out)
	}
	w.asctl(append(create, "--balancer", "edge/web")...)
	w.killLeader()
	shop := w.serving("shop", 4)
	w.awaitAnswers(shop...)
	if got, want := w.listed(), []string{w.hosts["h1"].Address, w.hosts["h2"].Address}; !slices.Equal(got, want) {
		w.Errorf("the access list has %v, want %v", got, want)
	}
	if all := w.asctl("instance", "list", "shop", "--all", "-o", "wide"); strings.Contains(all, "TERMINATED") {
		w.Errorf("launches have failed:\n%s", all)
	}
}

// routingFollowsContainers works in a paused group, in which nothing is replaced.
func (w *world) routingFollowsContainers() {
	shop := w.serving("shop", 4)
	w.asctl("group", "pause", "shop")
	_, err := get(shop[0].Endpoints[0].Address, "/break")
	w.must(err)
	_, err = w.hosts[shop[1].Host].Client.ContainerPause(w.Context(), shop[1].MachineID, client.ContainerPauseOptions{})
	w.must(err)
	w.awaitOutput("the cache is broken", "doctor")
	w.awaitOutput("UNHEALTHY", "instance", "get", "shop/"+shop[1].id())
	w.awaitAnswers(shop[2:]...)
	w.asctl("group", "resume", "shop")
	w.awaitAnswers(w.serving("shop", 4)...)
}

func (w *world) drainFailsNoRequest() {
	w.underLoad(w.Nodes[0], func() {
		w.asctl("group", "set-desired", "shop", "2", "--wait")
		w.asctl("host", "drain", "containers/h1", "--wait")
	})
	w.awaitAnswers(w.serving("shop", 2)...)
	if got := w.listed(); !slices.Equal(got, []string{w.hosts["h2"].Address}) {
		w.Errorf("after the drain of h1, the access list has %v", got)
	}
}

func (w *world) crashLeavesItsOutput() {
	w.asctl("configuration", "create", "crash", "--provider", "containers", "--image", "app", "--env", "DATABASE=http://127.0.0.1:1")
	w.asctl("group", "create", "crash", "--configuration", "crash", "--min", "1", "--max", "1")
	w.awaitOutput("TERMINATED", "instance", "list", "crash", "--all")
	w.awaitOutput("no database", "instance", "list", "crash", "--all", "-o", "wide")
	w.asctl("group", "pause", "crash")
	w.awaitOutput("no database", "instance", "logs", "crash")
}
