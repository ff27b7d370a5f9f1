package removals

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/control/controltest/story"
)

var update = flag.Bool("update", false, "rewrite the files in testdata")

func TestEachCauseMeetsEachHoldAsRecorded(t *testing.T) {
	for name, causes := range causesByFile() {
		t.Run(name, func(t *testing.T) {
			var got strings.Builder
			for _, c := range causes {
				got.WriteString(tellAll(c))
			}
			compare(t, filepath.Join("testdata", name+".txt"), strings.TrimSpace(got.String())+"\n")
		})
	}
}

// tellAll returns the stories of a cause.
func tellAll(c cause) string {
	var out strings.Builder
	fmt.Fprintf(&out, "# %s\n", c.name)
	if c.remark != "" {
		fmt.Fprintf(&out, "# %s\n", c.remark)
	}
	out.WriteString("\n")
	for _, h := range holds {
		if h.edit == nil && !h.runsJob || !c.holdsHost {
			fmt.Fprintf(&out, "== %s × %s%s\n", c.name, h.name, tell(c, h, false))
		}
	}
	for _, h := range holds {
		if c.launchesFirst && h.canBeginLate {
			fmt.Fprintf(&out, "== %s × %s, from the replacement's launch%s\n", c.name, h.name, tell(c, h, true))
		}
	}
	return out.String()
}

func compare(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if difference := story.FirstDifference(string(want), got); difference != "" {
		t.Errorf("%s, %s\nif that is intended, run with -update", path, difference)
	}
}
