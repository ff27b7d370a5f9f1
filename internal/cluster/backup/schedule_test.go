package backup_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
)

type noIDs struct{}

func (noIDs) UID() autoscaling.UID               { return "u" }
func (noIDs) InstanceID() autoscaling.InstanceID { return "i" }

// lead runs the schedule of another node for a while, and returns it.
func lead(t *testing.T, directory string, during time.Duration) *backup.Schedule {
	t.Helper()
	s := start(t, directory, node{})
	time.Sleep(during)
	synctest.Wait()
	return s
}

// start runs the schedule of a node until the test ends.
func start(t *testing.T, directory string, n node) *backup.Schedule {
	t.Helper()
	m := fsm.NewMachine()
	b := m.Begin(1, autoscaling.TimeOf(time.Now()), noIDs{})
	if err := b.Run(func(tx *fsm.Tx) error { tx.PutCluster(&autoscaling.Cluster{Name: "main"}); return nil }); err != nil {
		t.Fatal(err)
	}
	entry, err := b.Seal()
	if err != nil {
		t.Fatal(err)
	}
	m.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: entry})
	s := backup.NewSchedule(backup.Settings{Directory: directory, Interval: time.Hour, Keep: 3},
		func() autoscaling.Time { return autoscaling.TimeOf(time.Now().Add(n.ahead)) },
		func() (fsm.View, uint64) { return m.View(), 1 }, hclog.NewNullLogger(), prometheus.NewRegistry())
	s.IsCurrent = func() bool { return n.isCutOff == nil || !n.isCutOff.Load() }
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	go s.Run(ctx)
	return s
}

// written returns the hours and minutes of the backups in a directory, which must be whole.
func written(t *testing.T, directory string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(directory, "*"))
	if err != nil {
		t.Fatal(err)
	}
	var times []string
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := archive.Check(io.Reader(f)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		f.Close()
		_, stamp, _ := strings.Cut(name, "main-20000101T")
		times = append(times, stamp[:4])
	}
	return strings.Join(times, " ")
}

func TestLeaderWritesABackupEveryIntervalAndKeepsTheNewest(t *testing.T) {
	bubble.Test(t, func(t *testing.T) { // from 2000-01-01 00:00 on
		directory := t.TempDir()
		lead(t, directory, 4*time.Hour+time.Minute)
		if got := written(t, directory); got != "0200 0300 0400" {
			t.Errorf("the backups are of %s", got)
		}
	})
}

func TestNextLeaderContinuesTheSchedule(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		for range 3 { // the times of leaders, of which the earlier ones have not noticed that they are gone
			lead(t, directory, 25*time.Minute)
		}
		if got := written(t, directory); got != "0000 0100" {
			t.Errorf("the backups are of %s", got)
		}
	})
}

// The backups from before time was set back have later names than the new ones.
func TestNewBackupsStayAfterTimeWasSetBack(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		lead(t, directory, 2*time.Hour+time.Minute)
		for _, hour := range []string{"00", "01", "02"} {
			name := filepath.Join(directory, "main-20000101T"+hour+"0000Z.snapshot")
			if err := os.Rename(name, strings.Replace(name, "T0", "T2", 1)); err != nil {
				t.Fatal(err)
			}
		}
		lead(t, directory, time.Hour+time.Minute)
		if got := written(t, directory); got != "0201 0301 2200" {
			t.Errorf("the backups are of %s", got)
		}
	})
}

func TestBackupsOfKilledLeadersAreRemoved(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		for name, age := range map[string]time.Duration{".unfinished-old": 2 * time.Hour, ".unfinished-new": time.Minute} {
			name, changed := filepath.Join(directory, name), time.Now().Add(-age)
			if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chtimes(name, changed, changed)); err != nil {
				t.Fatal(err)
			}
		}
		lead(t, directory, time.Minute)
		if left, _ := filepath.Glob(filepath.Join(directory, ".unfinished-*")); len(left) != 1 || filepath.Base(left[0]) != ".unfinished-new" {
			t.Errorf("%q are left", left)
		}
	})
}

func TestMissingDirectoryIsReportedUntilItIsThere(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := filepath.Join(t.TempDir(), "backups")
		s := lead(t, directory, 10*time.Second)
		if got := s.Problem(); !strings.Contains(got, "no such file or directory") {
			t.Errorf("the problem is %q", got)
		}
		if err := os.Mkdir(directory, 0o700); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := s.Problem(); got != "" || written(t, directory) != "0001" {
			t.Errorf("the problem is %q, the backups are of %s", got, written(t, directory))
		}
	})
}
