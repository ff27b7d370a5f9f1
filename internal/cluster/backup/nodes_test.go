package backup_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/sys/bubble"
)

// node is how the node of a schedule differs from a healthy one.
type node struct {
	ahead    time.Duration // of its clock
	isCutOff *atomic.Bool
}

func expectBackups(t *testing.T, directory string, after time.Duration, want string) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()
	if got := written(t, directory); got != want {
		t.Errorf("at %s, the backups are of %q, want %q", time.Now().UTC().Format(time.TimeOnly), got, want)
	}
}

// The nodes find each backup due together, and give it different names.
func TestNodesThatShareADirectoryKeepOneBackupOfEachInterval(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		var schedules []*backup.Schedule
		for n := range 5 {
			schedules = append(schedules, start(t, directory, node{ahead: time.Duration(n) * time.Second}))
		}
		expectBackups(t, directory, time.Minute, "0000")
		expectBackups(t, directory, 4*time.Hour, "0200 0300 0400")
		for n, s := range schedules {
			if problem := s.Problem(); problem != "" {
				t.Errorf("node %d: %s", n, problem)
			}
		}
	})
}

func TestNodeThatIsCutOffKeepsItsBackupsAndWritesOneWhenItIsBack(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		var isCutOff atomic.Bool
		s := start(t, directory, node{isCutOff: &isCutOff})
		expectBackups(t, directory, 2*time.Hour+time.Minute, "0000 0100 0200")
		isCutOff.Store(true)
		expectBackups(t, directory, 5*time.Hour, "0000 0100 0200")
		if problem := s.Problem(); problem != "" {
			t.Errorf("the problem is %q, but the directory works", problem)
		}
		isCutOff.Store(false)
		expectBackups(t, directory, time.Minute, "0100 0200 0701")
	})
}

func TestOtherFilesInTheDirectoryStay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		directory := t.TempDir()
		others := []string{
			"main-2-20000101T000001Z.snapshot", "main-20000101T000001Z", "20000101T000001Z.snapshot", "main-old.snapshot",
		}
		for _, name := range others {
			if err := os.WriteFile(filepath.Join(directory, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		lead(t, directory, 5*time.Hour+time.Minute)
		for _, name := range others {
			if err := os.Remove(filepath.Join(directory, name)); err != nil {
				t.Error(err)
			}
		}
		expectBackups(t, directory, 0, "0300 0400 0500")
	})
}
