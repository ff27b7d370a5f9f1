package containers_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestWhatALimitOrATimeoutKillsCanBeLearned(t *testing.T) {
	tier.Soak(t, "containers")
	w := startHosts(t, "./testdata/app")
	w.importBusyBox("worker")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	w.startCluster(fmt.Sprintf(providers, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.asctl("configuration", "create", "worker", "--provider", "containers", "--image", "worker", "--memory-mib", "128",
		"--stop-timeout", "1s", "--", "/busybox", "sleep", "1000") // which ignores SIGTERM as process 1
	w.asctl("group", "create", "worker", "--configuration", "worker", "--zone", "a", "--min", "1", "--max", "2", "--wait")
	first := "worker/" + w.serving("worker", 1)[0].id()
	overfill := []string{"worker", "--", "/busybox", "dd", "if=/dev/zero", "of=/dev/null", "bs=300M", "count=1"}
	kill := func(times int) {
		for range times {
			_, _ = w.try(append([]string{"instance", "exec"}, overfill...)...)
		}
	}

	kill(2)
	for _, command := range [][]string{{"doctor"}, {"explain", "group", "worker"}, {"explain", "instance", first}, {"instance", "describe", first}} {
		w.awaitOutput("memory limit of 128 MiB has killed 2 processes", command...)
	}
	w.Stop()
	w.startNodes()
	kill(1)
	w.awaitOutput("has killed 3 processes", "doctor")
	t.Log(w.asctl("instance", "describe", first))
	if out, err := w.try(append([]string{"job", "run"}, overfill...)...); err == nil || !strings.Contains(out, "out of memory: its limit is 128 MiB") {
		t.Errorf("job run: %v\n%s", err, out)
	}

	follow := func(flag string) {
		out, _ := w.try("doctor")
		t.Log(out)
		w.asctl(strings.Fields(regexp.MustCompile(`configuration update worker ` + flag + ` \w+`).FindString(out))...)
	}
	follow("--memory-mib")
	w.asctl("group", "refresh", "worker", "--wait")
	w.awaitOutput("stop timeout of 1s has killed 1 instance", "doctor")
	w.awaitOutput("did not stop within its stopTimeout of 1s", "instance", "describe", first)
	follow("--stop-timeout")
	if out, _ := w.try("doctor"); strings.Contains(out, "killed") {
		t.Errorf("after the advice:\n%s", out)
	}
}
