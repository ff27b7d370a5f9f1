package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
)

// tableFile has the last result of each part of soak. It is committed.
const tableFile = "test/soak.txt"

const tableHeader = `# The last result of each part of soak. "make soak" updates this table; give that a commit of its own.
# MINUTES is the time of the last run that passed, or an estimate after "~". SEED is that of the next run.
`

var columns = words("PART MINUTES SEED RESULT")

type outcome string

const (
	neverRun   outcome = "new"
	unfinished outcome = "unfinished"
	passed     outcome = "passed"
	failed     outcome = "failed"
)

// row is the line of one part.
type row struct {
	minutes     float64
	isEstimate  bool
	seed        uint64
	outcome     outcome
	commit      string // on which it ran
	failedTests string // as "directory:name", since the last pass
}

// table has the rows by the names of their parts.
type table map[string]row

// row returns the row of a part. A part without one counts as new, and as taking the longest time that a part should.
func (t table) row(part string) row {
	if r, exists := t[part]; exists {
		return r
	}
	return row{minutes: 10, isEstimate: true, seed: 1, outcome: neverRun}
}

// during returns the row while the part runs. It takes the place of a pass, so that a run that is interrupted or killed
// after a failure does not leave the part green.
func (r row) during(commit string) row {
	if r.outcome != failed {
		r.outcome = unfinished
		r.commit = commit
	}
	return r
}

// after returns the row after a run. A failure keeps the seed, so that other cases cannot hide it, and the minutes,
// since it may have ended early.
func (r row) after(result partResult, commit string, hadOtherTurns bool) row {
	if result.total().Failures != nil {
		r.outcome = failed
		r.commit = commit
		return r
	}
	if hadOtherTurns && result.testTime().Minutes() > r.minutes { // the next run has only one turn
		return row{minutes: r.minutes, isEstimate: r.isEstimate, seed: r.seed + 1, outcome: passed, commit: commit}
	}
	tenths := math.Ceil(result.testTime().Minutes() * 10)
	return row{minutes: tenths / 10, seed: r.seed + 1, outcome: passed, commit: commit}
}

// needsAllTurns reports whether a case may have failed in the last run. Its fix may have moved it to another turn.
func (r row) needsAllTurns() bool { return r.outcome == failed || r.outcome == unfinished }

func (r row) minutesText() string {
	text := strconv.FormatFloat(r.minutes, 'f', -1, 64)
	if r.isEstimate {
		return "~" + text
	}
	return text
}

func (r row) resultText() string {
	return strings.TrimSpace(string(r.outcome) + " " + r.commit + " " + r.failedTests)
}

func (r row) line(part string) string {
	return fmt.Sprintf("%s\t%s\t%d\t%s", part, r.minutesText(), r.seed, r.resultText())
}

var rowPattern = regexp.MustCompile(
	`^(\S+) (~?)(\d{1,4}(?:\.\d+)?) (\d{1,9}) (new|(?:passed|failed|unfinished) [0-9a-f]{7,40})((?: (?:\S+:)?(?:Test|Fuzz)\w*)*)$`)

func readTable() (table, error) {
	text, err := os.ReadFile(tableFile)
	if err != nil {
		return nil, err
	}
	return parseTable(string(text))
}

func parseTable(text string) (table, error) {
	rows := table{}
	for index, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line, _, _ = strings.Cut(line, "#")
		fields := words(line)
		if len(fields) == 0 || slices.Equal(fields, columns) {
			continue
		}
		if err := rows.add(strings.Join(fields, " ")); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", tableFile, index+1, err)
		}
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("%s has no rows: restore it with git", tableFile)
	}
	return rows, nil
}

func (t table) add(line string) error {
	match := rowPattern.FindStringSubmatch(line)
	if match == nil {
		return fmt.Errorf(`%q is not a row like "floods 3.5 7 passed 1a2b3c4d" or "floods ~4 1 new"`, line)
	}
	name := match[1]
	if _, exists := t[name]; exists {
		return fmt.Errorf("%s has a second row: keep one that is failed or unfinished, or else the later result", name)
	}
	minutes, minutesErr := strconv.ParseFloat(match[3], 64)
	seed, seedErr := strconv.ParseUint(match[4], 10, 32)
	result, commit, _ := strings.Cut(match[5], " ")
	t[name] = row{
		minutes: minutes, isEstimate: match[2] != "", seed: seed, outcome: outcome(result), commit: commit,
		failedTests: strings.TrimSpace(match[6]),
	}
	return errors.Join(minutesErr, seedErr)
}

func (t table) text() []byte {
	text := bytes.NewBufferString(tableHeader)
	aligned := tabwriter.NewWriter(text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(aligned, strings.Join(columns, "\t"))
	for _, name := range slices.Sorted(maps.Keys(t)) {
		fmt.Fprintln(aligned, t[name].line(name))
	}
	aligned.Flush()
	return text.Bytes()
}

// lockTable admits one run of soak in a clone, until the file is closed. Two would overwrite each other's results.
func lockTable() (*os.File, error) {
	lock, err := os.Open(filepath.Dir(tableFile))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		lock.Close()
		return nil, fmt.Errorf("soak already runs in this clone, so wait for it: %w", err)
	}
	return lock, nil
}

// writeRow replaces one row of the file.
func writeRow(part string, r row) error {
	if err := addToJournal(part, r); err != nil {
		return err
	}
	rows, err := readTable()
	if err != nil {
		return err
	}
	rows[part] = r
	const next = tableFile + ".new"
	if err := os.WriteFile(next, rows.text(), 0o644); err != nil {
		return err
	}
	return os.Rename(next, tableFile)
}

// checkRow fails if something else has changed the row, as a merge does.
func checkRow(part string, was row) (row, error) {
	rows, err := readTable()
	if err == nil && rows.row(part) != was {
		err = fmt.Errorf("the row of %s in %s has changed meanwhile", part, tableFile)
	}
	return rows.row(part), err
}

// replaceRow records a result. If the row has changed during the run, a failure on either side stays, and no pass counts.
func replaceRow(part string, was, next row) error {
	found, changed := checkRow(part, was)
	if changed != nil && next.outcome == failed {
		next = next.naming(found.failedTests)
	} else if changed != nil {
		next = found.during(next.commit).naming(next.failedTests)
	}
	if err := writeRow(part, next); err != nil {
		return fmt.Errorf("%w; give %s the result %q", err, part, next.resultText())
	}
	return changed
}
