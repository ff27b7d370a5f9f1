package control_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// TestEachMomentOfEachStoryCanBeRestored restores the state after each command of the stories and
// confirms it a day later.
func TestEachMomentOfEachStoryCanBeRestored(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s := &story.Story{World: controltest.New()}
		for line := range strings.Lines(string(script)) {
			command, ok := strings.CutPrefix(strings.TrimSpace(line), "> ")
			if !ok {
				continue
			}
			s.Exec(command)
			for _, adopt := range []bool{true, false} {
				if problem := restoreAndConfirm(s, adopt); problem != "" {
					t.Fatalf("%s, after %q, adopt=%v: %s", file, command, adopt, problem)
				}
			}
		}
	}
}

func restoreAndConfirm(s *story.Story, adopt bool) string {
	saved := s.View()
	next, finish, err := upkeep.Restore(saved)(saved, s.Now, s.IDs())
	if err != nil {
		return err.Error()
	}
	held := next.Draft(s.Now, s.IDs())
	held.Do(func(tx *fsm.Tx) { err = finish(tx) })
	later := s.Now.Add(24 * time.Hour)
	if err == nil {
		next, finish, err = upkeep.ConfirmRestore(adopt, upkeep.Listed{})(held.View(), later, s.IDs())
	}
	if err != nil {
		return err.Error()
	}
	if broken := next.CheckInvariants(); len(broken) > 0 {
		return strings.Join(broken, "\n")
	}
	for g := range next.Groups("") {
		counts := next.Counts(g.UID)
		if assess.HasCondition(g, autoscaling.ConditionRestored) || adopt != (counts.Live > 0) && saved.Counts(g.UID).Live > 0 {
			return g.ID + " is held or has other instances than it should"
		}
		for i := range next.Instances(g.UID) {
			if was := saved.Instance(g.UID, i.ID); was.Deadline > s.Now && i.Deadline <= later {
				return string(i.ID) + " has missed a deadline"
			}
		}
	}
	return ""
}
