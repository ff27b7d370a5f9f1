package apply_test

import (
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const database = "db: {image: a, volumes: [rows:/data]}"

func rowsOf(cluster string) *pb.Backup {
	return &pb.Backup{Volume: "shop_rows", Group: "old-db", Cluster: cluster}
}

// lacking returns a cluster with a repository, whose hosts have none of the backups' volumes.
func lacking(t *testing.T, backups ...*pb.Backup) *world {
	w := newWorld(t)
	status := &pb.BackupStatus{HasRepository: true, Listed: true, Newest: backups, Missing: backups}
	w.Backups = apply.Backups{Status: status, Found: backups}
	return w
}

func TestAServiceDoesNotStartEmptyBesideABackup(t *testing.T) {
	declares := &pb.ImageFacts{Volumes: []string{"/kept"}}
	for _, c := range []struct {
		services string
		image    *pb.ImageFacts
		refusal  string
	}{
		{database, &pb.ImageFacts{}, "add --restore\n  to start empty: asctl group release-volume old-db -n shop"},
		{"db: {image: a, volumes: [rows:/data], x-as: {once: true}}", nil, "volume shop_rows"},
		{"db: {image: a}", declares, "the volume of db at /kept"},
		{"db: {image: a}", &pb.ImageFacts{UnknownReason: "no host has it"}, "the volume of db at /kept"},
		{"db: {image: a}", &pb.ImageFacts{}, ""},
		{"db: {image: a, x-as: {disposablePaths: [/kept]}}", declares, ""},
		{"db: {image: a, scale: 0, volumes: [rows:/data]}", nil, ""},
		{"other: {image: a}", declares, ""},
	} {
		t.Run(c.services, func(t *testing.T) {
			w := lacking(t, rowsOf("c1"), &pb.Backup{Volume: "kept-1", Group: "db", KeptPath: "/kept"})
			w.Images["db"] = c.image
			w.want(w.plan(c.services).Refusals, c.refusal)
		})
	}
}

func TestARefusalAlsoNamesTheRenamedGroupForARelease(t *testing.T) {
	w := newWorld(t)
	w.run(database)
	w.Backups = lacking(t, rowsOf("c1")).Backups
	w.want(w.plan(database).Refusals, "if old-db is another service now, release db instead")
}

func TestOnlyANewVolumeWaitsForTheFirstListing(t *testing.T) {
	w := newWorld(t)
	w.Backups.Status = &pb.BackupStatus{HasRepository: true, Problem: "the bucket does not exist"}
	p := w.plan(database)
	w.want(p.Backup.AwaitsListing, "true")
	w.want(p.Warnings, "the bucket does not exist")
	w.want(p.Refusals, "")
	w.want(w.plan("app: {image: a}").Backup.AwaitsListing, "false")
	w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{{Id: "shop_rows"}}}
	w.want(w.plan(database).Backup.AwaitsListing, "false")
}

func TestARestoreNeedsBackupsOfTheNamespace(t *testing.T) {
	for refusal, status := range map[string]*pb.BackupStatus{
		"a role in the whole namespace":  nil,
		"--backup-to":                    {},
		"cannot be read: wrong password": {HasRepository: true, Problem: "wrong password"},
		"no backup of namespace shop":    {HasRepository: true, Listed: true},
	} {
		w := newWorld(t)
		w.Backups.Status = status
		w.want(w.plan(database).Refusals, "")
		w.request.Restore.IsWanted = true
		w.want(w.plan(database).Refusals, refusal)
	}
}

func TestARestoreTakesTheBackupOfOneCluster(t *testing.T) {
	w := lacking(t, rowsOf(""))
	w.Backups.Found = []*pb.Backup{rowsOf("c1"), rowsOf("c1"), rowsOf("c2"), {Volume: "other", Cluster: "c3"}}
	w.request.Restore.IsWanted = true
	w.want(w.plan(database).Refusals, "choose one with --from-cluster: c3")
	w.request.Restore.FromCluster = "c3"
	w.want(w.plan(database).Refusals, "cluster c3 has no backup of volume shop_rows")
	w.request.Restore.FromCluster = "c1"
	w.Images["app"].Volumes = []string{"/cache"}
	p := w.plan(database + ", app: {image: a}")
	w.want(p.Refusals, "")
	w.want(p.Warnings, "[cluster c2 has a newer backup of volume shop_rows the volume of app at /cache has no backup, and starts empty]")
	w.want(p.Backup.Groups, "[db]")
	if got := p.Backup.Restores; len(got) != 1 || got[0] != w.Backups.Found[1] {
		t.Errorf("it restores %v, want the newest backup of c1", got)
	}
}

func TestARestoreNamesAVolumeOfALostHostThatHasNoBackup(t *testing.T) {
	w := lacking(t, &pb.Backup{Volume: "other"})
	w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{{Id: "shop_rows", Host: "h2", Unreachable: true}}}
	w.request.Restore.IsWanted = true
	w.want(w.plan(database).Backup.Warnings, "shop_rows has no backup, so its groups wait for host h2")
}

func TestARepeatedRestoreAsksForAVolumeThatIsNoLongerMissing(t *testing.T) {
	w := lacking(t, rowsOf("c1"))
	w.Backups.Status.Missing = nil
	w.request.Restore.IsWanted = true
	w.want(w.plan(database).Backup.Groups, "[db]")
	w.want(w.plan(database).Backup.Restores, "")
}

func TestThePlanNamesAMethodThatIsNewOrChanges(t *testing.T) {
	with := func(policy string) string {
		return "db: {image: a, volumes: [rows:/data], x-as: {group: {backup: {" + policy + "}}}}"
	}
	for services, method := range map[string]string{
		database: "stop",
		database + ", app: {image: a, volumes: [rows:/data:ro]}":                  "stop",
		database + ", app: {image: a, volumes: [rows:/data], x-as: {once: true}}": "stop",
		database + ", app: {image: a, volumes: [rows:/data]}":                     "files",
		"db: {image: a, scale: 2, volumes: [rows:/data]}":                         "files",
		with("method: none"):                                 "none",
		with("dump: [a], restore: [b]"):                      "dump",
		with("dump: [a], restore: [b], dumpPath: /data/pg"):  "dump",
		with("dump: [a], restore: [b], dumpPath: /database"): "stop",
	} {
		t.Run(services, func(t *testing.T) {
			w := lacking(t)
			w.want(w.plan(services).Backup.Notes, " "+method)
			volume := &pb.Volume{Id: "shop_rows", BackupMethod: "another"}
			w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{volume}}
			w.want(w.plan(services).Backup.Notes, " "+method)
			volume.BackupMethod = method
			w.want(w.plan(services).Backup.Notes, "")
			w.want(newWorld(t).plan(services).Backup.Notes, "")
		})
	}
}

func TestARenamedServiceGetsTheKeptVolumeInItsNamedOne(t *testing.T) {
	w := lacking(t, rowsOf("c1"), &pb.Backup{Volume: "kept-1", Group: "old-db", KeptPath: "/data/rows", LiesIn: []string{"shop_rows"}, Cluster: "c1"})
	w.Images["db"] = &pb.ImageFacts{Volumes: []string{"/data/rows"}}
	w.request.Restore.IsWanted = true
	p := w.plan(database).Backup
	w.want(p.Warnings, "")
	w.want(p.Restores, "kept-1")
	w.Backups.Status.Missing[1].LiesIn = []string{"another"}
	w.want(w.plan(database).Backup.Warnings, "has no backup, and starts empty")
}

func TestARestoreTakesADeletedVolumeAndNoUnsavedOne(t *testing.T) {
	const unsaved = "db: {image: a, volumes: [rows:/data], x-as: {group: {backup: {method: none}}}}"
	w := lacking(t, &pb.Backup{Volume: "shop_rows", VolumeId: "shop/1"})
	w.want(w.plan(unsaved).Refusals, "")
	w.Backups.Status.Released = w.Backups.Status.Missing
	w.Backups.Status.Missing = nil
	w.want(w.plan(database).Backup.Reclaimed, "")
	w.request.Restore.IsWanted = true
	w.want(w.plan(database).Backup.Reclaimed, "[shop/1]")
	w.want(w.plan(database).Backup.Warnings, "")
	w.want(w.plan(unsaved).Backup.Restores, "")
	w.want(w.plan(unsaved).Backup.Warnings, "has the backup method none, and starts empty")
}

func TestThePlanPromisesNoBackupOfAnUnsharedVolumeThatIsOnlyRead(t *testing.T) {
	w := lacking(t)
	db := w.plan("db: {image: a, volumes: [rows:/data:ro]}").Turns[0]
	w.want(db.Group.SharedVolumes, "shop_rows") // so only a manifest has such a volume
	reader := apply.VolumeUser{ID: "db", Group: &pb.Group{Exclusive: true}, Configuration: db.Configuration}
	check := apply.BackupCheck{Backups: w.Backups, Users: []apply.VolumeUser{reader}}
	w.want(check.Plan().Notes, "")
}

func TestAKeptVolumeOfAnotherClusterTakesASecondRestore(t *testing.T) {
	kept := &pb.Backup{Volume: "kept-1", Group: "db", KeptPath: "/data/rows", InnerPath: "rows", LiesIn: []string{"shop_rows"}, Cluster: "c1"}
	w := lacking(t, kept, rowsOf("c2"))
	w.request.Restore = apply.Restore{IsWanted: true, FromCluster: "c2"}
	p := w.plan(database).Backup
	w.want(p.Refusals, "")
	w.want(p.Warnings, "wait for another apply --restore: cluster c2 has no backup")
	w.want(len(p.Restores), "1")
	w.Backups.Status.Missing = []*pb.Backup{kept}
	w.want(w.plan(database).Refusals, "cluster c2 has no backup of the volume of db at /data/rows")
	w.request.Restore.FromCluster = "c1"
	w.want(w.plan(database).Backup.Restores, "kept-1")
}

func TestTheGroupOfAnEarlierReleasesKeptVolumeIsWrittenWithTheFirstSharer(t *testing.T) {
	w := lacking(t, rowsOf("c1"), &pb.Backup{Volume: "kept-1", Group: "web", KeptPath: "/data/rows", Cluster: "c1"})
	w.Images["web"] = &pb.ImageFacts{Volumes: []string{"/data/rows"}}
	w.request.Restore.IsWanted = true
	p := w.plan(database + ", web: {image: a, depends_on: [db], volumes: [rows:/data]}")
	w.want(p.Turns[0].ID, "db")
	w.want(len(p.Loaders(p.Turns[0])), "1")
}
