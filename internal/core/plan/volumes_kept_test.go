package plan_test

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

const (
	keptOnH3   = "DB image=pg1 exclusive on=h3; 1m; DB anywhere; 2m; ? db has kept-1"
	hasItsData = "; 3m; ? db serves 1, db has kept-1"
	hasMoved   = "; 3m; ? db serves 1, db has kept-2, starts without volume kept-1"
)

func TestAKeptVolumeBindsItsGroup(t *testing.T) {
	tier.Long(t)
	playVolumes(t, keptOnH3, map[string]string{
		"a drain":                     "evict h3" + hasItsData + ", starts [db@h3 db@h3], db stays, asctl volume move kept-1",
		"size 0":                      "DB n=0; 1m; evict h3; ? db stays; DB n=1" + hasItsData,
		"a new group":                 "DB delete; 1m; ? VOLUME_UNUSED; cordon h3; DB exclusive" + hasItsData + "; - VOLUME_UNUSED",
		"a new cluster":               "DB delete; 1m; no-survey; forget; DB exclusive" + hasItsData,
		"a restore":                   "DB n=0; 1m; save; DB n=1; 1m; reboot h3; restore; cordon h3; DB n=1" + hasItsData,
		"another selector":            "DB on=h1; 10m; ? db serves 1, db has kept-1",
		"a host that fails":           "overfill a; reboot h3; 15m; ? db serves 0; - @h1, @h4",
		"a failed deploy":             "cordon h3; DB image=crashes; 10m; ? ROLLED_BACK" + hasItsData,
		"a dead host":                 "silence h3; 1m; fence h3; 10m; ? db serves 0, kept-1 is on host h3; DB release" + hasMoved,
		"a forced drain":              "drain h3; ? without the data of volume kept-1" + hasMoved + ", No group mounts volume kept-1",
		"forced, and ended":           "DB n=0; 1m; drain h3; 5m; uncordon h3; cordon h3; DB n=1" + hasItsData,
		"forced, with a named volume": "DB mount=logs; 2m; drain h3" + hasItsData,
		"forced, and ended midway":    "drain h3; until kept-2; uncordon h3" + hasMoved,
		"a release ends":              "DB release; DB image=pg2; 2m; evict h3" + hasItsData,
		"the new one binds":           "drain h3" + hasMoved + "; uncordon h3; DB release; DB image=pg2; 3m; ? db has kept-2",
		"pruned":                      "DB n=0; 1m; prune h3; 1m; DB n=1; 2m; ? db has kept-2, kept-1 was removed; - VOLUME_UNUSED",
		"an unknown move":             "DB n=0; 1m; moved h1; silence h1; DB n=1; 5m; ? db serves 0, a move has; heal" + hasItsData,
		"two in a new cluster": "drain h3" + hasMoved + `; uncordon h3; DB delete; 1m; forget; DB exclusive; 5m;
			? db serves 0, has had volume kept-1; DB at=kept-1` + hasItsData,
	})
}

func TestAnUpgradeRecordsKeptVolumes(t *testing.T) {
	tier.Long(t)
	const leftover = "evict h3; 3m; ? db has kept-2; uncordon h3; "
	playVolumes(t, "old-release; "+keptOnH3, map[string]string{
		"running":            "new-release; 10s; evict h3" + hasItsData + ", starts [db@h3 db@h3]",
		"before any survey":  "new-release; no-survey; evict h3" + hasItsData,
		"a silent host":      "DB n=0; 1m; silence h3; new-release; DB n=1; 2m; ? new and empty; heal; 1m; ? VOLUME_EXISTS_TWICE",
		"a leftover":         leftover + "new-release; 10s; DB image=pg2; 3m; ? db has kept-2, No group mounts volume kept-1",
		"a leftover, size 0": leftover + "DB n=0; 1m; new-release; DB n=1; 3m; ? db has kept-2",
	})
}

func TestAPathKeepsItsVolumeOrAWarningNamesIt(t *testing.T) {
	tier.Long(t)
	const isFree = "; 3m; ? VOLUME_UNUSED; evict h3; 3m; ? db serves 1; - IN_SERVICE on h3"
	playVolumes(t, keptOnH3, map[string]string{
		"disposable":     "DB disposable; 1s; ? no longer mounts volume kept-1" + isFree,
		"not declared":   "DB image=v2; 1m; ? starts without volume kept-1" + isFree,
		"declared again": "DB image=v2; 3m; DB image=pg2; 3m; evict h3" + hasItsData,
		"another volume": "DB at=own; 1s; ? no longer mounts volume kept-1; 3m; ? db has own, No group mounts volume kept-1",
		"unnamed before any survey": `DB disposable; 3m; no-survey; DB at=own; 3m; cordon h3; DB unmount; 3m;
			? db has own, IN_SERVICE on h3`,
		"back between two surveys": `DB at=own; 3m; DB at=logs; 3m; DB disposable; 3m; no-survey; DB at=own; 3m;
			DB n=0; 1m; cordon h3; DB unmount; DB n=1; 3m; ? db has own, IN_SERVICE on h3`,
		"its host dies before any survey": `DB disposable; 3m; no-survey; DB at=own; 3m; silence h3; 1m; fence h3; DB unmount; 10m;
			? db serves 0, own is on host h3`,
		"not exclusive": "DB exclusive=no; ? do not get volume kept-1" + isFree,
	})
	playVolumes(t, "DB image=pg1 mount=data exclusive on=h3; 1m; DB anywhere; 2m", map[string]string{
		"no longer named":  "DB unmount; 3m; drain h3; 5m; ? db has data, IN_SERVICE on h3, no longer names volume data",
		"in a new cluster": "DB delete; 1m; forget; DB unmount exclusive; 3m; ? db has data, IN_SERVICE on h3",
		"exclusive again": `DB n=0; 1m; DB exclusive=no; DB exclusive; cordon h3; DB unmount; 1m; DB n=1; 3m;
			? db has data, IN_SERVICE on h3`,
		"another writer": "DB unmount; 3m; DB n=0; 1m; stranger h3; DB n=1; 5m; ? db serves 0, stranger writes volume data",
		"nor declared":   "DB unmount image=v2; 1m; ? starts without volume data" + isFree,
		"wanted by another": `CACHE exclusive n=0 manual; DB unmount; CACHE mount=data n=1; 5m; ? db has data, db serves 1; - cache@;
			DB disposable; 3m; ? cache@h3`,
		"wanted by a tenant": "DB unmount; 3m; DB n=0; 1m; APP mount=data exclusive on=h1; 1m; APP release; ! no volume holds",
		"then not exclusive": "DB exclusive=no; DB unmount image=v2; 5m; - do not get",
		"handed over":        "DB unmount image=v2; 2m; CACHE mount=data exclusive; 2m; ? cache@h3, db serves 1",
	})
}

func TestAVolumeIsNotCreatedBlind(t *testing.T) {
	tier.Long(t)
	const twice = "; 2m; ? new and empty, host h3 does not; - TWICE; heal; 1m; ? VOLUME_EXISTS_TWICE, on host h3 (3.0 MiB"
	const named = "DB mount=data exclusive; ? if it has volume data" + twice
	playVolumes(t, "stranger h3; stop-stranger; silence h3", map[string]string{
		"the old one is chosen": named + "; DB n=0; 1m; prune h0; DB n=1; 2m; ? IN_SERVICE on h3; - TWICE",
		"the new one is chosen": named + "; prune h3; 1m; - TWICE",
		"shared":                "DB mount=data share=data n=2" + twice,
		"no namesake":           "DB mount=logs exclusive; 2m; ? new and empty; heal; 1m; - TWICE",
	})
	playVolumes(t, keptOnH3+"; DB delete; 1m; silence h3; forget", map[string]string{
		"kept": "DB exclusive" + twice + "; DB at=kept-1" + hasItsData + "; - TWICE",
	})
}

func TestAGroupThatIsRefusedAVolumeDoesNotKeepItsOwnerFromIt(t *testing.T) {
	tier.Long(t)
	playVolumes(t, "DB mount=data exclusive on=h0; 1m; DB delete; 1m", map[string]string{
		"exclusive": `APP mount=data exclusive on=ssd; label h0 ssd; 2m; ? has not shared it;
			DB by=admin anywhere exclusive; 3m; ? db serves 1, app serves 0`,
	})
}
