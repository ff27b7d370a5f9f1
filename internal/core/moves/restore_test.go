package moves_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// tryRestore has a backup with each of the tags. h1 has all volumes unless it is silent, and h2 has none.
func (w *world) tryRestore(volume, host string, tags ...string) error {
	req := control.RestoreVolumesRequest{VolumeRequest: request(volume, host), All: volume == ""}
	for _, own := range tags {
		all := strings.Fields("good cluster=c namespace=default " + own)
		req.Catalog = append(req.Catalog, backups.ParseSnapshot(own, w.Now, 1, all))
	}
	req.Listings = backups.Listings{{Provider: "sim", Host: "h2"}}
	if !w.View().Host("sim", "h1").IsSilent() {
		req.Listings = append(req.Listings, backups.Listing{Provider: "sim", Host: "h1", Volumes: []string{"data", "aa", "bb"}})
	}
	return w.Do(func(tx *fsm.Tx) error {
		begun, err := w.Ops.RestoreVolumes(tx, req)
		for _, restores := range begun {
			w.id = restores.Activity
		}
		return err
	})
}

func (w *world) finishRestore() {
	var content moves.Content
	for _, source := range w.move().Sources {
		content.Volumes = append(content.Volumes, source.Volume)
	}
	for _, r := range []moves.Report{moves.Checked(content), nil, moves.Copied, moves.Restored} {
		w.Drive()
		w.report(r)
	}
}

func exclusively(policy *autoscaling.BackupPolicy, shared ...string) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) {
		s.Exclusive = true
		s.Backup = policy
		s.SharedVolumes = shared
	}
}

func TestTheVolumesOfADeadHostAreRestoredTogetherOnceItIsFenced(t *testing.T) {
	w := newWorld(t)
	w.group("web", sharing("aa"), "aa:/a")
	w.group("worker", sharing("aa", "bb"), "aa:/a", "bb:/b")
	w.editHost("h1", func(h *autoscaling.Host) { h.UnreachableSince = w.Now })
	w.expect(w.tryRestore("aa", "", "volume=aa", "volume=bb"), "asctl host lost h1 --fenced")
	w.expect(w.tryRestore("", "", "volume=aa", "volume=bb"), "asctl host lost h1 --fenced")
	w.editHost("h1", func(h *autoscaling.Host) {
		h.LostSince = w.Now
		h.Fenced = true
	})
	w.expect(w.tryRestore("aa", "", "volume=aa", "volume=bb"), "<nil>")
	w.finishRestore()
	w.expect(w.outcome("worker"), "SUCCESSFUL [h2] [MARK h1 MARK h1] volume aa, bb is restored on host h2")
}

func TestARestoreThatCannotWorkStopsNothing(t *testing.T) {
	w := newWorld(t)
	w.group("app", exclusively(nil), "aa:/a", "bb:/b")
	w.own("bb", "h1", "default", "app")
	w.expect(w.tryRestore("aa", "h2", "volume=aa"), "also needs volume bb on host h1")
	w.expect(w.tryRestore("aa", "h9", "volume=aa"), "does not exist")
	w.expect(w.tryRestore("aa", "", "volume=aa method=dump"), "has no `backup.restore` command")
	w.expect(w.tryRestore("aa", "", "volume=aa namespace=other"), "has no backup of volume aa")
	w.expect(w.tryRestore("cc", "", "volume=cc"), "apply the project first")
	w.expect(w.tryRestore("", "", "volume=aa"), "<nil>")
	w.expect(len(moves.All(w.View().Reader)), "0")
	w.expect(w.tryRestore("aa", "", "volume=aa"), "<nil>")
	w.expect(w.tryRestore("bb", "", "volume=bb"), "is being moved or restored")
}

func TestAKeptVolumeIsRestoredUnderANewNameOrLeavesNoRecord(t *testing.T) {
	const backup = "volume=kept-db-old group=db path=/cache"
	w := newWorld(t)
	w.expect(w.tryRestore("", "", backup), "<nil>")
	name := w.move().Homes[0].Name
	w.report(moves.Failed("broken", true))
	w.expect(w.View().VolumeHome("sim", name), "<nil>")
	w.expect(w.tryRestore("kept-db-old", "", backup), "<nil>")
	w.finishRestore()
	w.expect(w.outcome("db"), "SUCCESSFUL [h1] [] volume kept-db-")
	w.expect(w.methods(), "db:/data:stop db:/cache:stop")
}

func (w *world) methods() (all []string) {
	for _, v := range backups.Volumes(w.View().Reader, "") {
		all = append(all, fmt.Sprintf("%s:%s:%s", v.Group.ID, v.Path, v.Method))
	}
	return all
}

func TestEachVolumeIsSavedOnceByTheMethodOfItsWriter(t *testing.T) {
	dumpOf := func(path string) *autoscaling.BackupPolicy {
		return &autoscaling.BackupPolicy{Dump: []string{"dump"}, Restore: []string{"load"}, DumpPath: path}
	}
	none := &autoscaling.BackupPolicy{Method: autoscaling.BackupNone}
	for _, test := range []struct {
		policy             *autoscaling.BackupPolicy
		own, sharers, want string
	}{
		{nil, "aa:/a", "aa:/w:ro", "[app:/a:stop db"},
		{nil, "aa:/a", "aa:/w", "[app:/a:files db"},
		{none, "aa:/a", "aa:/w:ro", "[app:/a:none db"},
		{none, "aa:/a", "aa:/w", "[web:/w:files db"},
		{dumpOf(""), "aa:/a", "aa:/w", "[app:/a:dump db"},
		{dumpOf(""), "aa:/a bb:/b", "", "[app:/a:stop app:/b:stop db"},
		{dumpOf("/ab"), "aa:/a", "", "[app:/a:stop db"},
		{dumpOf("/a/b/c"), "aa:/a bb:/a/b", "", "[app:/a:files app:/a/b:dump db"},
	} {
		w := newWorld(t)
		w.group("app", exclusively(test.policy, "aa"), strings.Fields(test.own)...)
		w.group("web", sharing("aa"), strings.Fields(test.sharers)...)
		w.expect(w.methods(), test.want)
	}
}

func TestANightWithoutABackupIsOverdueByTheMorning(t *testing.T) {
	w := newWorld(t)
	w.Write(func(tx *fsm.Tx) { backups.ScheduleDue(tx.Reader, w.Now)(tx) })
	r := w.View().Reader
	v := backups.Volumes(r, "")[0]
	due := v.MissedRun(r, w.Now.Add(27*time.Hour))
	if hour := due.Std().UTC().Hour(); due == 0 || hour < 1 || hour > 4 || v.MissedRun(r, due.Add(time.Hour)) != 0 {
		t.Fatalf("the backup was due at %s", due)
	}
	if backups.ScheduleDue(r, due.Add(-time.Second)) != nil || backups.ScheduleDue(r, due) == nil {
		t.Errorf("the backup does not start at %s", due)
	}
}

func TestARestoreStopsNothingWhileAnOrphanHasTheTargetsCopy(t *testing.T) {
	w := newWorld(t)
	orphan := w.instances("db")[0]
	w.Gone(orphan)
	w.Drive()
	w.expect(w.tryRestore("data", "h2", "volume=data"), "<nil>")
	old := providers.Volume{Name: "data", Users: []providers.VolumeUser{{Instance: string(orphan.ID)}}}
	check := inspect.MoveCheck{Reader: w.View().Reader, Move: w.move(), Target: []providers.Volume{old}}
	_, why := check.Judge()
	w.expect(fmt.Sprintln(check.AwaitsOrphan(w.Now), check.AwaitsOrphan(w.Now.Add(time.Hour)), why), "true false a container")
}

func TestAGroupThatStopsBeingExclusiveIsSavedAsFiles(t *testing.T) {
	w := newWorld(t)
	w.group("app", exclusively(&autoscaling.BackupPolicy{Dump: []string{"dump"}, Restore: []string{"load"}}, "aa"), "aa:/a")
	update := func(edit func(*autoscaling.GroupSpec)) error {
		return w.Do(func(tx *fsm.Tx) error {
			_, err := w.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "app"}, edit))
			return err
		})
	}
	w.expect(update(func(s *autoscaling.GroupSpec) { s.Exclusive = false }), "<nil>")
	w.expect(w.methods(), "app:/a:files")
	for want, policy := range map[string]autoscaling.BackupPolicy{
		"stop needs an exclusive group": {Method: "stop"},
		"must be dump, stop":            {Method: "tar"},
		"backup.dump":                   {Method: "dump"},
		"backup.restore":                {Dump: []string{"dump"}},
		"backup.cron":                   {Cron: "nightly"},
		"backup.time_zone":              {TimeZone: "Mars"},
		"only the newest":               {Keep: &autoscaling.BackupKeep{}},
		"backup.keep.daily":             {Keep: &autoscaling.BackupKeep{Daily: -1}},
	} {
		w.expect(update(func(s *autoscaling.GroupSpec) { s.Backup = &policy }), want)
	}
}

func TestRestoresThatBeginTogetherCountEachOthersGroups(t *testing.T) {
	w := newWorld(t)
	w.group("app", exclusively(nil), "aa:/a")
	w.Write(func(tx *fsm.Tx) { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h3", Store: "store-h3"}) })
	w.editHost("h1", func(h *autoscaling.Host) {
		h.UnreachableSince = w.Now
		h.LostSince = w.Now
		h.Fenced = true
	})
	w.expect(w.tryRestore("", "", "volume=aa", "volume=data"), "<nil>")
	all := moves.All(w.View().Reader)
	w.expect(all[0].Target+all[1].Target, "h2h3")
}
