package leaderfile

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestAFrozenWriterNeitherBlocksNorOverwritesItsSuccessor(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := &Store{Kind: "list", Directory: t.TempDir(), Ending: ".txt"}
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		unlock, err := s.lock(ctx, "db")
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		frozen, err := s.stage("db")
		if err != nil {
			t.Fatal(err)
		}
		fence := providers.Fence{Cluster: "c", Incarnation: "i", Epoch: 2}
		if err := s.Set(ctx, fence, "db", []byte("new")); err != nil {
			t.Fatal(err)
		}
		path := s.path("db", s.Ending)
		if frozen.replace(path, []byte("old")) == nil || frozen.remove(path) == nil {
			t.Error("the resumed writer has changed a file")
		}
		fence.Epoch = 1
		if err := s.Set(ctx, fence, "db", []byte("old")); providers.ClassOf(err) != providers.StaleEpoch {
			t.Errorf("its next write: %v", err)
		}
		left, _ := os.ReadDir(s.Directory)
		if content, _ := os.ReadFile(path); string(content) != "new" || len(left) != 3 {
			t.Errorf("the file has %q, the directory %v", content, left)
		}
	})
}
