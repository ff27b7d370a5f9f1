package month

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

type promise string

const (
	keepsData     promise = "P1 (data)"
	leadsVisitors promise = "P2 (visitors)"
	isReady       promise = "P3 (ready)"
	appliesOnce   promise = "P4 (one apply)"
	recovers      promise = "P5 (recovery)"
	hidesSecrets  promise = "P6 (secrets)"
	backsUp       promise = "P7 (backups)"
	runsTasks     promise = "P8 (tasks)"
)

// transcript is the record of a run that a person can follow.
type transcript struct {
	*testing.T
	seed     uint64
	step     int
	start    time.Time
	file     *os.File
	reported map[string]bool
	// nextHeading is printed with the first line below it, so a step that is not possible leaves none.
	nextHeading string
	// untilFailure is the text up to the first broken promise.
	untilFailure strings.Builder
}

func newTranscript(t *testing.T, seed uint64) *transcript {
	tr := &transcript{T: t, seed: seed, start: time.Now(), reported: map[string]bool{}}
	tr.must(os.MkdirAll(*outputDir, 0o755))
	var err error
	tr.file, err = os.Create(tr.outputFile(".txt"))
	tr.must(err)
	t.Cleanup(func() {
		tr.file.Close()
		if t.Failed() {
			t.Logf("%s\nAll of the transcript is in %s. To repeat: make month SEED=%d", &tr.untilFailure, tr.file.Name(), seed)
		}
	})
	return tr
}

func (t *transcript) outputFile(suffix string) string {
	name, err := filepath.Abs(filepath.Join(*outputDir, fmt.Sprint("seed-", t.seed, suffix)))
	t.must(err)
	return name
}

func (t *transcript) print(format string, args ...any) {
	text := strings.TrimRight(fmt.Sprintf(format, args...), "\n") + "\n"
	text = t.nextHeading + text
	t.nextHeading = ""
	t.file.WriteString(text)
	if !t.Failed() {
		t.untilFailure.WriteString(text)
	}
}

func (t *transcript) heading(name string) {
	now := time.Now()
	t.nextHeading = fmt.Sprintf("\n## Step %d: %s (%s, after %.0f s)\n",
		t.step, name, now.Format(time.TimeOnly), now.Sub(t.start).Seconds())
}

// remark records what happens outside the terminal.
func (t *transcript) remark(format string, args ...any) { t.print("# "+format, args...) }

// broken fails the test, which goes on. A fault that lasts is reported once.
func (t *transcript) broken(p promise, format string, args ...any) {
	t.Helper()
	text := fmt.Sprintf("%s is broken: %s", p, fmt.Sprintf(format, args...))
	if t.reported[text] {
		return
	}
	t.reported[text] = true
	t.print("!! %s", text)
	t.Errorf("seed %d, step %d: %s", t.seed, t.step, text)
}

func (t *transcript) must(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
