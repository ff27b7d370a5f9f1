package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// describeReboots returns what the drains for a reboot would say.
func (w *simulation) describeReboots() (lines []string) {
	for h := range w.view().Hosts("sim") {
		if h.Drain == nil || !h.Drain.ForReboot {
			continue
		}
		d := explain.RebootDrainOf(w.view().Reader, h, w.now, nil)
		lines = append(lines, fmt.Sprintf("ready=%t lost=%t %v", len(d.Pending) == 0, h.LostSince != 0, d))
	}
	return lines
}

func TestADrainForARebootEndsAndCausesNoFailover(t *testing.T) {
	tier.Long(t)
	const (
		drained  = "; for-reboot h3; 1m; ? ready=true"
		isSilent = "; reboot h3; silence h3; 29m; silence h3; 10s; ? lost=false"
		isBack   = "; heal; 2m; ? db serves 1, IN_SERVICE on h3; - db@h0, db@h1, db@h4"
		isDown   = "; ? Group db will be down: "
	)
	playVolumes(t, "0s", map[string]string{
		"no data":        onH3("failover") + "; for-reboot h3; ? ready=false; 1m; ? ready=true, db serves 1; - on h3:, Group db",
		"a named volume": onH3("failover mount=data") + drained + isDown + "its volume data" + isSilent + isBack,
		"a kept volume":  onH3("failover image=pg1") + drained + isDown + "its volume" + isSilent + isBack + hasItsData,
		"no instance":    onH3("mount=data") + "; DB n=0; 1m" + drained + ", Group db cannot start",
		"a job":          onH3("mount=data") + "; DB n=0; 1m; DB job; for-reboot h3; ? ready=false, Job db/; 3m; ? ready=true",
		"a job elsewhere": onH3("mount=data") + "; default/web on=h0; 1m; default/web job; 5s; for-reboot h3" +
			"; ? ready=false, Job web/; 3m; ? ready=true",
		"no other host": "DB n=2 on=h3; 1m" + drained + isDown + "there is no room elsewhere, db serves 1",
		"no failover": "DB exclusive failover on=h3; 1m" + drained + isDown + "there is no room elsewhere" + isSilent +
			"; ? IN_SERVICE on h3; heal; uncordon h3" + isBack,
		"the host stays away": onH3("mount=data") + drained + isSilent + "; 1m; silence h3; ? lost=true",
		"a person says so":    onH3("mount=data") + drained + "; silence h3; fence h3; ? lost=true",
	})
}

func TestADrainForARebootIsRefusedWithWhatEmptiesTheHost(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		request control.DrainHostRequest
		earlier *autoscaling.HostDrain
	}{
		"force":         {request: control.DrainHostRequest{Force: true}},
		"deadline":      {request: control.DrainHostRequest{Deadline: controltest.Start}},
		"being removed": {earlier: &autoscaling.HostDrain{Remove: true}},
	} {
		w := controltest.New()
		c.request.HostRequest = hostRequest("h1")
		c.request.ForReboot = true
		err := w.Do(func(tx *fsm.Tx) error {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Cordoned: true, Drain: c.earlier})
			return errorOf(w.Ops.DrainHost(tx, c.request))
		})
		if !strings.Contains(fmt.Sprint(err), name) {
			t.Errorf("%s: refused with %v", name, err)
		}
	}
}

func TestADrainForARebootWaitsForWork(t *testing.T) {
	const waits = "; for-reboot; 1m; ? ready=false; 7m; ? ready=true"
	playAll(t, "last 5m", map[string]string{
		"a job in an instance that stays": "volume; deploy; create exclusive; 2m; exec; 20s" + waits + ", jobs [SUCCEEDED]",
		"a protection that ends":          "deploy; create; 2m; busy" + waits + ", starts [v1 v1]",
		"a job in one that moves":         "deploy; create; 2m; exec; 20s" + waits + ", jobs [SUCCEEDED], exec v1]",
		"not one without an end":          "deploy; create; 2m; protect; for-reboot; ? ready=true, is protected",
	})
}
