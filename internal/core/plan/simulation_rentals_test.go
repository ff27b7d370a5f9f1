package plan_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

var rentalSeedsFlag = flag.Uint64("sim.rentals", 16, "how many seeds TestRentalSimulation runs")

// uselessImages are those whose machines do no useful work.
var uselessImages = []string{"never-joins", "never-starts", "falls-silent", "dies"}

// TestRentalSimulation checks that after its first hour, a group in which nothing serves rents at most one machine in
// each billing period. Replay a seed with -sim.seed.
func TestRentalSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	judged := 0
	for seed := range seedsOf(seedCounts{fixed: *rentalSeedsFlag, new: 80}, 700012, 900046) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := newRentalWorld(t, seed)
			w.disturb()
			judged += w.judged
			if w.excess != "" {
				w.fail("%s: %s", w.excess, w.describe())
			}
		})
	}
	t.Logf("%d rentals were after a first hour", judged)
	if judged == 0 && hasFixedSeeds() {
		t.Error("the invariant never applied")
	}
}

// rentalWorld is a hostWorld with a billing period and the cloud group "vms". It keeps its own account of rentals.
type rentalWorld struct {
	*hostWorld
	period   time.Duration
	accounts map[autoscaling.UID]rentalAccount
	judged   int    // rentals to which the invariant applied
	excess   string // the first one that broke it

	backup         fsm.View
	backupAccounts map[autoscaling.UID]rentalAccount
}

// rentalAccount is what a group has rented since a machine last served, or since it was last given another chance.
type rentalAccount struct {
	first, last autoscaling.Time
	refresh     string
}

func newRentalWorld(t judge, seed uint64) *rentalWorld {
	w := &rentalWorld{hostWorld: newHostWorld(t, seed), accounts: map[autoscaling.UID]rentalAccount{}}
	w.period = []time.Duration{time.Hour, time.Hour, 20 * time.Minute, 3 * time.Hour}[w.rng.IntN(4)]
	w.bill(w.period)
	w.longWait = 0
	w.onRental = w.countRental
	w.check = w.followService
	return w
}

func (w *rentalWorld) countRental(i *autoscaling.Instance) {
	a := w.accounts[i.Group]
	if a.first == 0 {
		a.first = w.now
	}
	if w.now.Sub(a.first) > time.Hour {
		w.judged++
		if gap := w.now.Sub(a.last); gap < w.period && w.excess == "" {
			w.excess = fmt.Sprintf("%s is rented %s after the last one, and nothing has served for %s", i.ID, gap, w.now.Sub(a.first))
		}
	}
	a.last = w.now
	w.accounts[i.Group] = a
}

// followService starts the account of a group anew while something serves in it, and when a refresh changes its version.
func (w *rentalWorld) followService() {
	if w.index%128 == 0 {
		w.checkInvariants()
	}
	for _, id := range []string{"hosts", "vms"} {
		g, refresh := w.named(id), ""
		if g.Refresh != nil {
			refresh = fmt.Sprint(g.Refresh.ID, g.Refresh.State)
		}
		if refresh != w.accounts[g.UID].refresh || slices.ContainsFunc(w.instances(id), w.isUseful) {
			w.accounts[g.UID] = rentalAccount{refresh: refresh}
		}
	}
}

// isUseful reports whether the machine serves, or was removed before it could fail.
func (w *rentalWorld) isUseful(i *autoscaling.Instance) bool {
	isSpared := !assess.IsStaying(i) && i.UnhealthySince() == 0 && i.Failure() == ""
	image := imageIn(w.view().Reader, i)
	works := !slices.Contains(uselessImages, image)
	runsOtherImage := i.Joined && strings.HasPrefix(image, "never-") // a restore takes it to be of the group's version
	if !i.Served {
		return false
	}
	return works || runsOtherImage || isSpared
}

func (w *rentalWorld) disturb() {
	w.play(w.oneOf("0s|fixed"))
	w.play("hosts max=8 " + w.drawImage("hosts") + w.drawPlaces() + w.oneOf("| spare=1500| min=2| hasty"))
	w.play("vms n=3 " + w.drawImage("vms") + w.drawPlaces() + w.oneOf("|| healthy=100,150"))
	w.play("web n=6 " + w.oneOf("||apart|image=crashes"))
	w.saveBackup()
	for range 15 {
		w.calm = false // requests name any instance
		w.change()
		w.calm = true
		w.act(w.oneOf("0s|30s|3m|11m|30m|1h"))
		if w.excess != "" {
			return
		}
	}
	w.checkInvariants()
}

func (w *rentalWorld) drawImage(group string) string {
	if group == "hosts" {
		return "image=" + w.oneOf("never-joins|never-starts|falls-silent|falls-silent|dies|good")
	}
	return "image=" + w.oneOf("never-starts|never-starts|dies|dies|good")
}

func (w *rentalWorld) drawPlaces() string {
	return w.oneOf("| zones=a,b,c") + w.oneOf("| types=medium,large") + w.oneOf("| timeout=2m| timeout=30m")
}

func (w *rentalWorld) change() {
	group := w.oneOf("hosts|vms")
	switch n := w.rng.IntN(20); {
	case n < 8:
		w.act(fmt.Sprint("scale ", w.oneOf("vms|web"), " ", w.rng.IntN(9)))
	case n < 10:
		w.act(w.oneOf("hosts max=2|hosts max=8|hosts spare=6000|hosts spare=0|hosts min=0|hosts min=2|vms max=20"))
	case n < 14:
		w.act(w.oneOf("leader|hurry vms|remove hosts|remove vms|kill hosts|kill vms|silence hosts|lose hosts|" +
			"sold-out b|sold-out medium|restock|web image=crashes|web image=mended|run web 2m"))
	case n < 16:
		w.saveBackup()
	case n < 18:
		w.restoreBackup()
	default: // a person tries to fix the group
		w.act(w.oneOf("resume " + group + "|" + group + " " + w.drawImage(group)))
		uid := w.named(group).UID
		w.accounts[uid] = rentalAccount{refresh: w.accounts[uid].refresh}
	}
}

// saveBackup also saves the accounts that are past their first hour. A restore forgets the rentals since its backup,
// and cannot know how soon a machine failed that the backup has in service.
func (w *rentalWorld) saveBackup() {
	w.backup = w.view()
	w.backupAccounts = maps.Clone(w.accounts)
	maps.DeleteFunc(w.backupAccounts, func(group autoscaling.UID, a rentalAccount) bool {
		return w.now.Sub(a.first) < time.Hour || w.backup.Counts(group).ByState[autoscaling.InService] > 0
	})
}

func (w *rentalWorld) restoreBackup() {
	w.note("> restore")
	running := w.view()
	w.check = func() {}
	w.install(upkeep.Restore(w.backup))
	w.install(upkeep.ConfirmRestore(true, w.listCloud(running)))
	w.accounts = maps.Clone(w.backupAccounts)
	w.check = w.followService
	w.check()
	w.act("leader")
}

// listCloud lists the machines that ran before a restore. Those that the backup lacks are left out, except hosts.
func (w *rentalWorld) listCloud(running fsm.View) upkeep.Listed {
	listed := upkeep.Listed{
		Machines: map[autoscaling.InstanceID]assess.ListedMachine{},
		Complete: map[upkeep.ListedHost]bool{{Provider: "cloud"}: true, {Provider: "sim"}: true},
	}
	for g := range running.Groups("") {
		for i := range running.Instances(g.UID) {
			if isKept := i.Joined || w.backup.FindInstance(i.ID) != nil; !isKept || !i.MachineRunning {
				continue
			}
			listed.Machines[i.ID] = assess.ListedMachine{
				MachineStatus: assess.MachineStatus{
					ID: i.MachineID, Instance: i.ID, Zone: i.Zone, Host: i.Host, Addresses: i.Addresses,
					CreateTime: i.MachineCreateTime, Running: true, Incarnation: running.Cluster().Incarnation,
				},
				Provider: i.Provider, Type: i.InstanceType, Group: autoscaling.GroupResource(g.Namespace, g.ID),
			}
		}
	}
	return listed
}

func (w *rentalWorld) install(replacement fsm.Replacement) {
	next, finish, err := replacement(w.view(), w.now, &w.ids)
	if err == nil {
		err = next.Stage(func(fn func(*fsm.Tx) error) error { w.do("stage", fn); return nil })
	}
	if err != nil {
		w.fail("restore: %v", err)
	}
	w.do("replace the state", func(tx *fsm.Tx) error { tx.ReplaceState(); return finish(tx) })
}
