package moves_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// deleteNamespace records a deletion a minute later, and returns a namespace that is created after it.
func (w *saving) deleteNamespace() *autoscaling.Namespace {
	w.Now = w.Now.Add(time.Minute)
	w.Write(func(tx *fsm.Tx) { backups.RecordDeletion(tx, "default") })
	w.list()
	return w.newNamespace()
}

func (w *saving) newNamespace() *autoscaling.Namespace {
	return &autoscaling.Namespace{Meta: autoscaling.Meta{UID: "n", ID: "default", CreateTime: w.Now}}
}

func TestARestoredStateGivesANamespaceTheBackupsThatItHadAtOnce(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w = w.nextCluster()
	w.group("other", exclusively(nil), "aa:/a")
	first := w.newNamespace()
	second := w.deleteNamespace()
	w.save("aa")
	third := w.deleteNamespace()
	for namespace, want := range map[*autoscaling.Namespace]string{first: "[/data] [/a]", second: "[] [/a]", third: "[] []"} {
		w.Write(func(tx *fsm.Tx) { tx.PutNamespace(namespace) })
		w.expect(fmt.Sprint(w.awaited("db"), w.awaited("other")), want)
		w.list()
		w.expect(fmt.Sprint(w.awaited("db"), w.awaited("other")), want)
	}
}

func TestTheDeletionByAnotherClusterCannotBeUndone(t *testing.T) {
	w := newSaving(t)
	w.group("other", exclusively(nil), "aa:/a")
	w.save("data")
	w.deleteNamespace()
	w.save("aa")
	w = w.nextCluster()
	w.deleteNamespace()
	for n, want := range []string{"has no backup", "<nil>"} {
		ids := []string{backups.IDOf(w.catalog[n].Key)}
		w.expect(w.Do(func(tx *fsm.Tx) error { return backups.Reclaim(tx, "default", ids, true) }), want)
	}
}

func TestABackupAfterTheDeletionAsksForAListing(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.deleteNamespace()
	w.expect(w.catalog.HasUnrecorded(w.View().Reader), "false")
	later := w.catalog[0]
	later.Cluster = "other"
	later.Time = w.Now.Add(time.Minute)
	w.catalog = append(w.catalog, later)
	w.expect(w.catalog.HasUnrecorded(w.View().Reader), "true")
	w.list()
	w.expect(w.catalog.HasUnrecorded(w.View().Reader), "false")
}

func TestTheSuccessorOfAVolumeThatIsDeletedWithBackupsOffGetsANewID(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.deleteGroup()
	w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, "") })
	w.deleteVolume("data")
	w.group("next", exclusively(nil), "data:/data")
	w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, "bucket") })
	w.save("data")
	w.expect(w.catalog[0].Key == w.catalog[1].Key, "false")
}

func TestTheSuccessorOfAVolumeThatIsReleasedWithoutAListingGetsANewID(t *testing.T) {
	for _, repository := range []string{"", "the bucket's new address"} {
		w := newSaving(t)
		w.save("data")
		w.Write(func(tx *fsm.Tx) {
			backups.SetRepository(tx, repository)
			backups.ReleaseGroup(tx, "default", "db")
		})
		r := w.View().Reader
		need := backups.Needs(r, w.Group("db"), assess.ConfigurationOf(r, w.Group("db")))[0]
		w.expect(need.ObstacleToCreate(r, repository) == "", "true")
		startAnew := need.StartAnew()
		w.expect(startAnew != nil, "true")
		w.Write(startAnew)
		w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, "bucket") })
		w.save("data")
		w.expect(w.catalog[0].Key == w.catalog[1].Key, "false")
	}
}

func TestANamespaceHasHadDataLongAfterItsGroups(t *testing.T) {
	for name, give := range map[string]func(*saving){
		"named": func(w *saving) { w.own("data", "h1", "default", "db") },
		"kept":  func(w *saving) { w.keepIn("", "db", "/rows") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newSaving(t)
			namespace := w.newNamespace()
			give(w)
			group := w.deleteGroup().Group
			w.Advance(2 * upkeep.RetainActivities)
			w.Write(func(tx *fsm.Tx) { upkeep.SweepGroup(tx, group, 100) })
			r := w.View().Reader
			w.expect(fmt.Sprint(r.Group(group), backups.HasHadData(r, namespace), backups.HasHadData(r, w.newNamespace())), "<nil> true false")
		})
	}
}
