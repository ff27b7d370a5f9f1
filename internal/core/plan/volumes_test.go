package plan_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// playVolumes runs each script in a world of its own, in which the hosts h0, h1 and h3 have their ids as labels.
func playVolumes(t *testing.T, start string, scripts map[string]string) {
	t.Helper()
	names := strings.NewReplacer("DB", "default/db", "CACHE", "default/cache", "APP", "other/app")
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play(names.Replace("label h0 h0; label h1 h1; label h3 h3;" + start + ";" + script))
		})
	}
}

func TestAnExclusiveGroupWaitsForAnyOtherWriter(t *testing.T) {
	tier.Long(t)
	const restored = "save; DB delete; 1m; CACHE mount=data exclusive; 1m; "
	const waits = "; 20m; ? db serves 0, writes volume data on host h0; "
	playVolumes(t, "DB mount=data exclusive; 1m; ? starts [db@h0]", map[string]string{
		"forgotten by a restore": restored + "restore" + waits + "- timed out; reboot h0; 2m; ? db serves 1",
		"abandoned":              restored + "restore abandon" + waits + "reboot h0; 2m; ? db serves 1",
		"not the service's":      "reboot h0; stranger h0" + waits + "stop-stranger; 2m; ? db serves 1",
		"an ordinary group":      "CACHE mount=data on=h0; 1m; ? cache serves 1, also writes; DB n=0; 1m; DB n=1" + waits + "0s",
		"a reader is none":       "CACHE mount=data:ro on=h0; DB image=v2; 2m; ? refresh SUCCESSFUL; - also writes",
		"a job":                  "DB n=0; 1m; stranger h0; DB job; 5m; ? job FAILED, writes volume data, starts [db@h0]",
		"a preDeploy job":        "DB migrating; stranger h0; DB image=v2; 5m; ? writes volume data, starts [db@h0]",
		"on another host":        "stranger h1; DB image=v2; 2m; ? starts [db@h0 db@h0]",
	})
}

func TestAnExclusiveGroupStartsWhereItsDataIs(t *testing.T) {
	tier.Long(t)
	const twice = "DB on=h3 n=1; 1m; DB n=0; 1m; DB anywhere; DB exclusive n=1; 10m; ? db serves 0, hosts h1, h3 each; "
	playVolumes(t, "DB mount=data on=h1; 1m; DB n=0; 1m; DB anywhere", map[string]string{
		"becomes exclusive":  "DB exclusive n=1; 1m; ? starts [db@h1 db@h1]; - was removed",
		"a new group":        "DB delete; 1m; CACHE mount=data exclusive; 1m; ? starts [db@h1 cache@h1]",
		"a job":              "DB exclusive; DB job; 20s; ? starts [db@h1 db@h1]",
		"out of reach":       "DB on=h0 exclusive n=1; 10m; ? is on host h1, starts [db@h1]; DB release; 2m; ? db@h0",
		"chosen by selector": twice + "DB on=h1; 2m; ? starts [db@h1 db@h3 db@h1]",
		"one is removed":     twice + "rm h1; 2m; ? starts [db@h1 db@h3 db@h3]",
		"two volumes apart":  "DB mount=logs on=h3 n=1; 1m; DB n=0; 1m; DB mount=data+logs anywhere exclusive n=1; 5m; ? elsewhere",
		"a deploy adds it":   "DB mount=logs on=h0 exclusive n=1; 1m; DB mount=data+logs; 10m; ? ROLLED_BACK, db serves 1",
		"gone from its host": "DB exclusive n=1; 1m; DB n=0; 1m; stranger h3; rm h1; DB n=1; 5m; ? is gone from host h1",
		"gone everywhere":    "DB exclusive n=1; 1m; reboot h1; rm h1; 2m; ? db serves 1, was removed from host h1",
		"pruned at size 0":   "DB exclusive n=1; 1m; DB n=0; 1m; rm h1; DB n=1; 1m; ? was removed from host h1",
		"kept apart":         "DB on=h1 n=1; 1m; CACHE mount=data on=h0 exclusive; 1m; ? cache@h0",
	})
	playVolumes(t, "DB mount=data on=h1; 1m; DB n=0; 1m; DB anywhere", map[string]string{
		"on a silent host":   "silence h1; DB exclusive n=1; 10m; ? starts [db@h1], is on host h1; heal; 2m; ? [db@h1 db@h1]",
		"counted for doctor": "DB exclusive n=1; 1m; reboot h1; rm h1; 2m; ? counted VOLUME_REMOVED",
		"another is silent":  "silence h4; DB exclusive n=1; 1m; ? starts [db@h1 db@h1]",
		"another tenant's":   "DB delete; 1m; APP mount=data exclusive; 1m; ? app serves 1; - app@h1",
		"ordinary and empty": "DB on=h0 n=1; 1m; ? db serves 1, new and empty on host h0",
		"a tenant moved the record": `DB exclusive n=1; 1m; DB delete; 1m; APP mount=data on=h3 exclusive; APP release; 2m;
			? app@h3; APP delete; 1m; DB by=admin exclusive; 5m; ? db serves 0, hosts h1, h3 each`,
		"refused where its data is": `APP mount=logs on=h1; 1m; APP delete; 1m; DB mount=data+logs:ro exclusive n=1; 30s;
			? db serves 0, not started`,
		"a further volume is created by hand": `DB mount=logs on=h0 exclusive n=1; 1m; stranger h0; stop-stranger;
			DB mount=data+logs; 3m; ? refresh SUCCESSFUL, db serves 1`,
		"exclusive again": `DB exclusive n=1; 1m; DB n=0; 1m; DB exclusive=no; DB on=h3 n=1; 1m; DB n=0; 1m;
			DB anywhere; DB exclusive n=1; 5m; ? hosts h1, h3 each`,
	})
}

func TestNoLaunchMountsAVolumeThatItsEditorsMayNotShare(t *testing.T) {
	tier.Long(t)
	const refused = "; 5m; ? starts [db@h0], has not shared it; - blamed"
	playVolumes(t, "DB mount=data exclusive on=h0; 1m; DB anywhere; 2m; DB n=0; 1m; 0s", map[string]string{
		"after a restore": "save; APP mount=data on=ssd; DB delete; 1m; restore; label h0 ssd; 2m; - app@",
	})
	playVolumes(t, "DB mount=data exclusive zones=a; 1m", map[string]string{
		"a new label":     "APP mount=data on=ssd; label h0 ssd" + refused,
		"a reader":        "APP mount=data:ro on=ssd; label h0 ssd" + refused,
		"a job":           "APP mount=data on=ssd n=0; label h0 ssd; APP job" + refused,
		"a warm instance": "APP mount=data on=ssd n=0 warm; label h0 ssd; 5m; ? starts [db@h0]",
		"a group's token": "CACHE by=token mount=data on=ssd; label h0 ssd" + refused,
		"a kept volume":   "keep h0; APP mount=logs on=h0" + refused,
		"a deleted owner": "DB delete; 1m; APP mount=data on=h0" + refused + "; rm h0; 15m; ? app serves 1",
		"a later edit":    "APP mount=data on=ssd; label h0 ssd; APP zones=a; APP by=admin image=v2" + refused,
		"another host":    "APP mount=data on=ssd n=2; label h0 ssd; label h1 ssd; 5m; ? app serves 2; - app@h0, blamed",
		"allowed later":   "APP mount=data on=ssd; label h0 ssd" + refused + "; APP by=admin zones=a; 15m; ? app serves 1",
		"the same editor": "CACHE mount=data:ro on=ssd; label h0 ssd; 2m; ? cache serves 1",
		"set up by an editor of both": `APP by=admin mount=data:ro on=h0; 1m; APP zones=a; APP image=v2; 3m;
			? refresh SUCCESSFUL, app serves 1; DB zones=ac; DB image=v2; 3m; ? db serves 1; - not shared`,
		"a reader does not become a writer": `APP by=admin mount=data:ro on=h0 manual; 1m; APP mount=data on=ssd;
			APP n=0; 1m; label h0 ssd; APP n=1; 5m; ? app serves 0, has not shared it`,
		"a share ends": `APP by=admin mount=data on=h0; 1m; APP unmount; 3m; APP n=0; 1m; APP mount=data on=ssd;
			label h0 ssd; APP n=1; 5m; ? app serves 0, has not shared it`,
	})
	playVolumes(t, "DB by=admin mount=data on=ssd", map[string]string{
		"the tenant came first": "APP mount=data on=h0; 1m; label h0 ssd; 5m; ? starts [app@h0], has not shared it",
	})
}

func TestAnUpgradeKeepsWhatIsSharedAndNothingMore(t *testing.T) {
	tier.Long(t)
	playVolumes(t, "before-owners; DB mount=data on=h0; 1m; DB n=0; 1m", map[string]string{
		"shared": "APP by=admin mount=data on=h0 n=0; upgrade; APP n=1; 1m; DB n=1; APP zones=a image=v2; 3m; - not shared",
		"planted before its owner": `APP mount=logs on=ssd; upgrade; CACHE by=admin mount=logs on=h1; 1m; label h1 ssd; 5m;
			? app serves 0, has not shared it`,
		"planted": "APP mount=data on=ssd; upgrade; label h0 ssd; 5m; ? starts [db@h0], has not shared it",
	})
}

func TestAnExclusiveGroupStopsOnlyWhenTheNextImageIsThere(t *testing.T) {
	tier.Long(t)
	playVolumes(t, "DB mount=data exclusive; 1m", map[string]string{
		"slow":         "pulling v2; DB image=v2; 2m; ? db serves 1, until host h0 has the new image; pulled; 2m; ? SUCCESSFUL",
		"unknown":      "unknown v2; DB image=v2; 2m; ? starts [db@h0], db serves 1, ROLLED_BACK, no such image",
		"preDeploy":    "DB migrating; unknown v2; DB image=v2; 2m; ? starts [db@h0], db serves 1, ROLLED_BACK",
		"another host": "DB unmount; 2m; unknown v2; DB image=v2 on=h1; 2m; ? db@h1",
		"lifetime":     "DB manual mortal; unknown v2; DB image=v2; 5m; ? starts [db@h0]; pulled; 1m; ? [db@h0 db@h0]",
	})
}

// Its image may declare a VOLUME, whose data only that host has.
func TestAnExclusiveGroupWithoutANamedVolumeStaysWhileItsHostCanTakeIt(t *testing.T) {
	tier.Long(t)
	const elsewhere = "; - @h0, @h1, @h4"
	playVolumes(t, "DB exclusive on=h3 manual; 1m; DB anywhere", map[string]string{
		"stopped":  "DB n=0; 1m; DB n=1; 1m; ? starts [db@h3 db@h3]",
		"rebooted": "reboot h3; 3m; ? starts [db@h3 db@h3]",
		"drained":  "drain h3; 3m; ? db serves 1; - IN_SERVICE on h3",
		"failing":  "overfill a; reboot h3; 15m; ? db serves 1; - IN_SERVICE on h3",
		"crashing": "DB image=crashes; reboot h3; 30m; ? db serves 0" + elsewhere,
		"fenced":   "silence h3; 1m; fence h3; 5m; ? db serves 1; - IN_SERVICE on h3",
	})
	playVolumes(t, "DB exclusive on=h3; 1m; DB anywhere; 2m", map[string]string{
		"a deploy":     "DB image=v2; 2m; ? refresh SUCCESSFUL" + elsewhere,
		"a rollback":   "DB image=crashes; 10m; ? ROLLED_BACK, db serves 1" + elsewhere,
		"another host": "DB on=h1; 2m; ? IN_SERVICE on h1",
	})
}
