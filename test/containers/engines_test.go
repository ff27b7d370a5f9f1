package containers_test

import (
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// startPlainEngines runs a cluster on two engines without any settings.
func startPlainEngines(t *testing.T) *world {
	w := startHosts(t, "./testdata/app")
	w.importBusyBox("worker")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	w.startCluster(fmt.Sprintf(strings.ReplaceAll(providers, "# address", "address"),
		h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	return w
}

func TestPlainEnginesRestartWithoutCrashes(t *testing.T) {
	tier.Soak(t, "containers")
	w := startPlainEngines(t)
	w.asctl("configuration", "create", "worker", "--provider", "containers", "--image", "worker", "--stop-timeout", "1s",
		"--", "/busybox", "sleep", "1000")
	w.asctl("group", "create", "worker", "--configuration", "worker", "--zone", "a", "--min", "2", "--max", "2", "--wait")
	w.awaitOutput("upgrade of Docker stops all containers on host containers/h1", "doctor")
	w.awaitOutput("public address "+w.hosts["h1"].Address, "doctor")
	t.Log(w.asctl("doctor")) // which exits with 0
	h := w.hosts["h1"]
	for n := range 4 {
		first := "worker/" + w.serving("worker", 2)[0].id()
		if n%2 == 0 { // the engine has stopped its containers before the power is cut
			w.run(h.Command("sh", "-c", `kill $(cat "$0"); while [ -e "$0" ]; do sleep 0.1; done`, h.Path("pid")))
		}
		h.PowerOff()
		_ = exec.Command("ip", "link", "delete", "host1").Run() // the kernel may not have removed it yet
		w.must(h.Boot())
		w.must(h.Serve(w.Context()))
		w.awaitOutput("Docker restarted, or host h1 rebooted", "instance", "describe", first)
	}
	w.serving("worker", 2)
	out := w.asctl("doctor") + w.asctl("activity", "list", "worker") + w.asctl("explain", "group", "worker")
	t.Log(out)
	if strings.Contains(out, "exiting") || strings.Contains(out, "CRASH") {
		t.Error("the restarts count as crashes")
	}
}

func TestPlainEnginesAvoidAnImageOfAnotherArchitecture(t *testing.T) {
	tier.Soak(t, "containers")
	w := startPlainEngines(t)
	foreign := map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	// The image says the same on both hosts. h2 can execute its program, like a host with an emulator.
	importAs := func(host string) {
		w.must(dockertest.LoadAs(w.Context(), w.hosts[host].Client, w.bin+"/app", "foreign", foreign))
	}
	importAs("h2")
	w.run(exec.Command("sh", "-c", `printf '\113' | dd of="$0" bs=1 seek=18 conv=notrunc`, w.bin+"/app")) // for a VAX
	importAs("h1")

	w.awaitOutput(runtime.GOARCH, "host", "describe", "containers/h1")
	w.asctl("configuration", "create", "web", "--provider", "containers", "--image", "foreign", "--port", "8080",
		"--host-selector", "as.architecture="+runtime.GOARCH)
	w.asctl("group", "create", "web", "--configuration", "web", "--zone", "a", "--zone", "b", "--min", "2", "--max", "4")
	w.serving("web", 2)
	w.asctl("group", "set-desired", "web", "4", "--wait")
	for _, i := range w.serving("web", 4) {
		if i.Host != "h2" {
			t.Errorf("%+v", i)
		}
	}
	w.awaitOutput("foreign cannot run on host h1, which is "+runtime.GOARCH, "explain", "group", "web")
	t.Log(w.asctl("explain", "group", "web"), w.asctl("doctor"), w.asctl("activity", "list", "web"))
}
