package days

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type promise string

const (
	growth    promise = "G1 Growth"
	comeback  promise = "G2 Return"
	tasks     promise = "G3 Tasks"
	deploys   promise = "G4 Deploys"
	hooks     promise = "G5 Hooks"
	health    promise = "G6 Health"
	noSilence promise = "G7 No silence"
	singleUse promise = "G8 Single use"
	orders    promise = "G11 Overrides"
)

// excerptLength is how many entries of the transcript the first breach of a promise prints.
const excerptLength = 15

var (
	leadingZeros = regexp.MustCompile(`\bi-0+`)
	numbers      = regexp.MustCompile(`i-\w+|\d+`)
)

// transcript is the story of a seed.
type transcript struct {
	entries []string
	// reported has the broken promises, and their messages without numbers.
	reported map[string]bool
	// wantsEvidence is set from a new kind of breach until asctl's view of it is recorded.
	wantsEvidence bool
}

func clock() string { return time.Now().UTC().Format("day 2 15:04:05") }

func (s *simulation) logf(format string, args ...any) {
	text := strings.TrimSpace(fmt.Sprintf(format, args...))
	s.entries = append(s.entries, clock()+"  "+strings.ReplaceAll(text, "\n", "\n                  "))
}

// readable joins entries, and shortens the ids in them.
func readable(entries ...string) string {
	return leadingZeros.ReplaceAllString(strings.Join(entries, "\n"), "i-")
}

func (d *days) breakf(p promise, format string, args ...any) {
	d.recordBreach(p, fmt.Sprintf(format, args...), d.situation())
}

// recordBreach fails the test with the first breach of each kind. The run goes on.
func (s *simulation) recordBreach(p promise, breach, situation string) {
	message := readable(breach)
	s.logf("BROKEN %s: %s\n%s", p, message, situation)
	kind := numbers.ReplaceAllString(message, "")
	if s.reported[kind] {
		return
	}
	if !s.reported[string(p)] {
		message += "\n" + readable(s.entries[max(0, len(s.entries)-excerptLength):]...)
	}
	s.reported[kind] = true
	s.reported[string(p)] = true
	s.wantsEvidence = true
	s.t.Errorf("seed %d, %s, %s: %s", s.seed, clock(), p, message)
}

func (d *days) situation() string {
	return fmt.Sprintf("desired %d in %d..%d; %d launching, %d serving (%d busy, %d protected), %d leaving; %d tasks wait",
		d.desired, d.minSize, d.maxSize, len(d.launching), len(d.serving),
		count(d.serving, (*worker).isBusy), count(d.serving, (*worker).isProtected), len(d.leaving), len(d.queue.waiting))
}

func (d *days) logEvidence() {
	if d.wantsEvidence {
		d.wantsEvidence = false
		d.asctl("explain", "group", "worker", "--verbose")
		d.asctl("doctor")
	}
}

func (d *days) logFiles() {
	d.logf("== the files have %q\n%s", d.files.features, strings.ReplaceAll(d.files.render(), "---\n", ""))
}

func (d *days) logChanges(before *pb.Group) {
	if before.GetDesiredCapacity() != d.group.GetDesiredCapacity() {
		d.logf("%s", d.situation())
	}
	old := before.GetRefresh()
	now := d.group.GetRefresh()
	if old.GetId() != now.GetId() || old.GetState() != now.GetState() {
		d.logf("the refresh to v%d is %s: %s", now.GetTarget().GetVersion(), now.GetState(), now.GetMessage())
	}
}

func (d *days) logRefusal(w *worker, err error) {
	if err.Error() != w.lastRefusal {
		w.lastRefusal = err.Error()
		d.logf("a call of %s fails: %v", w.id, err)
	}
}

// saveTranscript keeps that of a seed that has failed, or that was asked for.
func (s *simulation) saveTranscript(world string) {
	if !s.t.Failed() && s.seed != *firstSeed {
		return
	}
	file, err := filepath.Abs(filepath.Join(*outputDir, fmt.Sprintf("%s-%d.txt", world, s.seed)))
	s.must(err)
	s.must(os.MkdirAll(*outputDir, 0o750))
	s.must(os.WriteFile(file, []byte(readable(s.entries...)+"\n"), 0o600))
	s.t.Logf("the transcript is %s; repeat with: make days SEED=%d", file, s.seed)
}
