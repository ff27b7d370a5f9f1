package control_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/control/controltest/story"
)

var update = flag.Bool("update", false, "write what the stories tell now")

// Stories are scripts in testdata. Lines that begin with "> " are commands. Below each
// are its result ("=", or "!" for errors) and the events that it emitted, with the time
// since the story began.
func TestStories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no stories", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			want := string(content)
			got := story.Retell(want)
			if *update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if got != want {
				t.Errorf("the story has changed (go test -update writes it):\n%s", story.FirstDifference(want, got))
			}
		})
	}
}
