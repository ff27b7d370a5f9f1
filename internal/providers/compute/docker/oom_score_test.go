package docker

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestAContainerWithoutAWritableVolumeIsKilledFirst(t *testing.T) {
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
	for n, c := range []struct {
		image, volumes string
		isKilledFirst  bool
	}{
		{testImage, ``, true},
		{testImage, `"rows:/data"`, false},
		{declaring, ``, false},
		{declaring, `"pages:/data:ro"`, true},
	} {
		spec := specOf(fmt.Sprintf("i-%017d", n+1))
		spec.Image = c.image
		spec.Config = []byte(`{"volumes": [` + c.volumes + `]}`)
		running := orPanic(p.engines[testHost].inspect(t.Context(), launch(t, p, spec).ID))
		score := strings.TrimSpace(string(orPanic(os.ReadFile(fmt.Sprintf("/proc/%d/oom_score_adj", running.State.Pid)))))
		if (score == "500") != c.isKilledFirst {
			t.Errorf("image %s with the volumes [%s] has the score %s", c.image, c.volumes, score)
		}
	}
}
