package vms_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/test/tier"
)

func TestVirtualMachinesServeAndAreReplaced(t *testing.T) {
	tier.Soak(t, "demos")
	w := start(t)
	w.asctl("configuration", "create", "web", "--provider", "vms", "--image", libvirttest.Image, "--port", "8080",
		"--memory-mib", "96", "--cpu-millis", "1000", "--user-data", "hello", "--stop-timeout", "10s")
	w.eventually("both hosts are ready", 30*time.Second, func() bool {
		return strings.Count(w.asctl("host", "list"), "READY") == 2
	})
	w.asctl("group", "create", "web", "--configuration", "web", "--min", "2", "--max", "2", "--zone", "a", "--zone", "b",
		"--balancer", "edge/web", "--health-check", "balancer", "--warmup", "0s")
	w.eventually("two machines serve", 3*time.Minute, func() bool { return len(w.inService()) == 2 })

	first := w.inService()
	if first[0].Host == first[1].Host {
		t.Errorf("both machines are on %s", first[0].Host)
	}
	for _, i := range first {
		if static := strings.HasPrefix(i.Addresses[0], "198.18.1.25"); static != (i.Host == "v1") {
			t.Errorf("%s on %s has address %s", i.id(), i.Host, i.Addresses[0])
		}
		address := i.Addresses[0] + ":8080"
		if got := fetch(address, "/user-data"); got != "hello" {
			t.Errorf("%s has user data %q", i.id(), got)
		}
		w.eventually("the console's log is complete", 5*time.Second, func() bool {
			return strings.Contains(w.asctl("instance", "logs", "web/"+i.id()), "guest is ready")
		})
	}

	w.Run("machines run on while libvirt restarts", func(*testing.T) {
		for _, h := range w.hosts {
			w.must(h.KillDaemon())
		}
		if got := fetch(w.Balancer, "/healthz"); got != "ok\n" {
			t.Errorf("without libvirt: %q", got)
		}
		for _, h := range w.hosts {
			w.must(h.StartDaemon())
		}
		time.Sleep(3 * time.Second)
		if now := w.inService(); len(now) != 2 || now[0].id() != first[0].id() || now[1].id() != first[1].id() {
			t.Errorf("%+v became %+v", first, now)
		}
	})

	w.Run("a machine that needs more than its memory is replaced with that reason", func(*testing.T) {
		fetch(first[0].Addresses[0]+":8080", "/cgi-bin/fill") // the machine does not live to respond
		w.eventually("the reason is shown", time.Minute, func() bool {
			return strings.Contains(w.asctl("instance", "describe", "web/"+first[0].id()), "panicked: Out of memory")
		})
		w.eventually("another machine serves", 3*time.Minute, func() bool {
			now := w.inService()
			return len(now) == 2 && !slices.ContainsFunc(now, func(i instance) bool { return i.id() == first[0].id() })
		})
	})

	for _, metric := range []string{"memory_utilization", "network_in", "network_out"} { // health checks are traffic
		w.eventually(metric+" is measured", time.Minute, func() bool {
			points := w.asctl("metric", "query", "web", metric, "--source", "provider", "--period", "10s", "--since", "5m")
			return !strings.Contains(points, "no samples")
		})
	}

	w.asctl("group", "delete", "web", "--force", "--yes")
	w.eventually("nothing is left on the hosts", 30*time.Second, func() bool {
		return w.left(0) == "" && w.left(1) == ""
	})
}

// left returns the domains and volumes of instances on a host.
func (w *world) left(host int) string {
	list := "ls /etc/libvirt/qemu " + libvirttest.PoolDirectory + " | grep as-i-; true"
	out, err := w.hosts[host].Command("sh", "-c", list).Output()
	w.must(err)
	return string(out)
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}
