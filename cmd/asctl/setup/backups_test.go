package setup

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/trust/secret/restic"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const bucket = "s3:https://s3.example.com/a"

// testRepository is the call as the first node answers it. Each key but "wrong" is valid.
func (w *world) testRepository(create bool, reply *pb.TestBackupRepositoryResponse) error {
	h := w.host(1)
	location := fmt.Sprint(h.process["backup-repository"])
	password, exists := w.repositories[location]
	switch {
	case strings.Contains(h.files[credentialsFile], "wrong"):
		return errors.New("access denied")
	case !exists && !create:
		return errors.New("no repository")
	case !exists:
		w.repositories[location] = h.files[passwordFile]
		reply.Created = true
	case password != h.files[passwordFile]:
		return errors.New("wrong password")
	case strings.Contains(h.files[credentialsFile], "append-only"):
		return errors.New(restic.RemovalFailed)
	default:
		reply.Backups = 7
	}
	return nil
}

func (w *world) giveBackupFlags() {
	w.options.Backups = Backups{Location: bucket, Credentials: []byte("KEY=first")}
}

func (w *world) upWithBackups(flags Backups) error {
	w.options.Backups = flags
	defer func() { w.options.Backups = Backups{} }()
	return w.up()
}

// withBackups adds a repository to a running cluster.
func withBackups(t *testing.T, test func(*laterWorld)) {
	withCluster(t, func(w *laterWorld) {
		w.giveBackupFlags()
		w.must(w.upWithBackups(w.options.Backups))
		w.wantOutput("a new and empty repository")
		test(w)
	})
}

func TestNewCredentialsTakeNoRestartAndWrongOnesAreNotRemembered(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		w.must(w.upWithBackups(Backups{Credentials: []byte("KEY=second")}))
		if w.where("start") != nil {
			t.Errorf("%q", w.effects)
		}
		err := w.upWithBackups(Backups{Location: bucket + "x", Credentials: []byte("KEY=wrong")})
		if text := fmt.Sprint(err); !strings.Contains(text, "access denied") || !strings.HasSuffix(text, "--backup-to "+bucket) {
			t.Error(err)
		}
		w.must(w.upWithBackups(Backups{Location: bucket}))
		if got := w.host(3).files[credentialsFile]; got != "KEY=second" {
			t.Error(got)
		}
		w.checkComplete()
	})
}

func TestARepositoryThatHasWorkedIsNeverCreatedAgain(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		w.must(w.upWithBackups(Backups{Location: None}))
		if w.host(1).process["backup-repository"] != nil {
			t.Error("the backups are still on")
		}
		w.checkComplete()
		w.must(w.upWithBackups(Backups{Location: bucket + "x"}))
		w.wantOutput("does not see the earlier backups in " + bucket)
		delete(w.repositories, bucket)
		if err := w.upWithBackups(Backups{Location: bucket}); !strings.Contains(fmt.Sprint(err), "no repository") {
			t.Error(err)
		}
	})
}

func TestTheDirectoryGivesANewClusterItsRepository(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		for i := range 3 {
			w.reinstall(i + 1)
		}
		clear(w.members)
		clear(w.records)
		w.must(w.dir().remove(nodesFile))
		w.mustUp()
		w.wantOutput("backups found there: 7")
	})
}

func TestAnIncompleteDirectoryChangesNoBackups(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		w.must(w.dir().remove(passwordFile))
		w.wantRefusal(w.up(), "backup-password is missing")
		w.wantRefusal(w.upWithBackups(Backups{Location: None}), "backup-password is missing")
		w.must(w.dir().remove(backupFile))
		w.wantRefusal(w.up(), "it has --backup-to "+bucket)
		w.wantRefusal(w.upWithBackups(Backups{Location: bucket}), "backup-password is missing")
		w.write(passwordFile, "another")
		w.must(w.upWithBackups(Backups{Location: bucket + "x"}))
		if len(w.questions) != 1 {
			t.Errorf("the password is replaced after %q", w.questions)
		}
	})
}

func TestWrongBackupFlagsChangeNothing(t *testing.T) {
	withCluster(t, func(w *laterWorld) {
		for want, flags := range map[string]Backups{
			"--backup-to: a directory":     {Location: "/srv"},
			"needs credentials":            {Location: bucket},
			"needs a repository":           {Credentials: []byte("A=b")},
			"has no variable":              {Location: bucket, Credentials: []byte{}},
			"--backup-credentials: line 1": {Location: bucket, Credentials: []byte("A")},
		} {
			w.wantRefusal(w.upWithBackups(flags), want)
		}
		if _, err := os.Stat(w.dir().path(passwordFile)); err == nil {
			t.Error("the directory has a password")
		}
		w.checkComplete()
	})
}

func TestAReplacementKeepsTheRepositoryAndReleasesNoVolumeWithABackup(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		w.putRedisOn("h3")
		w.backups = []*pb.Backup{{Volume: "data"}}
		w.cutPower(3)
		w.must(w.replace(ReplaceOptions{Old: "h3", New: "root@" + w.host(5).address, ReleaseVolumes: true}))
		w.wantOutput("until its volume data is restored: asctl volume restore")
		if w.where("ReleaseVolume") != nil || len(w.where("start")) != 1 {
			t.Errorf("%q", w.effects)
		}
		if files := w.host(5).files; files[passwordFile] != w.repositories[bucket] || files[credentialsFile] != "KEY=first" {
			t.Error("the new node lacks the repository's files")
		}
	})
}

func TestDownRemovesOnlyThisClustersResticContainers(t *testing.T) {
	found := facts{"containers": "as-reader-copy-restic-1|running||ours\nas-reader-copy-load-1|exited|i-1|ours\n" +
		"as-reader-copy-restic-2|running||other\nas-reader-copy-mine|running||"}
	got := divideEngine(found, func(cluster string) bool { return cluster == "ours" }).containers
	if !slices.Equal(got, []string{"as-reader-copy-restic-1", "as-reader-copy-load-1"}) {
		t.Errorf("%q", got)
	}
}

func TestDownRemovesResticsCache(t *testing.T) {
	found := facts{"volumes": "as-restic-cache-1|\nas-restic-cache-mine|", "caches": "as-restic-cache-1"}
	if got := divideEngine(found, nil).records; !slices.Equal(got, []string{"as-restic-cache-1"}) {
		t.Errorf("%q", got)
	}
}

func TestDownRemovesKeptLogs(t *testing.T) {
	const log = "as-i-1-output-file"
	if got := divideEngine(facts{"volumes": log + "|", "logs": log}, nil).records; !slices.Equal(got, []string{log}) {
		t.Errorf("%q", got)
	}
}

func TestResticsOptionsStayUntilTheyAreRemoved(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		const option = "s3.bucket-lookup=dns"
		w.wantRefusal(w.upWithBackups(Backups{Options: "dns"}), "--backup-options: option 1")
		w.must(w.upWithBackups(Backups{Options: option}))
		w.mustUp()
		if got := w.host(3).process["backup-options"]; got != option {
			t.Error(got)
		}
		w.write(backupFile, "repository: "+bucket)
		w.wantRefusal(w.up(), "it has --backup-options "+option)
		w.must(w.upWithBackups(Backups{Options: None}))
		if got := w.host(3).process["backup-options"]; got != nil {
			t.Error(got)
		}
	})
}

func TestUpWarnsOfRefusedRemovalsAndNamesWhatBackupsStop(t *testing.T) {
	withBackups(t, func(w *laterWorld) {
		user := func(group string, writes bool) *pb.Volume_User {
			return &pb.Volume_User{Group: "namespaces/shop/groups/" + group, Writable: writes, Running: true}
		}
		w.listedVolumes = []*pb.Volume{
			{BackupMethod: "stop", Users: []*pb.Volume_User{user("reader", false), user("queue", true)}},
			{BackupMethod: "dump", Users: []*pb.Volume_User{user("db", true)}},
		}
		w.must(w.upWithBackups(Backups{Credentials: []byte("KEY=append-only")}))
		w.wantOutput("warning: " + restic.RemovalFailed)
		w.wantOutput("each night: shop/queue;")
	})
}
