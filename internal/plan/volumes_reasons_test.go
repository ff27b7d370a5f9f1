package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/upkeep"
)

func TestAFencedHostHoldsNoLaunch(t *testing.T) {
	for name, script := range map[string]string{
		"at step CREATE": "2s",
		"not begun":      "0s",
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, 4, map[string]int{})
			w.play("label h0 h0; default/db mount=data exclusive on=h0; 1m; default/db n=0; 1m")
			w.cloud.off["h0"] = true // the service has not noticed yet
			w.play("default/db n=1; " + script + "; silence h0")
			db := func() *autoscaling.Group { return w.view().GroupByID("default", "db") }
			for i := range w.view().Instances(db().UID) {
				if !lifecycle.AwaitsMachine(i) || i.Host != "h0" {
					t.Fatalf("before the fence: %s", w.describe())
				}
			}
			w.do("fence", func(tx *fsm.Tx) error {
				return errorOf(w.ops.LoseHost(tx, control.LoseHostRequest{HostRequest: hostRequest("h0"), Fenced: true}))
			})
			w.play("20s; - on h0:")
			o := upkeep.WhyShort(w.view().Reader, db(), w.now)
			why := o.Note().String()
			if !o.Is(lifecycle.ByVolume) || !strings.Contains(why, "volume data is on host h0") || !strings.Contains(why, "release-volume") {
				t.Errorf("the obstacle is %q", why)
			}
			w.play("default/db anywhere; default/db release; 2m; ? db serves 1")
		})
	}
}

func TestAnOldInstanceSaysThatItWaitsForAnImage(t *testing.T) {
	w := newVolumeWorld(t, 1, 4, map[string]int{})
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
