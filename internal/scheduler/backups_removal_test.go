package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestARemovalTestEndsTheRepositorysProblemAndLeavesNoSnapshot(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.breakBucket()
		if _, err := s.scheduler.Repository().TestRemoval(t.Context()); !strings.Contains(fmt.Sprint(err), "broken") {
			t.Errorf("with a broken bucket: %v", err)
		}
		s.eventually(time.Minute, "it has a problem", func() bool { return s.View().BackupRepository().Problem != "" })
		var saved, kept int
		s.cloud.locked(func() {
			s.cloud.isBroken = false
			saved = len(s.cloud.contents)
			kept = len(s.cloud.snapshots)
		})
		unchecked, err := s.scheduler.Repository().TestRemoval(t.Context())
		if problem := s.View().BackupRepository().Problem; unchecked != "" || err != nil || problem != "" {
			t.Errorf("unchecked %q, error %v, problem %q", unchecked, err, problem)
		}
		s.cloud.locked(func() {
			if len(s.cloud.contents) != saved+1 || len(s.cloud.snapshots) != kept {
				t.Errorf("saved %v, and kept %v", s.cloud.contents, s.cloud.snapshots)
			}
		})
	})
}

func TestARemovalTestDoesNotWaitForABackup(t *testing.T) {
	withSaving(t, func(c *savingCloud) { c.hangsCold = true }, func(t *testing.T, s *saving) {
		s.backUp()
		time.Sleep(10 * time.Second)
		if unchecked, err := s.scheduler.Repository().TestRemoval(t.Context()); !strings.Contains(unchecked, "busy") || err != nil {
			t.Errorf("unchecked %q, error %v", unchecked, err)
		}
	})
}
