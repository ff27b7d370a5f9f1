package docker

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/compute/process/cgroup"
	"github.com/asctl/as/test/tier"
)

func TestAThrottledContainerWaitsForCPU(t *testing.T) {
	tier.Real(t)
	for name, mount := range map[string]string{"by cgroups": cgroup.Mount, "by the engine": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			p := newProvider(t, sharedDaemon(t))
			p.engines[testHost].cgroups = mount
			spec := specOf(testInstance, "spin", "200")
			spec.CPUMillis = 50
			launch(t, p, spec)
			for deadline := time.Now().Add(time.Minute); ; {
				u := measured(t, p)
				if w := u.CPUWait; w != nil && w.ThrottledPercent > 25 && w.Percent >= w.ThrottledPercent && u.Interval > 0 {
					return
				}
				if time.Now().After(deadline) {
					t.Fatalf("%+v waits %+v", u, u.CPUWait)
				}
			}
		})
	}
}

func TestTheEngineIsAskedTwiceAfterARestAndThenAtItsPace(t *testing.T) {
	var due time.Time
	var asked []int
	for second := range 16 {
		if now := time.Unix(int64(second), 0); !now.Before(due) {
			asked, due = append(asked, second), statsAfter(due, now, 5*time.Second)
		}
	}
	if want := []int{0, 1, 5, 10, 15}; !slices.Equal(asked, want) {
		t.Errorf("asked at %v, want %v", asked, want)
	}
}
