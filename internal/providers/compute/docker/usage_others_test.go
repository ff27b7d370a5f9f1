package docker

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/providers/compute/process/cgroup"
	"github.com/asctl/as/test/tier"
)

func TestAContainerIsMeasuredAsAMachineOrAmongTheOthers(t *testing.T) {
	tier.Real(t)
	for name, mount := range map[string]string{"by cgroups": cgroup.Mount, "by the engine": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			e := p.engines[testHost]
			e.cgroups = mount
			launch(t, p, specOf(testInstance, "fill", "100"))
			otherMiB := func(cluster string) int64 {
				e.others.Store(nil)
				return orPanic(p.HostMemory(t.Context(), testHost, cluster)).OtherBytes >> 20
			}
			eventually(t, func() error {
				if mib := otherMiB("another"); mib < 100 {
					return fmt.Errorf("for another cluster, the others use %d MiB", mib)
				}
				return nil
			})
			if mib := otherMiB("test"); mib >= 100 {
				t.Errorf("for its own cluster, the others use %d MiB", mib)
			}
		})
	}
}

func TestOnlyAKillBelowTheLimitIsOneForTheHostsMemory(t *testing.T) {
	e := &engine{meters: map[string]*meter{"limited": {limitMiB: 64}, "unlimited": {}}}
	e.noteHostKill(t.Context(), "unlimited", 1)
	e.noteHostKill(t.Context(), "limited", 2)
	if mark := e.hostKill.Load(); mark != 1 {
		t.Errorf("the last kill for the host's memory is %d", mark)
	}
}
