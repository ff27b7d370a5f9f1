package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestAFencedHostHoldsNoLaunch(t *testing.T) {
	tier.Long(t)
	for name, script := range map[string]string{
		"at step CREATE": "2s",
		"not begun":      "0s",
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play("label h0 h0; default/db mount=data exclusive on=h0; 1m; default/db n=0; 1m")
			w.cloud.off["h0"] = true // the service has not noticed yet
			w.play("default/db n=1; " + script + "; silence h0")
			db := func() *autoscaling.Group { return w.view().GroupByID("default", "db") }
			launches := slices.Collect(w.view().Instances(db().UID))
			if len(launches) != 1 || !assess.AwaitsMachine(launches[0]) || launches[0].Host != "h0" {
				t.Fatalf("before the fence: %s", w.describe())
			}
			if o := upkeep.WhyShort(w.view().Reader, db(), w.now); !strings.Contains(o.Note().String(), "--fenced") {
				t.Errorf("before the fence, the obstacle is %q", o.Note().String())
			}
			w.do("fence", func(tx *fsm.Tx) error {
				return errorOf(w.ops.LoseHost(tx, control.LoseHostRequest{HostRequest: hostRequest("h0"), Fenced: true}))
			})
			w.play("20s; - on h0:")
			all := explain.Findings(w.view().Reader, "default", w.now)
			n := slices.IndexFunc(all, func(f explain.Finding) bool { return f.Kind == explain.KindNothingServes })
			if n < 0 || !strings.Contains(all[n].Cause, "data is on host h0") || all[n].Command != "asctl group release-volume db" {
				t.Errorf("the findings are %+v", all)
			}
			w.play("default/db anywhere; default/db release; 2m; ? db serves 1")
		})
	}
}

func TestAnOldInstanceSaysThatItWaitsForAnImage(t *testing.T) {
	tier.Long(t)
	w := newVolumeWorld(t, 1, map[string]int{})
	w.play("default/db mount=data exclusive manual mortal; 10s; unknown v2; default/db image=v2; 5m")
	told := func() string {
		return fmt.Sprint(explain.Group(w.view().Reader, w.view().GroupByID("default", "db"), w.now))
	}
	if !strings.Contains(told(), "has the new image: no such image") {
		t.Errorf("explain group: %s", told())
	}
	w.play("pulled; 20s; - new image")
	if strings.Contains(told(), "new image") {
		t.Errorf("after the pull: %s", told())
	}
}
