package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// A machine on a lost host cannot be stopped, and the host may never return. So the instance leaves its access lists
// first. Silence alone is no reason for that.
func TestOnlyALostHostRevokesAccessBeforeTheStop(t *testing.T) {
	tier.Long(t)
	for _, loss := range []string{"none", "presumed", "confirmed"} {
		t.Run(loss, func(t *testing.T) {
			w := newJobWorld(t, 1, map[string]int{})
			w.play("deploy; create; 1m; silence; desired 0; 2m")
			switch loss {
			case "presumed":
				w.reportHosts()
			case "confirmed":
				w.play("lose")
			}
			w.play("30s; ? machines 1")
			if isListed := len(w.list.entries) > 0; isListed != (loss == "none") {
				t.Errorf("the access list has %v", w.list.entries)
			}
			stops := 0
			w.cloud.stopping = func(m *providers.Machine) {
				stops++
				w.onStop(m)
			}
			w.play("heal; 3m; ? machines 0")
			if stops != 1 {
				t.Errorf("the machine was stopped %d times", stops)
			}
		})
	}
}
