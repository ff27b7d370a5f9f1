package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// lists reports whether the group of that full name lists the volume now.
func (w *volumeWorld) lists(group, volume string) bool {
	parts := strings.Split(group, "/")
	if len(parts) != 4 {
		return false
	}
	g := w.view().GroupByID(parts[1], parts[3])
	return g != nil && g.Shares(volume)
}

// hostsOf returns the hosts of the groups' instances in service.
func (w *volumeWorld) hostsOf(groups ...*autoscaling.Group) (hosts []string) {
	for _, g := range groups {
		for i := range w.view().Instances(g.UID) {
			if i.State == autoscaling.InService {
				hosts = append(hosts, i.Host)
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// checkIsWithSharers has the invariant of shared volumes: their groups never work on two copies.
func (w *volumeWorld) checkIsWithSharers(m *providers.Machine, v hostVolume, group string) {
	w.seen["starts of sharers"]++
	for _, h := range w.hosts {
		for _, u := range w.usersOf(hostVolume{h.ID, v.name}) {
			i := w.view().FindInstance(autoscaling.InstanceID(u.Instance))
			if i == nil || !u.Running || !assess.IsStaying(i) || h.ID == v.host {
				continue
			}
			if i.ID.IsJob() && i.Job.Result != "" {
				continue // a restore has brought its record back
			}
			if w.lists(u.Group, v.name) && namespaceOfResource(u.Group) == namespaceOfResource(group) {
				w.fail("%s starts on %v while %s has the copy on %s", m.Instance, v, u.Instance, h.ID)
			}
		}
	}
}

// playShared is playVolumes with the further groups WEB and WORKER.
func playShared(t *testing.T, start string, scripts map[string]string) {
	t.Helper()
	names := strings.NewReplacer("WEB", "default/web", "WORKER", "default/worker", "BOTH", "mount=data share=data")
	for name, script := range scripts {
		scripts[name] = names.Replace(script)
	}
	playVolumes(t, names.Replace(start), scripts)
}

func TestGroupsThatShareAVolumeChooseOneHost(t *testing.T) {
	tier.Long(t)
	const together = "; 2m; ? hosts in use: 1; - serves 0, warning, blamed"
	playShared(t, "0s", map[string]string{
		"concurrent":       "WEB BOTH n=3; WORKER BOTH n=2" + together + "; ? web serves 3, worker serves 2",
		"both exclusive":   "WEB BOTH exclusive; WORKER BOTH exclusive" + together,
		"the reader first": "WEB mount=data:ro share=data; 1m; WORKER BOTH zones=ba exclusive" + together,
		"the leader dies":  "WEB BOTH n=3; WORKER BOTH zones=ba; 1s; lead; 1s; lead" + together,
		"not mounted":      "WEB share=data; 1m; WORKER BOTH zones=ba" + together,
		"a chain that lists all": `WEB mount=data share=data+logs; 1m; WORKER mount=logs share=data+logs zones=ba; 1m;
			DB mount=data+logs share=data+logs` + together,
		"a chain that is known": `DB mount=data+logs share=data+logs n=0; WEB BOTH; WORKER mount=logs share=logs zones=ba;
			1m; DB n=1` + together,
		"a chain that is apart": `WEB BOTH on=h0; WORKER mount=logs share=logs on=h1; 1m;
			DB mount=data+logs share=data+logs; ! data on host h0 and volume logs on host h1`,
		"a chain that comes apart": `DB mount=data+logs share=data+logs n=0; WEB BOTH on=h0; WORKER mount=logs share=logs on=h1;
			1m; DB n=1; 5m; ? db serves 0, other volumes are elsewhere`,
		"selectors that conflict": "WEB BOTH on=h0; 1m; WORKER BOTH on=h1; 5m; ? worker serves 0, is on host h0; - worker@",
		"a job of size 0":         "WEB BOTH on=h1; 1m; WORKER BOTH n=0 migrating; 1m; ? starts [web@h1 worker@h1]",
		"a job first":             "WORKER BOTH n=0 on=h1 migrating; 1m; WEB BOTH; 1m; ? starts [worker@h1 web@h1]",
		"a warm pool":             "WEB BOTH on=h1; 1m; WORKER BOTH warm; 2m; WORKER n=2; 1m; ? worker serves 2, worker is on [h1]",
		"a reader of an exclusive group": `DB mount=data exclusive on=h1; 1m; WEB mount=data:ro share=data; 1m;
			DB image=v2; 3m; ? web is on [h1], refresh SUCCESSFUL, db serves 1`,
	})
}

func TestSharersFindTheDataThatIsThere(t *testing.T) {
	tier.Long(t)
	playShared(t, "stranger h1; stop-stranger", map[string]string{
		"a writer":    "WEB BOTH n=3; 2m; ? web serves 3, web is on [h1]; - @h0, @h3, @h4, warning",
		"a reader":    "WEB mount=data:ro share=data; 1m; ? starts [web@h1]",
		"not mounted": "WEB share=data; 1m; ? starts [web@h1]",
		"two copies":  "stranger h3; stop-stranger; WEB BOTH; 5m; ? hosts h1, h3 each; WEB on=h3; 2m; ? starts [web@h3]",
		"still written": `stranger h1; WEB BOTH; 10m; ? web serves 0, stranger writes; - waits: waiting, has failed;
			stop-stranger; 2m; ? web serves 1`,
		"written later": "WEB BOTH; 1m; stranger h1; WEB n=2; 1m; ? web serves 2, stranger also writes",
		"exclusive":     "WEB BOTH exclusive; 1m; stranger h1; WEB n=0; 1m; WEB n=1; 10m; ? web serves 0, stranger writes",
		"its own data":  "WEB mount=data+logs share=logs; 1m; WORKER mount=logs share=logs; 1m; ? starts [web@h1 worker@h1]",
		"a private one": "WEB mount=data+logs share=logs exclusive; WORKER mount=logs share=logs n=0; 1m; ? starts [web@h1]",
	})
}

func TestAGroupKeepsItsDataWhenItStartsOrStopsSharing(t *testing.T) {
	tier.Long(t)
	const stays = "; WEB image=v2; 3m; ? refresh SUCCESSFUL, web serves 1; - @h0, @h3, @h4"
	playShared(t, "WEB mount=data on=h1 manual; 1m; WEB anywhere", map[string]string{
		"ordinary, running": "WEB share=data; WORKER BOTH; 1m; WEB n=3; 1m; ? web is on [h1], worker is on [h1]",
		"ordinary, stopped": "WEB n=0; 1m; WEB share=data n=1; 1m; ? starts [web@h1 web@h1]",
		"not listed yet":    "WORKER BOTH; 5m; ? worker serves 0, of no group that lists; WEB share=data; 2m; ? worker is on [h1]",
		"two copies in use": "WEB n=2; 1m; WEB share=data; ! each have a copy",
		"another copy":      "WORKER BOTH on=h0 n=0; stranger h0; stop-stranger; WORKER n=1; 1m; WEB share=data; ! h0 and h1",
	})
	playShared(t, "stranger h1; stop-stranger; WEB mount=data exclusive; 1m", map[string]string{
		"exclusive to shared": "WEB exclusive=no share=data" + stays,
		"and back":            "WEB exclusive=no share=data; 1m; WEB exclusive share=" + stays,
		"not listed yet":      "WORKER BOTH; 2m; ? group web writes volume data; WEB share=data; 2m; ? worker is on [h1]" + stays,
		"the first is deleted": `WEB share=data; WORKER BOTH n=0; WEB delete; 1m; DB mount=data exclusive;
			! group worker writes; WORKER n=1; 1m; ? worker is on [h1]`,
		"its private volume decides": "WEB share=logs; WORKER mount=logs share=logs; 1m; WEB mount=data+logs; 3m" + stays,
		"an ordinary writer":         "WEB share=data n=0; 1m; DB mount=data on=h1; 1m; WEB n=1; 5m; ? web serves 0, writes volume",
	})
}

func TestSharersStayOnTheirHost(t *testing.T) {
	tier.Long(t)
	const moved = "WEB n=2; WORKER n=1; 3m; ? web serves 2, worker serves 1; - is on [h0, gone from"
	playShared(t, "WEB mount=data share=data+logs n=2; WORKER mount=logs share=data+logs exclusive; 1m", map[string]string{
		"a deploy":            "WEB image=v2; 5m; ? refresh SUCCESSFUL, web is on [h0]; - warning, uneven",
		"a rollback":          "WEB image=crashes; 10m; ? ROLLED_BACK, web serves 2, web is on [h0]",
		"full":                "WEB manual; WEB cpu=40000 n=5; 5m; ? web serves 4, web is on [h0], is on host h0, core free",
		"cordoned":            "cordon h0; WEB n=3; 1m; ? web serves 3, web is on [h0]",
		"drained":             "drain h0; 10m; ? starts [web@h0 web@h0 worker@h0]; WEB release; ! host h0 (web, worker)",
		"released":            "drain h0; WEB n=0; WORKER n=0; 1m; WEB release; " + moved,
		"one after the other": `cordon h0; WEB n=0; WORKER n=0; 1m; WEB release; WEB n=2; 2m; ? web serves 2; ` + moved,
		"released, and staying": `WEB n=0; WORKER n=0; 1m; WEB release; WEB cpu=40000 n=3; 5m;
			? web serves 2, web is on [h0]`,
		"silent": "silence h0; WEB n=3; WEB release; 30m; ? is on host h0; heal; 3m; ? web serves 3; - @h1, @h3, @h4",
		"fenced": "silence h0; 1m; fence h0; 10m; ? web serves 0, is on host h0; WEB release; 5m; " + moved,
		"restored after a move": `save; cordon h0; WEB n=0; WORKER n=0; 1m; WEB release; ` + moved +
			"; restore; reboot h3; 10m; ? web serves 2, worker serves 1; - is on [h0",
		"pruned": "WEB n=0; 1m; rm h0; WEB n=1; 1m; ? was removed from host h0",
	})
}

func TestOnlyOneNamespaceSharesAVolume(t *testing.T) {
	tier.Long(t)
	playShared(t, "WEB BOTH zones=a; WORKER BOTH zones=a; 1m", map[string]string{
		"listed":               "APP by=admin BOTH; ! another namespace",
		"listed by its editor": "APP share=data; ! data",
		"listed elsewhere":     "APP share=data zones=b; ! another namespace",
		"exclusive":            "WEB delete; 1m; APP by=admin mount=data exclusive; ! another namespace",
		"listed later":         "APP n=0; APP share=data; ! data",
		"by a token, later":    "DB n=0; DB by=token share=data; ! outside the scope",
		"a group's token":      "DB by=token share=data; ! outside the scope",
	})
	playShared(t, "APP BOTH n=0 zones=b; WEB BOTH zones=a; 1m", map[string]string{
		"listed before": "APP n=1; 5m; ? app serves 0, another namespace",
	})
}

// TestSharedVolumeSimulation is TestVolumeSimulation for groups that mostly list their volumes.
func TestSharedVolumeSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	count := *volumeSeedsFlag
	if testing.Short() {
		count = 5
	}
	seen := map[string]int{}
	for seed := range seedsOf(seedCounts{fixed: count, new: 80}, failedVolumeSeeds...) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := newVolumeWorld(t, seed, seen)
			w.sharing = true
			w.run()
		})
	}
	t.Log(seen)
	if hasFixedSeeds() && seen["starts of sharers"] < int(count) {
		t.Errorf("only %d machines started with a shared volume", seen["starts of sharers"])
	}
}

func (w *volumeWorld) disturbSharers() {
	group := w.oneOf("default/db,default/db,default/cache,default/cache,default/web,default/web,other/app") + " "
	switch n := w.rng.IntN(100); {
	case n < 25:
		w.act(group + w.oneOf("mount=data,mount=data,mount=data:ro,mount=data+logs,mount=logs,unmount") + " " +
			w.oneOf("share=data,share=data,share=data+logs,share=data+logs,share=logs,share=") + " " +
			w.oneOf("anywhere,anywhere,zones=ab,zones=ba,on=ssd") + " " + w.oneOf("exclusive n=1,exclusive=no n=3,n=1,n=0"))
	case n < 45:
		w.act(group + w.oneOf("n=0,n=0,n=1,n=2,share=data,share=data+logs,warm,migrating,job,image=v2,image=crashes"))
	case n < 48:
		w.act(group + "release")
	case n < 50:
		w.act("cordon " + w.oneOf("h0,h1"))
	case n < 70:
		w.disturb()
	}
}

func TestARollbackFindsAVolumeThatTheGroupNoLongerFollows(t *testing.T) {
	tier.Long(t)
	const returns = "; 5m; DB rollback; 5m; ? ROLLED_BACK, IN_SERVICE on h3; - SERVICE on h0, SERVICE on h1, SERVICE on h4"
	const ownCopy = "DB mount=data share=data n=2 on=h3; 1m; DB anywhere; 5m; "
	playVolumes(t, "0s", map[string]string{
		"shared":    ownCopy + "DB unmount share=" + returns,
		"read":      "CACHE mount=data share=data on=h3; 1m; DB mount=data:ro share=data n=2; 1m; DB unmount share=" + returns,
		"exclusive": onH3("mount=data") + "; DB unmount on=h0; 3m; DB exclusive=no" + returns,
		"scaled":    onH3("mount=data") + "; DB unmount; 3m; DB exclusive=no n=3; 3m; DB rollback; ! has had one writer",
		"automatic": onH3("mount=data") + "; DB unmount image=crashes on=h0; 5s; DB exclusive=no; 15m; ? ROLLED_BACK, IN_SERVICE on h3",
		"silent":    ownCopy + "DB unmount share=; 5m; silence h3; 30s; DB rollback; ! cannot start there now",
		"lost later": ownCopy + "DB unmount share=" + returns + h3IsLost +
			"; DB n=3; 5m; ? needs volume data on host h3; - release-volume, SERVICE on h0, SERVICE on h1, SERVICE on h4",
		"a copy on each host": onH3("mount=data") + "; DB exclusive=no n=3; 3m; DB unmount; 5m; DB rollback; 5m; ? ROLLED_BACK",
	})
}

func TestListingAVolumeDoesNotTakeItFromADeletedGroup(t *testing.T) {
	tier.Long(t)
	const returns = "; 1m; DB exclusive; 3m; ? db has data, db IN_SERVICE on h3"
	playVolumes(t, onH3("image=pg1 mount=data")+"; DB unmount; 3m; DB delete; 1m", map[string]string{
		"the only copy": "CACHE on=h0; 1m; CACHE share=data" + returns,
		"a second copy": "CACHE on=h0 mount=data; 1m; CACHE unmount; 3m; CACHE share=data; CACHE n=2" + returns,
	})
}

func TestARestoreDoesNotBringBackInstancesOnAnOldCopy(t *testing.T) {
	tier.Long(t)
	const moves = "; 1m; save; restore abandon; 1m; WEB n=0; 1m; cordon h1; cordon h3; cordon h4; WEB release; WEB n=2; 3m; ? web is on [h0]"
	const staysWithTheData = "; 10m; ? web serves 2, web is on [h0]"
	playShared(t, "0s", map[string]string{
		"writers":       "WEB BOTH n=2" + moves + "; restore" + staysWithTheData,
		"readers":       "WEB mount=data:ro share=data n=2" + moves + "; restore" + staysWithTheData,
		"a silent host": "WEB BOTH n=2" + moves + "; silence h1; restore; heal" + staysWithTheData,
		"stopped since": "WEB BOTH n=2" + moves + "; WEB n=0; 1m; restore" + staysWithTheData,
	})
}

func TestANewerMachineDoesNotLeadARestoredGroupAwayFromItsData(t *testing.T) {
	tier.Long(t)
	const sharers = "WEB BOTH n=2; WORKER BOTH n=1; 1m; ? worker is on [h0]; save; "
	const stays = "; 5m; restore; 1m; reboot h0; reboot h1; reboot h3; reboot h4; 10m; ? web IN_SERVICE on h0"
	playShared(t, "0s", map[string]string{
		"scaled":    "WEB mount=data exclusive; 1m; ? web IN_SERVICE on h0; save; WEB exclusive=no n=2" + stays,
		"unmounted": sharers + "WEB unmount share= on=h3" + stays + ", worker is on [h0]",
		"unshared":  sharers + "WEB share= on=h3 image=v2" + stays + ", worker is on [h0]",
	})
}
