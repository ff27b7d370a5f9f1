package scheduler

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler/keeper"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// saving is a leader with a repository and the exclusive group db, whose volume is on h1.
type saving struct {
	*fixture
	cloud *savingCloud
	g     autoscaling.UID
}

var dataVolume = control.VolumeRequest{Namespace: "default", Volume: "data"}

// withSaving runs a test in virtual time. prepare comes before the group.
func withSaving(t *testing.T, prepare func(*savingCloud), test func(*testing.T, *saving)) {
	bubble.Test(t, func(t *testing.T) {
		cloud := &savingCloud{
			Cloud:   cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 1000}, "h2": {Zone: "a", MemoryMiB: 1000}}),
			volumes: map[string]savedVolume{"h1": {content: "rows"}}, before: map[string]savedVolume{}, contents: map[string]string{},
		}
		prepare(cloud)
		s := &saving{fixture: hostedBy(t, cloud), cloud: cloud}
		s.ops.Ownership.Volumes = map[string]func([]byte) map[string]bool{"sim": autoscaling.Volumes}
		s.scheduler.Operations = s.ops
		s.scheduler.repository = keeper.NewRepository(keeper.Backups{
			Location: "s3:bucket", StateInterval: time.Hour, WriteState: func(context.Context, io.Writer) error { return nil },
			Settings: func() (providers.RepositorySettings, error) { return providers.RepositorySettings{}, nil },
		}, s.scheduler.State, s.scheduler.Compute)
		s.lead()
		defer func() { s.resign() }()
		s.editApp(mountData)
		s.g = s.group("db", 1, deployedExclusively)
		time.Sleep(40 * time.Second)
		test(t, s)
	})
}

func asItIs(*savingCloud) {}

// withOnlyABackup is a new cluster in the place of a lost one.
func withOnlyABackup(c *savingCloud) {
	clear(c.volumes)
	withABackup(c)
}

func withABackup(c *savingCloud) {
	tags := strings.Fields("good cluster=old namespace=default volume=data group=db method=stop")
	c.snapshots = []providers.Snapshot{{ID: "old", Time: time.Now().Add(-time.Hour), Tags: tags}}
	c.contents["old"] = "saved"
}

func (s *saving) backUp() (id autoscaling.InstanceID) {
	s.must(func(tx *fsm.Tx) error {
		j, err := s.ops.BackUpVolume(tx, control.BackUpVolumeRequest{VolumeRequest: dataVolume})
		if err == nil {
			id = j.ID
		}
		return err
	})
	return id
}

func (s *saving) restore(request control.RestoreVolumesRequest) (id autoscaling.ActivityID) {
	request.Namespace = "default"
	request.Catalog, _ = s.scheduler.Repository().List(s.t.Context())
	for _, host := range []string{"h1", "h2"} {
		listing := backups.Listing{Provider: "sim", Host: host}
		if found, _ := s.cloud.ListVolumes(s.t.Context(), host, providers.VolumeQuery{}); len(found) > 0 {
			listing.Volumes = []string{"data"}
		}
		request.Listings = append(request.Listings, listing)
	}
	s.must(func(tx *fsm.Tx) error {
		begun, err := s.ops.RestoreVolumes(tx, request)
		if err == nil {
			id = begun[0].Activity
		}
		return err
	})
	return id
}

// served waits until nothing is under way, and returns the data of the instance.
func (s *saving) served(within time.Duration) (content string) {
	s.t.Helper()
	s.eventually(within, "it serves", func() bool {
		v := s.View()
		isQuiet := v.Counts(s.g).Jobs == 0 && s.idle(s.g) && len(moves.Cleanups(v.Reader)) == 0
		return isQuiet && v.Counts(s.g).Serving == 1
	})
	for i := range s.View().Instances(s.g) {
		s.cloud.locked(func() { content = s.cloud.volumes[i.Host].content })
	}
	return content
}

func (s *saving) findings() (kinds []string) {
	for _, f := range explain.Findings(s.View().Reader, "", s.scheduler.Now()) {
		if f.Severity > explain.Notice {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}

func (s *saving) failOver() {
	s.resign()
	s.lead()
}

func (s *saving) breakBucket() { s.cloud.locked(func() { s.cloud.isBroken = true }) }

func TestAnInterruptedBackupListsNothingTornAndTheGroupStarts(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct {
		accident func(*saving)
		results  string
	}{
		"failover": {(*saving).failOver, "map[SUCCEEDED:true]"},
		"bucket":   {(*saving).breakBucket, "map[FAILED:true SUCCEEDED:true]"},
		"two failovers": {func(s *saving) {
			s.failOver()
			time.Sleep(time.Second)
			s.failOver()
		}, "map[FAILED:true SUCCEEDED:true]"},
		"deploy": {func(s *saving) {
			s.editApp(func(t *autoscaling.Template) { t.Image = "v2" })
		}, "map[CANCELLED:true SUCCEEDED:true]"},
	} {
		results := map[autoscaling.JobState]bool{}
		for after := 350 * time.Millisecond; after < 14*time.Second; after += time.Second {
			withSaving(t, asItIs, func(t *testing.T, s *saving) {
				id := s.backUp()
				time.Sleep(after)
				test.accident(s)
				s.served(time.Minute)
				result := s.View().Instance(s.g, id).Job.Result
				results[result] = true
				good, _ := s.cloud.backups()
				isMissing := result == autoscaling.JobSucceeded && len(good) == 0
				isReported := slices.Contains(s.findings(), "JOB_FAILED")
				if isMissing || slices.Contains(good, "torn") || isReported != (result == autoscaling.JobFailed) {
					t.Errorf("%s after %s: %s, with the backups %v and the findings %v", name, after, result, good, s.findings())
				}
			})
		}
		if fmt.Sprint(results) != test.results {
			t.Errorf("%s: the jobs have ended as %v", name, results)
		}
	}
}

func TestAStopForABackupEndsAfterTenMinutes(t *testing.T) {
	tier.Long(t)
	withSaving(t, func(c *savingCloud) { c.hangsCold = true }, func(t *testing.T, s *saving) {
		id := s.backUp()
		time.Sleep(30 * time.Second)
		if found := s.findings(); len(found) > 0 {
			t.Errorf("a planned stop has the findings %v", found)
		}
		time.Sleep(9 * time.Minute)
		if s.running() > 0 {
			t.Error("the group runs while its volume is read")
		}
		s.served(time.Minute)
		if job := s.View().Instance(s.g, id).Job; !strings.Contains(job.Reason.String(), "was stopped for 10") {
			t.Errorf("the job is %s: %s", job.Result, job.Reason)
		}
	})
}

func TestScheduledBackupsPushOutOldOnesOnlyWhileAllIsWell(t *testing.T) {
	tier.Long(t)
	withSaving(t, withABackup, func(t *testing.T, s *saving) {
		s.must(func(tx *fsm.Tx) error {
			g := *tx.Group(s.g)
			g.Backup = &autoscaling.BackupPolicy{Cron: "* * * * *", Keep: &autoscaling.BackupKeep{Daily: 1}}
			tx.PutGroup(&g)
			return nil
		})
		after := func(d time.Duration, want string) {
			t.Helper()
			time.Sleep(d)
			good, others := s.cloud.backups()
			if got := fmt.Sprint(good, others, s.findings()); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		after(6*time.Minute, "[saved rows] 0 []")
		s.cloud.locked(func() { s.cloud.volumes["h1"] = savedVolume{content: "-"} })
		after(2*time.Minute, "[saved rows - -] 0 [BACKUP_SHRANK]")
		s.breakBucket()
		after(2*time.Minute, "[saved rows - -] 0 [BACKUP_OVERDUE BACKUP_SHRANK JOB_FAILED]")
	})
}

func TestAnInterruptedRestoreLeavesTheOldDataOrTheRestored(t *testing.T) {
	tier.Long(t)
	cancel := func(s *saving) {
		s.must(func(tx *fsm.Tx) error {
			_, _ = s.ops.CancelVolumeMove(tx, dataVolume) // it may be too late
			return nil
		})
	}
	for name, test := range map[string]struct {
		accident func(*saving)
		outcomes string
	}{
		"failover": {(*saving).failOver, "map[SUCCESSFUL saved:true]"},
		"bucket":   {(*saving).breakBucket, "map[FAILED rows:true SUCCESSFUL saved:true]"},
		"cancel":   {cancel, "map[CANCELLED rows:true SUCCESSFUL saved:true]"},
	} {
		for _, host := range []string{"", "h2"} {
			outcomes := map[string]bool{}
			for after := 50 * time.Millisecond; after < 8*time.Second; after += time.Second {
				withSaving(t, withABackup, func(t *testing.T, s *saving) {
					id := s.restore(control.RestoreVolumesRequest{VolumeRequest: control.VolumeRequest{Volume: "data", Host: host}})
					time.Sleep(after)
					test.accident(s)
					content := s.served(time.Minute)
					outcomes[fmt.Sprint(s.View().Activity(id).Status, " ", content)] = true
					if all := fmt.Sprint(s.cloud.volumes); strings.Count(all, " }") != 1 || strings.Contains(all, "incomplete") {
						t.Errorf("%s after %s: the copies are %s", name, after, all)
					}
				})
			}
			if fmt.Sprint(outcomes) != test.outcomes {
				t.Errorf("%s, to host %q: %v", name, host, outcomes)
			}
		}
	}
}

func TestAGroupStartsEmptyBesideABackupOnlyAfterARelease(t *testing.T) {
	tier.Long(t)
	release := func(s *saving) {
		s.must(func(tx *fsm.Tx) error {
			_, err := s.ops.ReleaseVolume(tx, control.GroupRequest{Name: control.GroupName{Namespace: "default", ID: "db"}})
			return err
		})
	}
	restoreOn := func(host string) func(*saving) {
		return func(s *saving) {
			s.restore(control.RestoreVolumesRequest{All: true, VolumeRequest: control.VolumeRequest{Host: host}})
		}
	}
	unreadable := func(c *savingCloud) {
		withOnlyABackup(c)
		c.isBroken = true
	}
	for _, test := range []struct {
		prepare     func(*savingCloud)
		remedy      func(*saving)
		doubt, want string
	}{
		{withOnlyABackup, restoreOn("h1"), "VOLUME_HAS_BACKUP", "saved"},
		{withOnlyABackup, restoreOn("h2"), "VOLUME_HAS_BACKUP", "saved"},
		{withOnlyABackup, release, "VOLUME_HAS_BACKUP", "empty"},
		{unreadable, release, "BACKUPS_NOT_LISTED", "empty"},
	} {
		withSaving(t, test.prepare, func(t *testing.T, s *saving) {
			s.failOver()
			time.Sleep(15 * time.Minute)
			doubts := explain.Doubts(s.View().Reader, s.View().Group(s.g), s.View().Group(s.g).Desired, s.scheduler.Now(), nil)
			if len(doubts) == 0 || string(doubts[0].Code) != test.doubt {
				t.Fatalf("the doubts are %v, want %s", doubts, test.doubt)
			}
			test.remedy(s)
			if got := s.served(15 * time.Second); got != test.want {
				t.Errorf("it serves %q, want %q", got, test.want)
			}
		})
	}
}

func TestARequestThatFindsAnotherClustersBackupGetsItRecorded(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.cloud.locked(func() { withABackup(s.cloud) })
		if _, err := s.scheduler.Repository().List(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.eventually(time.Minute, "the backup is recorded", func() bool {
			return backups.IsAwaited(s.View().BackupRecord(backups.NameKey("default", "data")))
		})
	})
}

func TestAVolumeThatStartsEmptyWithBackupsOffLosesItsID(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.resign()
		s.scheduler.repository = keeper.NewRepository(keeper.Backups{}, s.scheduler.State, s.scheduler.Compute)
		s.lead()
		time.Sleep(5 * time.Second)
		before := s.View().VolumeHome("sim", "data").ID
		s.cloud.locked(func() { clear(s.cloud.volumes) })
		s.must(func(tx *fsm.Tx) error {
			_, err := s.ops.ReleaseVolume(tx, control.GroupRequest{Name: control.GroupName{Namespace: "default", ID: "db"}})
			return err
		})
		s.editApp(func(t *autoscaling.Template) { t.Image = "v2" })
		time.Sleep(30 * time.Second)
		content := s.served(time.Minute)
		if after := s.View().VolumeHome("sim", "data").ID; content != "empty" || after == before {
			t.Errorf("it serves %q, and the id %q has become %q", content, before, after)
		}
	})
}

func TestABackupFindsOutThatItsVolumeTakesNoRestore(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		for _, step := range []struct {
			err        error
			isReported bool
		}{
			{providers.Errorf(providers.InvalidConfiguration, "it has a driver"), true},
			{providers.Errorf(providers.Unavailable, "no response"), true},
			{nil, false},
		} {
			s.cloud.locked(func() { s.cloud.transferErr = step.err })
			s.backUp()
			s.served(5 * time.Minute)
			if found := s.findings(); slices.Contains(found, explain.KindBackupNeedsOtherVolume) != step.isReported {
				t.Errorf("after %v, the findings are %v", step.err, found)
			}
		}
	})
}
