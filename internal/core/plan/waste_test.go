package plan_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestWastedMachinesAreRentedSeldom(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hourly", map[string]string{
		"hosts that fall silent": `hosts image=falls-silent spare=500 max=6; 4m; ? bought 2, MACHINES_WASTED;
			? 2 machines in a row, they cost 0.1., stopped responding soon; 12h; ? bought 8`,
		"hosts that die":          "hosts image=dies spare=500; 4m; ? bought 2; 12h; ? bought 8",
		"machines that die":       "vms image=dies n=1; 4m; ? bought 2, MACHINES_WASTED; 12h; ? bought 8",
		"machines that never run": "vms image=never-starts timeout=10s n=1; 4m; ? bought 2, vms BACK_OFF; 12h; ? bought 8",
		"whatever clients ask":    "vms image=never-starts timeout=10s n=1; 2m; hurry vms; 1m; ? bought 2",
		"one in a period": `vms image=never-starts timeout=50m n=10; 101m; ? bought 11;
			scale vms 30; 8m; ? bought 11, only one machine is rented; 3m; ? bought 12`,
		"removed before they serve": "vms image=never-starts" + strings.Repeat("; scale vms 1; 5m; scale vms 0; 15m", 9) +
			"; ? bought 5, removed before it served.",
		"not after a scale-in": `hosts; web n=4; 20m; hosts min=3; 10s; hosts min=0 max=1; 10m; ? bought 3, !MACHINES_WASTED;
			scale web 0; 8h; ? machines []; hosts max=9; scale web 20; 90s; ? web 20/20`,
		"not after useful work": "vms n=1" + strings.Repeat("; 20m; kill vms", 4) + "; 1m; ? bought 5, vms 1/1",
		"not after short work":  "vms" + strings.Repeat("; scale vms 2; 1m; scale vms 0; 20m", 6) + "; ? bought 12",
		"not if a host returns": `hosts spare=500; 2m; silence hosts; 2m; silence hosts; 1m; ? bought 2, MACHINES_WASTED;
			respond hosts; web n=5; 2m; ? web 5/5`,
	})
	playHosts(t, "0s", map[string]string{
		"unless billed by the second": "vms image=never-starts timeout=10s n=1; 2m; ? bought 5",
	})
}

func TestAFixedGroupRentsAgainImmediately(t *testing.T) {
	tier.Long(t)
	for change, want := range map[string]int{
		"vms image=2": 3, "resume vms": 3, "vms timeout=20m": 3, "vms zones=b": 3, "scale vms 4; vms max=9": 0,
	} {
		w := newHostWorld(t, 1)
		w.play("hourly; vms image=never-starts n=3; 6h; ? vms 0/3")
		before := w.bought
		w.play(change + "; 1m")
		if w.bought-before != want {
			t.Errorf("after %q, %d machines are rented, want %d: %s", change, w.bought-before, want, w.describe())
		}
	}
}

func TestOnlyListedNamespacesCauseRentals(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts for=shop", map[string]string{
		"instances":       "web n=10 apart; 5m; ? bought 0, does not list namespace default; hosts for=default; 2m; ? web 10/10",
		"jobs":            "web; run web 1m; 5m; ? bought 0",
		"forecasts":       "fixed; web n=4; expect 9; 5m; ? bought 0, web 4/4",
		"through spare":   "hosts spare=2000; 2m; web n=20; 10m; ? bought 1, hosts [0], web 0/20",
		"taken off later": "hosts for=default; web n=3; 2m; hosts for=shop; scale web 9; 15m; ? hosts [3]; fixed; 15m; ? bought 1",
	})
	w := newHostWorld(t, 1)
	w.play("hosts")
	if err := w.act("hosts for=shop,*"); err == nil || !strings.Contains(err.Error(), `"*" must be`) {
		t.Errorf("with a pattern: %v", err)
	}
}

func TestUselessHostsAreNotKeptUnseen(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts", map[string]string{
		"all is reserved": "hosts reserved=8000 spare=500; web n=1; 5m; ? bought 0, HOSTS_WITHOUT_CAPACITY, leaves no capacity",
		"on one type":     "hosts types=small,large; hosts reserved=4000 spare=500; 5m; ? machines [a/large]",
		"reserved later":  "hosts spare=500; 2m; hosts reserved=8000; 15m; ? machines [], bought 1",
		"an old failure": `web n=1; 2m; failing web; scale web 2; 10s; ? web SCALE_OUT FAILED; scale web 1; failing; fixed; 15m;
			? machines [], web 1/1`,
		"a protected one":    "web n=1; 2m; protect web; fixed; 1m; ? HOST_STUCK, (0.05 an hour) stays only, it is protected.",
		"a failing tenant":   "web n=1 apart; 2m; failing web; scale web 4; 30m; ? !HOST_DEGRADED; 1h; ? hosts [0 1], bought 4",
		"one that is needed": "web n=1; 2m; protect web; 15m; ? it is protected, !HOST_STUCK",
	})
	playHosts(t, "0s", map[string]string{ // the group has no earlier types to return to
		"nor as fallback": "hosts types=large,small; sold-out large; hosts reserved=4000 spare=500; 5m; ? bought 0",
	})
}
