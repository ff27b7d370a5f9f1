package plan_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestRentedHostsThatHangAreGivenBack(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts", map[string]string{
		"with workers": `web n=8; 20m; hang hosts; 50s; ? bought 2, started 8; 2m;
			? hosts [4 4], web 8/8, bought 3, started 12, !HOST_UNREACHABLE`,
		"at max_size": "hosts max=2; web n=8; 20m; hang hosts; 3m; ? hosts [4 4], web 8/8, bought 3, peak 2",
		"with nothing": `hosts min=2; 20m; hang hosts; 3m;
			? hosts [0 0], hosts 2/2, bought 3, !HOST_UNREACHABLE`,
		"with a job": "fixed; web min=4 n=4; 1m; run web 50m; 20m; hang hosts; 3m; ? job UNKNOWN, machines []",
		"with warm instances": `fixed; hosts min=1; web n=4 warm=2; 20m; hang hosts; 4m;
			? bought 2, warm 2, !HOST_UNREACHABLE`,
		"the only one, later": `web n=2; 20m; hang hosts; 14m; ? bought 1; 3m;
			? hosts [2], web 2/2, bought 2, started 4`,
		"not under a group of one": `fixed; api min=4 n=4; 1m; web n=2; db n=1 max=1; 20m; hang hosts; 1h;
			? hosts [2 3], web 2/2, started 9`,
		"nor under its job": `fixed; api min=4 n=4; db n=0 max=1; 1m; run db 50m; 20m; hang hosts; 10m;
			? job RUNNING, hosts [1], bought 1`,
	})
}

// hang makes a rented host silent although its machine runs, unless another one is silent: that would take a person.
func (w *hostWorld) hang(tx *fsm.Tx, i *autoscaling.Instance) error {
	if slices.ContainsFunc(slices.Collect(tx.Hosts("sim")), (*autoscaling.Host).IsSilent) {
		return nil
	}
	w.cloud.off[string(i.ID)] = true
	w.hung = append(w.hung, string(i.ID))
	return w.requestAbout(tx, i, "silence", "")
}

// loseHungHosts does what the leader does after each listing.
func (w *hostWorld) loseHungHosts() {
	for _, id := range w.hung {
		silence := upkeep.Silence{LostAfter: hostLostAfter}
		if upkeep.HostLossDue(w.view().Reader, w.ops.Platform, w.view().Host("sim", id), w.now, silence) {
			w.record("host "+id+" may be lost", func(tx *fsm.Tx) { upkeep.LoseHost(tx, w.ops.Platform, "sim", id, silence) })
		}
	}
}

// checkSurvivesAHang checks that nobody has to act when one of several hosts hangs: its machine is deleted, and all
// groups are whole after the time to lose one host and to boot another.
func (w *hostWorld) checkSurvivesAHang() {
	if len(w.instances("hosts")) < 2 {
		return
	}
	w.keepsCapacity = false
	w.play("hang hosts; 30s; leader")
	id := w.hung[len(w.hung)-1]
	w.wait(hostLostAfter + hostBootTime + 30*time.Second)
	if w.view().Host("sim", id) != nil {
		w.fail("host %s is still rented: %s", id, w.describe())
	}
	for _, name := range tenantGroups {
		if g := w.named(name); w.view().Counts(g.UID).Serving < g.Desired {
			w.fail("%s is short after host %s hung: %s", name, id, w.describe())
		}
	}
}
