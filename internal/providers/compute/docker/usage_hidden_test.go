package docker

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// The cgroup is not where /proc says, so only the container's id leads to it. test/kernel has the real ProtectProc.
func TestAContainerWhoseProcessesAreHiddenHasItsPressureAndItsTraffic(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	mount := t.TempDir()
	p.engines[testHost].cgroups = mount
	machine := launch(t, p, specOf(testInstance, "spin", "200"))
	scope := filepath.Join(mount, "hidden.slice", "docker-"+machine.ID+".scope")
	if err := os.MkdirAll(scope, 0o755); err != nil {
		t.Fatal(err)
	}
	stall := func(microseconds int) {
		for file, content := range map[string]string{
			"cpu.stat": "usage_usec 1", "memory.current": "1", "memory.stat": "",
			"cpu.pressure": fmt.Sprint("some total=", microseconds),
		} {
			if err := os.WriteFile(filepath.Join(scope, file), []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	stall(0)
	measured(t, p) // which includes the traffic
	stall(100_000)
	p.engines[testHost].nextStats = time.Time{}
	usages, err := p.Usage(t.Context(), testHost, "test")
	if err != nil || len(usages) != 1 {
		t.Fatalf("%+v, %v", usages, err)
	}
	if wait := usages[0].CPUWait; wait == nil || wait.Percent <= 0 || wait.ThrottledPercent != 0 {
		t.Errorf("the waits are %+v, want pressure without throttling", wait)
	}
}
