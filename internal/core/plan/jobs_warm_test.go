package plan_test

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestAWarmPoolIsPreemptedByJobs(t *testing.T) {
	tier.Long(t)
	playAll(t, "deploy; create large warm; 3m; ? machines 3", map[string]string{
		"on full hosts":  "shrink; run; 90s; ? jobs [SUCCEEDED]; 5m; ? machines 3",
		"in the quota":   "quota 3; run; 90s; ? jobs [SUCCEEDED]; 5m; ? machines 3",
		"for preDeploy":  "shrink; set migrating; deploy; 90s; ? jobs [SUCCEEDED]",
		"not if in vain": "quota 2; run; ! quota; 1m; ? machines 3",
	})
}

// shrinkHosts leaves the hosts no free capacity.
func (w *jobWorld) shrinkHosts() {
	for n := range w.hosts {
		taken, _ := w.view().HostUse("", "sim", w.hosts[n].ID)
		w.hosts[n].Capacity.CPUMillis = max(1, taken.CPUMillis)
	}
	w.reportHosts()
}
