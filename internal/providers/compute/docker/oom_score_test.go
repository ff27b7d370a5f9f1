package docker

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/mount"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestOnlyDatabasesAreKilledLast(t *testing.T) {
	tier.Real(t)
	checkOOMScores(t, sharedDaemon(t))
}

func TestOOMScoresUnderPodman(t *testing.T) {
	tier.Soak(t, "docker")
	checkOOMScores(t, newPodman(t))
}

func checkOOMScores(t *testing.T, d *daemon) {
	p := newProvider(t, d)
	declaring := d.build(t, "VOLUME /data")
	const rows = `"rows:/data"`
	for n, c := range []struct {
		name, image, volumes string
		isExclusive          bool
		isPooled             bool
		limitMiB             int32
		want                 string
	}{
		{"a worker", testImage, ``, false, false, 0, "900"},
		{"a worker with uploads", testImage, rows, false, false, 0, "900"},
		{"a worker with a limit", testImage, ``, false, false, 64, "700"},
		{"a cache with a limit", testImage, ``, true, false, 64, "0"},
		{"a scheduler", testImage, ``, true, false, 0, "900"},
		{"a database", testImage, `"tables:/data"`, true, false, 0, "0"},
		{"a database whose image has the volume", declaring, ``, true, false, 0, "0"},
		{"a reader", declaring, `"pages:/data:ro"`, true, false, 0, "900"},
		{"a site with uploads", testImage, `"uploads:/data"`, true, true, 0, "900"},
	} {
		spec := specOf(fmt.Sprintf("i-%017d", n+1))
		spec.Group += fmt.Sprint(n)
		spec.Image = c.image
		spec.Config = []byte(`{"volumes": [` + c.volumes + `]}`)
		spec.Exclusive = c.isExclusive
		spec.Pooled = c.isPooled
		spec.MemoryMiB = c.limitMiB
		running := orPanic(p.engines[testHost].inspect(t.Context(), launch(t, p, spec).ID))
		score := strings.TrimSpace(string(orPanic(os.ReadFile(fmt.Sprintf("/proc/%d/oom_score_adj", running.State.Pid)))))
		if score != c.want {
			t.Errorf("%s has the score %s, want %s", c.name, score, c.want)
		}
	}
}

func TestAJobIsKilledFirstWhateverItsGroupIs(t *testing.T) {
	spec := providers.MachineSpec{Job: &providers.JobSpec{}, Exclusive: true, MemoryMiB: 64}
	if score := new(engine).oomScoreFor(t.Context(), spec, []mount.Mount{{Target: "/data"}}); score != 900 {
		t.Errorf("it has the score %d", score)
	}
}

func TestAWorkerWithALimitIsKilledBeforeADatabase(t *testing.T) {
	if score := new(engine).oomScoreFor(t.Context(), providers.MachineSpec{MemoryMiB: 64}, nil); score != 700 {
		t.Errorf("it has the score %d", score)
	}
}
