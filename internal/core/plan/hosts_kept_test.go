package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// newKeepingWorld has a full fixed host, and checks launches. An image whose name starts with "pg" declares a volume.
func newKeepingWorld(t *testing.T) *hostWorld {
	w := newHostWorld(t, 1)
	engines := inspect.Engines{
		Machines:     func(string) ([]providers.Machine, error) { return nil, nil },
		Volumes:      func(string, providers.VolumeQuery) ([]providers.Volume, error) { return nil, nil },
		ImageVolumes: declaredPaths,
	}
	w.checkCreate = func(r fsm.Reader, i *autoscaling.Instance) plan.Fact {
		check := inspect.LaunchCheck{Reader: r, Now: w.now, KeepsVolumes: true}
		return check.Judge(plan.Machine{Action: plan.Ensure, Instance: i}, engines).Instead
	}
	w.play("idle; fixed; hosts hasty label=rented; web min=4 n=4; 1m; ? fixed [4], bought 0")
	return w
}

func (w *hostWorld) keepVolumeOfDB() {
	w.record("survey", func(tx *fsm.Tx) {
		h := tx.Host("sim", w.instances("db")[0].Host)
		tx.PutVolumeHome(&autoscaling.VolumeHome{
			Provider: "sim", Name: "kept-1", Host: h.ID, Store: h.Store, Kept: true, Released: true,
			Mount: autoscaling.VolumeMount{Namespace: "default", Group: "db", Path: declaredPath},
		})
	})
}

const (
	keepingDB   = "db exclusive max=1 n=1 image=pg1"
	awaitsFixed = "db 0/1, which has no backups:, machines []"
)

func TestAKeptVolumeWaitsForAFixedHost(t *testing.T) {
	w := newKeepingWorld(t)
	w.play(keepingDB + "; 20m; ? " + awaitsFixed + ", started 4, bought 1, !BACK_OFF")
	w.play("db memory=600; 20m; ? " + awaitsFixed + ", bought 1")
	w.play("web min=0; scale web 3; 5m; ? db 1/1, fixed [4], bought 1")
}

func TestNoHostIsRentedForAKnownDatabase(t *testing.T) {
	newKeepingWorld(t).play(keepingDB + " data-path; 20m; ? " + awaitsFixed + ", bought 0")
}

func TestARentedHostTakesAnExclusiveGroupThatAsksOrKeepsNothing(t *testing.T) {
	for _, settings := range []string{" selector=rented", " image=app"} {
		newKeepingWorld(t).play(keepingDB + settings + "; 10m; ? db 1/1, hosts [1], bought 1")
	}
}

func TestAKeptVolumeOnARentedHostStays(t *testing.T) {
	w := newKeepingWorld(t)
	check := w.checkCreate
	w.checkCreate = nil // as in a release without the rule
	w.play(keepingDB + "; 10m; ? db 1/1, hosts [1]")
	w.keepVolumeOfDB()
	w.checkCreate = check
	w.play("20m; ? db 1/1, started 5; db image=pg2; 20m; ? db 1/1, db refresh SUCCESSFUL, hosts [1], bought 1")
}
